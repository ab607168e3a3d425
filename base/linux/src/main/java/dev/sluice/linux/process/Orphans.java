package dev.sluice.linux.process;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * The duty of a container's process 1: it becomes the parent of every orphan (pid_namespaces(7)),
 * such as the children of a script that timed out, and each stays a zombie until it is waited for.
 */
public final class Orphans {
  private static final long INTERVAL_NANOS = 250_000_000;
  private static final long RECHECK_NANOS = 50_000_000;

  private final EventLoop loop;
  private final EventLoop.Timer timer;
  private final IntPredicate isScript;

  /** The JDK waits for its own children at once, so only a zombie that is seen twice is ours. */
  private Set<Integer> seenOnce = Set.of();

  /**
   * @param isScript whether the {@link Spawner}, whose loop this is, waits for that process itself
   */
  Orphans(EventLoop loop, IntPredicate isScript) {
    this.loop = loop;
    this.isScript = isScript;
    this.timer = loop.timer(this::reap);
  }

  /** Reaps orphans from now on if this is process 1; elsewhere none come to us. */
  public static void reapIfInit() {
    if (ProcessHandle.current().pid() == 1) {
      Spawner.shared().reapOrphans();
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

  /** Returns the zombies that it sees for the first time. */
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
        // The JDK has waited for it meanwhile.
      }
    }
    return zombies;
  }
}
