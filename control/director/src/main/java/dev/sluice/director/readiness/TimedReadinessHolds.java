package dev.sluice.director.readiness;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnounceCondition.Effect;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.check.CheckId;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Manages the holds (reasons for not being ready) that apply to the entire director and expire
 * after {@code sync_wait}. They wait for the peers' connections ({@code CONNECTIONS}), the peers'
 * runtime overrides ({@code CHANGES}), the peers' commands that drain a site ({@code SITE_ORDERS}),
 * and a recheck of the servers ({@code RECHECK}). A hold is active from the time its cause appears
 * until the cause is gone or the time is up.
 *
 * <p>This class also triggers the <em>recheck</em>. A director that was cut off has marked healthy
 * servers as down, and would break their connections if it took over a VIP. So whenever it may just
 * have regained contact, it checks those servers again, and {@link ReadinessHold#RECHECK} waits for
 * the results. Weaker signs, such as a change of VRRP state, cause only a <em>retry</em>, which
 * runs the same checks but does not wait for them.
 *
 * <p>The director calls this class on the core thread, and {@link ReadinessEvaluator} reads the
 * holds.
 */
public final class TimedReadinessHolds {
  /**
   * The time within which a master repeats every connection in use over {@code lvs_sync_daemon}.
   * The eBPF data plane repeats all connections every 30 s, and IPVS repeats those with traffic
   * every 10 s.
   */
  public static final Duration RELEARN_TIME = Duration.ofSeconds(35);

  /**
   * The director runs at least once a second, so a gap this long means that its process was frozen.
   */
  private static final long STALL_THRESHOLD_NANOS = 5 * ClockReading.SECOND;

  private final ServiceReconciler services;
  private final PeerTracker peers;
  private final PlaneLoader loader;
  private final EffectOutbox out;

  /** The holds whose cause is present, each with its start time. This includes expired holds. */
  private final Map<ReadinessHold, Long> causeSinceNanos = new EnumMap<>(ReadinessHold.class);

  private Set<ReadinessHold> active = Set.of();
  private boolean starting = true;
  private boolean planeWasLoading;
  private long deadline = ClockReading.NEVER;
  private long relearnUntilNanos;
  private boolean relearning;

  private VrrpStatus vrrpStatus = VrrpStatus.NONE;
  private Set<InetAddress> peersInSync = Set.of();
  private boolean isolated;
  private Set<String> sessionsDown = Set.of();
  private long stallDeadlineNanos = ClockReading.NEVER;
  private boolean retryNeeded;
  private boolean recheckNeeded;
  private long lastRecheckId;
  private long completedRecheckId;
  private final Set<CheckId> resumedChecks = new HashSet<>();

  /**
   * The ID of the last recheck that included resumed checks, such as those that {@code ha_suspend}
   * had suspended on a backup.
   */
  private long resumedRecheckId;

  public TimedReadinessHolds(
      ServiceReconciler services, PeerTracker peers, PlaneLoader loader, EffectOutbox out) {
    this.services = services;
    this.peers = peers;
    this.loader = loader;
    this.out = out;
  }

  /**
   * Delays preemption after a start with an empty connection table. The data plane knows no
   * connections until {@code lvs_sync_daemon} has repeated them.
   */
  public void startRelearning(ClockReading now) {
    // Offer the delay to VRRP for three times its length. VRRP starts counting it only at the
    // master's first advert, which may come late after a slow start.
    relearnUntilNanos = now.nanos() + 3 * RELEARN_TIME.toNanos();
  }

  /**
   * Schedules a recheck when an instance leaves FAULT or wins against a live master, and a retry
   * when an instance changes its state or finds a master. Servers that seemed dead only because our
   * link was down must not break the connections that we take over.
   */
  public void on(VrrpStatus next) {
    Map<String, VrrpStatus.Instance> before = new HashMap<>();
    vrrpStatus.instances().forEach(instance -> before.put(instance.name(), instance));
    recheckNeeded |= next.dualMasterCount() > vrrpStatus.dualMasterCount();
    for (VrrpStatus.Instance current : next.instances()) {
      VrrpStatus.Instance previous = before.get(current.name());
      if (previous != null) {
        recheckNeeded |= current.recoveries() > previous.recoveries();
        // Do not retry on each change of master. A backup that receives the adverts of two masters
        // in turn would restart its checks forever.
        retryNeeded |=
            current.state() != previous.state()
                || (previous.master() == null && current.master() != null);
      }
    }
    vrrpStatus = next;
  }

  /**
   * Schedules a recheck when an isolated director reaches a peer again, and a retry when a peer
   * gets in sync.
   */
  public void onPeersChanged() {
    boolean allDisconnected = peers.areAllDisconnected();
    recheckNeeded |= isolated && !allDisconnected;
    isolated = allDisconnected;
    Set<InetAddress> inSync = new HashSet<>();
    for (Peer peer : peers.all()) {
      if (peer.inbound().stage() == Stage.IN_STEP) {
        inSync.add(peer.address());
      }
    }
    // A peer that returns may mean that the path to its site's servers is back, long before
    // delay_loop ends.
    retryNeeded |= !peersInSync.containsAll(inSync);
    peersInSync = inSync;
  }

  /**
   * Schedules a recheck when a routing session comes back up. Without connection sync, nothing else
   * shows that this director has regained contact.
   */
  public void on(RoutingDaemonSnapshot router) {
    if (router.answers()) {
      recheckNeeded |=
          router.sessions().stream()
              .anyMatch(s -> s.established() && sessionsDown.contains(s.name()));
      sessionsDown =
          router.sessions().stream()
              .filter(s -> !s.established())
              .map(RoutingDaemonSnapshot.Session::name)
              .collect(Collectors.toSet());
    }
  }

  /**
   * Schedules a recheck of servers that are marked as down only because their checks were
   * suspended.
   */
  public void onResumed(Set<CheckId> checks) {
    resumedChecks.addAll(checks);
  }

  /**
   * Returns whether resumed checks are still running. This director then already receives the
   * clients of their servers.
   */
  public boolean awaitsResumedChecks() {
    // Without connection sync, only a data plane that was adopted from a killed daemon can have
    // connections to such servers.
    return completedRecheckId < resumedRecheckId
        && (peers.isSyncRunning() ? active.contains(ReadinessHold.RECHECK) : loader.isAdopting());
  }

  /** Records that a recheck has finished. */
  public void on(DirectorInput.Rechecked done) {
    completedRecheckId = Math.max(completedRecheckId, done.recheckId());
  }

  /**
   * Emits a scheduled recheck or retry, and starts, ends and expires the holds.
   *
   * @param lacksChanges whether the peers' shared overrides are not known yet
   */
  public void reconcile(boolean lacksChanges, ClockReading now) {
    boolean wasStalled = now.nanos() >= stallDeadlineNanos;
    stallDeadlineNanos = now.nanos() + STALL_THRESHOLD_NANOS;
    if (recheckNeeded || wasStalled) {
      services.onRejoin(wasStalled, now);
    }
    if (recheckNeeded || wasStalled || !resumedChecks.isEmpty()) {
      out.add(new DirectorEffect.Recheck(++lastRecheckId, Set.copyOf(resumedChecks)));
      resumedRecheckId = resumedChecks.isEmpty() ? resumedRecheckId : lastRecheckId;
      resumedChecks.clear();
      causeSinceNanos.remove(ReadinessHold.RECHECK);
    } else if (retryNeeded) {
      out.add(new DirectorEffect.RetryChecks());
    }
    recheckNeeded = false;
    retryNeeded = false;
    boolean awaitsConnections = peers.awaitsConnections();
    updateHold(ReadinessHold.CONNECTIONS, awaitsConnections, now);
    updateHold(ReadinessHold.CHANGES, lacksChanges, now);
    updateHold(
        ReadinessHold.RECHECK, peers.isSyncRunning() && completedRecheckId < lastRecheckId, now);
    // This hold applies only after a start. A peer that disconnects later has already passed on its
    // site commands.
    updateHold(ReadinessHold.SITE_ORDERS, starting && awaitsConnections, now);
    Set<ReadinessHold> next = EnumSet.noneOf(ReadinessHold.class);
    deadline = ClockReading.NEVER;
    causeSinceNanos.forEach((hold, startNanos) -> {
      long end = startNanos + peers.syncWait().toNanos();
      if (now.nanos() < end) {
        next.add(hold);
        deadline = Math.min(deadline, end);
      }
    });
    active = next;
    planeWasLoading = loader.isFirstLoadPending();
    starting = active.contains(ReadinessHold.SITE_ORDERS);
    updateRelearning(now);
  }

  /** Ends the delay once the data plane has listened to a master for {@link #RELEARN_TIME}. */
  private void updateRelearning(ClockReading now) {
    relearning = now.nanos() < relearnUntilNanos;
    if (relearning && loader.isFirstLoadPending()) {
      startRelearning(now);
    } else if (relearning && vrrpStatus.instances().stream().anyMatch(i -> i.master() != null)) {
      relearnUntilNanos = Math.min(relearnUntilNanos, now.nanos() + RELEARN_TIME.toNanos());
    }
  }

  private void updateHold(ReadinessHold hold, boolean causePresent, ClockReading now) {
    if (!causePresent) {
      causeSinceNanos.remove(hold);
    } else if (loader.isFirstLoadPending() || planeWasLoading) {
      // Keep restarting the timer while the data plane loads. The wait counts from when connections
      // can be stored.
      causeSinceNanos.put(hold, now.nanos());
    } else {
      causeSinceNanos.putIfAbsent(hold, now.nanos());
    }
  }

  /** Returns the time at which the next hold expires. */
  public long nextDeadline() {
    return deadline;
  }

  /** Returns the holds whose cause is present and that have not expired. */
  public Set<ReadinessHold> active() {
    return active;
  }

  /** Returns the holds whose cause is present, including expired ones. */
  public Set<ReadinessHold> withCause() {
    return Collections.unmodifiableSet(causeSinceNanos.keySet());
  }

  /** Returns whether an active hold blocks the action. */
  public boolean blocks(GatedAction action) {
    return !active.isEmpty() && active.stream().anyMatch(hold -> hold.blocks(action));
  }

  /** Returns whether connection sync runs with a {@code sync_wait} above zero. */
  public boolean waitsForPeers() {
    return peers.isSyncRunning() && !peers.syncWait().isZero();
  }

  /**
   * Returns how long VRRP should wait before it preempts a live master. Expired holds count, too,
   * because VRRP measures the time itself from that master's first advert. For example, the hold of
   * a backup that was cut off for longer than {@code sync_wait} has expired, but the backup must
   * still wait for the master's connections when the network returns.
   */
  public Duration preemptionDelay() {
    Duration delay = relearning ? RELEARN_TIME : Duration.ZERO;
    for (ReadinessHold hold : causeSinceNanos.keySet()) {
      if (hold.blocks(GatedAction.PREEMPT) && peers.syncWait().compareTo(delay) > 0) {
        return peers.syncWait();
      }
    }
    return delay;
  }

  /** Returns the state of the hold {@code CONNECTIONS} as a condition of an announcement. */
  AnnounceCondition syncCondition() {
    if (active().contains(ReadinessHold.CONNECTIONS)) {
      return new AnnounceCondition(
          "connections",
          Effect.PENDING,
          "waiting for the peers' connections, at most for sync_wait");
    }
    String text;
    if (!peers.isSyncRunning()) {
      text = "not shared: there is no connection_sync";
    } else if (withCause().contains(ReadinessHold.CONNECTIONS)) {
      text = "not in sync with the peers, but sync_wait has expired";
    } else {
      text = "in sync with the peers";
    }
    return new AnnounceCondition("connections", Effect.MET, text);
  }
}
