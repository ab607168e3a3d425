package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Sockets of this JVM in the namespaces of hosts: servers and clients that cost no process. */
public final class LabSockets {
  private LabSockets() {}

  /** Makes a socket that belongs to a host. */
  static <T> T open(Host host, Callable<T> socket) throws IOException {
    try {
      return NetworkNamespace.in(host.namespaceFile(), socket);
    } catch (IOException e) {
      throw e;
    } catch (Exception e) {
      throw new LabException("cannot open a socket in " + host + ": " + e);
    }
  }

  /**
   * Opens a TCP connection.
   *
   * @param from null: the kernel's choice
   */
  static Socket connect(Host host, @Nullable String from, String address, int port, int millis)
      throws IOException {
    return open(
        host,
        () -> {
          var socket = new Socket();
          try {
            socket.bind(from == null ? null : new InetSocketAddress(from, 0));
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(millis);
            socket.connect(new InetSocketAddress(address, port), millis);
            return socket;
          } catch (IOException e) {
            socket.close();
            throw e;
          }
        });
  }

  /**
   * The first line of the body that a GET brings; else {@code silent}, {@code refused}, or what
   * went wrong.
   *
   * @param from null: the kernel's choice
   */
  public static String get(Host host, @Nullable String from, String address, int port, int millis) {
    try (Socket socket = connect(host, from, address, port, millis)) {
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return answer.lines().dropWhile(line -> !line.isEmpty()).skip(1).findFirst().orElse("empty");
    } catch (SocketTimeoutException _) {
      return "silent";
    } catch (IOException e) {
      return String.valueOf(e.getMessage()).contains("refused") ? "refused" : e.toString();
    }
  }

  /** A line without its end; null: the stream has ended. */
  static @Nullable String line(InputStream in) throws IOException {
    var line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        return null;
      }
      line.append((char) c);
    }
    return line.toString().stripTrailing();
  }

  static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException _) {
      // It is over either way.
    }
  }
}
