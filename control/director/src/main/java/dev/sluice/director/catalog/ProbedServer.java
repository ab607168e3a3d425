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

/** A server whose checks were asked to try at once, until all of them have passed. */
final class ProbedServer {
  final RealKey key;
  final List<Checker> checkers;

  /** Its clients' handshakes have failed. Otherwise it is probed only for comparison. */
  boolean suspected;

  boolean paused;
  boolean expedited;

  /** The seconds in which it was failing while another server passed. */
  int secondsBehind;

  private final Set<Integer> open = new TreeSet<>();
  private final Map<Integer, ProbeReport> failures = new TreeMap<>();
  private long failingSince = Long.MAX_VALUE;
  private boolean late;
  private boolean unreachable;
  private long firstTry = Long.MAX_VALUE;

  ProbedServer(RealKey key, List<Checker> checkers) {
    this.key = key;
    this.checkers = checkers;
    for (int i = 0; i < checkers.size(); i++) {
      if (asksServer(checkers.get(i))) {
        open.add(i);
      }
    }
  }

  static boolean asksServer(Checker checker) {
    return !(checker instanceof Checker.FileValue) && !checker.isAgent();
  }

  void on(ProbeReport report) {
    int index = report.id().index();
    if (!open.contains(index) || !checkers.get(index).equals(report.checker())) {
      return;
    }
    firstTry = Math.min(firstTry, report.beganNanos());
    if (report.kind() == Kind.PASSED) {
      open.remove(index);
      failures.remove(index);
    } else {
      failures.put(index, report);
      failingSince = Math.min(failingSince, report.beganNanos());
      late |= report.kind() != Kind.FAILED;
      unreachable |=
          report.kind() == Kind.OVERDUE
              || (!report.connected() && connectsToService(report.checker()));
    }
  }

  private boolean connectsToService(Checker checker) {
    Checker.Connection to = checker.tcpTarget();
    return to != null && key.equals(new RealKey(to.address(), to.port()));
  }

  /** The checks that have yet to pass. */
  List<CheckId> openChecks(VirtualServer.Key pool) {
    return open.stream().map(i -> new CheckId(pool, key.address(), key.port(), i)).toList();
  }

  boolean hasPassed() {
    return open.isEmpty();
  }

  boolean isFailing() {
    return !failures.isEmpty();
  }

  boolean hasEverFailed() {
    return failingSince != Long.MAX_VALUE;
  }

  boolean hasEverBeenLate() {
    return late;
  }

  boolean has(Kind kind) {
    return failures.values().stream().anyMatch(report -> report.kind() == kind);
  }

  /** When the first try began that failed or was overdue. */
  long failingSince() {
    return failingSince;
  }

  long firstTry() {
    return firstTry;
  }

  Pause pause() {
    return new Pause(evidence(), unreachable);
  }

  String evidence() {
    return failures.values().stream().map(ProbeReport::evidence).findFirst().orElse("");
  }
}
