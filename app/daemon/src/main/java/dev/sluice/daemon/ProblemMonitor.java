package dev.sluice.daemon;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.Problems;
import dev.sluice.daemon.loop.BusyException;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.source.SyncSource;
import dev.sluice.report.source.Version;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Collects this daemon's problems now and then, for the events and for the peers. */
final class ProblemMonitor {
  private static final long LEAST_PAUSE_NANOS = 1_500_000_000L;
  private static final long MOST_PAUSE_NANOS = 20_000_000_000L;

  /** The work grows with the problems. Its duration is no measure: a busy machine stretches it. */
  private static final long PAUSE_NANOS_PER_PROBLEM = 2_000_000;

  private final SyncSource sync;
  private final Supplier<List<Problem>> problems;
  private final ProblemHistory history;
  private final Consumer<JournalEvent> journal;
  private final Consumer<Input> director;
  private final Executor thread;
  private final AtomicBoolean collecting = new AtomicBoolean();

  private volatile long dueAt = System.nanoTime() + LEAST_PAUSE_NANOS;
  private volatile boolean stopped;
  private volatile Input.@Nullable OwnProblems posted;

  /**
   * Connects the parts.
   *
   * @param problems those of {@code status}; they ask the core thread
   * @param thread any but the core thread
   */
  ProblemMonitor(
      SyncSource sync,
      Supplier<List<Problem>> problems,
      ProblemHistory history,
      Consumer<JournalEvent> journal,
      Consumer<Input> director,
      Executor thread) {
    this.sync = sync;
    this.problems = problems;
    this.history = history;
    this.journal = journal;
    this.director = director;
    this.thread = thread;
  }

  /** Once a second. */
  void tick() {
    if (System.nanoTime() - dueAt >= 0 && collecting.compareAndSet(false, true)) {
      thread.execute(this::collect);
    }
  }

  /** Before the daemon removes its services: that fixes none of their problems. */
  void stop() {
    stopped = true;
  }

  private boolean hasListener() {
    SyncSnapshot now = sync.snapshot();
    return now != null
        && now.peers().stream().anyMatch(p -> p.summary() != null && p.summary().report() != null);
  }

  private void collect() {
    long pause = LEAST_PAUSE_NANOS;
    try {
      List<Problem> all = List.copyOf(problems.get());
      if (stopped) {
        return;
      }
      history.advance(all).forEach(journal);
      if (hasListener()) {
        var next =
            new Input.OwnProblems(
                Version.CURRENT,
                Problems.fold(all).stream().limit(PeerReport.MOST_WARNINGS).toList(),
                all.size());
        if (!next.equals(posted)) {
          posted = next;
          director.accept(next);
        }
      }
      pause = Math.clamp(all.size() * PAUSE_NANOS_PER_PROBLEM, pause, MOST_PAUSE_NANOS);
    } catch (BusyException | RejectedExecutionException _) {
      // The daemon reloads or stops; the peers keep what they have.
    } finally {
      dueAt = System.nanoTime() + pause;
      collecting.set(false);
    }
  }
}
