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
 * Watches files and processes for VRRP, on a thread of its own that exists once something is
 * tracked: reading a file or /proc may block.
 *
 * <p>{@link #apply} and {@link #close} come from one thread at a time.
 */
public final class Trackings implements AutoCloseable {
  /** Longest time that a configuration waits for the first states. */
  private static final long FIRST_LOOK_SECONDS = 5;

  private final Sink sink;
  private final Consumer<String> warn;
  private @Nullable EventLoop loop;
  private @Nullable FileTracking files;
  private @Nullable ProcessTracking processes;

  /** Receives the states, on any thread; must not block. */
  public interface Sink {
    /** Takes the number in a {@code track_file}. */
    void file(String name, long value, String evidence);

    /** Takes whether the required number of processes runs, and how many do. */
    void processes(String name, boolean up, int running, String evidence);
  }

  /**
   * Creates it; nothing is watched yet.
   *
   * @param warn gets warnings for the operator
   */
  public Trackings(Sink sink, Consumer<String> warn) {
    this.sink = sink;
    this.warn = warn;
  }

  /**
   * Watches exactly these. When it returns the sink knows the state of each, unless reading takes
   * very long.
   */
  public void apply(List<TrackFile> wantedFiles, List<TrackProcess> wantedProcesses) {
    apply(wantedFiles, wantedProcesses, null);
  }

  /**
   * Watches exactly these, with a certain buffer.
   *
   * @param processBuffer size of the buffer for process events; null: the default
   */
  public void apply(
      List<TrackFile> wantedFiles,
      List<TrackProcess> wantedProcesses,
      @Nullable Buffer processBuffer) {
    EventLoop on = loop;
    if (on == null) {
      if (wantedFiles.isEmpty() && wantedProcesses.isEmpty()) {
        return;
      }
      EventLoop opened = EventLoop.open("track");
      on = opened;
      loop = on;
      Thread _ = Thread.ofPlatform().name("sluice-track").daemon().start(() -> run(opened));
    }
    EventLoop running = on;
    await(
        running,
        () -> {
          applyFiles(running, wantedFiles);
          applyProcesses(running, wantedProcesses);
          if (processes != null && processBuffer != null) {
            processes.receiveBuffer(processBuffer);
          }
        });
  }

  private static void run(EventLoop loop) {
    try {
      loop.runSupervised();
    } finally {
      loop.close();
    }
  }

  private void applyFiles(EventLoop running, List<TrackFile> wanted) {
    FileTracking now = files;
    if (now == null) {
      if (wanted.isEmpty()) {
        return;
      }
      now = new FileTracking(running, sink, warn);
      files = now;
    }
    now.apply(wanted);
  }

  private void applyProcesses(EventLoop running, List<TrackProcess> wanted) {
    ProcessTracking now = processes;
    if (wanted.isEmpty()) {
      // Process events cost time on a busy machine, so they are requested only with a tracker.
      if (now != null) {
        now.close();
        processes = null;
      }
      return;
    }
    if (now == null) {
      now = new ProcessTracking(running, sink, warn);
      processes = now;
    }
    now.apply(wanted);
  }

  private void await(EventLoop on, Runnable task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    on.execute(() -> {
      try {
        task.run();
        done.complete(null);
      } catch (RuntimeException e) {
        done.completeExceptionally(e);
      }
    });
    try {
      done.get(FIRST_LOOK_SECONDS, TimeUnit.SECONDS);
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
    EventLoop on = loop;
    if (on == null) {
      return;
    }
    loop = null;
    await(
        on,
        () -> {
          if (files != null) {
            files.close();
          }
          if (processes != null) {
            processes.close();
          }
          on.stop();
        });
  }
}
