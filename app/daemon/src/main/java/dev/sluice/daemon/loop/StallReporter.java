package dev.sluice.daemon.loop;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.StallMonitor.Stall;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Logs and lists the work that the {@link StallMonitor} finds stuck. Two threads call {@link
 * #scan}, so that each notices a stall of the other. Thread-safe.
 */
public final class StallReporter {
  private static final System.Logger LOG = System.getLogger(StallReporter.class.getName());

  static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A stall counts only if two scans this far apart have seen it. When a paused process continues,
   * all its work is late for a moment.
   */
  private static final long MIN_SCAN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  private long scannedNanos = System.nanoTime();
  private Set<String> suspected = Set.of();
  private volatile Map<String, Stall> stuck = Map.of();

  public StallReporter() {}

  /** Looks for stalls, and logs those that have begun or ended. */
  public synchronized void scan(long nowNanos) {
    if (nowNanos - scannedNanos < MIN_SCAN_INTERVAL_NANOS) {
      return;
    }
    scannedNanos = nowNanos;
    List<Stall> late = StallMonitor.lateBy(LIMIT_NANOS, nowNanos);
    Map<String, Stall> next = new LinkedHashMap<>();
    late.stream()
        .filter(s -> suspected.contains(s.work()))
        .forEach(s -> next.putIfAbsent(s.work(), s));
    suspected = late.stream().map(Stall::work).collect(Collectors.toSet());
    next.values().stream()
        .filter(stall -> !stuck.containsKey(stall.work()))
        .forEach(stall -> LOG.log(System.Logger.Level.WARNING, "{0}", problem(stall).sentence()));
    stuck.keySet().stream()
        .filter(work -> !next.containsKey(work))
        .forEach(work -> LOG.log(System.Logger.Level.INFO, "{0} makes progress again", work));
    stuck = next;
  }

  /** Returns a problem for each stall. */
  public List<Problem> problems() {
    return stuck.values().stream().map(StallReporter::problem).toList();
  }

  /** Returns whether there is a stall that a restart of the daemon would end. */
  public boolean needsRestart() {
    return stuck.values().stream().anyMatch(stall -> stall.kind() == StallMonitor.Kind.LOOP);
  }

  private static Problem problem(Stall stall) {
    return ProblemCode.WORK_STUCK.of(
        Subject.of(Subject.Kind.THREAD, stall.work()),
        stall.work() + " has made no progress for more than 10 s",
        switch (stall.kind()) {
          case LOOP ->
              "restart the daemon unless systemd does so within a minute, and report this as a bug";
          case IO ->
              "check the disk or the other program; the work continues when the disk or program responds";
        });
  }
}
