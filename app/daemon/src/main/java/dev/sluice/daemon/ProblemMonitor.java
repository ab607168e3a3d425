package dev.sluice.daemon;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.daemon.loop.CoreThreadBusyException;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.source.SyncStateSource;
import dev.sluice.report.source.Version;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Periodically collects this daemon's problems, which are those that {@code sluice status} lists.
 * It writes a journal event when a problem begins, changes or ends, and passes the worst problems
 * to the director, which sends them to the peers.
 *
 * <p>{@link #tick} runs on the core thread. The collection runs on a separate executor, because it
 * blocks on the core thread.
 */
final class ProblemMonitor {
  private static final long MIN_INTERVAL_NANOS = 1_500_000_000L;
  private static final long MAX_INTERVAL_NANOS = 20_000_000_000L;

  /**
   * The interval grows with the number of problems, as the work does. The measured duration of a
   * run would be a poor basis, because a busy host stretches it.
   */
  private static final long INTERVAL_NANOS_PER_PROBLEM = 2_000_000;

  private final SyncStateSource sync;
  private final Supplier<List<Problem>> problems;
  private final ProblemHistory history;
  private final Consumer<JournalEvent> journal;
  private final Consumer<DirectorInput> director;
  private final BackgroundPoll poll;
  private volatile DirectorInput.@Nullable LocalProblems lastPosted;

  /**
   * Creates the monitor.
   *
   * @param problems supplies the problems of {@code sluice status}, and blocks on the core thread
   * @param executor runs the collection; must not be the core thread
   */
  ProblemMonitor(
      SyncStateSource sync,
      Supplier<List<Problem>> problems,
      ProblemHistory history,
      Consumer<JournalEvent> journal,
      Consumer<DirectorInput> director,
      Executor executor) {
    this.sync = sync;
    this.problems = problems;
    this.history = history;
    this.journal = journal;
    this.director = director;
    this.poll = new BackgroundPoll(executor, 0);
    poll.dueAt(System.nanoTime() + MIN_INTERVAL_NANOS);
  }

  /** Starts a collection if the interval has elapsed and none is running. Called once a second. */
  void tick() {
    poll.startIfDue(System.nanoTime(), this::collect);
  }

  /**
   * Stops reporting. Called before the daemon removes its services, because their problems would
   * otherwise appear to be fixed.
   */
  void stop() {
    poll.stop();
  }

  private boolean hasReportingPeer() {
    SyncSnapshot snapshot = sync.snapshot();
    return snapshot != null
        && snapshot.peers().stream()
            .anyMatch(p -> p.summary() != null && p.summary().report() != null);
  }

  private void collect() {
    long intervalNanos = MIN_INTERVAL_NANOS;
    try {
      List<Problem> all = List.copyOf(problems.get());
      if (poll.isStopped()) {
        return;
      }
      history.advance(all).forEach(journal);
      if (hasReportingPeer()) {
        var next =
            new DirectorInput.LocalProblems(
                Version.CURRENT,
                ProblemListSorter.fold(all).stream().limit(PeerReport.MAX_WARNINGS).toList(),
                all.size());
        if (!next.equals(lastPosted)) {
          lastPosted = next;
          director.accept(next);
        }
      }
      intervalNanos =
          Math.clamp(all.size() * INTERVAL_NANOS_PER_PROBLEM, intervalNanos, MAX_INTERVAL_NANOS);
    } catch (CoreThreadBusyException _) {
      // The daemon is reloading, stalled or stopping. The peers keep the last report.
    } finally {
      poll.dueAt(System.nanoTime() + intervalNanos);
    }
  }
}
