package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSocketDiag;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists the listening TCP sockets of this host. All checks of an engine share one instance, which
 * opens its kernel socket on first use. {@link HalfOpenProgramAttempt} calls it on worker threads.
 * Thread-safe.
 */
final class ListeningSocketLookup implements AutoCloseable {
  private @Nullable TcpSocketDiag sockets;
  private boolean closed;

  /**
   * Returns the sockets that listen on a port, or on any port for 0. The list is also empty if the
   * kernel cannot be queried.
   */
  List<TcpSocketDiag.Listener> listenersOn(int port) {
    return query(table -> table.listeners(port));
  }

  /** Returns the connections to a port, including those that wait to be accepted. */
  List<TcpSocketDiag.Connection> connectionsOn(int port) {
    return query(table -> table.connections(local -> local.getPort() == port));
  }

  private synchronized <T> List<T> query(Function<TcpSocketDiag, List<T>> request) {
    if (closed) {
      return List.of();
    }
    try {
      if (sockets == null) {
        sockets = TcpSocketDiag.open();
      }
      return request.apply(sockets);
    } catch (SyscallException _) {
      // Without the list, the handshake alone decides, as it does for a container's port.
      return List.of();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (sockets != null) {
      sockets.close();
    }
  }
}
