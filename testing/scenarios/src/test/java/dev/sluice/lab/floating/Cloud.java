package dev.sluice.lab.floating;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;

/**
 * What the doubles of providers share: a server in a router's namespace, a token, a rate limit, and
 * slow actions that really move a route. Server N has the address 10.95.0.N.
 */
abstract class Cloud {
  static final String ADDRESS = "203.0.113.10";
  static final String ROUTER = "10.95.0.254";
  static final String URL = "http://" + ROUTER + ":8000";
  static final int LIMIT = 3600;

  /** The only token that it takes. */
  volatile String token = "first-secret";

  volatile boolean readOnly;
  volatile boolean down;

  /** While this is set, no action ends. */
  volatile boolean stalled;

  volatile int remaining = LIMIT;

  private final LabHost router;
  private final List<Request> requests = new ArrayList<>();
  private final List<Boolean> ended = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private long holder;

  /** {@code server} is the caller, by its address; {@code session} is that of IMDSv2. */
  record Request(
      String method,
      String path,
      String query,
      String body,
      String authorization,
      String session,
      long server,
      Instant at) {}

  record Reply(int status, String body, Map<String, String> headers) {
    Reply(int status, String body) {
      this(status, body, Map.of());
    }
  }

  Cloud(LabHost router) {
    this.router = router;
  }

  /** Begins to answer at {@link #URL}. */
  final void start() throws Exception {
    HttpServer server =
        NetworkNamespace.in(
            router.namespaceFile(),
            () -> HttpServer.create(new InetSocketAddress(ROUTER, 8000), 0));
    listen(server);
  }

  /** Also answers by HTTPS, on port 8443 of every address of the router. */
  final void startTls(SSLContext tls) throws Exception {
    HttpsServer server =
        NetworkNamespace.in(
            router.namespaceFile(), () -> HttpsServer.create(new InetSocketAddress(8443), 0));
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    listen(server);
  }

  private void listen(HttpServer server) {
    server.createContext("/", this::serve);
    server.start();
    router
        .lab()
        .onClose(
            "the provider's double",
            () -> {
              server.stop(0);
              timer.shutdownNow();
            });
  }

  private void serve(HttpExchange exchange) {
    try (exchange) {
      var request =
          new Request(
              exchange.getRequestMethod(),
              exchange.getRequestURI().getPath(),
              Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), ""),
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8),
              Objects.requireNonNullElse(
                  exchange.getRequestHeaders().getFirst("Authorization"), ""),
              Objects.requireNonNullElse(
                  exchange.getRequestHeaders().getFirst("X-aws-ec2-metadata-token"), ""),
              exchange.getRemoteAddress().getAddress().getAddress()[3] & 0xff,
              Instant.now());
      Reply reply = record(request);
      byte[] body = reply.body.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.getResponseHeaders().set("RateLimit-Limit", "" + LIMIT);
      exchange.getResponseHeaders().set("RateLimit-Remaining", "" + remaining);
      // Tests run side by side with the same URL, and the JDK would share a kept connection among
      // them.
      exchange.getResponseHeaders().set("Connection", "close");
      reply.headers.forEach(exchange.getResponseHeaders()::set);
      exchange.sendResponseHeaders(reply.status, body.length);
      exchange.getResponseBody().write(body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private synchronized Reply record(Request request) {
    requests.add(request);
    return down ? new Reply(502, "<html>Bad Gateway</html>") : answer(request);
  }

  abstract Reply answer(Request request);

  final boolean hasToken(Request request) {
    return request.authorization.equals("Bearer " + token);
  }

  /** Takes one request from the rate limit; false: it is used up. */
  final synchronized boolean admits() {
    int left = remaining;
    remaining = Math.max(0, left - 1);
    return left > 0;
  }

  /** Begins an action, which takes a while; returns its ID. */
  final synchronized int begin(Runnable effect) {
    ended.add(false);
    int id = ended.size();
    var _ = timer.schedule(() -> finish(id, effect), 300, TimeUnit.MILLISECONDS);
    return id;
  }

  private synchronized void finish(int id, Runnable effect) {
    if (stalled) {
      var _ = timer.schedule(() -> finish(id, effect), 20, TimeUnit.MILLISECONDS);
    } else {
      effect.run();
      ended.set(id - 1, true);
    }
  }

  final synchronized boolean hasEnded(int action) {
    return ended.get(action - 1);
  }

  /** Whether an action runs. */
  final synchronized boolean isLocked() {
    return ended.contains(false);
  }

  /** The server that has {@link #ADDRESS}; 0: none. */
  final synchronized long holder() {
    return holder;
  }

  final synchronized void assign(long server) {
    holder = server;
    if (server == 0) {
      router.ip("route", "replace", "unreachable", ADDRESS);
    } else {
      router.ip("route", "replace", ADDRESS, "via", "10.95.0." + server);
    }
  }

  final synchronized List<Request> requests() {
    return List.copyOf(requests);
  }
}
