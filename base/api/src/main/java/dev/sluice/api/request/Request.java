package dev.sluice.api.request;

import dev.sluice.api.Failure;
import dev.sluice.api.MetricsText;
import dev.sluice.api.config.ActiveConfiguration;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficHistory;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.api.why.WhyAnswer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A question or an order to the daemon; {@link RequestLine} is its JSON. */
public sealed interface Request {
  /** A request that changes nothing: members of {@code sluice-monitor} may make it. */
  sealed interface Look extends Request {}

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
  }

  /**
   * The state of the daemon; the answer is a {@link StatusReport}.
   *
   * @param name answers only services of this name, and those that have a real server of this name;
   *     empty: no services; null: all. An older daemon answers all in any case
   */
  record Status(@Nullable String name) implements Look {
    /** The whole daemon. */
    public Status() {
      this(null);
    }

    /** All but the services. */
    public static Status withoutServices() {
      return new Status("");
    }
  }

  /**
   * The reason for the state of one object; the answer is a {@link WhyAnswer}, or a {@link Failure}
   * that says that there is {@link Failure#absent none}.
   *
   * @param kind one of {@link WhyAnswer#KINDS}
   * @param name the instance's name, or the address
   */
  record Why(String kind, String name) implements Look {}

  /**
   * The cluster at one glance; the answer is an {@link dev.sluice.api.status.Overview}.
   *
   * @param since the edition that the asker has: only services that changed since are wanted; 0:
   *     all, with an edition; null: all
   */
  record Overview(@Nullable Long since) implements Look {
    /** With all services. */
    public Overview() {
      this(null);
    }
  }

  /**
   * The traffic of the last hour; the answer is a {@link TrafficHistory}.
   *
   * @param service its name; null: all together
   */
  record History(@Nullable String service) implements Look {}

  /**
   * What a command prints, made by the daemon: of a long list it is much shorter than the JSON. The
   * answer has the form of a {@link MetricsText}.
   *
   * @param command its words, such as {@code status wide} or {@code ipvsadm -Ln}
   */
  record Text(List<String> command) implements Look {
    public Text {
      command = List.copyOf(command);
    }
  }

  /**
   * The daemon in numbers, as the text of Prometheus; the answer is a {@link MetricsText}.
   *
   * @param exporterNames also under the names of keepalived's exporters and of node_exporter
   */
  record Metrics(boolean exporterNames) implements Look {
    /** Under our own names. */
    public Metrics() {
      this(false);
    }
  }

  /**
   * The services as ipvsadm has them; the answer is an {@link IpvsTable}.
   *
   * @param only null: all
   * @param templates count the persistent connections that lead to each server
   */
  record Services(@Nullable IpvsKey only, boolean templates) implements Look {}

  /** The connections; the answer is an {@link IpvsTable}. */
  record Connections() implements Look {}

  /** Changes of the services made by hand; the answer is an {@link IpvsAnswer}. */
  record Change(List<IpvsChange> changes) implements Request {
    public Change {
      changes = List.copyOf(changes);
    }
  }

  /**
   * Changes of the services over the configuration file; the answer is a {@link
   * ServiceChangesAnswer}.
   */
  record ChangeServices(ServiceChanges changes) implements Request {}

  /** The fate of watched packets; the answer is a {@link TraceAnswer}. */
  record Trace(TraceQuestion question) implements Request {}

  /**
   * The server that a client would get; the answer is a {@link WhichAnswer}. No {@link Look}, as
   * connections are nobody else's business.
   */
  record Which(WhichQuestion question) implements Request {}

  /**
   * The active configuration; the answer is an {@link ActiveConfiguration}. No {@link Look}, as
   * only root may read the file.
   *
   * @param search only the top-level blocks that contain this text; null: all
   */
  record ShowConfiguration(@Nullable String search) implements Request {}

  /** What happened, and what will; the answer is an {@link EventList}. */
  record Events(EventQuestion question) implements Look {}

  /** Waits for real servers; the answer is a {@link ServerWaitAnswer}. */
  record Wait(ServerWait question) implements Look {}

  /** Gives addresses to another director; the answer is a {@link SwitchoverAnswer}. */
  record Switchover(SwitchoverOrder order) implements Guardable {}

  /** The same for all instances at once; the answer is a {@link DirectorAnswer}. */
  record Director(DirectorOrder order) implements Guardable {}

  /** Sends the clients of a site to other sites; the answer is a {@link DirectorAnswer}. */
  record Site(String name, DirectorOrder order) implements Guardable {}

  /**
   * Read the configuration again; the answer is a {@link ReloadAnswer}.
   *
   * @param force also when nothing of what runs would be left
   */
  record Reload(boolean force) implements Order, Guardable {}

  /**
   * Compare a configuration with what runs; the answer is a {@link DiffAnswer}.
   *
   * @param candidate null: the daemon's own file as it is now
   */
  record Diff(@Nullable Candidate candidate) implements Order {}

  /** Asks which files are active; the answer is a {@code RunningFiles}. */
  record ListFiles() implements Order {}

  /**
   * Gives the installed files the revision of a rollout; the answer is a {@code KnownRevisions}.
   *
   * @param rollout null: only asks
   */
  record Revise(@Nullable Revision rollout) implements Request {}

  /** Asks what {@code apply --all} has to know of a file; the answer is a {@code ChangePreview}. */
  record Preview(Candidate candidate, boolean force) implements Order {}

  /**
   * Run a configuration on trial; the answer is a {@link ReloadAnswer}.
   *
   * @param seconds that it runs, unless a reload or a rollback ends that
   * @param force also when nothing of what runs would be left
   */
  record Apply(Candidate candidate, int seconds, boolean force) implements Order, Guardable {}

  /** Asks servers whether they accept VIPs; the answer is a {@link VipProbe.Results}. */
  record ProbeVips(List<VipProbe> probes) implements Request {}

  /** Compare the services with those of the peers; the answer is a {@link DriftAnswer}. */
  record DiffPeers() implements Request {}

  /** End a trial; the answer is a {@link ReloadAnswer}. */
  record Rollback() implements Order, Guardable {}

  /**
   * End a trial; without one, bring back the file that ran before the present one. The answer is a
   * {@link ReloadAnswer}. The command {@code rollback} writes the file itself.
   */
  record Restore() implements Order, Guardable {}

  /** End in good order; the answer is a {@link StopAnswer}. */
  record Stop() implements Order {}

  /** The word for it on the control socket. */
  default String verb() {
    return switch (this) {
      case Status _ -> "status";
      case Why _ -> "why";
      case Overview _ -> "overview";
      case History _ -> "history";
      case Text _ -> "text";
      case Metrics metrics -> metrics.exporterNames() ? "exporter-metrics" : "metrics";
      case Services services -> services.templates() ? "ipvs-templates" : "ipvs-table";
      case Connections _ -> "ipvs-connections";
      case Change _ -> "ipvs-change";
      case ChangeServices _ -> "change-services";
      case Trace _ -> "trace";
      case Which _ -> "which";
      case ShowConfiguration _ -> "configuration";
      case Events _ -> "events";
      case Wait _ -> "wait";
      case Switchover _ -> "switchover";
      case Director _ -> "director";
      case Site _ -> "site";
      case Reload _ -> "reload";
      case Diff _ -> "diff";
      case ListFiles _ -> "files";
      case Revise _ -> "revision";
      case Preview _ -> "preview";
      case ProbeVips _ -> "probe-vips";
      case DiffPeers _ -> "diff-peers";
      case Apply _ -> "apply";
      case Rollback _ -> "rollback";
      case Restore _ -> "restore";
      case Guarded guarded -> guarded.command().verb();
      case Stop _ -> "stop";
    };
  }
}
