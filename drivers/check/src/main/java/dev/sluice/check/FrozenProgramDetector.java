package dev.sluice.check;

import dev.sluice.linux.netlink.TcpSocketDiag.Listener;
import dev.sluice.linux.process.SocketOwner;
import dev.sluice.linux.process.SocketOwner.Activity;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a local server program is frozen, by inspecting in /proc the processes that own its
 * listening sockets. A program at its connection limit also leaves clients waiting, but must not be
 * reported. A program is frozen if its workers have not run for {@link #IDLE_NANOS}, and either
 *
 * <ul>
 *   <li>all its processes are stopped, or
 *   <li>clients are waiting, and each worker is stopped or still polls a listener. A program at its
 *       limit removes its listeners from epoll, because it would otherwise spin.
 * </ul>
 *
 * <p>Each half-open check of a tracked program has one detector, which {@link
 * HalfOpenProgramAttempt} calls on a worker thread. Thread-safe.
 */
final class FrozenProgramDetector {
  /**
   * How long the workers must not have run. Together with the retries of the automatic check, a
   * frozen program is down after about 3 s.
   */
  static final long IDLE_NANOS = 1_500_000_000L;

  /**
   * The minimum interval between scans for additional workers, because a scan reads the descriptors
   * of all processes.
   */
  private static final long RESCAN_NANOS = 5_000_000_000L;

  private Set<Long> inodes = Set.of();
  private List<SocketOwner> owners = List.of();
  private long scannedNanos;

  /** The owners without those that only supervise others, such as nginx's master process. */
  private List<SocketOwner> workers = List.of();

  /** The workers' total context switches at the last sample, or -1 if they were not read. */
  private long contextSwitches = -1;

  private long idleSinceNanos;

  /**
   * Whether each worker is stopped or polls a listener; null until needed. It cannot change while
   * the workers do not run.
   */
  private @Nullable Boolean stillPolling;

  /** Takes a sample, and returns why the program is frozen, or null. It blocks on /proc. */
  synchronized @Nullable String examine(List<Listener> listeners, long nowNanos) {
    boolean clientsWait = listeners.stream().anyMatch(listener -> listener.waiting() > 0);
    findOwners(listeners, clientsWait, nowNanos);
    if (workers.isEmpty() || !(clientsWait || owners.stream().allMatch(SocketOwner::isStopped))) {
      contextSwitches = -1;
      return null;
    }
    if (haveWorkersRun()) {
      idleSinceNanos = nowNanos;
      stillPolling = null;
    }
    if (nowNanos - idleSinceNanos < IDLE_NANOS) {
      return null;
    }
    String process = "process " + workers.getFirst().pid();
    if (workers.stream().allMatch(SocketOwner::isStopped)) {
      return "listens, but " + process + " is stopped or blocked";
    }
    if (stillPolling == null) {
      stillPolling = workers.stream().allMatch(one -> one.isStopped() || one.polls(inodes));
    }
    return stillPolling ? "listens, but " + process + " hangs and accepts no connections" : null;
  }

  /** Returns the processes that owned the listening sockets at the last sample. */
  synchronized List<SocketOwner> owners() {
    return owners;
  }

  private void findOwners(List<Listener> listeners, boolean clientsWait, long nowNanos) {
    Set<Long> current = listeners.stream().map(Listener::inode).collect(Collectors.toSet());
    if (current.equals(inodes)
        && owners.stream().allMatch(SocketOwner::stillOwns)
        // A program may have started more workers.
        && !(clientsWait && nowNanos - scannedNanos > RESCAN_NANOS)) {
      return;
    }
    inodes = current;
    scannedNanos = nowNanos;
    owners = current.isEmpty() ? List.of() : SocketOwner.of(current);
    Set<Integer> parents = owners.stream().map(SocketOwner::parent).collect(Collectors.toSet());
    workers = owners.stream().filter(owner -> !parents.contains(owner.pid())).toList();
  }

  private boolean haveWorkersRun() {
    List<Activity> all = workers.stream().flatMap(worker -> worker.activity().stream()).toList();
    long before = contextSwitches;
    contextSwitches = all.stream().mapToLong(Activity::contextSwitches).sum();
    return contextSwitches != before || all.stream().anyMatch(Activity::runnable);
  }
}
