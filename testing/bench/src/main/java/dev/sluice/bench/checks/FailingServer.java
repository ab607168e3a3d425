package dev.sluice.bench.checks;

import dev.sluice.lab.Host;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * A web server that can fail: then it resets all connections, and records the first check that
 * fails and the last client that is still sent to it.
 */
final class FailingServer implements AutoCloseable {
  private static final int PORT = 80;
  private static final int PATIENCE_MILLIS = 1000;
  private static final byte[] ANSWER =
      "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private final ServerSocket socket;
  private final InetAddress checker;
  private volatile boolean dead;
  private volatile long refusedNanos;
  private volatile long clientNanos;
  private volatile long clients;

  /**
   * A server on the host.
   *
   * @param checker whose requests are checks; all others are clients'
   */
  FailingServer(Host host, InetAddress checker) throws Exception {
    this.checker = checker;
    socket =
        NetworkNamespace.in(
            host.namespaceFile(),
            () -> {
              var made = new ServerSocket();
              made.bind(new InetSocketAddress(PORT), 1024);
              return made;
            });
    Thread _ = Thread.ofPlatform().name("server-" + host).daemon(true).start(this::serve);
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only this thread writes
  private void serve() {
    while (!socket.isClosed()) {
      try (Socket connection = socket.accept()) {
        connection.setSoTimeout(PATIENCE_MILLIS);
        connection.setSoLinger(true, 0);
        if (!connection.getInetAddress().equals(checker)) {
          clientNanos = System.nanoTime();
          clients++;
        } else if (asked(connection.getInputStream())) {
          if (dead) {
            refusedNanos = refusedNanos == 0 ? System.nanoTime() : refusedNanos;
          } else {
            connection.setSoLinger(false, 0);
            connection.getOutputStream().write(ANSWER);
          }
        }
      } catch (IOException _) {
        // A client that hangs up, or the end.
      }
    }
  }

  private static boolean asked(InputStream in) throws IOException {
    int newlines = 0;
    while (newlines < 2) {
      int b = in.read();
      if (b < 0) {
        return false;
      }
      newlines = b == '\n' ? newlines + 1 : b == '\r' ? newlines : 0;
    }
    return true;
  }

  /** Fails from now on. */
  void die() {
    refusedNanos = 0;
    dead = true;
  }

  /** Answers again. */
  void revive() {
    dead = false;
  }

  /** When the first check after its death failed; 0: none yet. */
  long refusedNanos() {
    return refusedNanos;
  }

  /** When the last client came. */
  long clientNanos() {
    return clientNanos;
  }

  /** The number of clients that came. */
  long clients() {
    return clients;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
