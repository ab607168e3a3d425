package dev.sluice.linux.process;

import dev.sluice.linux.Fd;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;

/**
 * Reports at once when processes end that others have started, by pidfd_open(2): also in a
 * container, where {@link ProcessEvents} is silent. The loop's thread's.
 */
public final class ProcessExitWatch implements AutoCloseable {
  /** The most processes that are watched: each takes a descriptor. */
  private static final int MOST = 256;

  private final EventLoop loop;
  private final IntConsumer ended;
  private final Map<Integer, Watched> watched = new HashMap<>();

  private record Watched(int pidfd, EventLoop.Watch watch) {
    void close() {
      watch.close();
      Fd.close(pidfd);
    }
  }

  /**
   * Watches nobody yet.
   *
   * @param ended takes the pid of one that has ended, also if it is a zombie still
   */
  public ProcessExitWatch(EventLoop loop, IntConsumer ended) {
    this.loop = loop;
    this.ended = ended;
  }

  /**
   * Watches exactly these, but for those that cannot be watched: they have ended already, are too
   * many, or the kernel does not offer it.
   */
  public void watch(Set<Integer> pids) {
    for (int pid : List.copyOf(watched.keySet())) {
      if (!pids.contains(pid)) {
        forget(pid);
      }
    }
    for (int pid : pids) {
      if (watched.size() >= MOST) {
        return;
      }
      if (!watched.containsKey(pid)) {
        begin(pid);
      }
    }
  }

  private void begin(int pid) {
    try {
      int pidfd = PosixSpawn.pidfd(pid);
      watched.put(pid, new Watched(pidfd, loop.watch(pidfd, EventLoop.READ, _ -> end(pid))));
    } catch (SyscallException | UnsupportedKernelException _) {
      // The owner looks at all processes from time to time, too.
    }
  }

  private void end(int pid) {
    forget(pid);
    ended.accept(pid);
  }

  private void forget(int pid) {
    Watched was = watched.remove(pid);
    if (was != null) {
      was.close();
    }
  }

  @Override
  public void close() {
    watch(Set.of());
  }
}
