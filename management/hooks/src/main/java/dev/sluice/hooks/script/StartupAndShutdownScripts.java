package dev.sluice.hooks.script;

import dev.sluice.config.model.global.GlobalDefs.ScriptSettings;
import dev.sluice.config.model.script.Script;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.script.ScriptRunner.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code startup_script} and {@code shutdown_script}. The daemon's {@code Engine} calls it,
 * and the calling thread blocks until the script exits or times out. As in keepalived, the daemon
 * continues even if the script fails. The outcome becomes a journal event.
 */
public final class StartupAndShutdownScripts {
  /**
   * Extra time to wait after the script's timeout, at which {@link ScriptRunner} normally reports
   * the outcome itself.
   */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(1);

  /**
   * The time allowed for the remainder of a start or stop. It is the longer of the two timeouts in
   * the systemd unit.
   */
  private static final Duration REMAINING_WORK_TIMEOUT = Duration.ofMinutes(5);

  /** The time between SIGTERM and SIGKILL. */
  private static final Duration KILL_GRACE_PERIOD = Duration.ofSeconds(2);

  private static final long POLL_INTERVAL_MILLIS = 100;

  private final ScriptRunner runner;
  private final Consumer<JournalEvent> journal;
  private final Consumer<Duration> extendTimeout;

  /**
   * Creates an instance.
   *
   * @param extendTimeout informs the service manager how much longer the daemon may be busy
   */
  public StartupAndShutdownScripts(
      ScriptRunner runner, Consumer<JournalEvent> journal, Consumer<Duration> extendTimeout) {
    this.runner = runner;
    this.journal = journal;
    this.extendTimeout = extendTimeout;
  }

  /**
   * Runs the startup script, before the daemon begins its work.
   *
   * @param stopRequested returns whether the daemon has been asked to stop, in which case the
   *     script gets SIGTERM
   */
  public void startup(ScriptSettings settings, BooleanSupplier stopRequested) {
    run("startup_script", settings.startup(), settings.startupTimeout(), stopRequested);
  }

  /** Runs the shutdown script, after the rest of the daemon has stopped. */
  public void shutdown(ScriptSettings settings) {
    run("shutdown_script", settings.shutdown(), settings.shutdownTimeout(), () -> false);
  }

  private void run(
      String keyword, @Nullable Script script, Duration limit, BooleanSupplier stopRequested) {
    if (script == null) {
      return;
    }
    extendTimeout.accept(limit.plus(REMAINING_WORK_TIMEOUT));
    long begun = System.nanoTime();
    ScriptRunner.Run run = runner.startIndependent(script, List.of(), limit);
    Outcome outcome;
    try {
      outcome = awaitOutcome(run, begun + limit.plus(TIMEOUT_MARGIN).toNanos(), stopRequested);
    } catch (TimeoutException e) {
      outcome = new Outcome.TimedOut(Duration.ofNanos(System.nanoTime() - begun), "");
    } catch (ExecutionException e) {
      outcome = new Outcome.NotStarted(String.valueOf(e.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    if (outcome instanceof Outcome.TimedOut) {
      // Kill the script now, so that it cannot overlap with the daemon's next steps.
      run.process().kill();
    }
    journal.accept(
        new JournalEvent.ScriptEnded(
            keyword,
            script.shown(),
            outcome.success(),
            outcome.evidence(),
            Duration.ofNanos(System.nanoTime() - begun)));
  }

  private static Outcome awaitOutcome(
      ScriptRunner.Run run, long limitNanos, BooleanSupplier stopRequested)
      throws InterruptedException, ExecutionException, TimeoutException {
    long end = limitNanos;
    boolean terminated = false;
    while (true) {
      try {
        return run.outcome().get(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
        if (!terminated && stopRequested.getAsBoolean()) {
          terminated = true;
          run.process().terminate();
          end = System.nanoTime() + KILL_GRACE_PERIOD.toNanos();
        }
      }
    }
  }
}
