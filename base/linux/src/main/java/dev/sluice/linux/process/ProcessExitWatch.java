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
 * Reports immediately when given processes exit, even if they are not children of this process. It
 * registers a pidfd_open(2) descriptor for each with an event loop. Process tracking uses it
 * because it also works in a container, where {@link ProcessEventMonitor} gets no events. Only the
 * loop's thread may use it.
 */
public final class ProcessExitWatch implements AutoCloseable {
  /** The maximum number of watched processes, because each one takes a descriptor. */
  private static final int MAX_PROCESSES = 256;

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
   * Creates an instance that watches no process yet.
   *
   * @param ended receives the PID of a process that has exited, even if it is still a zombie
   */
  public ProcessExitWatch(EventLoop loop, IntConsumer ended) {
    this.loop = loop;
    this.ended = ended;
  }

  /**
   * Replaces the set of watched processes. A process is skipped if it has already exited, if the
   * limit is reached, or if the kernel lacks pidfd_open.
   */
  public void watch(Set<Integer> pids) {
    for (int pid : List.copyOf(watched.keySet())) {
      if (!pids.contains(pid)) {
        forget(pid);
      }
    }
    for (int pid : pids) {
      if (watched.size() >= MAX_PROCESSES) {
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
      try {
        watched.put(pid, new Watched(pidfd, loop.watch(pidfd, EventLoop.READ, _ -> end(pid))));
      } catch (SyscallException e) {
        Fd.close(pidfd);
        throw e;
      }
    } catch (SyscallException | UnsupportedKernelException _) {
      // The caller also scans all processes periodically, and will notice the exit then.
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
