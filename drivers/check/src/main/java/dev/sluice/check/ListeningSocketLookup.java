package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSocketDiag;
import java.util.List;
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
   * Returns the sockets that listen on a port. The list is also empty if the kernel cannot be
   * queried.
   */
  synchronized List<TcpSocketDiag.Listener> listenersOn(int port) {
    if (closed) {
      return List.of();
    }
    try {
      if (sockets == null) {
        sockets = TcpSocketDiag.open();
      }
      return sockets.listeners(port);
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
