package dev.sluice.hooks.track;

import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.loop.EventLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the trackers for {@code track_file} and {@code vrrp_track_process}, and passes their states
 * to a {@link Sink} that feeds VRRP. Reading a file or /proc may block, so {@link FileTracker} and
 * {@link ProcessTracker} run on the thread {@code sluice-track}, which starts when something is
 * first tracked.
 *
 * <p>The daemon's {@code VrrpTrackers} calls {@link #apply} and {@link #close}, from one thread at
 * a time.
 */
public final class FileAndProcessTrackers implements AutoCloseable {
  /** How long {@link #apply} waits for the initial states. */
  private static final long FIRST_SCAN_TIMEOUT_SECONDS = 5;

  private static final long RETRY_DELAY_NANOS = 1_000_000_000L;

  private final Sink sink;
  private final Consumer<String> warn;
  private @Nullable EventLoop loop;
  private @Nullable FileTracker files;
  private @Nullable ProcessTracker processes;

  /** Repeats the last {@link #apply} if it has failed. Only the loop's thread uses it. */
  private EventLoop.@Nullable Timer retry;

  /**
   * Receives the states of the tracked objects. Its methods are called on any thread, and must not
   * block.
   */
  public interface Sink {
    /**
     * Receives the number in a {@code track_file}.
     *
     * @param evidence a description of the reading, for the log
     */
    void file(String name, long value, String evidence);

    /**
     * Receives the state of a {@code vrrp_track_process}.
     *
     * @param up whether the required number of processes is running
     * @param trackerLoop the number of matching processes
     * @param evidence a description of the state, for the log
     */
    void processes(String name, boolean up, int trackerLoop, String evidence);
  }

  /**
   * Creates the trackers. Nothing is watched until {@link #apply} is called.
   *
   * @param warn receives warnings for the operator
   */
  public FileAndProcessTrackers(Sink sink, Consumer<String> warn) {
    this.sink = sink;
    this.warn = warn;
  }

  /**
   * Replaces the tracked files and processes. When this returns, the sink has received the state of
   * each, unless the first scan has timed out.
   */
  public void apply(List<TrackFile> wantedFiles, List<TrackProcess> wantedProcesses) {
    apply(wantedFiles, wantedProcesses, null);
  }

  /**
   * Replaces the tracked files and processes, and sets the receive buffer for process events.
   *
   * @param processBuffer the buffer's size, or null for the default
   */
  public void apply(
      List<TrackFile> wantedFiles,
      List<TrackProcess> wantedProcesses,
      @Nullable Buffer processBuffer) {
    EventLoop currentLoop = loop;
    if (currentLoop == null) {
      if (wantedFiles.isEmpty() && wantedProcesses.isEmpty()) {
        return;
      }
      EventLoop opened = EventLoop.open("track").accessingFiles();
      currentLoop = opened;
      loop = currentLoop;
      Thread _ = Thread.ofPlatform().name("sluice-track").daemon().start(() -> run(opened));
    }
    EventLoop trackerLoop = currentLoop;
    Runnable task =
        () -> {
          try {
            applyFiles(trackerLoop, wantedFiles);
          } finally {
            // A file that cannot be watched must not keep the processes from being tracked.
            applyProcesses(trackerLoop, wantedProcesses);
          }
          if (processes != null && processBuffer != null) {
            processes.receiveBuffer(processBuffer);
          }
        };
    runAndWait(trackerLoop, () -> runUntilDone(trackerLoop, task));
  }

  /** Runs a task now. If it throws, a timer repeats it until it succeeds or is replaced. */
  private void runUntilDone(EventLoop trackerLoop, Runnable task) {
    if (retry != null) {
      retry.cancel();
    }
    EventLoop.Timer next = trackerLoop.timer(task);
    retry = next;
    next.after(RETRY_DELAY_NANOS);
    task.run();
    next.cancel();
  }

  private static void run(EventLoop loop) {
    try {
      loop.runSupervised();
    } finally {
      loop.close();
    }
  }

  private void applyFiles(EventLoop trackerLoop, List<TrackFile> wanted) {
    FileTracker tracker = files;
    if (tracker == null) {
      if (wanted.isEmpty()) {
        return;
      }
      tracker = new FileTracker(trackerLoop, sink, warn);
      files = tracker;
    }
    tracker.apply(wanted);
  }

  private void applyProcesses(EventLoop trackerLoop, List<TrackProcess> wanted) {
    ProcessTracker tracker = processes;
    if (wanted.isEmpty()) {
      // Process events cost CPU time on a busy host, so subscribe to them only while a process is
      // tracked.
      if (tracker != null) {
        tracker.close();
        processes = null;
      }
      return;
    }
    if (tracker == null) {
      tracker = new ProcessTracker(trackerLoop, sink, warn);
      processes = tracker;
    }
    tracker.apply(wanted);
  }

  private void runAndWait(EventLoop currentLoop, Runnable task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    currentLoop.execute(() -> {
      try {
        task.run();
        done.complete(null);
      } catch (RuntimeException e) {
        done.completeExceptionally(e);
      }
    });
    try {
      done.get(FIRST_SCAN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      warn.accept("files and processes cannot be tracked: " + e.getCause());
    } catch (TimeoutException e) {
      warn.accept(
          "the first scan of tracked files and processes is slow; VRRP continues without it");
    }
  }

  @Override
  public void close() {
    EventLoop currentLoop = loop;
    if (currentLoop == null) {
      return;
    }
    loop = null;
    runAndWait(
        currentLoop,
        () -> {
          if (files != null) {
            files.close();
          }
          if (processes != null) {
            processes.close();
          }
          currentLoop.stop();
        });
  }
}
