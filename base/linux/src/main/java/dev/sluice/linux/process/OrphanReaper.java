package dev.sluice.linux.process;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * Reaps orphaned processes when the daemon runs as process 1 of a container. Process 1 becomes the
 * parent of every orphan (pid_namespaces(7)), such as the children of a script that timed out, and
 * each stays a zombie until it is waited for. A timer on the {@link SubprocessSupervisor}'s thread
 * polls for these zombies.
 */
public final class OrphanReaper {
  private static final long INTERVAL_NANOS = 250_000_000;
  private static final long RECHECK_NANOS = 50_000_000;

  private final EventLoop loop;
  private final EventLoop.Timer timer;
  private final IntPredicate isScript;

  /**
   * The zombies of the previous scan. The JDK reaps its own children immediately, so only a zombie
   * that appears in two scans is an orphan.
   */
  private Set<Integer> seenOnce = Set.of();

  /**
   * Creates a reaper on the {@link SubprocessSupervisor}'s event loop.
   *
   * @param isScript tests whether the {@link SubprocessSupervisor} reaps a PID itself
   */
  OrphanReaper(EventLoop loop, IntPredicate isScript) {
    this.loop = loop;
    this.isScript = isScript;
    this.timer = loop.timer(this::reap);
  }

  /** Starts to reap orphans if this is process 1. No other process inherits orphans. */
  public static void reapIfInit() {
    if (ProcessHandle.current().pid() == 1) {
      SubprocessSupervisor.shared().reapOrphans();
    }
  }

  void reap() {
    try {
      seenOnce = reapSeenTwice();
    } catch (RuntimeException _) {
      // Without a free file descriptor /proc cannot be listed; the next round tries again.
      seenOnce = Set.of();
    }
    timer.at(loop.nowNanos() + (seenOnce.isEmpty() ? INTERVAL_NANOS : RECHECK_NANOS));
  }

  /**
   * Reaps the zombies that the previous scan also saw, and returns those that are new in this scan.
   */
  private Set<Integer> reapSeenTwice() {
    Set<Integer> zombies = new HashSet<>();
    for (ProcessHandle child : ProcessHandle.current().children().toList()) {
      int pid = (int) child.pid();
      boolean orphan = seenOnce.contains(pid);
      try {
        if (!isScript.test(pid) && PosixSpawn.exitOf(pid, orphan) != null && !orphan) {
          zombies.add(pid);
        }
      } catch (SyscallException _) {
        // The JDK has reaped this child in the meantime.
      }
    }
    return zombies;
  }
}
