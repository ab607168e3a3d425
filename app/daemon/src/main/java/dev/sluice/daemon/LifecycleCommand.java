package dev.sluice.daemon;

import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.daemon.process.DaemonSignal;
import dev.sluice.daemon.reload.ReloadResult;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.report.dump.KeepalivedDumpWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A command that the daemon's main thread executes, such as a reload, a dump or a stop. Commands
 * come from signals, API requests, D-Bus and timers, and wait in {@link LifecycleCommandQueue}. If
 * a command has a future, the main thread completes it when the command has finished.
 */
sealed interface LifecycleCommand {
  /** A signal that the process has received. */
  record Signal(DaemonSignal signal) implements LifecycleCommand {}

  /**
   * Reloads the daemon's configuration file ({@code sluice reload}).
   *
   * @param force whether to accept the file even if it removes everything that is running
   * @param basis that of the preview which the reload confirms, or null
   * @param result completes when the reload has finished
   */
  record Reload(boolean force, @Nullable String basis, CompletableFuture<ReloadResult> result)
      implements LifecycleCommand {}

  /**
   * Compares the active configuration with a candidate file, or with the daemon's file on disk if
   * {@code candidate} is null ({@code sluice diff}).
   */
  record Diff(@Nullable Candidate candidate, CompletableFuture<DiffAnswer> result)
      implements LifecycleCommand {}

  /**
   * Applies a candidate file on trial ({@code sluice apply}). A trial is a provisional run: the
   * file is active, but is rolled back unless it is confirmed in time.
   *
   * @param trialDuration the time until the automatic rollback
   * @param force whether to accept the file even if it removes everything that is running
   */
  record Apply(
      Candidate candidate,
      Duration trialDuration,
      boolean force,
      CompletableFuture<ReloadResult> result)
      implements LifecycleCommand {}

  /** Ends the current trial and restores the previous configuration ({@code sluice rollback}). */
  record Rollback(CompletableFuture<ReloadResult> result) implements LifecycleCommand {}

  /**
   * A read-only query that must run on the thread that loads configurations. Examples are a dry
   * run, and reading the generation (the counter of configuration changes) after all earlier
   * commands have finished.
   */
  record Query<T>(Function<Reloader, T> function, CompletableFuture<T> result)
      implements LifecycleCommand {}

  /**
   * Rolls back a trial that has expired. {@code generation} is the generation with which that trial
   * began, so the command does not affect a later trial.
   */
  record EndTrial(long generation) implements LifecycleCommand {}

  /** Enables the scripts that were missing when the active configuration was read. */
  record EnableScripts() implements LifecycleCommand {}

  /** Writes a dump for a caller that waits for {@code written} to complete. */
  record Dump(KeepalivedDumpWriter.Kind kind, CompletableFuture<Boolean> written)
      implements LifecycleCommand {}

  /** Stops the daemon ({@code sluice stop}). */
  record Stop() implements LifecycleCommand {}
}
