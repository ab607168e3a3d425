package dev.sluice.http.handler;

import dev.sluice.api.Answer;
import dev.sluice.api.ApiJson;
import dev.sluice.api.ChangeAnswer;
import dev.sluice.api.Failure;
import dev.sluice.api.JsonTextStreamer;
import dev.sluice.api.PagedList;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.ServerEntry;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.HttpError;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements the HTTP endpoints: each method sends a request to the daemon and writes the result as
 * an HTTP response. It maps the daemon's failures to status codes, and adds what only HTTP offers,
 * such as paging, gzip and ETags.
 *
 * <p>{@link ApiRequestHandler} calls the methods on the request's thread, after the client has been
 * authorized. A method returns null if it has written a successful response, and otherwise the
 * {@link HttpError} to send.
 */
record DaemonResponder(DaemonApi daemon) {
  private static final int UNAVAILABLE = 503;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final long TRACE_POLL_INTERVAL_NANOS = 200_000_000L;
  private static final String HEALTHY = "{\"serving\":true}\n";
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

  /** Serves a GET request with the daemon's response, unchanged. */
  @Nullable HttpError passThrough(Request request, boolean compressed, HttpResponseWriter response)
      throws IOException {
    return compressed ? gzipJson(send(request), response) : json(send(request), response);
  }

  /**
   * Writes the daemon's answer to the command of a POST request. A stale generation yields status
   * 412, and a command that the daemon refuses, or carries out only in part, yields 409.
   */
  @Nullable HttpError respond(Request command, Answer answer, HttpResponseWriter response)
      throws IOException {
    Answer result = answer;
    if (command instanceof Request.Director(DirectorOrder order)
        && order.awaitsClients()
        && result.value() instanceof DirectorAnswer moved
        && moved.result() == MoveResult.DONE) {
      result = send(new Request.Wait(ServerWait.forDirector(ServerWait.DIRECTOR_WAIT_SECONDS)));
      if (result.value() instanceof ServerWaitAnswer clients) {
        result = Answer.of(moved.after("director", clients));
      }
    }
    if (result.value() instanceof ChangeAnswer change && change.refusal() != null) {
      boolean stale = change instanceof ServiceChangesAnswer changes && changes.conflict();
      return stale
          ? new HttpError(
              PRECONDITION_FAILED, new Failure(change.refusal(), Failure.Code.GENERATION_CONFLICT))
          : new HttpError(CONFLICT, withNewErrors(change.refusal(), change));
    }
    if (result.value() instanceof ChangeAnswer change && change.shortfall() != null) {
      return new HttpError(CONFLICT, new Failure(change.shortfall(), Failure.Code.INCOMPLETE));
    }
    return switch (result.value()) {
      case ReloadAnswer change -> writeJson(change, change.generation(), response);
      case ServiceChangesAnswer change -> writeJson(change, change.generation(), response);
      case ChangeAnswer change -> writeJson(change, response);
      case Failure stale when stale.isConflict() -> new HttpError(PRECONDITION_FAILED, stale);
      case Failure typo when typo.isUnknownInstance() -> new HttpError(CONFLICT, typo);
      case null, default -> failure(result);
    };
  }

  /** An error response has no other field in which a reload could list its new errors. */
  private static String withNewErrors(String reason, ChangeAnswer change) {
    List<String> errors = change instanceof ReloadAnswer reload ? reload.newErrors() : List.of();
    return errors.stream()
        .map(error -> "; new error: " + error)
        .collect(Collectors.joining("", reason, ""));
  }

  @Nullable HttpError await(ServerWait request, HttpResponseWriter response) throws IOException {
    if (request.service() == null && request.real() == null && request.site() == null) {
      return new HttpError(
          400, "'real', 'service' or 'site' is required, as in ?until=drained&real=192.0.2.21");
    }
    Answer result = send(new Request.Wait(request));
    if (!(result.value() instanceof ServerWaitAnswer state)) {
      return failure(result);
    }
    if (state.done()) {
      return writeJson(state, response);
    }
    return new HttpError(
        CONFLICT,
        String.join("; ", state.waitingFor()),
        state.futile() ? Map.of() : Map.of("Retry-After", "0"),
        state.code() == Failure.Code.INCOMPLETE ? state.code() : null);
  }

  /**
   * Returns a responder for a long-polling request, during which the client's token may be revoked.
   * It discards any response that the daemon returns after {@code permitted} has become false.
   */
  DaemonResponder onlyWhile(BooleanSupplier permitted) {
    return new DaemonResponder((request, network) -> {
      Answer result = daemon.handle(request, network);
      return permitted.getAsBoolean() ? result : Answer.of(new Failure("the token was revoked"));
    });
  }

  /** Waits for the next events of a stream. Returns null if the stream has to end. */
  @Nullable EventList events(EventQuestion request) {
    return send(new Request.Events(request)).value() instanceof EventList list ? list : null;
  }

  Answer send(Request request) {
    return daemon.handle(request, null);
  }

  @Nullable HttpError health(HealthEndpoint.Target target, HttpResponseWriter response)
      throws IOException {
    String service = target.service();
    InetAddress address = target.address();
    Request status = address == null ? new Request.Status() : Request.Status.withoutServices();
    Answer result =
        daemon.handleLocally(service == null ? status : new Request.Why("service", service), null);
    HttpError refusal =
        switch (result.value()) {
          case StatusReport report ->
              address == null
                  ? HealthEndpoint.checkHealth(report)
                  : HealthEndpoint.checkHealth(report.site(), address);
          case WhyService why -> HealthEndpoint.checkHealth(why);
          case null, default -> failure(result);
        };
    if (refusal == null) {
      response.begin(200, HttpResponseWriter.JSON);
      response.write(HEALTHY.getBytes(StandardCharsets.UTF_8));
    }
    return refusal;
  }

  @Nullable HttpError status(HttpResponseWriter response) throws IOException {
    Answer result = send(Request.Status.withoutServices());
    if (result.value() instanceof StatusReport report) {
      // A client can send this value in If-Match, to make a change conditional on the generation.
      response.header("ETag", "\"" + report.generation() + "\"");
    }
    return json(result, response);
  }

  @Nullable HttpError services(
      @Nullable String name,
      @Nullable String state,
      ListPageWriter page,
      HttpResponseWriter response)
      throws IOException {
    Answer result = send(new Request.Status(name));
    if (!(result.value() instanceof StatusReport report)) {
      return failure(result);
    }
    response.begin(200, HttpResponseWriter.JSON);
    page.write(
        report.services(), s -> state == null || state.equals(s.state().wireName()), response);
    return null;
  }

  @Nullable HttpError service(String name, HttpResponseWriter response) throws IOException {
    Answer result = send(new Request.Why("service", name));
    if (!(result.value() instanceof WhyService why)) {
      return failure(result);
    }
    List<WhyService.Place> found = why.services();
    return switch (found.size()) {
      case 1 -> writeJson(found.getFirst().service(), response);
      default ->
          new HttpError(
              CONFLICT,
              name
                  + " has "
                  + found.size()
                  + " services: give address, port and protocol, as "
                  + Addresses.endpoint(
                      found.getFirst().service().vip(), found.getFirst().service().port())
                  + "/"
                  + found.getFirst().service().protocol());
    };
  }

  @Nullable HttpError servers(
      @Nullable String search, ListPageWriter page, HttpResponseWriter response)
      throws IOException {
    Answer result = send(new Request.Status());
    if (!(result.value() instanceof StatusReport report)) {
      return failure(result);
    }
    List<String> words =
        List.of((search == null ? "" : search).strip().toLowerCase(Locale.ROOT).split("\\s+", -1));
    response.begin(200, HttpResponseWriter.JSON);
    page.write(
        new PagedList<>(report.services(), DaemonResponder::serversOf),
        server -> words.stream().anyMatch(server.label().toLowerCase(Locale.ROOT)::contains),
        response);
    return null;
  }

  private static List<ServerEntry> serversOf(StatusReport.Service service) {
    String id = Addresses.endpoint(service.vip(), service.port()) + "/" + service.protocol();
    return service.reals().stream().map(real -> new ServerEntry(id, real.label())).toList();
  }

  @Nullable HttpError connections(
      Predicate<IpvsTable.Connection> wanted, ListPageWriter page, HttpResponseWriter response)
      throws IOException {
    Answer result = send(new Request.Connections());
    if (!(result.value() instanceof IpvsTable table)) {
      return failure(result);
    }
    response.begin(200, HttpResponseWriter.JSON);
    page.write(table.connections(), wanted, response);
    return null;
  }

  @Nullable HttpError which(RouteMatch in, HttpResponseWriter response) throws IOException {
    String client = in.text("client");
    String service = in.text("service");
    if (client == null || service == null) {
      return new HttpError(
          400,
          "'client' and 'service' are required, as in"
              + " ?client=198.51.100.7&service=192.0.2.10:80");
    }
    WhichQuestion request;
    try {
      if (ObjectNames.isName(service)) {
        Answer named = send(new Request.Why("service", service));
        if (!(named.value() instanceof WhyService found)) {
          return failure(named);
        }
        service = found.destination(service, client, in.text("protocol"));
      }
      request = WhichQuestion.of(client, service, in.text("protocol"), in.text("device"));
    } catch (IllegalArgumentException e) {
      return new HttpError(400, String.valueOf(e.getMessage()));
    }
    return json(send(new Request.Which(request)), response);
  }

  /**
   * Collects traced packets until the count or the time is reached. The daemon keeps only the
   * newest packets, so it is polled frequently.
   */
  @Nullable HttpError trace(
      TraceQuestion first, int count, int seconds, HttpResponseWriter response) throws IOException {
    var packets = new ArrayList<TraceAnswer.Packet>();
    TraceQuestion request = first;
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (true) {
      Answer result = send(new Request.Trace(request));
      if (!(result.value() instanceof TraceAnswer seen)) {
        return failure(result);
      }
      packets.addAll(seen.packets());
      long left = end - System.nanoTime();
      if (packets.size() >= count || left <= 0) {
        return writeJson(new TraceAnswer(seen.last(), packets), response);
      }
      request = new TraceQuestion(request.host(), request.port(), seen.last(), false);
      LockSupport.parkNanos(Math.min(left, TRACE_POLL_INTERVAL_NANOS));
      if (Thread.currentThread().isInterrupted()) {
        throw new IOException("the daemon is closing this listener");
      }
    }
  }

  static @Nullable HttpError openApi(HttpResponseWriter response) throws IOException {
    try (var document = DaemonResponder.class.getResourceAsStream("openapi.json")) {
      if (document == null) {
        return new HttpError(404, "this build has no description of its API");
      }
      response.begin(200, HttpResponseWriter.JSON);
      long _ = document.transferTo(response);
      return null;
    }
  }

  private static @Nullable HttpError writeJson(
      Object value, long generation, HttpResponseWriter response) throws IOException {
    response.header("ETag", "\"" + generation + "\"");
    return writeJson(value, response);
  }

  private static @Nullable HttpError writeJson(Object value, HttpResponseWriter response)
      throws IOException {
    response.begin(200, HttpResponseWriter.JSON);
    ApiJson.write(value, response);
    response.write('\n');
    return null;
  }

  @Nullable HttpError metrics(boolean exporterNames, HttpResponseWriter response)
      throws IOException {
    Answer result = send(Request.Metrics.of(exporterNames));
    JsonTextStreamer.Source text = result.text();
    if (text == null) {
      return failure(result);
    }
    response.begin(200, PROMETHEUS);
    text.write(response);
    return null;
  }

  private static @Nullable HttpError json(Answer result, HttpResponseWriter response)
      throws IOException {
    if (result.value() instanceof Failure) {
      return failure(result);
    }
    response.begin(200, HttpResponseWriter.JSON);
    result.write(response);
    response.write('\n');
    return null;
  }

  /**
   * Writes the response with gzip if the client accepts that. A list of ten thousand services
   * shrinks to a fortieth of its size.
   */
  private static @Nullable HttpError gzipJson(Answer result, HttpResponseWriter response)
      throws IOException {
    if (result.value() instanceof Failure || !response.clientAcceptsGzip()) {
      return json(result, response);
    }
    response.begin(200, HttpResponseWriter.JSON);
    response.header("Content-Encoding", "gzip");
    response.header("Vary", "Accept-Encoding");
    var out = new QuickGzip(response);
    result.write(out);
    out.write('\n');
    out.finish();
    return null;
  }

  /** Compresses at the fastest level, which still achieves most of the reduction. */
  private static final class QuickGzip extends GZIPOutputStream {
    QuickGzip(OutputStream out) throws IOException {
      super(out, 8 << 10);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  /**
   * Maps a failure to 404 if the object does not exist. Any other failure becomes 503, because the
   * daemon may be starting or stopping.
   */
  private static HttpError failure(Answer result) {
    if (result.value() instanceof Failure none && none.isNotFound()) {
      return new HttpError(404, none);
    }
    return new HttpError(
        UNAVAILABLE,
        result.value() instanceof Failure other
            ? other.error()
            : "the daemon could not answer the request",
        Map.of("Retry-After", "1"));
  }
}
