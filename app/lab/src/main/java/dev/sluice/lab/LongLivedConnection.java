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
 * A long-lived TCP connection with which demos and tests verify that connections survive a
 * failover. It requests a practically endless download from a {@link LabWebServer}, which sends ten
 * lines a second. A background thread counts the lines, and {@link #awaitMore} checks that they
 * still arrive.
 */
final class LongLivedConnection implements AutoCloseable {
  private static final int REQUESTED_LINES = 1_000_000;
  private static final int TIMEOUT_MILLIS = 20_000;

  private final Socket socket;
  private final AtomicInteger lines = new AtomicInteger();
  private volatile String endReason = "";
  private volatile String server = "";

  private LongLivedConnection(Socket socket) {
    this.socket = socket;
  }

  /** Connects from the client's host, and starts the download. */
  static LongLivedConnection open(LabHost client, String address, int port) {
    Socket socket;
    try {
      socket =
          NetworkNamespace.in(
              client.namespaceFile(),
              () -> {
                var made = new Socket();
                made.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
                return made;
              });
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket
          .getOutputStream()
          .write(
              "GET /drip/%d HTTP/1.0\r\n\r\n"
                  .formatted(REQUESTED_LINES)
                  .getBytes(StandardCharsets.UTF_8));
    } catch (Exception e) {
      throw new LabException("the download did not begin: " + e.getMessage());
    }
    var connection = new LongLivedConnection(socket);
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
        body |= line.isEmpty(); // The response's headers end with an empty line.
      }
      endReason = "the server ended it";
    } catch (IOException e) {
      endReason = String.valueOf(e.getMessage());
    }
  }

  /** Returns the number of body lines received so far. */
  int lines() {
    return lines.get();
  }

  /** Returns the server's name, or an empty string before the first line has arrived. */
  String server() {
    return server;
  }

  /** Returns why the connection has ended, or an empty string while it is open. */
  String endReason() {
    return endReason;
  }

  /** Waits until several more lines have arrived, and fails if the connection has ended. */
  void awaitMore(Duration timeout) {
    awaitMore(List.of(this), timeout);
  }

  /**
   * Waits until each of the connections has received several more lines, and fails if one has
   * ended.
   */
  static void awaitMore(List<LongLivedConnection> all, Duration timeout) {
    List<Integer> before = all.stream().map(LongLivedConnection::lines).toList();
    for (int i = 0; i < all.size(); i++) {
      all.get(i).awaitLines(before.get(i) + 5, timeout);
    }
  }

  private void awaitLines(int moreThan, Duration timeout) {
    Await.until(
        "more data of the download",
        timeout,
        () -> {
          if (!endReason.isEmpty()) {
            throw new LabException(
                "the download was interrupted after %d lines: %s".formatted(lines(), endReason));
          }
          return lines.get() > moreThan;
        });
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException _) {
      // The socket is no longer needed, so a failure to close it does not matter.
    }
  }
}
