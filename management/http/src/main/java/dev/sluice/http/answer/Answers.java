package dev.sluice.http.answer;

import dev.sluice.api.Answer;
import dev.sluice.api.Api;
import dev.sluice.api.ChangeAnswer;
import dev.sluice.api.Failure;
import dev.sluice.api.LongText;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.Refusal;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Asks the daemon, and writes what it says.
 *
 * <p>Each method answers null, or why there is no answer.
 */
record Answers(DaemonApi daemon) {
  private static final int UNAVAILABLE = 503;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final long TRACE_NANOS = 200_000_000L;
  private static final String HEALTHY = "{\"serving\":true}\n";
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

  /** Answers GET with what the daemon says. */
  @Nullable Refusal plain(Request request, boolean compressed, Reply reply) throws IOException {
    return compressed ? packed(ask(request), reply) : json(ask(request), reply);
  }

  /** Carries out POST. */
  @Nullable Refusal obey(Request command, Reply reply) throws IOException {
    Answer answer = ask(command);
    if (answer.value() instanceof ChangeAnswer result && result.refusal() != null) {
      boolean stale = result instanceof ServiceChangesAnswer changes && changes.conflict();
      return stale
          ? new Refusal(
              PRECONDITION_FAILED, new Failure(result.refusal(), Failure.Code.GENERATION_CONFLICT))
          : new Refusal(CONFLICT, result.refusal());
    }
    return switch (answer.value()) {
      case ReloadAnswer result -> record(result, result.generation(), reply);
      case ServiceChangesAnswer result -> record(result, result.generation(), reply);
      case ChangeAnswer result -> record(result, reply);
      case Failure stale when stale.isConflict() -> new Refusal(PRECONDITION_FAILED, stale);
      case Failure typo when typo.noInstance() -> new Refusal(CONFLICT, typo);
      case null, default -> failure(answer);
    };
  }

  @Nullable Refusal await(ServerWait question, Reply reply) throws IOException {
    if (question.service() == null && question.real() == null && question.site() == null) {
      return new Refusal(
          400, "'real', 'service' or 'site' is required, as in ?until=drained&real=192.0.2.21");
    }
    Answer answer = ask(new Request.Wait(question));
    if (!(answer.value() instanceof ServerWaitAnswer state)) {
      return failure(answer);
    }
    if (state.done()) {
      return record(state, reply);
    }
    return new Refusal(
        CONFLICT,
        String.join("; ", state.waitingFor()),
        state.futile() ? Map.of() : Map.of("Retry-After", "0"));
  }

  /**
   * The same for a request that waits, during which its token may be revoked: what the daemon says
   * after that is discarded.
   */
  Answers onlyWhile(BooleanSupplier permitted) {
    return new Answers((request, network) -> {
      Answer answer = daemon.answer(request, network);
      return permitted.getAsBoolean() ? answer : Answer.of(new Failure("the token was revoked"));
    });
  }

  /** The events that a stream waits for; null: there will be none any more. */
  @Nullable EventList events(EventQuestion question) {
    return ask(new Request.Events(question)).value() instanceof EventList list ? list : null;
  }

  private Answer ask(Request request) {
    return daemon.answer(request, null);
  }

  @Nullable Refusal health(Health.Question asked, Reply reply) throws IOException {
    String service = asked.service();
    InetAddress address = asked.address();
    Request status = address == null ? new Request.Status() : Request.Status.withoutServices();
    Answer answer =
        daemon.answerAlone(service == null ? status : new Request.Why("service", service), null);
    Refusal refusal =
        switch (answer.value()) {
          case StatusReport report ->
              address == null ? Health.refusal(report) : Health.refusal(report.site(), address);
          case WhyService why -> Health.refusal(why);
          case null, default -> failure(answer);
        };
    if (refusal == null) {
      reply.begin(200, Reply.JSON);
      reply.write(HEALTHY.getBytes(StandardCharsets.UTF_8));
    }
    return refusal;
  }

  @Nullable Refusal status(Reply reply) throws IOException {
    Answer answer = ask(Request.Status.withoutServices());
    if (answer.value() instanceof StatusReport report) {
      // A change may ask that this is still the generation in force.
      reply.header("ETag", "\"" + report.generation() + "\"");
    }
    return json(answer, reply);
  }

  @Nullable Refusal services(@Nullable String name, @Nullable String state, Page page, Reply reply)
      throws IOException {
    Answer answer = ask(new Request.Status(name));
    if (!(answer.value() instanceof StatusReport report)) {
      return failure(answer);
    }
    reply.begin(200, Reply.JSON);
    page.write(report.services(), s -> state == null || state.equals(s.state().word()), reply);
    return null;
  }

  @Nullable Refusal service(String name, Reply reply) throws IOException {
    Answer answer = ask(new Request.Why("service", name));
    if (!(answer.value() instanceof WhyService why)) {
      return failure(answer);
    }
    List<WhyService.Place> found = why.services();
    return switch (found.size()) {
      case 1 -> record(found.getFirst().service(), reply);
      default ->
          new Refusal(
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

  @Nullable Refusal connections(Arguments in, Page page, Reply reply) throws IOException {
    Answer answer = ask(new Request.Connections());
    if (!(answer.value() instanceof IpvsTable table)) {
      return failure(answer);
    }
    reply.begin(200, Reply.JSON);
    String client = in.text("client");
    String virtual = in.text("virtual");
    String server = in.text("server");
    page.write(
        table.connections(),
        c ->
            is(client, c.client())
                && (is(virtual, c.virtual()) || is(virtual, c.serviceName()))
                && (is(server, c.server()) || is(server, c.serverName())),
        reply);
    return null;
  }

  @Nullable Refusal which(Arguments in, Reply reply) throws IOException {
    String client = in.text("client");
    String service = in.text("service");
    if (client == null || service == null) {
      return new Refusal(
          400,
          "'client' and 'service' are required, as in"
              + " ?client=198.51.100.7&service=192.0.2.10:80");
    }
    WhichQuestion question;
    try {
      if (ObjectNames.isName(service)) {
        Answer named = ask(new Request.Why("service", service));
        if (!(named.value() instanceof WhyService found)) {
          return failure(named);
        }
        service = found.destination(service, client, in.text("protocol"));
      }
      question = WhichQuestion.of(client, service, in.text("protocol"), in.text("device"));
    } catch (IllegalArgumentException e) {
      return new Refusal(400, String.valueOf(e.getMessage()));
    }
    return json(ask(new Request.Which(question)), reply);
  }

  /** Collects packets; the daemon keeps only the newest of them, so it is asked often. */
  @Nullable Refusal trace(TraceQuestion first, int count, int seconds, Reply reply)
      throws IOException {
    var packets = new ArrayList<TraceAnswer.Packet>();
    TraceQuestion question = first;
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (true) {
      Answer answer = ask(new Request.Trace(question));
      if (!(answer.value() instanceof TraceAnswer seen)) {
        return failure(answer);
      }
      packets.addAll(seen.packets());
      long left = end - System.nanoTime();
      if (packets.size() >= count || left <= 0) {
        return record(new TraceAnswer(seen.last(), packets), reply);
      }
      question = new TraceQuestion(question.host(), question.port(), seen.last(), false);
      LockSupport.parkNanos(Math.min(left, TRACE_NANOS));
      if (Thread.currentThread().isInterrupted()) {
        throw new IOException("the daemon is closing this listener");
      }
    }
  }

  private static boolean is(@Nullable String wanted, @Nullable String address) {
    return wanted == null || wanted.equals(address);
  }

  static @Nullable Refusal openApi(Reply reply) throws IOException {
    try (var document = Answers.class.getResourceAsStream("openapi.json")) {
      if (document == null) {
        return new Refusal(404, "this build has no description of its API");
      }
      reply.begin(200, Reply.JSON);
      long _ = document.transferTo(reply);
      return null;
    }
  }

  private static @Nullable Refusal record(Object value, long generation, Reply reply)
      throws IOException {
    reply.header("ETag", "\"" + generation + "\"");
    return record(value, reply);
  }

  private static @Nullable Refusal record(Object value, Reply reply) throws IOException {
    reply.begin(200, Reply.JSON);
    Api.write(value, reply);
    reply.write('\n');
    return null;
  }

  @Nullable Refusal metrics(boolean exporterNames, Reply reply) throws IOException {
    Answer answer = ask(Request.Metrics.of(exporterNames));
    LongText.Source text = answer.text();
    if (text == null) {
      return failure(answer);
    }
    reply.begin(200, PROMETHEUS);
    text.write(reply);
    return null;
  }

  private static @Nullable Refusal json(Answer answer, Reply reply) throws IOException {
    if (answer.value() instanceof Failure) {
      return failure(answer);
    }
    reply.begin(200, Reply.JSON);
    answer.write(reply);
    reply.write('\n');
    return null;
  }

  /** By gzip for those who take it: ten thousand services are a fortieth of their size then. */
  private static @Nullable Refusal packed(Answer answer, Reply reply) throws IOException {
    if (answer.value() instanceof Failure || !reply.mayPack()) {
      return json(answer, reply);
    }
    reply.begin(200, Reply.JSON);
    reply.header("Content-Encoding", "gzip");
    reply.header("Vary", "Accept-Encoding");
    var out = new QuickGzip(reply);
    answer.write(out);
    out.write('\n');
    out.finish();
    return null;
  }

  /** Packs in the least time, which still takes away most. */
  private static final class QuickGzip extends GZIPOutputStream {
    QuickGzip(OutputStream out) throws IOException {
      super(out, 8 << 10);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  /** The daemon has no such object, or no such answer: it starts, or is on its way out. */
  private static Refusal failure(Answer answer) {
    if (answer.value() instanceof Failure none && none.absent()) {
      return new Refusal(404, none);
    }
    return new Refusal(
        UNAVAILABLE,
        answer.value() instanceof Failure other
            ? other.error()
            : "the daemon could not answer the request",
        Map.of("Retry-After", "1"));
  }
}
