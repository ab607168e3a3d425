package dev.sluice.hooks.script;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.linux.Diagnosis;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs each {@code vrrp_script} periodically, starting immediately, and passes every result to
 * VRRP, which counts {@code rise} and {@code fall}.
 *
 * <p>A run is skipped while the process of the previous run still exists. However, if that process
 * exits within a quarter of the interval after the run was due, the run starts late. A hanging
 * script whose timeout equals its interval therefore fails once in every interval, not in every
 * second one. If not even SIGKILL ends the process, as on a dead disk, each skipped run counts as a
 * failure, so that {@code fall} is reached.
 *
 * <p>A reload does not disturb the schedule of an unchanged script. If the command or user changes,
 * late results of the old command are dropped.
 *
 * <p>The daemon's {@code VrrpTrackers} calls {@link #apply}, from one thread at a time. Results are
 * delivered on any thread.
 */
public final class TrackScriptScheduler {
  /**
   * A run that the previous run has blocked may start late by up to the interval divided by this
   * number.
   */
  private static final int LATE_START_DIVISOR = 4;

  /** A process that still exists this long after its timeout has survived SIGKILL. */
  private static final long UNKILLABLE_AFTER_NANOS =
      ScriptRunner.KILL_GRACE_PERIOD.plusSeconds(2).toNanos();

  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final ResultListener results;
  private final Map<String, ScheduledScript> running = new HashMap<>();

  /** For each script whose last run could not be started, the reason, by the script's name. */
  private final Map<String, Diagnosis> notRun = new ConcurrentSkipListMap<>();

  /** The start time of each running script, by its name. */
  private final Map<String, Instant> startTimes = new ConcurrentSkipListMap<>();

  /** Receives the result of each run. */
  @FunctionalInterface
  public interface ResultListener {
    /**
     * Handles one result, with {@code evidence} as its description for the log. It is called on any
     * thread, and must not block.
     */
    void result(String script, boolean success, String evidence);
  }

  /** Creates a scheduler. No script runs until {@link #apply} is called. */
  public TrackScriptScheduler(
      ScriptRunner runner, ScheduledExecutorService timers, ResultListener results) {
    this.runner = runner;
    this.timers = timers;
    this.results = results;
  }

  /** Replaces the set of scheduled scripts. */
  public void apply(List<VrrpScript> desired) {
    var wanted = new HashMap<String, VrrpScript>();
    for (VrrpScript s : desired) {
      wanted.put(s.name(), s);
    }
    running
        .values()
        .removeIf(r -> {
          VrrpScript updated = wanted.get(r.script.name());
          if (updated != null && hasSameCommandAndTiming(r.script, updated)) {
            return false;
          }
          r.stop();
          notRun.remove(r.script.name());
          return true;
        });
    for (VrrpScript s : desired) {
      running.computeIfAbsent(s.name(), _ -> new ScheduledScript(s)).begin();
    }
  }

  /**
   * Returns the reason and the fix for each script whose last run could not be started. Any thread
   * may call it.
   */
  public Map<String, Diagnosis> notRun() {
    // TreeMap's copy constructor relies on size(), and throws if an entry is removed meanwhile.
    var copy = new TreeMap<String, Diagnosis>();
    notRun.forEach(copy::put);
    return copy;
  }

  /** Returns the scripts that have been running for a long time. Any thread may call it. */
  public List<LongRunningScript> longRuns() {
    return startTimes.entrySet().stream()
        .map(e -> new LongRunningScript(e.getKey(), null, e.getValue()))
        .filter(LongRunningScript::isLong)
        .toList();
  }

  /**
   * Returns whether two scripts have the same command and timing. Their weights and their rise and
   * fall counts do not affect the schedule.
   */
  private static boolean hasSameCommandAndTiming(VrrpScript a, VrrpScript b) {
    return a.script().equals(b.script())
        && a.interval().equals(b.interval())
        && a.timeout().equals(b.timeout());
  }

  /** The schedule and the run state of one script, guarded by its own lock. */
  private final class ScheduledScript {
    private final VrrpScript script;
    private final long intervalNanos;
    private boolean begun;
    private boolean busy;
    private boolean stopped;
    private long nextRunNanos;

    /**
     * The scheduled time of the run that was skipped because the previous one had not exited, or 0
     * if there is none.
     */
    private long missedNanos;

    /** The time at which the current run timed out, or 0 if it has not. */
    private long timedOutNanos;

    ScheduledScript(VrrpScript script) {
      this.script = script;
      this.intervalNanos = Math.max(1_000_000, script.interval().toNanos());
    }

    synchronized void begin() {
      if (!begun) {
        begun = true;
        nextRunNanos = System.nanoTime();
        schedule();
      }
    }

    synchronized void stop() {
      stopped = true;
    }

    private void schedule() {
      var _ =
          timers.schedule(
              this::onTimer, Math.max(0, nextRunNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
    }

    private synchronized void onTimer() {
      if (stopped) {
        return;
      }
      long wasDue = nextRunNanos;
      // Keep the original schedule, and skip the runs that were missed while the host was stalled.
      long late = System.nanoTime() - nextRunNanos;
      nextRunNanos += intervalNanos * (1 + Math.max(0, late) / intervalNanos);
      schedule();
      if (busy) {
        missedNanos = wasDue;
        if (timedOutNanos != 0 && System.nanoTime() - timedOutNanos > UNKILLABLE_AFTER_NANOS) {
          results.result(script.name(), false, "its previous run has not exited despite SIGKILL");
        }
      } else {
        run();
      }
    }

    private void run() {
      missedNanos = 0;
      timedOutNanos = 0;
      ScriptRunner.Run run = runner.start(script.script(), List.of(), script.timeout());
      busy = true;
      startTimes.put(script.name(), Instant.now());
      var _ = run.outcome().thenAccept(this::onOutcome);
      var _ = run.gone().whenComplete((_, _) -> onProcessExit());
    }

    private synchronized void onProcessExit() {
      busy = false;
      startTimes.remove(script.name());
      boolean mayStartLate =
          missedNanos != 0 && System.nanoTime() - missedNanos < intervalNanos / LATE_START_DIVISOR;
      if (mayStartLate && !stopped) {
        run();
      }
    }

    private void onOutcome(ScriptRunner.Outcome outcome) {
      synchronized (this) {
        if (stopped) {
          return;
        }
        if (outcome instanceof ScriptRunner.Outcome.TimedOut) {
          timedOutNanos = System.nanoTime();
        }
        if (outcome.ran()) {
          notRun.remove(script.name());
        } else {
          notRun.put(script.name(), ScriptFaultDiagnoses.of(script.name(), outcome));
        }
      }
      results.result(script.name(), outcome.success(), outcome.evidence());
    }
  }
}
