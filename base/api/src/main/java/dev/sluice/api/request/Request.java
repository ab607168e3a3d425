package dev.sluice.api.request;

import dev.sluice.api.Failure;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.input.ChangeRequestParser;
import dev.sluice.api.input.IpvsRequestParser;
import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.api.input.RequestFields;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.api.trace.LogLevelAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyAnswer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to the daemon, with one record for each {@link Operation}. Commands send requests over
 * the control socket, the HTTP server builds them from URLs and bodies, and both end up at {@link
 * DaemonApi}.
 *
 * <p>A record's components are its JSON fields on the control socket (see {@link RequestLine}), so
 * their names must not change. {@link Operation#read} parses a request by calling the record's
 * static {@code read} method through reflection.
 */
public sealed interface Request {
  /** Returns the operation that this request belongs to. */
  default Operation operation() {
    return Operation.of(getClass());
  }

  /** Returns the name of this request on the control socket. */
  default String verb() {
    return operation().verb();
  }

  /**
   * A command about the daemon itself, such as reload or stop. The daemon accepts these even while
   * it starts.
   */
  sealed interface Order extends Request {}

  /** A command that has no dry run or expected generation of its own: {@link Guarded} adds them. */
  sealed interface Guardable extends Request {}

  /**
   * Wraps a command to make it a dry run, or conditional on the active generation (the counter of
   * configuration changes). The response is that of the command, with the result {@code possible}
   * after a successful dry run. If another generation is active, the response is a {@link
   * Failure#conflict}.
   *
   * @param generation the generation that must be active, or null for any
   */
  record Guarded(Guardable command, boolean dryRun, @Nullable Long generation) implements Request {
    /** Wraps the command, or returns it unchanged if it is neither a dry run nor conditional. */
    public static Request of(Guardable command, boolean dryRun, @Nullable Long generation) {
      return dryRun || generation != null ? new Guarded(command, dryRun, generation) : command;
    }

    @Override
    public Operation operation() {
      return command.operation();
    }
  }

  // Monitoring

  /** Requests the metrics in the Prometheus text format. */
  record Metrics() implements Request {
    /**
     * Returns the request for the metrics, with or without the additional names of keepalived's
     * exporters and of node_exporter.
     */
    public static Request of(boolean exporterNames) {
      return exporterNames ? new ExporterMetrics() : new Metrics();
    }
  }

  /** Requests the {@link Metrics}, and the same values under the names that other exporters use. */
  record ExporterMetrics() implements Request {}

  /**
   * Requests the status of the daemon.
   *
   * @param name selects the services with this name and those that have a real server with this
   *     name; an empty name selects no service, and null selects all
   */
  record Status(@Nullable String name) implements Request {
    /** Requests the status with all services. */
    public Status() {
      this(null);
    }

    /** Returns a request for the status without the list of services. */
    public static Status withoutServices() {
      return new Status("");
    }

    static Status read(RequestFields in) {
      return new Status(in.optionalText("name"));
    }
  }

  /**
   * Requests the output of a command, formatted by the daemon. For a long list, the text is much
   * shorter than the JSON.
   *
   * @param words the command line, such as {@code status wide} or {@code ipvsadm -Ln}
   */
  record Text(List<String> words) implements Request {
    public Text {
      words = List.copyOf(words);
    }

    static Text read(RequestFields in) {
      return new Text(in.texts("words"));
    }
  }

  /**
   * Requests an overview of the cluster.
   *
   * @param since the edition of the client's previous overview, which selects only the services
   *     that have changed since then; 0 selects all services and starts the numbering of editions,
   *     and null selects all without an edition
   */
  record Overview(@Nullable Long since) implements Request {
    static Overview read(RequestFields in) {
      return new Overview(in.optionalNumber("since", Long.MIN_VALUE, Long.MAX_VALUE));
    }
  }

  /**
   * Requests the traffic of the last hour.
   *
   * @param name the service, or null for the sum of all services
   */
  record History(@Nullable String name) implements Request {
    static History read(RequestFields in) {
      return new History(in.optionalText("name"));
    }
  }

  /**
   * Requests the connection attempts of each service on this director, counted by outcome.
   *
   * @param seconds how many seconds of the per-second history to return
   */
  record Traffic(int seconds) implements Request {
    static Traffic read(RequestFields in) {
      return new Traffic((int) in.unsigned("seconds", TrafficReport.MAX_HISTORY_SECONDS));
    }
  }

  /** Requests past events, or waits for the next one. */
  record Events(EventQuestion events) implements Request {
    static Events read(RequestFields in) {
      if (!in.has("events")) {
        return new Events(new EventQuestion(null, 0));
      }
      RequestFields events = in.object("events");
      return new Events(
          new EventQuestion(
              events.optionalNumber("since", Long.MIN_VALUE, Long.MAX_VALUE),
              events.integer("wait_seconds")));
    }
  }

  // Troubleshooting

  /**
   * Requests the reason for the state of one object. If there is no such object, the response is a
   * {@link Failure#isNotFound not-found failure}.
   *
   * @param kind one of {@link WhyAnswer#KINDS}
   * @param name the instance's name, or the address
   */
  record Why(String kind, String name) implements Request {
    static Why read(RequestFields in) {
      String kind = in.text("kind");
      if (!WhyAnswer.KINDS.contains(kind)) {
        throw in.error(RequestErrorMessages.unknown("'kind'", kind, WhyAnswer.KINDS));
      }
      return new Why(kind, in.name("name"));
    }
  }

  /**
   * Changes the log level for a while, or only queries it.
   *
   * @param name one of {@link LogLevelAnswer#LEVELS}, or null to only query
   * @param seconds how long the level applies; null without a name
   */
  record LogLevel(@Nullable String name, @Nullable Long seconds) implements Request {
    static LogLevel read(RequestFields in) {
      String name = in.optionalText("name");
      if (name == null) {
        return new LogLevel(null, null);
      }
      if (!LogLevelAnswer.LEVELS.contains(name)) {
        throw in.error(RequestErrorMessages.unknown("'name'", name, LogLevelAnswer.LEVELS));
      }
      return new LogLevel(
          name,
          in.required("seconds", in.optionalNumber("seconds", 1, LogLevelAnswer.MAX_SECONDS)));
    }
  }

  /** Requests the recent log and the stacks of the threads, for a bug report. */
  record InspectProcess() implements Request {}

  /** Requests the entries of the connection table. */
  record Connections() implements Request {}

  /** Requests the real server that a given client would get. */
  record Which(WhichQuestion which) implements Request {
    static Which read(RequestFields in) {
      RequestFields which = in.object("which");
      return new Which(
          new WhichQuestion(
              which.text("client"),
              which.integer("client_port"),
              which.text("address"),
              which.integer("port"),
              which.optionalText("protocol"),
              which.optionalText("device")));
    }
  }

  /** Requests traced packets with the data plane's verdicts. */
  record Trace(TraceQuestion trace) implements Request {
    static Trace read(RequestFields in) {
      RequestFields trace = in.object("trace");
      return new Trace(
          new TraceQuestion(
              trace.optionalText("host"),
              trace.integer("port"),
              trace.integer("after"),
              trace.flag("frames")));
    }
  }

  /**
   * Requests the next lines of the connection log.
   *
   * @param since the field {@code last} of the previous response, or null for future lines only
   * @param seconds how long to wait for a line if there is none yet
   */
  record FollowLog(@Nullable Long since, int seconds) implements Request {
    static FollowLog read(RequestFields in) {
      return new FollowLog(
          in.optionalNumber("since", 0, Long.MAX_VALUE), Math.clamp(in.integer("seconds"), 0, 60));
    }
  }

  /**
   * Requests the text of the active configuration.
   *
   * @param name selects the top-level blocks that contain this text; null selects all
   */
  record ShowConfiguration(@Nullable String name) implements Request {
    static ShowConfiguration read(RequestFields in) {
      return new ShowConfiguration(in.optionalText("name"));
    }
  }

  /**
   * Compares a configuration with the active one.
   *
   * @param candidate the configuration to compare, or null for the current contents of the daemon's
   *     own file
   */
  record Diff(@Nullable Candidate candidate) implements Order {
    static Diff read(RequestFields in) {
      return new Diff(
          in.has("candidate") ? ChangeRequestParser.candidate(in.object("candidate")) : null);
    }
  }

  /** Compares the services with those of the peers. */
  record DiffPeers() implements Request {}

  // Maintenance

  /** Applies runtime overrides to the services. */
  record ChangeServices(ServiceChanges services) implements Request {
    static ChangeServices read(RequestFields in) {
      return new ChangeServices(ChangeRequestParser.changes(in.object("services")));
    }
  }

  /** Requests the list of blocked client networks. */
  record Blocks() implements Request {}

  /** Moves the addresses of a VRRP instance to another director. */
  record Switchover(SwitchoverOrder switchover) implements Guardable {
    static Switchover read(RequestFields in) {
      return new Switchover(ChangeRequestParser.switchover(in.object("switchover")));
    }
  }

  /** Drains this director by moving all its addresses to other directors, or undrains it. */
  record Director(DirectorOrder director) implements Guardable {
    static Director read(RequestFields in) {
      return new Director(ChangeRequestParser.director(in.object("director")));
    }
  }

  /** Sends the clients of a site to other sites. */
  record Site(String name, DirectorOrder director) implements Guardable {
    static Site read(RequestFields in) {
      return new Site(in.name("name"), ChangeRequestParser.director(in.object("director")));
    }
  }

  /** Waits until real servers are drained or up. */
  record Wait(ServerWait servers) implements Request {
    static Wait read(RequestFields in) {
      RequestFields servers = in.object("servers");
      int seconds = (int) servers.unsigned("wait_seconds", ServerWait.MAX_WAIT_SECONDS);
      return new Wait(
          new ServerWait(
              servers.choice("until", ServerWait.Until.values(), ServerWait.Until::wireName),
              servers.optionalName("service"),
              servers.has("service") ? servers.optionalServer() : servers.optionalName("real"),
              seconds,
              servers.optionalName("site"),
              servers.flag("director")));
    }
  }

  // The configuration and the daemon's life cycle

  /**
   * Reloads the configuration file.
   *
   * @param force reload even if that removes everything that is running
   * @param by the author, if that has no shell on the director
   * @param basis that of the preview which this request confirms, or null
   */
  record Reload(boolean force, @Nullable String by, @Nullable String basis)
      implements Order, Guardable {
    /** Creates a request without an author and a preview. */
    public Reload(boolean force) {
      this(force, null, null);
    }

    static Reload read(RequestFields in) {
      return new Reload(in.flag("force"), ChangeRequestParser.author(in), in.optionalText("basis"));
    }
  }

  /**
   * Ends a trial (see {@link Apply}). If no trial is running, restores the files that were active
   * before the current ones. The CLI command {@code rollback} writes the files itself.
   *
   * @param basis that of the preview which this request confirms, or null
   */
  record Restore(@Nullable String by, @Nullable String basis) implements Order, Guardable {
    static Restore read(RequestFields in) {
      return new Restore(ChangeRequestParser.author(in), in.optionalText("basis"));
    }
  }

  /**
   * Applies a configuration on trial: the daemon returns to the previous configuration when the
   * time is up.
   *
   * @param seconds the length of the trial, unless a reload or a rollback ends it earlier
   * @param force apply even if that removes everything that is running
   */
  record Apply(Candidate candidate, int seconds, boolean force) implements Order, Guardable {
    static Apply read(RequestFields in) {
      RequestFields candidate = in.object("candidate");
      candidate.refuseUnknown(Candidate.class);
      long seconds = in.required("seconds", in.optionalNumber("seconds", 1, Integer.MAX_VALUE));
      return new Apply(ChangeRequestParser.candidate(candidate), (int) seconds, in.flag("force"));
    }
  }

  /** Ends a trial (see {@link Apply}) and returns to the previous configuration. */
  record Rollback() implements Order, Guardable {}

  /** Shuts the daemon down gracefully. */
  record Stop() implements Order {}

  // apply --all

  /** Requests the list of the files from which the active configuration was loaded. */
  record ListFiles() implements Order {}

  /** Requests a forecast of what a new configuration would change, for {@code apply --all}. */
  record Preview(Candidate candidate, boolean force) implements Order {
    static Preview read(RequestFields in) {
      return new Preview(ChangeRequestParser.candidate(in.object("candidate")), in.flag("force"));
    }
  }

  /** Probes whether real servers accept packets for the VIPs. */
  record ProbeVips(List<VipProbe> probes) implements Request {
    static ProbeVips read(RequestFields in) {
      List<RequestFields> probes = in.objects("probes");
      if (probes.size() > VipProbe.MAX_PROBES) {
        throw in.error("at most " + VipProbe.MAX_PROBES + " probes can be sent at once");
      }
      return new ProbeVips(
          probes.stream()
              .map(p ->
                  new VipProbe(
                      p.text("server"),
                      p.text("vip"),
                      (int) p.unsigned("port", 65_535),
                      p.has("way") ? way(p.object("way")) : null))
              .toList());
    }

    private static VipProbe.Way way(RequestFields in) {
      List<String> clients = in.has("clients") ? in.texts("clients") : List.of();
      if (clients.size() > VipProbe.MAX_CLIENTS) {
        throw in.error("a probe has at most " + VipProbe.MAX_CLIENTS + " clients");
      }
      return new VipProbe.Way(
          in.choice("method", VipProbe.Method.values(), VipProbe.Method::name),
          (int) in.unsigned("port", 65_535),
          in.flag("checksum"),
          clients,
          in.flag("full") ? Boolean.TRUE : null);
    }
  }

  /**
   * Marks the installed configuration files with the revision of a rollout, or only queries the
   * known revisions.
   *
   * @param name the revision in the form of {@link Revision#line}, or null to only query
   */
  record Revise(@Nullable String name) implements Request {
    /** Returns the revision to set, or null if this request only queries. */
    public @Nullable Revision rollout() {
      return name == null ? null : Revision.parse(name);
    }

    static Revise read(RequestFields in) {
      return new Revise(in.has("name") ? Revision.parse(in.text("name")).line() : null);
    }
  }

  // ipvsadm

  /**
   * Requests the services in the form in which ipvsadm lists them.
   *
   * @param service the only service to return, or null for all
   */
  record Services(@Nullable IpvsKey service) implements Request {
    static Services read(RequestFields in) {
      return new Services(in.has("service") ? IpvsRequestParser.key(in.object("service")) : null);
    }
  }

  /**
   * Requests the {@link Services}, with the number of persistence templates that point to each
   * server.
   */
  record Templates(@Nullable IpvsKey service) implements Request {
    static Templates read(RequestFields in) {
      return new Templates(Services.read(in).service());
    }
  }

  /**
   * Changes the service table on behalf of {@code ipvsadm}.
   *
   * @param restore true for a single change that comes from {@code ipvsadm -R}. No other command
   *     sends several changes, so these go without the field, which a daemon of 0.4.0 refuses
   */
  record Change(List<IpvsChange> changes, @Nullable Boolean restore) implements Request {
    public Change {
      changes = List.copyOf(changes);
    }

    static Change read(RequestFields in) {
      return of(
          in.objects("changes").stream().map(IpvsRequestParser::change).toList(),
          in.flag("restore"));
    }

    /** Creates a request, which comes from {@code ipvsadm -R} if {@code restore} is true. */
    public static Change of(List<IpvsChange> changes, boolean restore) {
      return new Change(changes, (restore && changes.size() == 1) ? true : null);
    }

    /** Returns whether the changes come from {@code ipvsadm -R}. */
    public boolean restores() {
      return restore != null || changes.size() > 1;
    }
  }
}
