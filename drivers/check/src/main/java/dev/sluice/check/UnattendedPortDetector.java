package dev.sluice.check;

import dev.sluice.linux.netlink.TcpSocketDiag.Connection;
import dev.sluice.linux.netlink.TcpSocketDiag.Listener;
import dev.sluice.linux.process.SocketOwner;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Detects a local program that keeps its port open but serves nobody, such as an nginx whose
 * workers cannot start. A client must have waited for 3 s, during which the program's processes
 * never held a connection on any port. A full program holds connections, and an idle one has no
 * waiting client. A runnable program is not reported, because it may be reloading or short of CPU.
 * Neither is a container runtime, which may reserve a port without ever accepting on it.
 *
 * <p>The result stands until the program accepts again. The waiting connections are reset when the
 * VIP leaves, but they stay in the accept queue, and their end says nothing about the program.
 *
 * <p>Each half-open check of a tracked program has one detector, which {@link
 * HalfOpenProgramAttempt} calls on a worker thread. Thread-safe.
 */
final class UnattendedPortDetector {
  static final long WAIT_NANOS = 3_000_000_000L;

  /** The connections that were waiting at {@link #sinceNanos}. */
  private Set<Connection> waiting = Set.of();

  private long sinceNanos;
  private boolean unattended;
  private long lastQueued;

  /**
   * Takes a sample, and returns why the port is unattended, or null. It blocks on /proc.
   *
   * @param owners the processes that own the listeners
   */
  synchronized @Nullable String examine(
      ListeningSocketLookup table,
      int port,
      List<Listener> listeners,
      List<SocketOwner> owners,
      long nowNanos) {
    long queued = listeners.stream().mapToLong(Listener::waiting).sum();
    boolean accepted = queued < lastQueued;
    lastQueued = queued;
    if (queued == 0
        || accepted
        || owners.stream().anyMatch(SocketOwner::isContainerRuntime)
        || !SocketOwner.holdNoConnection(
            owners,
            table.listenersOn(0).stream().map(Listener::inode).collect(Collectors.toSet()))) {
      waiting = Set.of();
      unattended = false;
    } else if (!unattended
        && (waiting.isEmpty() || nowNanos - sinceNanos >= WAIT_NANOS)
        && owners.stream().noneMatch(SocketOwner::isRunnable)) {
      // A program with very short connections may hold none at any sample, but its queue moves on.
      Set<Connection> now = new HashSet<>(table.connectionsOn(port));
      unattended = !Collections.disjoint(waiting, now);
      waiting = now;
      sinceNanos = nowNanos;
    }
    return unattended
        ? "listens, but clients have waited for 3 s, and process "
            + owners.getFirst().pid()
            + " accepts and holds no connection"
        : null;
  }
}
