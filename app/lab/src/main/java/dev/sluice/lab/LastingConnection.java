package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A download that takes as long as it is looked at: a {@link WebServer} sends ten lines a second.
 */
final class LastingConnection implements AutoCloseable {
  private static final int FOR_EVER = 1_000_000;
  private static final int PATIENCE_MILLIS = 20_000;

  private final Socket socket;
  private final AtomicInteger lines = new AtomicInteger();
  private volatile String end = "";
  private volatile String server = "";

  private LastingConnection(Socket socket) {
    this.socket = socket;
  }

  /** Begins one. */
  static LastingConnection open(Host client, String address, int port) {
    Socket socket;
    try {
      socket =
          NetworkNamespace.in(
              client.namespaceFile(),
              () -> {
                var made = new Socket();
                made.connect(new InetSocketAddress(address, port), PATIENCE_MILLIS);
                return made;
              });
      socket.setSoTimeout(PATIENCE_MILLIS);
      socket
          .getOutputStream()
          .write(
              "GET /drip/%d HTTP/1.0\r\n\r\n".formatted(FOR_EVER).getBytes(StandardCharsets.UTF_8));
    } catch (Exception e) {
      throw new LabException("the download did not begin: " + e.getMessage());
    }
    var connection = new LastingConnection(socket);
    var _ = Thread.ofPlatform().daemon().name("download").start(connection::read);
    return connection;
  }

  private void read() {
    try (var in =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))) {
      boolean body = false;
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (body) {
          server = line;
          int _ = lines.incrementAndGet();
        }
        body |= line.isEmpty(); // the answer's head ends with an empty line
      }
      end = "the server ended it";
    } catch (IOException e) {
      end = String.valueOf(e.getMessage());
    }
  }

  /** The number of lines that have come. */
  int lines() {
    return lines.get();
  }

  /** The name of its server; empty before the first line. */
  String server() {
    return server;
  }

  /** Why it has ended; empty: it goes on. */
  String end() {
    return end;
  }

  /** Waits for some more lines; fails when it has ended. */
  void awaitMore(Duration patience) {
    awaitMore(List.of(this), patience);
  }

  /** The same of several at once. */
  static void awaitMore(List<LastingConnection> all, Duration patience) {
    List<Integer> before = all.stream().map(LastingConnection::lines).toList();
    for (int i = 0; i < all.size(); i++) {
      all.get(i).awaitLines(before.get(i) + 5, patience);
    }
  }

  private void awaitLines(int moreThan, Duration patience) {
    Await.until(
        "more data of the download",
        patience,
        () -> {
          if (!end.isEmpty()) {
            throw new LabException(
                "the download was interrupted after %d lines: %s".formatted(lines(), end));
          }
          return lines.get() > moreThan;
        });
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException _) {
      // It is over either way.
    }
  }
}
