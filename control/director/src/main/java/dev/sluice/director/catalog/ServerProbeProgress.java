package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.ProbeReport;
import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The progress of one real server's probe. In a probe, each of the server's health checks makes
 * extra attempts, outside its regular interval, until all checks have passed.
 *
 * <p>{@link PoolPauseTracker} uses this state, on the core thread, to decide whether to pause the
 * server.
 */
final class ServerProbeProgress {
  final RealKey key;
  final List<Checker> checkers;

  /**
   * Whether client handshakes have failed at this server. If not, the server is probed only as a
   * reference, to show whether a suspected server fails alone.
   */
  boolean suspected;

  boolean paused;

  /** Whether the server's regular checks have been started ahead of their interval. */
  boolean expedited;

  /** The number of seconds in which this server was failing while another server passed. */
  int secondsFailingAlone;

  /** The indexes of the checkers that have not passed yet. */
  private final Set<Integer> pendingIndexes = new TreeSet<>();

  private final Map<Integer, ProbeReport> failures = new TreeMap<>();

  /**
   * The start time of the first attempt that did not pass, or {@code Long.MAX_VALUE} if there was
   * none.
   */
  private long failingSinceNanos = Long.MAX_VALUE;

  /** Whether any attempt was overdue, or failed only after a long wait. */
  private boolean wasLate;

  private boolean unreachable;
  private long firstAttemptNanos = Long.MAX_VALUE;

  ServerProbeProgress(RealKey key, List<Checker> checkers) {
    this.key = key;
    this.checkers = checkers;
    for (int i = 0; i < checkers.size(); i++) {
      if (canProbeWith(checkers.get(i))) {
        pendingIndexes.add(i);
      }
    }
  }

  /** Returns whether the checker can serve as a probe. File checks and agent checks cannot. */
  static boolean canProbeWith(Checker checker) {
    return !(checker instanceof Checker.FileValue) && !checker.isAgent();
  }

  void on(ProbeReport report) {
    int index = report.id().index();
    if (!pendingIndexes.contains(index) || !checkers.get(index).equals(report.checker())) {
      return;
    }
    firstAttemptNanos = Math.min(firstAttemptNanos, report.beganNanos());
    if (report.kind() == Kind.PASSED) {
      pendingIndexes.remove(index);
      failures.remove(index);
    } else {
      failures.put(index, report);
      failingSinceNanos = Math.min(failingSinceNanos, report.beganNanos());
      wasLate |= report.kind() != Kind.FAILED;
      unreachable |=
          report.kind() == Kind.OVERDUE
              || (!report.connected() && connectsToService(report.checker()));
    }
  }

  private boolean connectsToService(Checker checker) {
    Checker.Connection target = checker.tcpTarget();
    return target != null && key.equals(new RealKey(target.address(), target.port()));
  }

  /** Returns the checks that have not passed yet. */
  List<CheckId> pendingChecks(VirtualServer.Key pool) {
    return pendingIndexes.stream()
        .map(i -> new CheckId(pool, key.address(), key.port(), i))
        .toList();
  }

  boolean hasPassed() {
    return pendingIndexes.isEmpty();
  }

  boolean isFailing() {
    return !failures.isEmpty();
  }

  boolean hasEverFailed() {
    return failingSinceNanos != Long.MAX_VALUE;
  }

  boolean hasEverBeenLate() {
    return wasLate;
  }

  boolean hasFailure(Kind kind) {
    return failures.values().stream().anyMatch(report -> report.kind() == kind);
  }

  /** Returns the start time of the first attempt that failed or was overdue. */
  long failingSinceNanos() {
    return failingSinceNanos;
  }

  long firstAttemptNanos() {
    return firstAttemptNanos;
  }

  ServerPauseReason toPause() {
    return new ServerPauseReason(evidence(), unreachable);
  }

  String evidence() {
    return failures.values().stream().map(ProbeReport::evidence).findFirst().orElse("");
  }
}
