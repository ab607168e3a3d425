package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.loop.FileWatch;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Notifies {@code FILE_CHECK}s through inotify when their files change, so that they run without
 * waiting for their interval. Watching a file requires reading its directories, which may be on a
 * disk that hangs. A separate thread, {@code check-files}, does that; it starts with the first
 * file. The methods and callbacks run on the check thread.
 */
final class CheckFileWatcher implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(CheckFileWatcher.class.getName());

  private final EventLoop loop;
  private final Map<Path, Set<Runnable>> watchers = new HashMap<>();
  private @Nullable Watcher watcher;

  /**
   * The event loop of the thread {@code check-files}, and the inotify watch that only that thread
   * may use.
   */
  private record Watcher(EventLoop watcherLoop, FileWatch watch) {}

  CheckFileWatcher(EventLoop loop) {
    this.loop = loop;
  }

  /**
   * Runs {@code changed} on the check thread whenever the file changes, until {@link #remove}. It
   * also runs once when the watch is in place, because the file may have changed before that.
   */
  void add(Path file, Runnable changed) {
    if (watchers.computeIfAbsent(file, _ -> new LinkedHashSet<>()).add(changed)) {
      runOnWatcher(
          file,
          watch -> {
            watch.add(file);
            loop.execute(() -> notifyWatchers(file));
          });
    }
  }

  void remove(Path file, Runnable changed) {
    Set<Runnable> of = watchers.get(file);
    if (of != null && of.remove(changed) && of.isEmpty()) {
      watchers.remove(file);
      runOnWatcher(file, watch -> watch.remove(file));
    }
  }

  private void runOnWatcher(Path file, Consumer<FileWatch> what) {
    try {
      Watcher w = watcher;
      if (w == null) {
        w = start();
        watcher = w;
      }
      FileWatch watch = w.watch;
      w.watcherLoop.execute(() -> {
        try {
          what.accept(watch);
        } catch (SyscallException e) {
          logWatchFailure(file, e);
        }
      });
    } catch (SyscallException e) {
      logWatchFailure(file, e);
    }
  }

  private static void logWatchFailure(Path file, SyscallException e) {
    LOG.log(
        System.Logger.Level.WARNING,
        "changes of {0} are only noticed once per delay_loop: {1}; see the sysctls fs.inotify.*",
        file,
        e.getMessage());
  }

  private Watcher start() {
    FileWatch watch = FileWatch.open();
    EventLoop watcherLoop;
    try {
      watcherLoop = EventLoop.open("check-files").accessingFiles();
    } catch (SyscallException e) {
      watch.close();
      throw e;
    }
    EventLoop.Watch _ =
        watcherLoop.watch(
            watch.fd(),
            EventLoop.READ,
            _ -> watch.drain(c -> loop.execute(() -> notifyWatchers(c.file()))));
    Thread _ =
        Thread.ofPlatform()
            .name("check-files")
            .daemon(true)
            .start(() -> {
              watcherLoop.runSupervised();
              watch.close();
              watcherLoop.close();
            });
    return new Watcher(watcherLoop, watch);
  }

  private void notifyWatchers(Path file) {
    List.copyOf(watchers.getOrDefault(file, Set.of())).forEach(Runnable::run);
  }

  /** Returns without waiting for the thread, which may hang. */
  @Override
  public void close() {
    if (watcher != null) {
      watcher.watcherLoop.stop();
      watcher = null;
    }
  }
}
