package dev.sluice.daemon;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.report.dump.Dumps;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An order to the daemon, by a signal or by a request on the control socket. */
sealed interface LifeOrder {
  /** A signal was received. */
  record Signalled(DaemonSignal signal) implements LifeOrder {}

  /**
   * {@code sluice reload}.
   *
   * @param force even if the file removes everything that runs
   * @param result completes when the reload has ended
   */
  record Reload(boolean force, CompletableFuture<ReloadResult> result) implements LifeOrder {
    Reload(boolean force) {
      this(force, new CompletableFuture<>());
    }
  }

  /** {@code sluice diff}. */
  record Diff(@Nullable Candidate candidate, CompletableFuture<DiffAnswer> result)
      implements LifeOrder {}

  /**
   * {@code sluice apply}.
   *
   * @param time of the trial
   * @param force even if the file removes everything
   */
  record Apply(
      Candidate candidate, Duration time, boolean force, CompletableFuture<ReloadResult> result)
      implements LifeOrder {}

  /** {@code sluice rollback}. */
  record Rollback(CompletableFuture<ReloadResult> result) implements LifeOrder {}

  /**
   * A question that needs the thread which loads configurations: a dry run, or the generation after
   * the orders before it. It changes nothing.
   */
  record Inspect<T>(Function<Reloader, T> question, CompletableFuture<T> result)
      implements LifeOrder {}

  /** The time of a trial is up; {@code generation} is the one that it began with. */
  record EndTrial(long generation) implements LifeOrder {}

  /** A dump for somebody who waits until it is {@code written}. */
  record Dump(Dumps.Kind kind, CompletableFuture<Boolean> written) implements LifeOrder {}

  /** {@code sluice stop}. */
  record Stop() implements LifeOrder {}
}
