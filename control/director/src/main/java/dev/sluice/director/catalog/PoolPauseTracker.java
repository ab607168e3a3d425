package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.ProbeReport;
import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides which real servers of one pool (the servers of one virtual server) are paused, that is,
 * get no new clients although their health check has not marked them down yet.
 *
 * <ol>
 *   <li>A server whose client handshakes fail becomes a <em>suspect</em> and is probed: its checks
 *       make an extra attempt immediately.
 *   <li>If the probe fails promptly, the suspect is paused. If the suspect is only slow, other
 *       servers are probed as a <em>reference</em>, and the suspect is paused once one of them
 *       passes a later probe.
 *   <li>When a reference server has passed, the suspect's regular check is also <em>expedited</em>
 *       (started at once), so that it marks the server down sooner. Because that needs a healthy
 *       reference, a fault that all servers share removes none of them early.
 *   <li>The pause ends when the suspect passes a probe.
 * </ol>
 *
 * <p>At most half of the servers are paused at a time. {@link ServerPauseManager} creates a tracker
 * when a pool's handshakes fail, and calls it on the core thread.
 */
final class PoolPauseTracker {
  private static final int MAX_REFERENCE_SERVERS = 3;

  /**
   * How long a server is not used as a reference after it has responded late to a probe and then
   * passed. Such a server passes only now and then, so it is no measure for the others.
   */
  private static final int FLAPPING_SECONDS = 10;

  /**
   * The number of seconds in which a reference server must pass before a slow suspect's check is
   * expedited. A single comparison could be chance.
   */
  private static final int EXPEDITE_AFTER_SECONDS = 3;

  private final EffectOutbox out;
  private final Map<RealKey, ServerProbeProgress> probed = new LinkedHashMap<>();
  private final Set<CheckId> toProbe = new LinkedHashSet<>();
  private ServicePool pool;

  /** The servers that would get new clients if none were paused, with their checkers. */
  private final Map<RealKey, List<Checker>> eligibleServers = new LinkedHashMap<>();

  /**
   * The servers that were late and then passed, as happens under overload, with the number of
   * seconds for which that is still remembered. Their passes say nothing about other servers.
   */
  private final Map<RealKey, Integer> flappingSecondsLeft = new HashMap<>();

  private int maxPaused;

  /** The start time of the latest probe in which a server passed all its checks promptly. */
  private long lastPassNanos = Long.MIN_VALUE;

  private boolean passedThisSecond;

  /**
   * Whether the next {@link #reconcile} must probe reference servers, unless one has already passed
   * since each suspect began to fail.
   */
  private boolean needsComparison;

  /** Whether anything has changed since the last {@link #reconcile}. */
  private boolean dirty;

  PoolPauseTracker(ServicePool pool, Predicate<RealKey> excluded, EffectOutbox out) {
    this.out = out;
    this.pool = pool;
    updatePool(pool, excluded);
  }

  ServicePool pool() {
    return pool;
  }

  /**
   * Updates the tracker to the pool's current state.
   *
   * @param excluded tests for servers that get no clients for another reason; they count toward the
   *     limit of paused servers
   */
  void updatePool(ServicePool next, Predicate<RealKey> excluded) {
    pool = next;
    eligibleServers.clear();
    int excludedCount = 0;
    List<PoolStatus.Real> reals = next.status().reals();
    for (int i = 0; i < reals.size(); i++) {
      PoolStatus.Real real = reals.get(i);
      if (real.alive() && real.weight() > 0) {
        if (excluded.test(real.key())) {
          excludedCount++;
        } else {
          eligibleServers.put(real.key(), next.config().realServers().get(i).checkers());
        }
      }
    }
    maxPaused = next.failsOpen() ? 0 : (eligibleServers.size() + excludedCount) / 2 - excludedCount;
    probed.keySet().retainAll(eligibleServers.keySet());
    cancelProbes(
        server -> !server.checkers.equals(eligibleServers.get(server.key)),
        "its checks were changed");
    dirty = true;
  }

  /**
   * Marks a server as a suspect, and returns whether that starts a new probe. Does nothing if the
   * server cannot be probed, if no other server could take its clients, or if the pool fails open,
   * that is, {@code fail_open} sends clients to servers that are down.
   */
  boolean markSuspect(RealKey key) {
    boolean isNewProbe = !probed.containsKey(key);
    boolean noAlternative = eligibleServers.size() < 2 && pool.recoverableServers().isEmpty();
    if (!canProbe(key) || noAlternative || pool.failsOpen()) {
      return false;
    }
    ServerProbeProgress server = startProbe(key);
    dirty |= !server.suspected;
    needsComparison |= !server.suspected && server.isFailing();
    server.suspected = true;
    return isNewProbe;
  }

  private boolean canProbe(RealKey key) {
    return eligibleServers.getOrDefault(key, List.of()).stream()
        .anyMatch(ServerProbeProgress::canProbeWith);
  }

  private ServerProbeProgress startProbe(RealKey key) {
    return probed.computeIfAbsent(
        key,
        _ -> {
          var server = new ServerProbeProgress(key, eligibleServers.getOrDefault(key, List.of()));
          toProbe.addAll(server.pendingChecks(pool.key()));
          return server;
        });
  }

  /**
   * Handles the report of a probe, and returns whether the last server that gets clients has begun
   * to fail with this report.
   */
  boolean on(ProbeReport report) {
    ServerProbeProgress server = probed.get(new RealKey(report.id().address(), report.id().port()));
    if (server == null) {
      return false;
    }
    boolean wasFailing = server.isFailing();
    server.on(report);
    needsComparison |= server.suspected && server.isFailing() && !wasFailing;
    if (!server.isFailing()) {
      resume(server, "its check has passed");
    }
    if (server.hasPassed()) {
      probed.remove(server.key);
      if (server.hasEverBeenLate()) {
        flappingSecondsLeft.put(server.key, FLAPPING_SECONDS);
      } else if (!server.hasEverFailed() && !flappingSecondsLeft.containsKey(server.key)) {
        onReferencePassed(server.firstAttemptNanos());
      }
    }
    dirty = true;
    boolean lastServerFailed = !wasFailing && server.isFailing() && areAllFailing();
    if (lastServerFailed) {
      probed.values().stream()
          .filter(other -> other.paused)
          .forEach(other -> toProbe.addAll(other.pendingChecks(pool.key())));
    }
    return lastServerFailed;
  }

  private boolean areAllFailing() {
    return probed.values().stream().filter(ServerProbeProgress::isFailing).count()
        == eligibleServers.size();
  }

  private void onReferencePassed(long beganNanos) {
    lastPassNanos = Math.max(lastPassNanos, beganNanos);
    needsComparison = true; // the reference probe may have begun before a suspect failed
    if (!passedThisSecond) {
      passedThisSecond = true;
      failingSuspects().forEach(server -> server.secondsFailingAlone++);
    }
  }

  /**
   * Repeats the pending probes, because a paused server has no clients whose handshakes would
   * trigger another probe. Called once a second.
   */
  void tick() {
    if (probed.values().stream().noneMatch(server -> server.suspected)) {
      probed.clear();
    }
    probed.values().forEach(server -> toProbe.addAll(server.pendingChecks(pool.key())));
    flappingSecondsLeft.replaceAll((_, seconds) -> seconds - 1);
    flappingSecondsLeft.values().removeIf(seconds -> seconds == 0);
    passedThisSecond = false;
    if (failingSuspects().stream().anyMatch(server -> !server.expedited)) {
      probeReferenceServers();
    }
    dirty = true;
  }

  /**
   * Discards the failures of servers that are not paused yet. They prove nothing if this director
   * may have been cut off from the network.
   */
  void discardFailures() {
    probed.values().removeIf(server -> server.isFailing() && !server.paused);
  }

  void cancelProbes(Predicate<ServerProbeProgress> filter, String cause) {
    probed.values().stream().filter(filter).forEach(server -> resume(server, cause));
    probed.values().removeIf(filter);
    dirty = true;
  }

  /**
   * Pauses and resumes servers, and requests the queued probes. Returns whether {@link
   * #pausedServers} may have changed.
   */
  boolean reconcile() {
    if (!dirty) {
      return false;
    }
    dirty = false;
    List<ServerProbeProgress> failing = failingSuspects();
    int remainingPauses = maxPaused;
    for (ServerProbeProgress server : failing) {
      if (remainingPauses > 0 && (server.paused || shouldPause(server))) {
        remainingPauses--;
        pause(server);
      } else {
        resume(server, "too few other servers are left");
      }
    }
    failing.forEach(this::expediteIfConfirmed);
    if (needsComparison && !failing.stream().allMatch(this::hasOtherServerPassed)) {
      probeReferenceServers();
    }
    needsComparison = false;
    if (!toProbe.isEmpty()) {
      out.add(new DirectorEffect.ProbeChecks(Set.copyOf(toProbe)));
      toProbe.clear();
    }
    return true;
  }

  /** Returns the suspects whose probes fail, the paused ones first. */
  private List<ServerProbeProgress> failingSuspects() {
    return probed.values().stream()
        .filter(server -> server.suspected && server.isFailing())
        .sorted(Comparator.comparing(server -> !server.paused))
        .toList();
  }

  /**
   * Returns whether a suspect's failure is its own. A prompt failure shows that by itself. A slow
   * response could also come from the network or a general overload, so another server must have
   * passed since. If no other server can be probed, a late failure is enough.
   */
  private boolean shouldPause(ServerProbeProgress server) {
    return server.hasFailure(Kind.FAILED)
        || hasOtherServerPassed(server)
        || (server.hasFailure(Kind.FAILED_LATE) && isOnlyProbeTarget(server));
  }

  /**
   * Returns whether a reference server has passed a probe that began after this server's first
   * failure.
   */
  private boolean hasOtherServerPassed(ServerProbeProgress server) {
    return lastPassNanos >= server.failingSinceNanos();
  }

  private boolean isOnlyProbeTarget(ServerProbeProgress server) {
    return eligibleServers.keySet().stream().filter(this::canProbe).allMatch(server.key::equals);
  }

  /**
   * Starts a suspect's regular check immediately once its failure is confirmed. This also applies
   * when no more servers may be paused, because then only marking the server down helps its
   * clients.
   */
  private void expediteIfConfirmed(ServerProbeProgress server) {
    boolean certain =
        server.hasFailure(Kind.FAILED)
            || (server.secondsFailingAlone >= EXPEDITE_AFTER_SECONDS
                && flappingSecondsLeft.isEmpty());
    if (!server.expedited
        && !pool.failsOpen()
        && (isOnlyProbeTarget(server) ? server.paused : certain && hasOtherServerPassed(server))) {
      server.expedited = true;
      out.add(new DirectorEffect.ExpediteChecks(Set.copyOf(server.pendingChecks(pool.key()))));
    }
  }

  /**
   * Probes a few other servers as a reference. They are spread over the pool's list, because
   * neighbors tend to fail together.
   */
  private void probeReferenceServers() {
    List<RealKey> others =
        eligibleServers.keySet().stream()
            .filter(key ->
                canProbe(key) && !probed.containsKey(key) && !flappingSecondsLeft.containsKey(key))
            .toList();
    int count = Math.min(MAX_REFERENCE_SERVERS, others.size());
    for (int i = 0; i < count; i++) {
      startProbe(others.get(i * others.size() / count));
    }
  }

  private void pause(ServerProbeProgress server) {
    if (!server.paused) {
      server.paused = true;
      out.addEvent(
          new JournalEvent.RealPaused(
              pool.key(),
              server.key,
              server.evidence(),
              ServiceAndServerNames.of(pool.config(), server.key)));
    }
  }

  private void resume(ServerProbeProgress server, String cause) {
    if (server.paused) {
      server.paused = false;
      out.addEvent(
          new JournalEvent.RealResumed(
              pool.key(), server.key, cause, ServiceAndServerNames.of(pool.config(), server.key)));
    }
  }

  Map<RealKey, ServerPauseReason> pausedServers() {
    return probed.values().stream()
        .filter(server -> server.paused)
        .collect(Collectors.toMap(server -> server.key, ServerProbeProgress::toPause));
  }

  boolean isIdle() {
    return probed.isEmpty() && flappingSecondsLeft.isEmpty();
  }
}
