package dev.sluice.hooks.script;

import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.linux.Diagnosis;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs every {@code vrrp_script} at its interval, the first time at once. While a run has not
 * ended, or was killed and still exists, the next one is left out, unless the first ends a moment
 * after it was due. So a script that hangs, with the interval as its time limit, fails once in each
 * interval, and not in every other. Rise and fall are counted by the VRRP room, which gets every
 * result.
 *
 * <p>A reload that does not change a script does not disturb its intervals. If command or user
 * change, late results of the old command are dropped.
 *
 * <p>{@link #apply} comes from one thread at a time; results come on any thread.
 */
public final class TrackScripts {
  /** A run may begin late by this fraction of the interval. */
  private static final int MOMENT = 4;

  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final Results results;
  private final Map<String, Repeated> running = new HashMap<>();

  /** Why the last run could not begin, by the script's name. */
  private final Map<String, Diagnosis> notRun = new ConcurrentSkipListMap<>();

  /** When the present run began, by the script's name. */
  private final Map<String, Instant> since = new ConcurrentSkipListMap<>();

  /** Takes the result of one run. */
  @FunctionalInterface
  public interface Results {
    /** Called on any thread; must not block. */
    void result(String script, boolean success, String evidence);
  }

  /** Creates it; nothing runs until {@link #apply}. */
  public TrackScripts(ScriptRunner runner, ScheduledExecutorService timers, Results results) {
    this.runner = runner;
    this.timers = timers;
    this.results = results;
  }

  /** Runs exactly these from now on. */
  public void apply(List<VrrpScript> desired) {
    var wanted = new HashMap<String, VrrpScript>();
    for (VrrpScript s : desired) {
      wanted.put(s.name(), s);
    }
    running
        .values()
        .removeIf(r -> {
          VrrpScript now = wanted.get(r.script.name());
          if (now != null && sameRuns(r.script, now)) {
            return false;
          }
          r.stop();
          notRun.remove(r.script.name());
          return true;
        });
    for (VrrpScript s : desired) {
      running.computeIfAbsent(s.name(), _ -> new Repeated(s)).begin();
    }
  }

  /** Scripts whose last run could not begin, with reason and remedy; from any thread. */
  public Map<String, Diagnosis> notRun() {
    // TreeMap's copy constructor relies on size(), and throws if an entry is removed meanwhile.
    var copy = new TreeMap<String, Diagnosis>();
    notRun.forEach(copy::put);
    return copy;
  }

  /** Runs that have not ended for a while; from any thread. */
  public List<LongRunningScript> longRuns() {
    return since.entrySet().stream()
        .map(e -> new LongRunningScript(e.getKey(), null, e.getValue()))
        .filter(LongRunningScript::isLong)
        .toList();
  }

  /** Whether two scripts have the same runs; weights and counts do not matter. */
  private static boolean sameRuns(VrrpScript a, VrrpScript b) {
    return a.script().equals(b.script())
        && a.interval().equals(b.interval())
        && a.timeout().equals(b.timeout());
  }

  /** A script that runs at its interval. */
  private final class Repeated {
    private final VrrpScript script;
    private final long intervalNanos;
    private boolean begun;
    private boolean busy;
    private boolean stopped;
    private long dueNanos;

    /** When a run was due that the previous one prevented; 0: none was. */
    private long missedNanos;

    Repeated(VrrpScript script) {
      this.script = script;
      this.intervalNanos = Math.max(1_000_000, script.interval().toNanos());
    }

    synchronized void begin() {
      if (!begun) {
        begun = true;
        dueNanos = System.nanoTime();
        schedule();
      }
    }

    synchronized void stop() {
      stopped = true;
    }

    private void schedule() {
      try {
        var _ =
            timers.schedule(
                this::due, Math.max(0, dueNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        stopped = true; // the daemon ends
      }
    }

    private synchronized void due() {
      if (stopped) {
        return;
      }
      long wasDue = dueNanos;
      // The schedule stays; runs that a stalled machine missed are not made up for.
      long late = System.nanoTime() - dueNanos;
      dueNanos += intervalNanos * (1 + Math.max(0, late) / intervalNanos);
      schedule();
      if (busy) {
        missedNanos = wasDue;
      } else {
        run();
      }
    }

    private void run() {
      missedNanos = 0;
      ScriptRunner.Run run = runner.start(script.script(), List.of(), script.timeout());
      busy = true;
      since.put(script.name(), Instant.now());
      var _ = run.outcome().thenAccept(this::ended);
      var _ = run.gone().whenComplete((_, _) -> free());
    }

    private synchronized void free() {
      busy = false;
      since.remove(script.name());
      boolean momentAgo =
          missedNanos != 0 && System.nanoTime() - missedNanos < intervalNanos / MOMENT;
      if (momentAgo && !stopped) {
        run();
      }
    }

    private void ended(ScriptRunner.Outcome outcome) {
      synchronized (this) {
        if (stopped) {
          return;
        }
        if (outcome.ran()) {
          notRun.remove(script.name());
        } else {
          notRun.put(script.name(), ScriptFaults.of(script.name(), outcome));
        }
      }
      results.result(script.name(), outcome.success(), outcome.evidence());
    }
  }
}
