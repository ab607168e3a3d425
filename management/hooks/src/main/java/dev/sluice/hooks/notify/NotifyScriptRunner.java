package dev.sluice.hooks.notify;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.notify.Notification.Call;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.hooks.script.ScriptRunner.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs notify scripts for {@link Notifier}, and reports the end of each script as a journal event.
 * As in keepalived, scripts start immediately, run concurrently, and have no time limit unless one
 * is configured.
 *
 * <p>There is one difference. If an object changes twice within {@link #ORDERING_WINDOW}, as after
 * a stall, the scripts of the second change wait for those of the first, at most until that window
 * has passed. Otherwise the older of two short scripts could finish last, and leave the wrong state
 * behind.
 *
 * <p>{@link #run} is called on the journal's thread, and does not wait for the scripts.
 */
final class NotifyScriptRunner {
  /** The maximum time that the scripts of a later event wait for those of an earlier event. */
  static final Duration ORDERING_WINDOW = Duration.ofSeconds(1);

  private final ScriptRunner runner;
  private final NotifyScriptRegistry registry;
  private final Consumer<JournalEvent> journal;

  /**
   * For each object, a future that completes when the scripts of its latest event have exited, or
   * when the ordering window has passed.
   */
  private final Map<String, CompletableFuture<?>> latestBatches = new ConcurrentHashMap<>();

  /** The scripts that are running, each with its description for the daemon's status. */
  private final Map<ScriptRunner.Run, LongRunningScript> running = new ConcurrentHashMap<>();

  private volatile Duration timeout = Duration.ZERO;
  private volatile boolean stopping;

  NotifyScriptRunner(
      ScriptRunner runner, NotifyScriptRegistry registry, Consumer<JournalEvent> journal) {
    this.runner = runner;
    this.registry = registry;
    this.journal = journal;
  }

  /** Sets the timeout of scripts. Zero means no timeout. */
  void timeout(Duration next) {
    timeout = next;
  }

  /** Runs the scripts of one event. Only one thread at a time may call it. */
  void run(String object, List<Call> calls) {
    if (calls.isEmpty()) {
      return;
    }
    var batch = new CompletableFuture<Void>();
    CompletableFuture<?> before = latestBatches.put(object, batch);
    var _ = batch.completeOnTimeout(null, ORDERING_WINDOW.toMillis(), TimeUnit.MILLISECONDS);
    var _ = batch.thenRun(() -> latestBatches.remove(object, batch));
    Runnable begin =
        () -> {
          var ends = calls.stream().map(call -> start(object, call));
          var _ =
              CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                  .whenComplete((_, _) -> batch.complete(null));
        };
    if (before == null) {
      begin.run();
    } else {
      var _ = before.thenRun(begin);
    }
  }

  private CompletableFuture<?> start(String object, Call call) {
    long begun = System.nanoTime();
    ScriptRunner.Run run = runner.startIndependent(call.script(), call.arguments(), timeout);
    if (!stopping) {
      registry.add(run.process());
    }
    running.put(run, new LongRunningScript(commandLine(call), object, Instant.now()));
    var _ = run.outcome().thenAccept(outcome -> publishOutcome(object, call, outcome, begun));
    var _ = run.gone().whenComplete((_, _) -> running.remove(run));
    return run.gone();
  }

  /**
   * Returns the scripts that have been running for a long time, oldest first. Any thread may call
   * it.
   */
  List<LongRunningScript> longRuns() {
    return running.values().stream()
        .filter(LongRunningScript::isLong)
        .sorted(Comparator.comparing(LongRunningScript::since))
        .toList();
  }

  private void publishOutcome(String object, Call call, Outcome outcome, long begunNanos) {
    journal.accept(
        new JournalEvent.ScriptEnded(
            object,
            commandLine(call),
            outcome.success(),
            outcome.evidence(),
            Duration.ofNanos(System.nanoTime() - begunNanos)));
  }

  private static String commandLine(Call call) {
    String command = call.script().shown();
    return call.arguments().isEmpty()
        ? command
        : command + " " + String.join(" ", call.arguments());
  }

  /**
   * Notes that the daemon is stopping. Scripts that start from now on report the stop, and may
   * outlive the daemon.
   */
  void stopping() {
    stopping = true;
  }

  /**
   * Waits, at most for the given time, until every script has started and has either exited or used
   * up its ordering window. Then sends SIGTERM to the scripts from before the stop, as keepalived
   * does.
   */
  void end(long timeoutMillis) {
    try {
      Object _ =
          CompletableFuture.allOf(latestBatches.values().toArray(CompletableFuture[]::new))
              .get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException _) {
      // The shutdown continues without waiting any longer.
    }
    registry.terminate();
  }
}
