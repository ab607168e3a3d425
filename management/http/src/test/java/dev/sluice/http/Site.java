package dev.sluice.http;

import dev.sluice.api.Answer;
import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.token.TokenStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** HTTP on loopback, with a daemon that has an instance, and what a client sees of it. */
public final class Site implements AutoCloseable {
  static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  /** Metrics with what JSON would escape. */
  static final String METRICS = "# HELP a \"quoted\"\na{b=\"c\\\\d\"} 1\n";

  /** Keeps the garbage collector from closing them. */
  @SuppressWarnings("ModifiedButNotUsed")
  private static final List<Socket> RESERVED = new CopyOnWriteArrayList<>();

  final int port;
  final HttpApi api;
  final TokenStore tokens;
  private final Path folder;

  Site(DaemonApi daemon) throws IOException {
    port = reservePort();
    folder = Files.createTempDirectory("sluice-http");
    tokens = new TokenStore(RuntimeDir.of(folder.toString(), Map.of()));
    api = new HttpApi(daemon, tokens);
    api.apply(List.of(new HttpListenerConfig(LOOPBACK, port, List.of("director"), null, false)));
    awaitOpen(port);
  }

  public Site() throws IOException {
    this((request, _) -> answer(request));
  }

  static Answer answer(Request request) {
    return request instanceof Request.Metrics
        ? Answer.ofText(out -> out.write(METRICS.getBytes(StandardCharsets.UTF_8)))
        : Answer.of(report("MASTER"));
  }

  /** A report with one instance in this state. */
  static StatusReport report(String state) {
    return ApiJson.from(
        StatusReport.class,
        """
        {"version":"1","vrrp":[{"name":"web","state":"%s","vips":["192.0.2.10"],"faults":[]}],
        "services":[],"plane":{"kind":"none"},"warnings":[]}\
        """
            .formatted(state));
  }

  /**
   * A port that the kernel gives to nobody else while this JVM runs. It refuses connections until a
   * server with SO_REUSEADDR listens on it.
   */
  public static int reservePort() throws IOException {
    var socket = new Socket();
    RESERVED.add(socket);
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(LOOPBACK, 0));
    return socket.getLocalPort();
  }

  static void awaitOpen(int port) {
    long end = System.nanoTime() + 60_000_000_000L;
    while (System.nanoTime() < end) {
      try (var _ = new Socket(LOOPBACK, port)) {
        return;
      } catch (IOException e) {
        LockSupport.parkNanos(2_000_000);
      }
    }
    throw new AssertionError("port " + port + " is not open");
  }

  /** The whole answer to a request; headers are whole lines. */
  public String ask(String method, String path, String... headers) throws IOException {
    var request = new StringBuilder(method + " " + path + " HTTP/1.1\r\nConnection: close\r\n");
    boolean host = false;
    for (String header : headers) {
      request.append(header).append("\r\n");
      host |= header.startsWith("Host:");
    }
    return send(request + (host ? "" : "Host: 127.0.0.1:" + port + "\r\n") + "\r\n");
  }

  /** The whole answer to an order. */
  String post(String path, String body, String... headers) throws IOException {
    return send(
        "POST "
            + path
            + " HTTP/1.1\r\nConnection: close\r\nHost: 127.0.0.1\r\nContent-Length: "
            + body.length()
            + "\r\n"
            + Stream.of(headers).map(h -> h + "\r\n").collect(Collectors.joining())
            + "\r\n"
            + body);
  }

  /** The whole answer to these characters. */
  String send(String request) throws IOException {
    try (var socket = new Socket(LOOPBACK, port)) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      return new String(all(socket.getInputStream()), StandardCharsets.UTF_8);
    }
  }

  private static byte[] all(InputStream in) throws IOException {
    return in.readAllBytes();
  }

  @Override
  public void close() throws IOException {
    api.close();
    try (var files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
