package dev.sluice.api.input;

import dev.sluice.api.Failure;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.request.Request;
import dev.sluice.api.request.RequestLine;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyAnswer;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link RequestLine} from the control socket. A request that changes something is refused
 * if it has a field that is unknown or would be ignored. A query may have unknown fields, so that a
 * newer command can read from an older daemon.
 */
public final class RequestReader {
  private RequestReader() {}

  /**
   * A request with its addressee.
   *
   * @param network the namespace that the daemon must be in; null: any
   */
  public record Received(Request request, @Nullable String network) {}

  /**
   * Reads one line.
   *
   * @throws IllegalArgumentException it is refused; the message says why
   */
  public static Received read(String line) {
    Fields in;
    try {
      in = Fields.parse(line);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "not a request: expected one line of JSON such as {\"verb\":\"status\"}: "
              + e.getMessage(),
          e);
    }
    if (!in.has("verb")) {
      in.refuseUnknown(RequestLine.class);
    }
    String verb = in.text("verb");
    String network = in.optionalText("network");
    // Release 0.1.0~845 offers to read its answer in chunks, and copes if the daemon declines.
    boolean _ = in.flag("chunked");
    Function<Fields, Request> command = command(verb);
    if (command == null) {
      return new Received(query(verb, in), network);
    }
    in.refuseUnknown(RequestLine.class);
    Request request = command.apply(in);
    in.refuseUnread("'" + verb + "'");
    return new Received(request, network);
  }

  /** The reader of a request that changes something; null: this verb is none. */
  private static @Nullable Function<Fields, Request> command(String verb) {
    return switch (verb) {
      case "ipvs-change" ->
          in -> new Request.Change(in.objects("changes").stream().map(IpvsReader::change).toList());
      case "change-services" ->
          in -> new Request.ChangeServices(ChangeReader.changes(in.object("services")));
      case "switchover" ->
          in ->
              guarded(in, new Request.Switchover(ChangeReader.switchover(in.object("switchover"))));
      case "director" -> in -> new Request.Director(director(in.object("director")));
      case "site" -> in -> new Request.Site(in.text("name"), director(in.object("director")));
      case "reload" -> in -> guarded(in, new Request.Reload(in.flag("force")));
      case "apply" -> in -> guarded(in, apply(in));
      case "rollback" -> in -> guarded(in, new Request.Rollback());
      case "restore" -> in -> guarded(in, new Request.Restore());
      case "revision" ->
          in -> new Request.Revise(in.has("name") ? Revision.parse(in.text("name")) : null);
      case "stop" -> _ -> new Request.Stop();
      default -> null;
    };
  }

  private static Request guarded(Fields in, Request.Guardable request) {
    return Request.Guarded.of(request, in.flag("dry_run"), ChangeReader.generation(in));
  }

  private static DirectorOrder director(Fields in) {
    in.refuseUnknown(DirectorOrder.class);
    var order =
        new DirectorOrder(
            in.flag("back"),
            in.flag("force"),
            in.flag("waits"),
            in.flag("dry_run"),
            ChangeReader.author(in));
    in.refuseUnread("a drain");
    return order;
  }

  private static Request.Apply apply(Fields in) {
    Fields candidate = in.object("candidate");
    candidate.refuseUnknown(Candidate.class);
    long seconds = in.required("seconds", in.optionalNumber("seconds", 1, Integer.MAX_VALUE));
    return new Request.Apply(candidate(candidate), (int) seconds, in.flag("force"));
  }

  private static Candidate candidate(Fields in) {
    return new Candidate(in.text("content"), in.text("name"));
  }

  private static Request query(String verb, Fields in) {
    return switch (verb) {
      case "status" -> new Request.Status(in.optionalText("name"));
      case "why" -> why(in);
      case "overview" -> new Request.Overview(since(in));
      case "history" -> new Request.History(in.optionalText("name"));
      case "configuration" -> new Request.ShowConfiguration(in.optionalText("name"));
      case "text" -> new Request.Text(in.texts("words"));
      case "metrics" -> new Request.Metrics();
      case "exporter-metrics" -> new Request.Metrics(true);
      case "ipvs-table" -> new Request.Services(service(in), false);
      case "ipvs-templates" -> new Request.Services(service(in), true);
      case "files" -> new Request.ListFiles();
      case "preview" -> new Request.Preview(candidate(in.object("candidate")), in.flag("force"));
      case "probe-vips" -> probes(in);
      case "diff-peers" -> new Request.DiffPeers();
      case "ipvs-connections" -> new Request.Connections();
      case "trace" -> new Request.Trace(trace(in.object("trace")));
      case "which" -> new Request.Which(which(in.object("which")));
      case "events" ->
          new Request.Events(
              in.has("events") ? events(in.object("events")) : new EventQuestion(null, 0));
      case "wait" -> new Request.Wait(servers(in.object("servers")));
      case "diff" ->
          new Request.Diff(in.has("candidate") ? candidate(in.object("candidate")) : null);
      default ->
          throw new IllegalArgumentException(
              Failure.UNKNOWN
                  + " "
                  + Names.quoted(verb)
                  + ": it knows 'status', 'metrics', 'ipvs-table', 'reload', 'stop' and others");
    };
  }

  private static Request probes(Fields in) {
    List<Fields> probes = in.objects("probes");
    if (probes.size() > VipProbe.MOST) {
      throw in.error("at most " + VipProbe.MOST + " probes can be sent at once");
    }
    return new Request.ProbeVips(
        probes.stream()
            .map(p ->
                new VipProbe(p.text("server"), p.text("vip"), (int) p.unsigned("port", 65_535)))
            .toList());
  }

  private static Request why(Fields in) {
    String kind = in.text("kind");
    List<String> kinds = List.copyOf(WhyAnswer.KINDS);
    if (!kinds.contains(kind)) {
      throw in.error(Names.unknown("'kind'", kind, kinds));
    }
    return new Request.Why(kind, in.text("name"));
  }

  private static @Nullable Long since(Fields in) {
    return in.optionalNumber("since", Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private static @Nullable IpvsKey service(Fields in) {
    return in.has("service") ? IpvsReader.key(in.object("service")) : null;
  }

  private static TraceQuestion trace(Fields in) {
    return new TraceQuestion(
        in.optionalText("host"), in.integer("port"), in.integer("after"), in.flag("frames"));
  }

  private static WhichQuestion which(Fields in) {
    return new WhichQuestion(
        in.text("client"),
        in.integer("client_port"),
        in.text("address"),
        in.integer("port"),
        in.optionalText("protocol"),
        in.optionalText("device"));
  }

  private static EventQuestion events(Fields in) {
    return new EventQuestion(since(in), in.integer("wait_seconds"));
  }

  private static ServerWait servers(Fields in) {
    Long seconds = in.optionalNumber("wait_seconds", 0, ServerWait.MOST_SECONDS);
    return new ServerWait(
        in.choice("until", ServerWait.Until.values(), ServerWait.Until::word),
        in.optionalText("service"),
        in.optionalText("real"),
        seconds == null ? 0 : seconds.intValue(),
        in.optionalText("site"));
  }
}
