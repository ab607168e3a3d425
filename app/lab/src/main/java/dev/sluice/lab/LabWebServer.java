package dev.sluice.lab;

import dev.sluice.linux.Addresses;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * A minimal HTTP server that acts as a real server in the lab. It runs on threads of this JVM
 * inside a host's namespace, with one thread per connection.
 *
 * <p>The first line of a response holds the host's name and the client's address, and the rest is
 * padding. Each request is logged as {@code request CLIENT PATH}. The path {@code /health} returns
 * {@code ok} and is not logged. The path {@code /drip/N} sends N lines, ten a second, which keeps a
 * connection open.
 */
public final class LabWebServer {
  private static final String DRIP = "/drip/";
  private static final long DRIP_NANOS = 100_000_000;

  private final LabThreads threads;
  private final String name;
  private final int bytes;

  private LabWebServer(LabThreads threads, String name, int bytes) {
    this.threads = threads;
    this.name = name;
    this.bytes = bytes;
  }

  /**
   * Starts a server on the host, which accepts connections as soon as this method returns. Response
   * bodies are padded to {@code bytes}.
   */
  public static LabThreads start(LabHost host, int port, int bytes) {
    LabThreads threads = host.threads("web");
    threads.listen(port, new LabWebServer(threads, host.name(), bytes)::serve);
    return threads;
  }

  private void serve(Socket socket) throws IOException, InterruptedException {
    InputStream in = new BufferedInputStream(socket.getInputStream());
    String client = Addresses.text(socket.getInetAddress());
    for (String line = LabSockets.line(in); line != null; line = LabSockets.line(in)) {
      String[] request = line.split(" ", -1);
      if (request.length != 3) {
        return;
      }
      boolean keepAlive = request[2].equals("HTTP/1.1");
      while (!line.isEmpty()) {
        line = LabSockets.line(in);
        if (line == null) {
          return;
        }
        keepAlive &= !line.equalsIgnoreCase("Connection: close");
      }
      respond(client, request[1], socket.getOutputStream());
      if (!keepAlive) {
        return;
      }
    }
  }

  private void respond(String client, String path, OutputStream out)
      throws IOException, InterruptedException {
    if (path.equals("/health")) {
      send(out, head(3) + "ok\n");
      return;
    }
    threads.appendLog("request " + client + " " + path);
    if (path.startsWith(DRIP)) {
      long lines = Long.parseLong(path.substring(DRIP.length()));
      send(out, head((name.length() + 1) * lines));
      for (long i = 0; i < lines; i++) {
        send(out, name + "\n");
        LabThreads.pauseUntil(System.nanoTime() + DRIP_NANOS);
      }
    } else {
      String first = name + " " + client + "\n";
      String body = first + " ".repeat(Math.max(0, bytes - first.length()));
      send(out, head(body.length()) + body);
    }
  }

  private static String head(long length) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + length + "\r\n\r\n";
  }

  private static void send(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.US_ASCII));
  }
}
