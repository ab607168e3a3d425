package dev.sluice.director.drain;

import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.port.ClockReading;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealServerHealthState;
import dev.sluice.sync.DrainedServerUsage.Admission;
import dev.sluice.sync.DrainedServerUsage.Row;
import dev.sluice.sync.DrainedServerUsage.ServerId;
import dev.sluice.sync.DrainedServerUsage.Traffic;
import dev.sluice.sync.machine.SyncTiming;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The drain progress and readiness of one real server that is drained on this director, or that a
 * command waits for on any director.
 *
 * <p>{@link ServerDrainTracker} updates these fields on the core thread, and sends them to the
 * peers as a {@link Row}. {@link ServerWaitResponseBuilder} turns them into messages. The server's
 * <em>admission</em> says whether this director gives it new clients.
 */
final class ServerDrainProgress {
  final ServerId id;
  final ClientActivityTracker activity = new ClientActivityTracker(ClockReading.SECOND);

  /**
   * The server's configuration with overrides applied, or null if this director has no such server.
   */
  @Nullable RealServer config;

  /** Whether the clients of the server's service come to this director, and not to a peer. */
  boolean serves;

  /** The names of the peers to which the clients of the server's service come. */
  Set<String> servingPeers = Set.of();

  /** Whether the VIP left this director while the server still had connections. */
  boolean stranded;

  /** Until this time, the peers' reports may date from before the VIP left this director. */
  private long reportsStaleUntilNanos = Long.MIN_VALUE;

  /** Why this director cannot forward the server's service, or null if it can. */
  @Nullable String forwardingFailure;

  /**
   * Why the server is not {@link Admission#READY}, worded to follow its name, as in "is drained".
   * Empty if it is ready.
   */
  String notReadyReason = "";

  /** Whether the server is drained, but gets clients because the other servers have failed. */
  boolean servesAsLastResort;

  /** Whether the server is in no pool any more, and only finishes its connections. */
  boolean leaves;

  Admission admission = Admission.ABSENT;
  ClusterConnectionCount count = ClusterConnectionCount.UNCOUNTED;

  /** The number of connections that were ended when the drain's deadline passed. */
  long endedByDeadline;

  ServerDrainProgress(ServerId id) {
    this.id = id;
  }

  /**
   * Returns the server's drain or maintenance state, or null if the server is in service or not
   * configured here.
   */
  @Nullable AdminState admin() {
    return config == null ? null : config.admin();
  }

  /** Returns whether the drain's deadline has passed and has ended the server's connections. */
  boolean isPastDeadline() {
    return !servesAsLastResort && (admin() == AdminState.ENDED || admin() == AdminState.LEFT);
  }

  /**
   * Sets the server's configuration, and restarts the count if its administrative state has
   * changed.
   */
  void configure(@Nullable RealServer next) {
    AdminState before = admin();
    config = next;
    if (before != admin()) {
      endedByDeadline = isPastDeadline() ? count.connections() : 0;
      count = ClusterConnectionCount.UNCOUNTED;
      activity.restart();
    }
  }

  /**
   * Sets the directors to which the service's clients come. After a change, the time without
   * packets that was observed so far says nothing about the clients, and is discarded.
   */
  void setServingDirectors(boolean here, Set<String> peers, ClockReading now) {
    if (here != serves || !peers.equals(servingPeers)) {
      stranded = !here && (stranded || (serves && activity.traffic() == Traffic.ACTIVE));
      if (serves && stranded) {
        reportsStaleUntilNanos = now.nanos() + SyncTiming.SILENCE_TIMEOUT_NANOS;
      }
      activity.restart();
    }
    serves = here;
    servingPeers = peers;
  }

  /**
   * Returns whether the server's counters have to be read. A drained server that is empty can get
   * connections only from peers, so without peers it needs no further counting.
   */
  boolean needsCounting(boolean hasPeers) {
    return config != null
        && !isPastDeadline()
        && (hasPeers
            || admin() == null
            || servesAsLastResort
            || activity.traffic() != Traffic.NONE);
  }

  /**
   * Determines whether the server gets new clients, and if not, why.
   *
   * @param health supplies the server's health, or null if no local pool has the server
   * @param suspended whether {@code ha_suspend} has suspended its checks
   * @param excluded whether it is paused, is ejected by {@code passive_check}, or sends packets
   *     back
   * @param tableRejected whether the data plane still uses an older table
   */
  void evaluateAdmission(
      Supplier<PoolStatus.@Nullable Real> health,
      boolean suspended,
      boolean excluded,
      boolean tableRejected) {
    // The health of a drained server does not matter, and thousands of pools are slow to ask.
    boolean isOut = !leaves && config != null && config.admin() != null && !config.lastResort();
    PoolStatus.Real state = isOut ? null : health.get();
    servesAsLastResort =
        admin() != null
            && state != null
            && state.weight() > 0
            && config != null
            && config.lastResort();
    if (isOut || (admin() != null && state != null)) {
      admission = Admission.OUT;
      notReadyReason = admin() == AdminState.MAINTENANCE ? "is in maintenance" : "is drained";
    } else if (config == null || state == null) {
      admission = Admission.ABSENT;
      notReadyReason = "is no longer configured";
    } else {
      notReadyReason =
          suspended
              ? "is not checked here: ha_suspend"
              : tableRejected
                  ? "may get no clients: the kernel has refused the new table"
                  : notReadyReason(state, excluded);
      admission = notReadyReason.isEmpty() ? Admission.READY : Admission.NOT_READY;
    }
  }

  private String notReadyReason(PoolStatus.Real state, boolean excluded) {
    boolean checked = config != null && !config.healthChecks().isEmpty();
    String evidence = state.evidence().isEmpty() ? "" : ": " + state.evidence();
    if (state.state() == RealServerHealthState.DOWN
        || state.state() == RealServerHealthState.GOING_UP) {
      return "is down" + evidence;
    }
    if (state.state() == RealServerHealthState.GOING_DOWN) {
      return "is failing its check" + evidence;
    }
    if (checked && (state.state() == RealServerHealthState.UNCHECKED || !state.alive())) {
      return "has not passed a check yet";
    }
    if (serves && forwardingFailure != null) {
      return cannotForwardMessage();
    }
    if (excluded) {
      return "passes its checks, but has not answered clients";
    }
    String source = state.weightSource() == null ? "" : ": " + state.weightSource();
    // A reserve server belongs to another site, and has weight 0 only because the local site has
    // enough servers.
    return state.weight() > 0 || state.reserve() ? "" : "is up, but has weight 0" + source;
  }

  String cannotForwardMessage() {
    return "gets no clients from this director: " + forwardingFailure;
  }

  Row toRow(boolean requestsReports) {
    boolean none = config == null || isPastDeadline();
    return new Row(
        id,
        requestsReports,
        serves,
        admission,
        none ? Traffic.NONE : activity.traffic(),
        none ? 0 : activity.connections());
  }

  /**
   * Stores the cluster-wide count, with two exceptions. Just after the VIP has left this director,
   * an empty count is ignored while connections remain here, because the peers' reports may date
   * from before the move. And a drained server that was empty stays empty while the count is
   * unknown.
   */
  void updateCount(ClusterConnectionCount next, ClockReading now) {
    if (next.empty()
        && !isPastDeadline()
        && activity.connections() > 0
        && now.nanos() < reportsStaleUntilNanos) {
      return;
    }
    if (!(count.empty()
        && admin() != null
        && next.unknownReason() != null
        && next.connections() == 0)) {
      count = next;
    }
  }

  /** Returns whether this drained server is empty, and cannot get clients from any director. */
  boolean isFinished(PeerServerUsageIndex peerReports) {
    return count.empty()
        && config != null
        && !config.lastResort()
        && peerReports.reportingPeers().stream()
            .map(peer -> peer.row(id))
            .allMatch(row ->
                row != null
                    && (row.admission() == Admission.OUT || row.admission() == Admission.ABSENT));
  }

  /** Returns the progress of a drain that began at this time. */
  ServerDrain toStatus(String began) {
    DrainState state =
        admin() == AdminState.MAINTENANCE
            ? DrainState.MAINTENANCE
            : count.empty() && !servesAsLastResort ? DrainState.DRAINED : DrainState.DRAINING;
    Boolean lastResort = (config != null && config.lastResort()) ? true : null;
    return new ServerDrain(state, began, count.connections(), null, lastResort);
  }
}
