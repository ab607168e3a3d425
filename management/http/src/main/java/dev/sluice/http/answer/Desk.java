package dev.sluice.http.answer;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.Right;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.Tokens;
import dev.sluice.http.access.Access;
import dev.sluice.http.access.Exposure;
import dev.sluice.http.access.Origins;
import dev.sluice.http.access.Refusal;
import dev.sluice.http.server.OpenListener;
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

/** Answers requests: who asks, may he, what does the daemon say. */
public final class Desk {
  private static final System.Logger LOG = System.getLogger(Desk.class.getName());

  /** Answers under way; each long one takes memory and turns of the daemon. */
  private static final int AT_ONCE = 16;

  private static final long QUEUE_SECONDS = 5;

  /** Clients that wait for events or packets. */
  private static final int LISTENERS = 64;

  /** Of an order, in bytes. */
  private static final int LONGEST_BODY = 1 << 20;

  /** An ETag of ours, or {@code *}. */
  private static final Pattern GENERATION = Pattern.compile("\\*|\"([0-9]{1,18})\"");

  /** With a client that reads nothing. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  /** The same while others wait for its place. */
  private static final Duration HURRY = Duration.ofSeconds(2);

  private static final int UNAVAILABLE = 503;

  private final Answers answers;
  private final Visitors visitors;
  private final Semaphore places = new Semaphore(AT_ONCE, true);
  private final Semaphore listeners = new Semaphore(LISTENERS);
  private final Set<Reply> replies = ConcurrentHashMap.newKeySet();

  /**
   * Answers with what this daemon says, to those who have one of these tokens where it takes one.
   */
  public Desk(DaemonApi daemon, Tokens tokens) {
    this.answers = new Answers(daemon);
    this.visitors = new Visitors(tokens);
  }

  /** Answers one request, on a thread that may wait. */
  public void answer(HttpExchange exchange, OpenListener at) throws IOException {
    var reply = new Reply(exchange);
    replies.add(reply);
    try {
      Refusal refusal = answered(exchange, at, reply);
      if (refusal != null) {
        reply.refuse(refusal);
      }
      reply.end();
    } catch (RuntimeException e) {
      reply.refuse(fault(exchange, e));
      reply.end();
    } finally {
      replies.remove(reply);
    }
  }

  private static Refusal fault(HttpExchange exchange, RuntimeException e) {
    LOG.log(
        System.Logger.Level.WARNING,
        "no answer to {0} {1}: {2}",
        exchange.getRequestMethod(),
        exchange.getRequestURI().getPath(),
        e);
    return new Refusal(UNAVAILABLE, "the daemon did not answer: try again; its log has the reason");
  }

  /** Cuts off clients that read too slowly; to be called now and then. */
  public void hurry() {
    hurry(PATIENCE);
  }

  private void hurry(Duration patience) {
    long now = System.nanoTime();
    for (Reply reply : replies) {
      if (reply.pace().demand(now, patience)) {
        LOG.log(
            System.Logger.Level.DEBUG, "a client read its answer too slowly, and was disconnected");
      }
    }
  }

  private @Nullable Refusal answered(HttpExchange exchange, OpenListener at, Reply reply)
      throws IOException {
    var headers = exchange.getRequestHeaders();
    InetAddress here = exchange.getLocalAddress().getAddress();
    if (at.listener().address() instanceof Inet4Address && !(here instanceof Inet4Address)) {
      // The JDK opens 0.0.0.0 for both.
      return new Refusal(
          403, "this port is open for IPv4 only: use 'listen [::]:PORT' for IPv4 and IPv6");
    }
    Refusal stranger =
        Origins.refusal(
            headers.getFirst("Host"),
            headers.getFirst("Origin"),
            at.exposure() == Exposure.TLS ? "https" : "http",
            here,
            at.names());
    if (stranger != null) {
      return stranger;
    }
    String path = exchange.getRequestURI().getPath();
    if (path.equals(Visitors.PATH) || PageFile.name(path) != null) {
      return page(exchange, at, path, reply);
    }
    Arguments url;
    Resource resource;
    try {
      url = Arguments.of(path, Query.of(exchange.getRequestURI().getRawQuery()));
      if (url == null) {
        return new Refusal(404, "there is no " + path);
      }
      resource =
          url.operation().right() == Right.CHANGE
              ? null
              : Resource.of(url, exchange, at.listener().exporterNames());
    } catch (IllegalArgumentException e) {
      return new Refusal(400, "invalid query: " + e.getMessage());
    }
    String method = exchange.getRequestMethod();
    List<String> methods = resource == null ? List.of("POST") : List.of("GET", "HEAD");
    if (!methods.contains(method)) {
      String allowed = String.join(", ", methods);
      return new Refusal(
          405, method + " is not allowed for this path; use " + allowed, Map.of("Allow", allowed));
    }
    return resource == null
        ? post(exchange, at, url, reply)
        : get(exchange, at, url, resource, reply);
  }

  private @Nullable Refusal get(
      HttpExchange exchange, OpenListener at, Arguments url, Resource resource, Reply reply)
      throws IOException {
    Right right = url.operation().right();
    boolean needsToken = Access.needsToken(at.exposure(), right);
    Supplier<@Nullable Refusal> forbidden =
        () -> Access.refusal(at.exposure(), right, needsToken ? visitors.token(exchange) : null);
    Refusal refusal = forbidden.get();
    if (refusal != null) {
      return refusal;
    }
    if (url.operation() == Operation.HEALTH) {
      // A health check waits for no scraper.
      return resource.give(answers, reply);
    }
    return url.route().isWaiting()
        ? patiently(resource, forbidden, reply)
        : answered(resource, reply);
  }

  private @Nullable Refusal post(HttpExchange exchange, OpenListener at, Arguments url, Reply reply)
      throws IOException {
    Token token = visitors.token(exchange);
    Refusal forbidden = Access.refusal(at.exposure(), Right.CHANGE, token);
    if (forbidden == null) {
      forbidden = Visitors.refusal(exchange);
    }
    return forbidden != null || token == null
        ? forbidden
        : obeyed(exchange, url, token.name(), reply);
  }

  private @Nullable Refusal obeyed(HttpExchange exchange, Arguments url, String by, Reply reply)
      throws IOException {
    byte[] body = exchange.getRequestBody().readNBytes(LONGEST_BODY + 1);
    if (body.length > LONGEST_BODY) {
      return new Refusal(413, "a request body may have at most " + LONGEST_BODY + " bytes");
    }
    List<String> match = exchange.getRequestHeaders().get("If-Match");
    Matcher generation = GENERATION.matcher(match == null ? "*" : String.join(",", match).strip());
    if (!generation.matches()) {
      return new Refusal(
          412,
          "If-Match must be one generation in double quotes, such as If-Match: \"2\"; the ETag of /api/v1/status is the current one");
    }
    Request command;
    try {
      String number = generation.group(1);
      command =
          Order.request(
              url,
              new String(body, StandardCharsets.UTF_8),
              number == null ? null : Long.valueOf(number),
              by);
    } catch (IllegalArgumentException e) {
      return new Refusal(400, String.valueOf(e.getMessage()));
    }
    boolean dryRun =
        (command instanceof Request.Guarded guarded && guarded.dryRun())
            || (command instanceof Request.ChangeServices(var changes) && changes.dryRun());
    LOG.log(
        System.Logger.Level.INFO,
        "the token {0} requests {1} over HTTP{2}",
        by,
        exchange.getRequestURI().getPath(),
        dryRun ? " (dry run)" : "");
    return answers.obey(command, reply);
  }

  /**
   * Gives an answer that waits for something, without taking a slot from those that do not.
   *
   * @param forbidden asked again after the wait, during which a token may be revoked
   */
  private @Nullable Refusal patiently(
      Resource resource, Supplier<@Nullable Refusal> forbidden, Reply reply) throws IOException {
    if (!listeners.tryAcquire()) {
      return new Refusal(
          UNAVAILABLE,
          LISTENERS + " clients are already waiting for events or packets: try again later",
          Map.of("Retry-After", "10"));
    }
    try {
      Refusal refusal = resource.give(answers.onlyWhile(() -> forbidden.get() == null), reply);
      Refusal revoked = refusal == null ? null : forbidden.get();
      return revoked == null ? refusal : revoked;
    } finally {
      listeners.release();
    }
  }

  /** The web page, and where its users sign in. */
  private @Nullable Refusal page(HttpExchange exchange, OpenListener at, String path, Reply reply)
      throws IOException {
    Refusal forbidden = Access.refusal(at.exposure(), Right.PAGE, null);
    if (forbidden != null) {
      return forbidden;
    }
    String file = PageFile.name(path);
    if (file == null) {
      return visitors.answer(exchange, at.exposure() == Exposure.TLS, reply);
    }
    String method = exchange.getRequestMethod();
    return method.equals("GET") || method.equals("HEAD")
        ? PageFile.send(file, exchange.getRequestHeaders(), reply)
        : new Refusal(
            405, method + " is not allowed for this path; use GET", Map.of("Allow", "GET, HEAD"));
  }

  private @Nullable Refusal answered(Resource resource, Reply reply) throws IOException {
    try {
      if (!places.tryAcquire(1, TimeUnit.SECONDS) && !acquiredInHurry()) {
        return new Refusal(
            UNAVAILABLE,
            AT_ONCE + " requests are in progress: try again",
            Map.of("Retry-After", Long.toString(QUEUE_SECONDS)));
      }
    } catch (InterruptedException e) {
      throw new IOException("the daemon is closing this listener", e);
    }
    try {
      return resource.give(answers, reply);
    } finally {
      places.release();
    }
  }

  /** Takes a place from clients that read nothing, if there are such. */
  private boolean acquiredInHurry() throws InterruptedException {
    for (int second = 1; second < QUEUE_SECONDS; second++) {
      hurry(HURRY);
      if (places.tryAcquire(1, TimeUnit.SECONDS)) {
        return true;
      }
    }
    return false;
  }
}
