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
 * One connection to the D-Bus daemon, and the only class that uses the dbus-java library. {@link
 * BusConnectionManager} opens a new connection for each attempt.
 *
 * <p>The class uses only the library's authentication and message encoding. It avoids the library's
 * exported objects, which rely on reflection, need thread pools, and produce introspection data
 * that differs from keepalived's.
 *
 * <p>Every method may block. Only one thread at a time may read, and an interrupt closes the
 * connection.
 */
final class BusConnection implements AutoCloseable {
  private static final String BUS = "org.freedesktop.DBus";
  private static final String BUS_PATH = "/org/freedesktop/DBus";

  /** The result of {@code RequestName} which means that this connection owns the name. */
  private static final int PRIMARY_OWNER = 1;

  private final AbstractTransport transport;
  private final MessageFactory messages;

  /** Thrown when the bus responds with an error. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message);
    }
  }

  /** Connects and authenticates. */
  BusConnection(String address) throws IOException {
    try {
      // Without a timeout of 0, the library would retry by itself for ten seconds.
      transport = TransportBuilder.create(address).configure().withTimeout(0).back().build();
    } catch (DBusException e) {
      throw new IOException(e.getMessage(), e);
    }
    messages = transport.getMessageFactory();
  }

  /**
   * Requests a service name. Returns false if another program owns the name; this connection is
   * then queued for it.
   */
  boolean requestName(String name) throws IOException {
    try {
      Object _ = callBus("Hello", null);
      return ((Number) callBus("RequestName", "su", name, 0)).intValue() == PRIMARY_OWNER;
    } catch (DBusException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Object callBus(String method, @Nullable String signature, Object... arguments)
      throws IOException, DBusException {
    MethodCall call =
        messages.createMethodCall(BUS, BUS_PATH, BUS, method, (byte) 0, signature, arguments);
    write(call);
    while (true) {
      Message response = read();
      if (BUS.equals(response.getSource()) && response.getReplySerial() == call.getSerial()) {
        Object first = response.getParameters()[0];
        if (response instanceof org.freedesktop.dbus.messages.Error) {
          throw new RefusedException(first.toString());
        }
        return first;
      }
    }
  }

  /** Waits until the other owner releases the name and the bus assigns it to this connection. */
  void awaitName() throws IOException {
    while (true) {
      if (read() instanceof DBusSignal signal
          && BUS.equals(signal.getSource())
          && signal.getName().equals("NameAcquired")) {
        return;
      }
    }
  }

  /** Serves method calls until the connection ends, and then throws. */
  void serve(Function<BusMethodCall, BusReply> callHandler) throws IOException {
    while (true) {
      if (read() instanceof MethodCall call) {
        try {
          BusReply reply = callHandler.apply(call(call));
          if ((call.getFlags() & Flags.NO_REPLY_EXPECTED) == 0) {
            write(message(call, reply));
          }
        } catch (DBusException e) {
          throw new IOException(e.getMessage(), e);
        }
      }
    }
  }

  private static BusMethodCall call(MethodCall call) throws DBusException {
    String signature = Objects.requireNonNullElse(call.getSig(), "");
    // Any user may call, so arguments that no method accepts are not even decoded.
    List<String> arguments =
        signature.equals("s") || signature.equals("ss")
            ? Arrays.stream(call.getParameters()).map(Object::toString).toList()
            : List.of();
    String named = Objects.requireNonNullElse(call.getInterface(), "");
    return new BusMethodCall(call.getPath(), named, call.getName(), signature, arguments);
  }

  private Message message(MethodCall to, BusReply reply) throws DBusException {
    return switch (reply) {
      case BusReply.Done _ -> messages.createMethodReturn(to, null);
      case BusReply.Text(String text) -> messages.createMethodReturn(to, "s", text);
      case BusReply.One(var property) -> messages.createMethodReturn(to, "v", variant(property));
      case BusReply.All(var properties) -> {
        var all = new LinkedHashMap<String, Variant<?>>();
        properties.forEach(property -> all.put(property.name(), variant(property)));
        yield messages.createMethodReturn(to, "a{sv}", all);
      }
      case BusReply.Refused(String error, String why) ->
          messages.createError(to.getSource(), BUS + ".Error." + error, to.getSerial(), "s", why);
    };
  }

  private static Variant<?> variant(BusReply.Property property) {
    return new Variant<>(property.fields().toArray(), property.signature());
  }

  void send(BusSignal signal) throws IOException {
    BusInstanceState state = signal.state();
    try {
      write(
          messages.createSignal(
              null,
              signal.path(),
              signal.busInterface().busName,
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
        // The library has consumed a message that it cannot decode. The next message is not
        // affected.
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
