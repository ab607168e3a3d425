package dev.sluice.check;

import dev.sluice.linux.netlink.TcpSockets.Listener;
import dev.sluice.linux.process.SocketOwner;
import dev.sluice.linux.process.SocketOwner.Activity;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells a frozen program from a full one, by the processes that own its listeners. Both leave
 * clients waiting. A program is frozen if its workers have not run for {@link #IDLE_NANOS}, and
 *
 * <ul>
 *   <li>all its processes are stopped, or
 *   <li>clients are waiting, and each worker is stopped or still polls a listener. A full program
 *       takes its listeners out of epoll, because it would otherwise spin.
 * </ul>
 *
 * <p>Anything else may be a full program, and is not reported.
 */
final class FreezeDetector {
  /** With the retries of the automatic check, a frozen program is down after about 3 s. */
  static final long IDLE_NANOS = 1_500_000_000L;

  /** Finding the owners reads the descriptors of all processes, so it is rarely repeated. */
  private static final long RESCAN_NANOS = 5_000_000_000L;

  private Set<Long> inodes = Set.of();
  private List<SocketOwner> owners = List.of();
  private long scannedNanos;

  /** The owners without those that only supervise others, such as nginx's master process. */
  private List<SocketOwner> workers = List.of();

  /** Those of the workers at the last sample; -1 if there was no reason to read them. */
  private long contextSwitches = -1;

  private long idleSinceNanos;

  /** Null until it is needed. It cannot change while the workers do not run. */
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

  /** The names of the processes that owned the listeners at the last sample. */
  synchronized List<String> ownerNames() {
    return owners.stream().map(SocketOwner::name).toList();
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
