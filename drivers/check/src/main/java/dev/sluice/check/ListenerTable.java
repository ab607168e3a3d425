package dev.sluice.check;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.TcpSockets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The listening sockets of this machine, for all checks of an engine. Thread-safe. */
final class ListenerTable implements AutoCloseable {
  private @Nullable TcpSockets sockets;
  private boolean closed;

  /** The listeners on a port; empty also if the kernel does not list them. */
  synchronized List<TcpSockets.Listener> on(int port) {
    if (closed) {
      return List.of();
    }
    try {
      if (sockets == null) {
        sockets = TcpSockets.open();
      }
      return sockets.listeners(port);
    } catch (SyscallException _) {
      // The handshake alone decides then, as for a container's port.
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
