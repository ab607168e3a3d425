package dev.sluice.http.handler;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.Right;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.TokenStore;
import dev.sluice.http.access.AccessPolicy;
import dev.sluice.http.access.HttpError;
import dev.sluice.http.access.ListenerExposure;
import dev.sluice.http.access.OriginPolicy;
import dev.sluice.http.server.RunningHttpListener;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Handles every HTTP request, on that request's virtual thread. All listeners share one instance.
 *
 * <p>The handler first rejects requests from other web sites ({@link OriginPolicy}). It serves the
 * dashboard's files and the session endpoint directly. For any other path it finds the route,
 * authenticates the client ({@link RequestAuthenticator}) and checks the permission ({@link
 * AccessPolicy}). A GET then goes to its {@link GetHandler}, and a POST is parsed by {@link
 * PostRequestParser} and executed. The private methods return null if they have written a response,
 * and otherwise the {@link HttpError} to send.
 *
 * <p>Two semaphores limit the concurrent GET requests: one for ordinary requests, and one for long
 * polls and event streams. Health checks and commands bypass both. Clients that read too slowly are
 * disconnected, so that they cannot occupy the slots.
 */
public final class ApiRequestHandler {
  private static final System.Logger LOG = System.getLogger(ApiRequestHandler.class.getName());

  /**
   * The limit on ordinary GET requests in progress. Each long response costs memory and the
   * daemon's time.
   */
  private static final int MAX_CONCURRENT_REQUESTS = 16;

  private static final long QUEUE_SECONDS = 5;

  /** The limit on clients that wait for events, packets or servers. */
  private static final int MAX_LONG_POLLS = 64;

  /** The maximum size of a POST body. */
  private static final int MAX_BODY_BYTES = 1 << 20;

  /**
   * Matches an {@code If-Match} value: a generation in the form of this server's ETags, or {@code
   * *}.
   */
  private static final Pattern GENERATION = Pattern.compile("\\*|\"([0-9]{1,18})\"");

  /** How long a client may read nothing before it is disconnected. */
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(15);

  /** The shorter stall timeout that applies while other requests wait for a slot. */
  private static final Duration BUSY_STALL_TIMEOUT = Duration.ofSeconds(2);

  private static final int UNAVAILABLE = 503;

  private final DaemonResponder responder;
  private final RequestAuthenticator authenticator;
  private final CommandReceipts receipts = new CommandReceipts();
  private final Semaphore requestSlots = new Semaphore(MAX_CONCURRENT_REQUESTS, true);
  private final Semaphore longPollSlots = new Semaphore(MAX_LONG_POLLS);
  private final Set<HttpResponseWriter> activeResponses = ConcurrentHashMap.newKeySet();

  /**
   * Creates a handler that passes requests to the daemon, and authenticates clients with these
   * tokens.
   */
  public ApiRequestHandler(DaemonApi daemon, TokenStore tokens) {
    this.responder = new DaemonResponder(daemon);
    this.authenticator = new RequestAuthenticator(tokens);
  }

  /** Handles one request. May block the calling thread. */
  public void handle(HttpExchange exchange, RunningHttpListener openListener) throws IOException {
    var response = new HttpResponseWriter(exchange);
    activeResponses.add(response);
    try {
      HttpError refusal = serve(exchange, openListener, response);
      if (refusal != null) {
        response.sendError(refusal);
      }
      response.end();
    } catch (RuntimeException e) {
      response.sendError(logFailure(exchange, e));
      response.end();
    } finally {
      activeResponses.remove(response);
    }
  }

  private static HttpError logFailure(HttpExchange exchange, RuntimeException e) {
    if (Thread.currentThread().isInterrupted()) {
      return new HttpError(UNAVAILABLE, "the daemon is closing this listener");
    }
    LOG.log(
        System.Logger.Level.WARNING,
        "no answer to {0} {1}: {2}",
        exchange.getRequestMethod(),
        exchange.getRequestURI().getPath(),
        e);
    return new HttpError(
        UNAVAILABLE, "the daemon did not answer: try again; its log has the reason");
  }

  /** Disconnects the clients that read too slowly. Must be called periodically. */
  public void disconnectSlowClients() {
    disconnectSlowClients(STALL_TIMEOUT);
  }

  private void disconnectSlowClients(Duration stallTimeout) {
    long now = System.nanoTime();
    for (HttpResponseWriter response : activeResponses) {
      if (response.slowClientGuard().disconnectIfSlow(now, stallTimeout)) {
        LOG.log(
            System.Logger.Level.DEBUG, "a client read its answer too slowly, and was disconnected");
      }
    }
  }

  private @Nullable HttpError serve(
      HttpExchange exchange, RunningHttpListener openListener, HttpResponseWriter response)
      throws IOException {
    var headers = exchange.getRequestHeaders();
    InetAddress here = exchange.getLocalAddress().getAddress();
    if (openListener.listener().address() instanceof Inet4Address
        && !(here instanceof Inet4Address)) {
      // The JDK binds 0.0.0.0 as a dual-stack socket, so IPv6 clients can reach it too.
      return new HttpError(
          403, "this port is open for IPv4 only: use 'listen [::]:PORT' for IPv4 and IPv6");
    }
    HttpError crossOrigin =
        OriginPolicy.checkOrigin(
            headers.getFirst("Host"),
            headers.getFirst("Origin"),
            openListener.exposure() == ListenerExposure.TLS ? "https" : "http",
            here,
            openListener.names());
    if (crossOrigin != null) {
      return crossOrigin;
    }
    String path = exchange.getRequestURI().getPath();
    if (path.equals(RequestAuthenticator.PATH) || DashboardFile.name(path) != null) {
      return serveDashboard(exchange, openListener, path, response);
    }
    RouteMatch url;
    GetHandler resource;
    try {
      url = RouteMatch.of(path, QueryString.of(exchange.getRequestURI().getRawQuery()));
      if (url == null) {
        return new HttpError(404, "there is no " + path);
      }
      resource =
          url.operation().permission() == Right.CHANGE
              ? null
              : GetHandler.of(url, exchange, openListener.listener().exporterNames());
    } catch (IllegalArgumentException e) {
      return new HttpError(400, "invalid query: " + e.getMessage());
    }
    String method = exchange.getRequestMethod();
    List<String> methods = resource == null ? List.of("POST") : List.of("GET", "HEAD");
    if (!methods.contains(method)) {
      String allowed = String.join(", ", methods);
      return new HttpError(
          405, method + " is not allowed for this path; use " + allowed, Map.of("Allow", allowed));
    }
    return resource == null
        ? post(exchange, openListener, url, response)
        : get(exchange, openListener, url, resource, response);
  }

  private @Nullable HttpError get(
      HttpExchange exchange,
      RunningHttpListener openListener,
      RouteMatch url,
      GetHandler resource,
      HttpResponseWriter response)
      throws IOException {
    Right permission = url.operation().permission();
    boolean needsToken = AccessPolicy.needsToken(openListener.exposure(), permission);
    Supplier<@Nullable HttpError> forbidden =
        () ->
            AccessPolicy.checkAccess(
                openListener.exposure(),
                permission,
                needsToken ? authenticator.token(exchange) : null);
    HttpError refusal = forbidden.get();
    if (refusal != null) {
      return refusal;
    }
    if (url.operation() == Operation.HEALTH) {
      // A health check needs no slot, so that it never waits behind metrics scrapers.
      return resource.respond(responder, response);
    }
    return url.route().isLongPolling()
        ? serveLongPoll(resource, forbidden, response)
        : serve(resource, response);
  }

  private @Nullable HttpError post(
      HttpExchange exchange,
      RunningHttpListener openListener,
      RouteMatch url,
      HttpResponseWriter response)
      throws IOException {
    Token token = authenticator.token(exchange);
    HttpError forbidden = AccessPolicy.checkAccess(openListener.exposure(), Right.CHANGE, token);
    if (forbidden == null) {
      forbidden = RequestAuthenticator.checkCsrf(exchange);
    }
    return forbidden != null || token == null
        ? forbidden
        : executeCommand(exchange, url, token, response);
  }

  private @Nullable HttpError executeCommand(
      HttpExchange exchange, RouteMatch url, Token token, HttpResponseWriter response)
      throws IOException {
    byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
    if (body.length > MAX_BODY_BYTES) {
      return new HttpError(413, "a request body may have at most " + MAX_BODY_BYTES + " bytes");
    }
    List<String> match = exchange.getRequestHeaders().get("If-Match");
    Matcher generation = GENERATION.matcher(match == null ? "*" : String.join(",", match).strip());
    if (!generation.matches()) {
      return new HttpError(
          412,
          "If-Match must be one generation in double quotes, such as If-Match: \"2\"; the ETag of /api/v1/status is the current one");
    }
    Request command;
    try {
      String number = generation.group(1);
      command =
          PostRequestParser.request(
              url,
              new String(body, StandardCharsets.UTF_8),
              number == null ? null : Long.valueOf(number),
              token.name());
    } catch (IllegalArgumentException e) {
      return new HttpError(400, String.valueOf(e.getMessage()));
    }
    boolean dryRun =
        (command instanceof Request.Guarded guarded && guarded.dryRun())
            || (command instanceof Request.ChangeServices(var changes) && changes.dryRun());
    boolean isReplay = CommandReceipts.isReplay(exchange.getRequestHeaders());
    LOG.log(
        System.Logger.Level.INFO,
        "the token {0} requests {1} over HTTP{2}",
        token.name(),
        exchange.getRequestURI().getPath(),
        dryRun ? " (dry run)" : isReplay ? " (only the earlier answer)" : "");
    var order = new CommandReceipts.Order(token, command, body.length);
    return receipts.execute(order, exchange.getRequestHeaders(), responder, response);
  }

  /**
   * Serves a long poll or an event stream, without taking a slot from the ordinary requests.
   *
   * @param forbidden repeats the authorization after the wait, during which the token may be
   *     revoked
   */
  private @Nullable HttpError serveLongPoll(
      GetHandler resource, Supplier<@Nullable HttpError> forbidden, HttpResponseWriter response)
      throws IOException {
    if (!longPollSlots.tryAcquire()) {
      return new HttpError(
          UNAVAILABLE,
          MAX_LONG_POLLS + " clients are already waiting for events or packets: try again later",
          Map.of("Retry-After", "10"));
    }
    try {
      HttpError refusal =
          resource.respond(responder.onlyWhile(() -> forbidden.get() == null), response);
      HttpError revoked = refusal == null ? null : forbidden.get();
      return revoked == null ? refusal : revoked;
    } finally {
      longPollSlots.release();
    }
  }

  /** Serves the dashboard's files and the endpoint at which its users sign in. */
  private @Nullable HttpError serveDashboard(
      HttpExchange exchange,
      RunningHttpListener openListener,
      String path,
      HttpResponseWriter response)
      throws IOException {
    HttpError forbidden = AccessPolicy.checkAccess(openListener.exposure(), Right.PAGE, null);
    if (forbidden != null) {
      return forbidden;
    }
    String file = DashboardFile.name(path);
    if (file == null) {
      return authenticator.handleSession(
          exchange, openListener.exposure() == ListenerExposure.TLS, response);
    }
    String method = exchange.getRequestMethod();
    return method.equals("GET") || method.equals("HEAD")
        ? DashboardFile.send(file, exchange.getRequestHeaders(), response)
        : new HttpError(
            405, method + " is not allowed for this path; use GET", Map.of("Allow", "GET, HEAD"));
  }

  private @Nullable HttpError serve(GetHandler resource, HttpResponseWriter response)
      throws IOException {
    try {
      if (!requestSlots.tryAcquire(1, TimeUnit.SECONDS) && !reclaimSlot()) {
        return new HttpError(
            UNAVAILABLE,
            MAX_CONCURRENT_REQUESTS + " requests are in progress: try again",
            Map.of("Retry-After", Long.toString(QUEUE_SECONDS)));
      }
    } catch (InterruptedException e) {
      throw new IOException("the daemon is closing this listener", e);
    }
    try {
      return resource.respond(responder, response);
    } finally {
      requestSlots.release();
    }
  }

  /** Tries to get a slot by disconnecting stalled clients. Returns whether a slot was acquired. */
  private boolean reclaimSlot() throws InterruptedException {
    for (int second = 1; second < QUEUE_SECONDS; second++) {
      disconnectSlowClients(BUSY_STALL_TIMEOUT);
      if (requestSlots.tryAcquire(1, TimeUnit.SECONDS)) {
        return true;
      }
    }
    return false;
  }
}
