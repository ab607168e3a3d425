package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.ProbeReport;
import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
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
 * The probed and paused servers of one pool. A suspected server is paused if its probe fails
 * promptly. If it is only slow, another server has to pass a later probe first. That is also what
 * it takes to bring the verdict forward, so a fault that all servers share removes none early.
 */
final class PoolPauses {
  private static final int MOST_COMPARED = 3;

  /** A server that answered late passes now and then, so it is no measure for the others yet. */
  private static final int FLAPPING_SECONDS = 10;

  /** One comparison may be chance, so a slow server's verdict waits for this many. */
  private static final int SECONDS_BEHIND = 3;

  private final Outbox out;
  private final Map<RealKey, ProbedServer> probed = new LinkedHashMap<>();
  private final Set<CheckId> toProbe = new LinkedHashSet<>();
  private ServicePool pool;

  /** The servers that would get new clients without a pause, with their checkers. */
  private final Map<RealKey, List<Checker>> serving = new LinkedHashMap<>();

  /**
   * Servers that were late and then passed, as under overload, with the seconds for which that is
   * remembered. Their passes say nothing about the others.
   */
  private final Map<RealKey, Integer> flapping = new HashMap<>();

  private int mostPaused;

  /** A server has passed all its checks in time, by tries that began then or later. */
  private long answeredNanos = Long.MIN_VALUE;

  private boolean answeredThisSecond;
  private boolean comparisonDue;
  private boolean due;

  PoolPauses(ServicePool pool, Predicate<RealKey> withheld, Outbox out) {
    this.out = out;
    this.pool = pool;
    follow(pool, withheld);
  }

  ServicePool pool() {
    return pool;
  }

  /**
   * Takes the pool's present state.
   *
   * @param withheld servers that get no clients although the pool has them; they count as paused
   */
  void follow(ServicePool next, Predicate<RealKey> withheld) {
    pool = next;
    serving.clear();
    int others = 0;
    List<PoolStatus.Real> reals = next.status().reals();
    for (int i = 0; i < reals.size(); i++) {
      PoolStatus.Real real = reals.get(i);
      if (real.alive() && real.weight() > 0) {
        if (withheld.test(real.key())) {
          others++;
        } else {
          serving.put(real.key(), next.config().realServers().get(i).checkers());
        }
      }
    }
    mostPaused = next.failsOpen() ? 0 : (serving.size() + others) / 2 - others;
    probed.keySet().retainAll(serving.keySet());
    forget(server -> !server.checkers.equals(serving.get(server.key)), "its checks were changed");
    due = true;
  }

  /** Returns whether that starts a probe. */
  boolean suspect(RealKey key) {
    boolean fresh = !probed.containsKey(key);
    boolean alone = serving.size() < 2 && pool.recoverable().isEmpty();
    if (!isChecked(key) || alone || pool.failsOpen()) {
      return false;
    }
    ProbedServer server = probe(key);
    due |= !server.suspected;
    comparisonDue |= !server.suspected && server.isFailing();
    server.suspected = true;
    return fresh;
  }

  private boolean isChecked(RealKey key) {
    return serving.getOrDefault(key, List.of()).stream().anyMatch(ProbedServer::asksServer);
  }

  private ProbedServer probe(RealKey key) {
    return probed.computeIfAbsent(
        key,
        _ -> {
          var server = new ProbedServer(key, serving.getOrDefault(key, List.of()));
          toProbe.addAll(server.openChecks(pool.key()));
          return server;
        });
  }

  /** Returns whether the last server that gets clients has begun to fail with this report. */
  boolean on(ProbeReport report) {
    ProbedServer server = probed.get(new RealKey(report.id().address(), report.id().port()));
    if (server == null) {
      return false;
    }
    boolean wasFailing = server.isFailing();
    server.on(report);
    comparisonDue |= server.suspected && server.isFailing() && !wasFailing;
    if (!server.isFailing()) {
      resume(server, "its check has passed");
    }
    if (server.hasPassed()) {
      probed.remove(server.key);
      if (server.hasEverBeenLate()) {
        flapping.put(server.key, FLAPPING_SECONDS);
      } else if (!server.hasEverFailed() && !flapping.containsKey(server.key)) {
        onAnswer(server.firstTry());
      }
    }
    due = true;
    boolean wasLast = !wasFailing && server.isFailing() && allFail();
    if (wasLast) {
      probed.values().stream()
          .filter(other -> other.paused)
          .forEach(other -> toProbe.addAll(other.openChecks(pool.key())));
    }
    return wasLast;
  }

  private boolean allFail() {
    return probed.values().stream().filter(ProbedServer::isFailing).count() == serving.size();
  }

  private void onAnswer(long beganNanos) {
    answeredNanos = Math.max(answeredNanos, beganNanos);
    comparisonDue = true; // the try may have begun too early
    if (!answeredThisSecond) {
      answeredThisSecond = true;
      failing().forEach(server -> server.secondsBehind++);
    }
  }

  /** Once a second: a paused server has no clients that would trigger another probe. */
  void tick() {
    if (probed.values().stream().noneMatch(server -> server.suspected)) {
      probed.clear();
    }
    probed.values().forEach(server -> toProbe.addAll(server.openChecks(pool.key())));
    flapping.replaceAll((_, seconds) -> seconds - 1);
    flapping.values().removeIf(seconds -> seconds == 0);
    answeredThisSecond = false;
    if (failing().stream().anyMatch(server -> !server.expedited)) {
      probeOthers();
    }
    due = true;
  }

  /** This director may have been cut off, so failures that have paused nobody prove nothing. */
  void forgetFailures() {
    probed.values().removeIf(server -> server.isFailing() && !server.paused);
  }

  void forget(Predicate<ProbedServer> which, String cause) {
    probed.values().stream().filter(which).forEach(server -> resume(server, cause));
    probed.values().removeIf(which);
    due = true;
  }

  /** Returns whether {@link #paused} may have changed. */
  boolean reconcile() {
    if (!due) {
      return false;
    }
    due = false;
    List<ProbedServer> failing = failing();
    int room = mostPaused;
    for (ProbedServer server : failing) {
      if (room > 0 && (server.paused || deservesPause(server))) {
        room--;
        pause(server);
      } else {
        resume(server, "too few other servers are left");
      }
    }
    failing.forEach(this::expedite);
    if (comparisonDue && !failing.stream().allMatch(this::othersAnswer)) {
      probeOthers();
    }
    comparisonDue = false;
    if (!toProbe.isEmpty()) {
      out.add(new Effect.ProbeChecks(Set.copyOf(toProbe)));
      toProbe.clear();
    }
    return true;
  }

  /** The suspects whose checks fail, the paused ones first. */
  private List<ProbedServer> failing() {
    return probed.values().stream()
        .filter(server -> server.suspected && server.isFailing())
        .sorted(Comparator.comparing(server -> !server.paused))
        .toList();
  }

  private boolean deservesPause(ProbedServer server) {
    return server.has(Kind.FAILED)
        || othersAnswer(server)
        || (server.has(Kind.FAILED_LATE) && isOnlyChecked(server));
  }

  private boolean othersAnswer(ProbedServer server) {
    return answeredNanos >= server.failingSince();
  }

  private boolean isOnlyChecked(ProbedServer server) {
    return serving.keySet().stream().filter(this::isChecked).allMatch(server.key::equals);
  }

  /** Also if no more servers may be paused: only the verdict helps its clients then. */
  private void expedite(ProbedServer server) {
    boolean certain =
        server.has(Kind.FAILED) || (server.secondsBehind >= SECONDS_BEHIND && flapping.isEmpty());
    if (!server.expedited
        && !pool.failsOpen()
        && (isOnlyChecked(server) ? server.paused : certain && othersAnswer(server))) {
      server.expedited = true;
      out.add(new Effect.ExpediteChecks(Set.copyOf(server.openChecks(pool.key()))));
    }
  }

  /** Spread over the list, because neighbours tend to fail together. */
  private void probeOthers() {
    List<RealKey> others =
        serving.keySet().stream()
            .filter(key -> isChecked(key) && !probed.containsKey(key) && !flapping.containsKey(key))
            .toList();
    int count = Math.min(MOST_COMPARED, others.size());
    for (int i = 0; i < count; i++) {
      probe(others.get(i * others.size() / count));
    }
  }

  private void pause(ProbedServer server) {
    if (!server.paused) {
      server.paused = true;
      out.event(
          new JournalEvent.RealPaused(
              pool.key(),
              server.key,
              server.evidence(),
              ServerNames.of(pool.config(), server.key)));
    }
  }

  private void resume(ProbedServer server, String cause) {
    if (server.paused) {
      server.paused = false;
      out.event(
          new JournalEvent.RealResumed(
              pool.key(), server.key, cause, ServerNames.of(pool.config(), server.key)));
    }
  }

  Map<RealKey, Pause> paused() {
    return probed.values().stream()
        .filter(server -> server.paused)
        .collect(Collectors.toMap(server -> server.key, ProbedServer::pause));
  }

  boolean isIdle() {
    return probed.isEmpty() && flapping.isEmpty();
  }
}
