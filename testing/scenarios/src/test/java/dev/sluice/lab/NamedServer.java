package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/**
 * A server that answers each line with its host's name, and its clients. They are threads of the
 * test, because a process is dear in a {@link GuestKernel}.
 */
final class NamedServer implements AutoCloseable {
  static final int PORT = 80;
  private static final int TIMEOUT_MILLIS = 20_000;

  private final ServerSocket socket;
  private final String name;

  private NamedServer(ServerSocket socket, String name) {
    this.socket = socket;
    this.name = name;
  }

  /** Starts one, which ends with the lab. */
  static NamedServer start(LabHost host) {
    try {
      var server =
          new NamedServer(
              NetworkNamespace.in(host.namespaceFile(), () -> new ServerSocket(PORT)), host.name());
      host.lab().onClose("the server of " + host, server::close);
      var _ = Thread.ofPlatform().daemon().start(server::accept);
      return server;
    } catch (Exception e) {
      throw new LabException(host + " cannot serve: " + e.getMessage());
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = socket.accept();
        var _ = Thread.ofPlatform().daemon().start(() -> answer(client));
      }
    } catch (IOException _) {
      // It was closed.
    }
  }

  private void answer(Socket client) {
    try (client) {
      while (client.getInputStream().read() >= 0) {
        client.getOutputStream().write((name + "\n").getBytes(StandardCharsets.US_ASCII));
      }
    } catch (IOException _) {
      // The client will say so.
    }
  }

  /** Refuses new connections from now on. */
  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException _) {
      // It is closed.
    }
  }

  /** Who answers how many of so many new connections; a failure counts under its own words. */
  static Map<String, Integer> answers(LabHost client, String address, int connections) {
    var answers = new TreeMap<String, Integer>();
    for (int i = 0; i < connections; i++) {
      try (Call call = Call.open(client, address)) {
        answers.merge(call.ask(), 1, Integer::sum);
      } catch (LabException e) {
        answers.merge(String.valueOf(e.getMessage()), 1, Integer::sum);
      }
    }
    return answers;
  }

  /** One connection. */
  record Call(Socket socket, BufferedReader in) implements AutoCloseable {
    static Call open(LabHost client, String address) {
      try {
        Socket socket =
            NetworkNamespace.in(
                client.namespaceFile(),
                () -> {
                  var made = new Socket();
                  made.connect(new InetSocketAddress(address, PORT), TIMEOUT_MILLIS);
                  return made;
                });
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return new Call(
            socket,
            new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII)));
      } catch (Exception e) {
        if (e instanceof InterruptedException) {
          Thread.currentThread().interrupt();
        }
        throw new LabException("no connection to " + address + ": " + e.getMessage());
      }
    }

    /** The server's name, or why it does not say it. */
    String ask() {
      try {
        socket.getOutputStream().write('\n');
        return String.valueOf(in.readLine());
      } catch (IOException e) {
        return e.toString();
      }
    }

    @Override
    public void close() {
      try {
        socket.close();
      } catch (IOException _) {
        // It is closed.
      }
    }
  }
}
