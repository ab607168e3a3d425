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
 * {@code startup_script} and {@code shutdown_script}: the daemon waits for them, at most their
 * timeout, and goes on even if they fail, as keepalived does.
 */
public final class DaemonScripts {
  /** Margin after the limit, at which the runner answers by itself. */
  private static final Duration MARGIN = Duration.ofSeconds(1);

  /** Time for the rest of a start or stop: the longer of the two limits in the systemd unit. */
  private static final Duration REST = Duration.ofMinutes(5);

  /** Between SIGTERM and SIGKILL. */
  private static final Duration GRACE = Duration.ofSeconds(2);

  private static final long GLANCE_MILLIS = 100;

  private final ScriptRunner runner;
  private final Consumer<JournalEvent> journal;
  private final Consumer<Duration> manager;

  /**
   * Creates it with a runner.
   *
   * @param manager gets the time for which the daemon may be busy from now on
   */
  public DaemonScripts(
      ScriptRunner runner, Consumer<JournalEvent> journal, Consumer<Duration> manager) {
    this.runner = runner;
    this.journal = journal;
    this.manager = manager;
  }

  /**
   * Runs the start-up script, before the daemon's work begins.
   *
   * @param endWaits whether the daemon is to stop by now: then the script gets SIGTERM
   */
  public void startup(ScriptSettings settings, BooleanSupplier endWaits) {
    run("startup_script", settings.startup(), settings.startupTimeout(), endWaits);
  }

  /** Runs the shutdown script, when everything else has ended. */
  public void shutdown(ScriptSettings settings) {
    run("shutdown_script", settings.shutdown(), settings.shutdownTimeout(), () -> false);
  }

  private void run(
      String keyword, @Nullable Script script, Duration limit, BooleanSupplier enough) {
    if (script == null) {
      return;
    }
    manager.accept(limit.plus(REST));
    long begun = System.nanoTime();
    ScriptRunner.Run run = runner.startIndependent(script, List.of(), limit);
    Outcome outcome;
    try {
      outcome = outcome(run, begun + limit.plus(MARGIN).toNanos(), enough);
    } catch (TimeoutException e) {
      outcome = new Outcome.TimedOut(Duration.ofNanos(System.nanoTime() - begun), "");
    } catch (ExecutionException e) {
      outcome = new Outcome.NotStarted(String.valueOf(e.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    if (outcome instanceof Outcome.TimedOut) {
      // It had its time; the next steps must not run at the same time.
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

  private static Outcome outcome(ScriptRunner.Run run, long limitNanos, BooleanSupplier enough)
      throws InterruptedException, ExecutionException, TimeoutException {
    long end = limitNanos;
    boolean reported = false;
    while (true) {
      try {
        return run.outcome().get(GLANCE_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
        if (!reported && enough.getAsBoolean()) {
          reported = true;
          run.process().terminate();
          end = System.nanoTime() + GRACE.toNanos();
        }
      }
    }
  }
}
