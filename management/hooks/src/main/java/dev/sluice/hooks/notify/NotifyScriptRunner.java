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
 * Runs notify scripts: at once, side by side, for as long as they like, as keepalived does.
 *
 * <p>Unlike there, when an object changes twice within a {@link #TURN}, as after a stall, the
 * scripts of the second change wait for those of the first, at most until it is over: else the
 * older of two short scripts could end last. Every end is an event in the journal.
 */
final class NotifyScriptRunner {
  /** Longest time that scripts of a later event wait for those of an earlier one. */
  static final Duration TURN = Duration.ofSeconds(1);

  private final ScriptRunner runner;
  private final RunningScripts standing;
  private final Consumer<JournalEvent> journal;

  /** The newest turn of each object. */
  private final Map<String, CompletableFuture<?>> turns = new ConcurrentHashMap<>();

  /** Running scripts. */
  private final Map<ScriptRunner.Run, LongRunningScript> running = new ConcurrentHashMap<>();

  private volatile Duration limit = Duration.ZERO;
  private volatile boolean stopping;

  NotifyScriptRunner(ScriptRunner runner, RunningScripts standing, Consumer<JournalEvent> journal) {
    this.runner = runner;
    this.standing = standing;
    this.journal = journal;
  }

  /** Sets the time limit of scripts; zero: none. */
  void limit(Duration next) {
    limit = next;
  }

  /** Runs the scripts of one event. Called by one thread at a time. */
  void run(String object, List<Call> calls) {
    if (calls.isEmpty()) {
      return;
    }
    var turn = new CompletableFuture<Void>();
    CompletableFuture<?> before = turns.put(object, turn);
    var _ = turn.completeOnTimeout(null, TURN.toMillis(), TimeUnit.MILLISECONDS);
    var _ = turn.thenRun(() -> turns.remove(object, turn));
    Runnable begin =
        () -> {
          var ends = calls.stream().map(call -> start(object, call));
          var _ =
              CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                  .whenComplete((_, _) -> turn.complete(null));
        };
    if (before == null) {
      begin.run();
    } else {
      var _ = before.thenRun(begin);
    }
  }

  private CompletableFuture<?> start(String object, Call call) {
    long begun = System.nanoTime();
    ScriptRunner.Run run = runner.startIndependent(call.script(), call.arguments(), limit);
    if (!stopping) {
      standing.add(run.process());
    }
    running.put(run, new LongRunningScript(words(call), object, Instant.now()));
    var _ = run.outcome().thenAccept(outcome -> tell(object, call, outcome, begun));
    var _ = run.gone().whenComplete((_, _) -> running.remove(run));
    return run.gone();
  }

  /** Scripts that have been running for a while, the oldest first; from any thread. */
  List<LongRunningScript> longRuns() {
    return running.values().stream()
        .filter(LongRunningScript::isLong)
        .sorted(Comparator.comparing(LongRunningScript::since))
        .toList();
  }

  private void tell(String object, Call call, Outcome outcome, long begunNanos) {
    journal.accept(
        new JournalEvent.ScriptEnded(
            object,
            words(call),
            outcome.success(),
            outcome.evidence(),
            Duration.ofNanos(System.nanoTime() - begunNanos)));
  }

  private static String words(Call call) {
    String command = call.script().shown();
    return call.arguments().isEmpty()
        ? command
        : command + " " + String.join(" ", call.arguments());
  }

  /**
   * Called when the daemon stops: scripts that start from now on are about that, and may outlive
   * it.
   */
  void stopping() {
    stopping = true;
  }

  /**
   * Before the process ends: waits until every script has begun, and has ended or had its turn, at
   * most this long. Then those from before the stop get SIGTERM, as keepalived's do.
   */
  void end(long timeoutMillis) {
    try {
      Object _ =
          CompletableFuture.allOf(turns.values().toArray(CompletableFuture[]::new))
              .get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException _) {
      // The process ends all the same.
    }
    standing.end();
  }
}
