package dev.sluice.api.request;

import dev.sluice.api.Failure;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.input.ChangeReader;
import dev.sluice.api.input.Fields;
import dev.sluice.api.input.IpvsReader;
import dev.sluice.api.input.Names;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyAnswer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The question of an {@link Operation}. A record's components are its fields on the control socket
 * ({@link RequestLine}), so their names must stay. {@link Operation#read} calls its {@code read}.
 */
public sealed interface Request {
  /** Its row in the table. */
  default Operation operation() {
    return Operation.of(getClass());
  }

  /** The word for it on the control socket. */
  default String verb() {
    return operation().verb();
  }

  /** An order about the daemon itself, which it also takes while it starts. */
  sealed interface Order extends Request {}

  /** A command that has no dry run or expected generation of its own: {@link Guarded} adds them. */
  sealed interface Guardable extends Request {}

  /**
   * A command as a dry run, or on condition of a generation. The answer is the command's, with the
   * result {@code possible} after a successful dry run; or a {@link Failure#conflict}.
   *
   * @param generation that must be active; null: any
   */
  record Guarded(Guardable command, boolean dryRun, @Nullable Long generation) implements Request {
    /** The command itself if there is nothing to add. */
    public static Request of(Guardable command, boolean dryRun, @Nullable Long generation) {
      return dryRun || generation != null ? new Guarded(command, dryRun, generation) : command;
    }

    @Override
    public Operation operation() {
      return command.operation();
    }
  }

  // Monitoring

  /** The daemon in numbers, as the text of Prometheus. */
  record Metrics() implements Request {
    /** Also under the names of keepalived's exporters and of node_exporter, if that is wanted. */
    public static Request of(boolean exporterNames) {
      return exporterNames ? new ExporterMetrics() : new Metrics();
    }
  }

  /** The {@link Metrics}, also under the names of other exporters. */
  record ExporterMetrics() implements Request {}

  /**
   * The state of the daemon.
   *
   * @param name answers only services of this name, and those that have a real server of this name;
   *     empty: no services; null: all. An older daemon answers all in any case
   */
  record Status(@Nullable String name) implements Request {
    /** The whole daemon. */
    public Status() {
      this(null);
    }

    /** All but the services. */
    public static Status withoutServices() {
      return new Status("");
    }

    static Status read(Fields in) {
      return new Status(in.optionalText("name"));
    }
  }

  /**
   * What a command prints, made by the daemon: of a long list it is much shorter than the JSON.
   *
   * @param words of the command, such as {@code status wide} or {@code ipvsadm -Ln}
   */
  record Text(List<String> words) implements Request {
    public Text {
      words = List.copyOf(words);
    }

    static Text read(Fields in) {
      return new Text(in.texts("words"));
    }
  }

  /**
   * The cluster at one glance.
   *
   * @param since the edition that the asker has: only services that changed since are wanted; 0:
   *     all, with an edition; null: all
   */
  record Overview(@Nullable Long since) implements Request {
    static Overview read(Fields in) {
      return new Overview(in.optionalNumber("since", Long.MIN_VALUE, Long.MAX_VALUE));
    }
  }

  /**
   * The traffic of the last hour.
   *
   * @param name of a service; null: all together
   */
  record History(@Nullable String name) implements Request {
    static History read(Fields in) {
      return new History(in.optionalText("name"));
    }
  }

  /**
   * The connection attempts of each service on this director, by outcome.
   *
   * @param seconds how much of the per-second history is wanted
   */
  record Traffic(int seconds) implements Request {
    static Traffic read(Fields in) {
      return new Traffic((int) in.unsigned("seconds", TrafficReport.MAX_HISTORY_SECONDS));
    }
  }

  /** What happened, and what will. */
  record Events(EventQuestion events) implements Request {
    static Events read(Fields in) {
      if (!in.has("events")) {
        return new Events(new EventQuestion(null, 0));
      }
      Fields events = in.object("events");
      return new Events(
          new EventQuestion(
              events.optionalNumber("since", Long.MIN_VALUE, Long.MAX_VALUE),
              events.integer("wait_seconds")));
    }
  }

  // Troubleshooting

  /**
   * The reason for the state of one object, or a failure that says that there is {@link
   * Failure#absent none}.
   *
   * @param kind one of {@link WhyAnswer#KINDS}
   * @param name the instance's name, or the address
   */
  record Why(String kind, String name) implements Request {
    static Why read(Fields in) {
      String kind = in.text("kind");
      if (!WhyAnswer.KINDS.contains(kind)) {
        throw in.error(Names.unknown("'kind'", kind, WhyAnswer.KINDS));
      }
      return new Why(kind, in.text("name"));
    }
  }

  /** The connections. */
  record Connections() implements Request {}

  /** The server that a client would get. */
  record Which(WhichQuestion which) implements Request {
    static Which read(Fields in) {
      Fields which = in.object("which");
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

  /** The fate of watched packets. */
  record Trace(TraceQuestion trace) implements Request {
    static Trace read(Fields in) {
      Fields trace = in.object("trace");
      return new Trace(
          new TraceQuestion(
              trace.optionalText("host"),
              trace.integer("port"),
              trace.integer("after"),
              trace.flag("frames")));
    }
  }

  /**
   * The next lines of the connection log.
   *
   * @param since {@code last} of the answer before; null: only those to come
   * @param seconds how long to wait for a line where there is none
   */
  record FollowLog(@Nullable Long since, int seconds) implements Request {
    static FollowLog read(Fields in) {
      return new FollowLog(
          in.optionalNumber("since", 0, Long.MAX_VALUE), Math.clamp(in.integer("seconds"), 0, 60));
    }
  }

  /**
   * The active configuration.
   *
   * @param name only the top-level blocks that contain this text; null: all
   */
  record ShowConfiguration(@Nullable String name) implements Request {
    static ShowConfiguration read(Fields in) {
      return new ShowConfiguration(in.optionalText("name"));
    }
  }

  /**
   * Compares a configuration with what runs.
   *
   * @param candidate null: the daemon's own file as it is now
   */
  record Diff(@Nullable Candidate candidate) implements Order {
    static Diff read(Fields in) {
      return new Diff(in.has("candidate") ? ChangeReader.candidate(in.object("candidate")) : null);
    }
  }

  /** Compares the services with those of the peers. */
  record DiffPeers() implements Request {}

  // Maintenance

  /** Runtime overrides of the services. */
  record ChangeServices(ServiceChanges services) implements Request {
    static ChangeServices read(Fields in) {
      return new ChangeServices(ChangeReader.changes(in.object("services")));
    }
  }

  /** The blocked networks. */
  record Blocks() implements Request {}

  /** Gives addresses to another director. */
  record Switchover(SwitchoverOrder switchover) implements Guardable {
    static Switchover read(Fields in) {
      return new Switchover(ChangeReader.switchover(in.object("switchover")));
    }
  }

  /** The same for all instances at once. */
  record Director(DirectorOrder director) implements Guardable {
    static Director read(Fields in) {
      return new Director(ChangeReader.director(in.object("director")));
    }
  }

  /** Sends the clients of a site to other sites. */
  record Site(String name, DirectorOrder director) implements Guardable {
    static Site read(Fields in) {
      return new Site(in.text("name"), ChangeReader.director(in.object("director")));
    }
  }

  /** Waits for real servers. */
  record Wait(ServerWait servers) implements Request {
    static Wait read(Fields in) {
      Fields servers = in.object("servers");
      int seconds = (int) servers.unsigned("wait_seconds", ServerWait.MOST_SECONDS);
      return new Wait(
          new ServerWait(
              servers.choice("until", ServerWait.Until.values(), ServerWait.Until::word),
              servers.optionalText("service"),
              servers.optionalText("real"),
              seconds,
              servers.optionalText("site")));
    }
  }

  // The configuration and the daemon's life

  /**
   * Reads the configuration again.
   *
   * @param force also when nothing of what runs would be left
   */
  record Reload(boolean force) implements Order, Guardable {
    static Reload read(Fields in) {
      return new Reload(in.flag("force"));
    }
  }

  /**
   * Ends a trial; without one, brings back the file that ran before the present one. The command
   * {@code rollback} writes the file itself.
   */
  record Restore() implements Order, Guardable {}

  /**
   * Runs a configuration on trial.
   *
   * @param seconds that it runs, unless a reload or a rollback ends that
   * @param force also when nothing of what runs would be left
   */
  record Apply(Candidate candidate, int seconds, boolean force) implements Order, Guardable {
    static Apply read(Fields in) {
      Fields candidate = in.object("candidate");
      candidate.refuseUnknown(Candidate.class);
      long seconds = in.required("seconds", in.optionalNumber("seconds", 1, Integer.MAX_VALUE));
      return new Apply(ChangeReader.candidate(candidate), (int) seconds, in.flag("force"));
    }
  }

  /** Ends a trial. */
  record Rollback() implements Order, Guardable {}

  /** Ends the daemon in good order. */
  record Stop() implements Order {}

  // apply --all

  /** Asks which files are active. */
  record ListFiles() implements Order {}

  /** Asks what {@code apply --all} has to know of a file. */
  record Preview(Candidate candidate, boolean force) implements Order {
    static Preview read(Fields in) {
      return new Preview(ChangeReader.candidate(in.object("candidate")), in.flag("force"));
    }
  }

  /** Asks servers whether they accept VIPs. */
  record ProbeVips(List<VipProbe> probes) implements Request {
    static ProbeVips read(Fields in) {
      List<Fields> probes = in.objects("probes");
      if (probes.size() > VipProbe.MOST) {
        throw in.error("at most " + VipProbe.MOST + " probes can be sent at once");
      }
      return new ProbeVips(
          probes.stream()
              .map(p ->
                  new VipProbe(p.text("server"), p.text("vip"), (int) p.unsigned("port", 65_535)))
              .toList());
    }
  }

  /**
   * Gives the installed files the revision of a rollout.
   *
   * @param name its {@link Revision#line}; null: only asks
   */
  record Revise(@Nullable String name) implements Request {
    /** Null: it only asks. */
    public @Nullable Revision rollout() {
      return name == null ? null : Revision.parse(name);
    }

    static Revise read(Fields in) {
      return new Revise(in.has("name") ? Revision.parse(in.text("name")).line() : null);
    }
  }

  // ipvsadm

  /**
   * The services as ipvsadm has them.
   *
   * @param service the only one that is wanted; null: all
   */
  record Services(@Nullable IpvsKey service) implements Request {
    static Services read(Fields in) {
      return new Services(in.has("service") ? IpvsReader.key(in.object("service")) : null);
    }
  }

  /** The {@link Services}, with a count of the persistent connections that lead to each server. */
  record Templates(@Nullable IpvsKey service) implements Request {
    static Templates read(Fields in) {
      return new Templates(Services.read(in).service());
    }
  }

  /** Changes of the services made by hand. */
  record Change(List<IpvsChange> changes) implements Request {
    public Change {
      changes = List.copyOf(changes);
    }

    static Change read(Fields in) {
      return new Change(in.objects("changes").stream().map(IpvsReader::change).toList());
    }
  }
}
