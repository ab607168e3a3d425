package dev.sluice.director.drain;

import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.port.Moment;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealState;
import dev.sluice.sync.ServerUse.Admission;
import dev.sluice.sync.ServerUse.Row;
import dev.sluice.sync.ServerUse.ServerId;
import dev.sluice.sync.ServerUse.Traffic;
import dev.sluice.sync.machine.Timing;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A server that is drained here, or that an operator waits for on some director. */
final class WatchedServer {
  final ServerId id;
  final TrafficWatch traffic = new TrafficWatch(Moment.SECOND);

  /** Null: this director has no such server. */
  @Nullable RealServer config;

  /** Whether this director serves its service, and which peers do. */
  boolean serves;

  Set<String> servingPeers = Set.of();

  /** The address left while it had connections. */
  boolean stranded;

  /** Until then, the peers' reports may be from before that. */
  private long reportsOutdatedUntil = Long.MIN_VALUE;

  /** Why this director cannot forward its service; null: it can. */
  @Nullable String unforwarded;

  /** Why it is not {@link Admission#READY}, after its name. */
  String obstacle = "";

  Admission admission = Admission.ABSENT;
  ClusterCount count = ClusterCount.UNCOUNTED;

  /** The connections that the deadline of its drain has ended. */
  long cutOff;

  WatchedServer(ServerId id) {
    this.id = id;
  }

  @Nullable AdminState admin() {
    return config == null ? null : config.admin();
  }

  /** Whether the deadline of its drain has ended its connections. */
  boolean isEnded() {
    return admin() == AdminState.ENDED || admin() == AdminState.LEFT;
  }

  /** Takes its part of the plan. */
  void configure(@Nullable RealServer next) {
    AdminState before = admin();
    config = next;
    if (before != admin()) {
      cutOff = isEnded() ? count.connections() : 0;
      count = ClusterCount.UNCOUNTED;
      traffic.restart();
    }
  }

  /**
   * Takes the directors that serve its service. Their silence so far says nothing after a change.
   */
  void servedBy(boolean here, Set<String> peers, Moment now) {
    if (here != serves || !peers.equals(servingPeers)) {
      stranded = !here && (stranded || (serves && traffic.traffic() == Traffic.ACTIVE));
      if (serves && stranded) {
        reportsOutdatedUntil = now.nanos() + Timing.SILENCE;
      }
      traffic.restart();
    }
    serves = here;
    servingPeers = peers;
  }

  /** Whether its counters have to be read: an empty server gets connections only from peers. */
  boolean needsCounting(boolean hasPeers) {
    return config != null
        && !isEnded()
        && (hasPeers || admin() == null || traffic.traffic() != Traffic.NONE);
  }

  /**
   * Finds out whether it gets clients.
   *
   * @param state null: it has no pool here
   * @param silent it is paused, or sends packets back
   * @param refused the plane still uses an older table
   */
  void judge(PoolStatus.@Nullable Real state, boolean suspended, boolean silent, boolean refused) {
    if (config == null || state == null) {
      admission = Admission.ABSENT;
      obstacle = "is no longer configured";
    } else if (admin() != null) {
      admission = Admission.OUT;
      obstacle = admin() == AdminState.MAINTENANCE ? "is in maintenance" : "is drained";
    } else {
      obstacle =
          suspended
              ? "is not checked here: ha_suspend"
              : refused
                  ? "may get no clients: the kernel has refused the new table"
                  : obstacle(state, silent);
      admission = obstacle.isEmpty() ? Admission.READY : Admission.NOT_READY;
    }
  }

  private String obstacle(PoolStatus.Real state, boolean silent) {
    boolean checked = config != null && !config.healthChecks().isEmpty();
    String evidence = state.evidence().isEmpty() ? "" : ": " + state.evidence();
    if (state.state() == RealState.DOWN || state.state() == RealState.GOING_UP) {
      return "is down" + evidence;
    }
    if (state.state() == RealState.GOING_DOWN) {
      return "is failing its check" + evidence;
    }
    if (checked && (state.state() == RealState.UNCHECKED || !state.alive())) {
      return "has not passed a check yet";
    }
    if (serves && unforwarded != null) {
      return cannotForward();
    }
    if (silent) {
      return "passes its checks, but has not answered clients";
    }
    String source = state.weightSource() == null ? "" : ": " + state.weightSource();
    return state.weight() > 0 || state.reserve() ? "" : "is up, but has weight 0" + source;
  }

  String cannotForward() {
    return "gets no clients from this director: " + unforwarded;
  }

  Row row(boolean asks) {
    boolean none = config == null || isEnded();
    return new Row(
        id,
        asks,
        serves,
        admission,
        none ? Traffic.NONE : traffic.traffic(),
        none ? 0 : traffic.connections());
  }

  /** Takes the cluster's count. A drained server that was empty is so while nobody can tell. */
  void counted(ClusterCount next, Moment now) {
    if (next.empty()
        && !isEnded()
        && traffic.connections() > 0
        && now.nanos() < reportsOutdatedUntil) {
      return;
    }
    if (!(count.empty() && admin() != null && next.unknown() != null && next.connections() == 0)) {
      count = next;
    }
  }
}
