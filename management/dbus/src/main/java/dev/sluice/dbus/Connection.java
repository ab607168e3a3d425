package dev.sluice.dbus;

import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.freedesktop.dbus.connections.transports.AbstractTransport;
import org.freedesktop.dbus.connections.transports.TransportBuilder;
import org.freedesktop.dbus.exceptions.DBusException;
import org.freedesktop.dbus.messages.DBusSignal;
import org.freedesktop.dbus.messages.Message;
import org.freedesktop.dbus.messages.MessageFactory;
import org.freedesktop.dbus.messages.MethodCall;
import org.freedesktop.dbus.messages.constants.Flags;
import org.freedesktop.dbus.types.Variant;
import org.jspecify.annotations.Nullable;

/**
 * One connection to the bus; the only class that names dbus-java. It takes the library's
 * authentication and messages, not its exported objects: those are made by reflection, have pools
 * of threads, and describe themselves otherwise than keepalived's.
 *
 * <p>Every method may block. One thread at a time reads; an interrupt ends the connection.
 */
final class Connection implements AutoCloseable {
  private static final String BUS = "org.freedesktop.DBus";
  private static final String BUS_PATH = "/org/freedesktop/DBus";

  /** The answer to {@code RequestName} that makes us the owner. */
  private static final int PRIMARY_OWNER = 1;

  private final AbstractTransport transport;
  private final MessageFactory messages;

  /** The bus has answered with an error. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message);
    }
  }

  /** Connects and authenticates. */
  Connection(String address) throws IOException {
    try {
      // Else it tries again by itself, for ten seconds.
      transport = TransportBuilder.create(address).configure().withTimeout(0).back().build();
    } catch (DBusException e) {
      throw new IOException(e.getMessage(), e);
    }
    messages = transport.getMessageFactory();
  }

  /** Asks for a name; false: another program has it, and we are next. */
  boolean requestName(String name) throws IOException {
    try {
      Object _ = ask("Hello", null);
      return ((Number) ask("RequestName", "su", name, 0)).intValue() == PRIMARY_OWNER;
    } catch (DBusException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Object ask(String method, @Nullable String signature, Object... arguments)
      throws IOException, DBusException {
    MethodCall call =
        messages.createMethodCall(BUS, BUS_PATH, BUS, method, (byte) 0, signature, arguments);
    write(call);
    while (true) {
      Message answer = read();
      if (BUS.equals(answer.getSource()) && answer.getReplySerial() == call.getSerial()) {
        Object first = answer.getParameters()[0];
        if (answer instanceof org.freedesktop.dbus.messages.Error) {
          throw new RefusedException(first.toString());
        }
        return first;
      }
    }
  }

  /** Waits until the name that another program had is ours. */
  void awaitName() throws IOException {
    while (true) {
      if (read() instanceof DBusSignal signal
          && BUS.equals(signal.getSource())
          && signal.getName().equals("NameAcquired")) {
        return;
      }
    }
  }

  /** Answers calls until the connection ends, which is the exception. */
  void serve(Function<Call, Reply> answers) throws IOException {
    while (true) {
      if (read() instanceof MethodCall call) {
        try {
          Reply reply = answers.apply(call(call));
          if ((call.getFlags() & Flags.NO_REPLY_EXPECTED) == 0) {
            write(message(call, reply));
          }
        } catch (DBusException e) {
          throw new IOException(e.getMessage(), e);
        }
      }
    }
  }

  private static Call call(MethodCall call) throws DBusException {
    String signature = Objects.requireNonNullElse(call.getSig(), "");
    // Any user may call: what no method takes is not even read.
    List<String> words =
        signature.equals("s") || signature.equals("ss")
            ? Arrays.stream(call.getParameters()).map(Object::toString).toList()
            : List.of();
    String named = Objects.requireNonNullElse(call.getInterface(), "");
    return new Call(call.getPath(), named, call.getName(), signature, words);
  }

  private Message message(MethodCall to, Reply reply) throws DBusException {
    return switch (reply) {
      case Reply.Done _ -> messages.createMethodReturn(to, null);
      case Reply.Text(String text) -> messages.createMethodReturn(to, "s", text);
      case Reply.One(var property) -> messages.createMethodReturn(to, "v", variant(property));
      case Reply.All(var properties) -> {
        var all = new LinkedHashMap<String, Variant<?>>();
        properties.forEach(property -> all.put(property.name(), variant(property)));
        yield messages.createMethodReturn(to, "a{sv}", all);
      }
      case Reply.Refused(String error, String why) ->
          messages.createError(to.getSource(), BUS + ".Error." + error, to.getSerial(), "s", why);
    };
  }

  private static Variant<?> variant(Reply.Property property) {
    return new Variant<>(property.fields().toArray(), property.signature());
  }

  void send(Signal signal) throws IOException {
    InstanceState state = signal.state();
    try {
      write(
          messages.createSignal(
              null,
              signal.path(),
              signal.of().busName,
              signal.name(),
              state == null ? null : "u",
              state == null ? new Object[0] : new Object[] {state.number}));
    } catch (DBusException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Message read() throws IOException {
    while (true) {
      try {
        Message message = transport.readMessage();
        if (message != null) {
          return message;
        }
      } catch (DBusException _) {
        // The library has read all of it, and does not understand it: the next one is not harmed.
      } catch (IOException e) {
        throw new IOException("it closed the connection", e);
      }
    }
  }

  private synchronized void write(Message message) throws IOException {
    try {
      transport.writeMessage(message);
    } catch (IOException e) {
      throw new IOException("it closed the connection", e);
    }
  }

  @Override
  public void close() throws IOException {
    transport.close();
  }
}
