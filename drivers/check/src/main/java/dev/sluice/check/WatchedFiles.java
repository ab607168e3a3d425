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
 * Notifies checks when their files change, by inotify. Watching a file means reading its folders,
 * which may be on a disk that hangs: a separate thread does that, from the first file on.
 * Everything else runs in the loop.
 */
final class WatchedFiles implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(WatchedFiles.class.getName());

  private final EventLoop loop;
  private final Map<Path, Set<Runnable>> watchers = new HashMap<>();
  private @Nullable Watcher watcher;

  /** The thread's event loop, and the watch that only it may touch. */
  private record Watcher(EventLoop own, FileWatch watch) {}

  WatchedFiles(EventLoop loop) {
    this.loop = loop;
  }

  /**
   * Runs {@code changed} in the loop once the file is watched, because it may have changed before,
   * and whenever it changes; {@link #remove} ends it.
   */
  void add(Path file, Runnable changed) {
    if (watchers.computeIfAbsent(file, _ -> new LinkedHashSet<>()).add(changed)) {
      ask(
          file,
          watch -> {
            watch.add(file);
            loop.execute(() -> tell(file));
          });
    }
  }

  void remove(Path file, Runnable changed) {
    Set<Runnable> of = watchers.get(file);
    if (of != null && of.remove(changed) && of.isEmpty()) {
      watchers.remove(file);
      ask(file, watch -> watch.remove(file));
    }
  }

  private void ask(Path file, Consumer<FileWatch> what) {
    try {
      Watcher w = watcher;
      if (w == null) {
        w = start();
        watcher = w;
      }
      FileWatch watch = w.watch;
      w.own.execute(() -> {
        try {
          what.accept(watch);
        } catch (SyscallException e) {
          complain(file, e);
        }
      });
    } catch (SyscallException e) {
      complain(file, e);
    }
  }

  private static void complain(Path file, SyscallException e) {
    LOG.log(
        System.Logger.Level.WARNING,
        "changes of {0} are only noticed once per delay_loop: {1}; see the sysctls fs.inotify.*",
        file,
        e.getMessage());
  }

  private Watcher start() {
    FileWatch watch = FileWatch.open();
    EventLoop own;
    try {
      own = EventLoop.open("check-files");
    } catch (SyscallException e) {
      watch.close();
      throw e;
    }
    EventLoop.Watch _ =
        own.watch(
            watch.fd(), EventLoop.READ, _ -> watch.drain(c -> loop.execute(() -> tell(c.file()))));
    Thread _ =
        Thread.ofPlatform()
            .name("check-files")
            .daemon(true)
            .start(() -> {
              own.runSupervised();
              watch.close();
              own.close();
            });
    return new Watcher(own, watch);
  }

  private void tell(Path file) {
    List.copyOf(watchers.getOrDefault(file, Set.of())).forEach(Runnable::run);
  }

  /** Returns without waiting for the thread, which may hang. */
  @Override
  public void close() {
    if (watcher != null) {
      watcher.own.stop();
      watcher = null;
    }
  }
}
