package dev.sluice.daemon.journal;

import dev.sluice.api.event.Event;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an {@link EventFile} on a thread of its own, so that nobody waits for the disk. While the
 * disk is slow or full, the newest events wait in memory. Thread-safe.
 */
final class EventWriter {
  private static final System.Logger LOG = System.getLogger(EventWriter.class.getName());

  /** Events in one write. */
  private static final int BATCH = 100;

  /** After so many events the thread rests: a flood must not take a processor. */
  private static final int BURST = 1_000;

  private static final long REST_MILLIS = 500;

  private final EventFile file;
  private final boolean sync;
  private final Executor disk;
  private final ArrayDeque<Event> pending = new ArrayDeque<>();
  private final CountDownLatch closing = new CountDownLatch(1);
  private CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);
  private boolean busy;

  /** Why the last write failed; null: it did not. */
  private volatile @Nullable String refusal;

  /**
   * @param sync whether each write has to survive a power cut
   * @param disk runs the operations on the file, one after the other
   */
  EventWriter(EventFile file, boolean sync, Executor disk) {
    this.file = file;
    this.sync = sync;
    this.disk = disk;
  }

  /** Reads the file between two writes. */
  <T> CompletableFuture<T> read(Function<EventFile, T> reader) {
    return CompletableFuture.supplyAsync(() -> reader.apply(file), disk);
  }

  synchronized void add(Event event) {
    pending.add(event);
    if (pending.size() > EventClass.CAPACITY) {
      pending.remove();
    }
    if (refusal == null) {
      retry();
    }
  }

  /** Writes what is waiting, unless that is under way. */
  synchronized void retry() {
    if (!busy && !pending.isEmpty()) {
      busy = true;
      writing = CompletableFuture.runAsync(this::writeBurst, disk);
    }
  }

  private void writeBurst() {
    try {
      int written = 0;
      for (List<Event> batch = next(); !batch.isEmpty(); batch = next()) {
        file.append(batch, sync);
        written(batch.getLast().id());
        written += batch.size();
        if (written >= BURST && !sync && !closing.await(REST_MILLIS, TimeUnit.MILLISECONDS)) {
          break;
        }
      }
      refusal = null;
    } catch (IOException e) {
      refused(FileError.reason(e));
    } catch (InterruptedException | RuntimeException e) {
      refused(e.toString());
    }
    synchronized (this) {
      busy = false;
      if (refusal == null) {
        retry();
      }
    }
  }

  private synchronized List<Event> next() {
    return pending.stream().limit(BATCH).toList();
  }

  private synchronized void written(long id) {
    while (!pending.isEmpty() && pending.element().id() <= id) {
      pending.remove();
    }
  }

  private void refused(String reason) {
    if (!reason.equals(refusal)) {
      refusal = reason;
      Optional.ofNullable(problem())
          .ifPresent(p -> LOG.log(System.Logger.Level.WARNING, "{0}", p.summary()));
    }
  }

  /** For the status; null: the disk takes the events. */
  @Nullable Problem problem() {
    String why = refusal;
    return why == null
        ? null
        : ProblemCode.STATE_NOT_STORED.of(
            Subject.of(Subject.Kind.FILE, String.valueOf(file.path().getParent())),
            "new events would not survive a restart: cannot write "
                + file.path()
                + ": "
                + why
                + "; it is retried every second");
  }

  /** Writes what is waiting without a rest; completes when that is done or has failed. */
  synchronized CompletableFuture<Void> close() {
    closing.countDown();
    retry();
    return writing.thenCompose(_ -> latest());
  }

  private synchronized CompletableFuture<Void> latest() {
    return writing;
  }
}
