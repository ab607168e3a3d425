package dev.sluice.sync.driver;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SocketError;
import dev.sluice.linux.process.PortOwner;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.machine.ConnectedReceivers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The task of the acceptor thread, which listens on the sync port and starts a {@link
 * SyncSenderTask} thread for each director that connects.
 *
 * <p>If the port cannot be opened, the acceptor reports the fault and keeps retrying. {@link
 * SyncDriver} creates it, and calls {@link #fault} and {@link #close} from other threads.
 */
final class PeerAcceptor implements Runnable {
  /**
   * The maximum number of accepted connections that have not been authenticated yet. After a start,
   * all peers may connect at once.
   */
  private static final int MAX_PENDING_HANDSHAKES = ConnectedReceivers.MAX_RECEIVERS;

  private static final long RETRY_INTERVAL_NANOS = 3_000_000_000L;

  final int port;
  private final SyncDriverContext context;
  private final @Nullable InetAddress bindAddress;
  private final PendingHandshakes<Socket> pendingHandshakes =
      new PendingHandshakes<>(MAX_PENDING_HANDSHAKES, PeerLink::close);
  private volatile @Nullable ServerSocket socket;
  private volatile @Nullable Diagnosis fault;
  private volatile boolean closed;

  /**
   * Tries to open the port. If that fails, {@link #run} retries.
   *
   * @param bindAddress the address to listen on, or null for all addresses
   */
  PeerAcceptor(SyncDriverContext context, @Nullable InetAddress bindAddress, int port) {
    this.context = context;
    this.bindAddress = bindAddress;
    this.port = port;
    try {
      open();
    } catch (IOException e) {
      this.fault = diagnoseBindFailure(e, "another program");
    }
  }

  /** Returns why peers cannot connect, or null if the port is open. */
  @Nullable Diagnosis fault() {
    return fault;
  }

  private synchronized void open() throws IOException {
    if (closed) {
      throw new IOException("closed");
    }
    var serverSocket = new ServerSocket();
    try {
      serverSocket.bind(new InetSocketAddress(bindAddress, port));
    } catch (IOException e) {
      serverSocket.close();
      throw e;
    }
    socket = serverSocket;
    fault = null;
  }

  private Diagnosis diagnoseBindFailure(IOException e, String portOwner) {
    return SocketError.ADDRESS_IN_USE.caused(e)
        ? new Diagnosis(
            portOwner
                + " has TCP port "
                + port
                + ", so that peers cannot receive connections from this director",
            "stop and disable that program, or choose another port in connection_sync on all directors")
        : Diagnosis.of("TCP port " + port + " cannot be opened for peers: " + e.getMessage());
  }

  @Override
  public void run() {
    if (socket == null) {
      retryOpen();
    }
    while (!closed) {
      try {
        admit(Objects.requireNonNull(socket).accept());
      } catch (IOException e) {
        if (!closed) {
          // If the process is out of file descriptors, accept would fail again immediately.
          LockSupport.parkNanos(RETRY_INTERVAL_NANOS / 10);
        }
      }
    }
  }

  private void retryOpen() {
    boolean reported = false;
    while (!closed) {
      try {
        open();
        context.onChanged.run();
        return;
      } catch (IOException e) {
        if (!reported) {
          reported = true;
          Diagnosis diagnosis =
              diagnoseBindFailure(
                  e, PortOwner.ofTcp(port).map(PortOwner::label).orElse("another program"));
          fault = diagnosis;
          context.onChanged.run();
          context.events.accept(new SyncEvent.Warning(diagnosis.sentence()));
        }
      }
      LockSupport.parkNanos(RETRY_INTERVAL_NANOS);
    }
  }

  private void admit(Socket accepted) throws IOException {
    InetAddress remoteAddress = accepted.getInetAddress();
    accepted.setTcpNoDelay(true);
    if (pendingHandshakes.tryAdd(accepted, context.peers.contains(remoteAddress))) {
      SyncDriverContext.startThread(
          "sender",
          new SyncSenderTask(context, accepted, () -> pendingHandshakes.remove(accepted)));
    }
  }

  boolean isClosed() {
    return closed;
  }

  synchronized void close() {
    closed = true;
    ServerSocket current = socket;
    if (current != null) {
      try {
        current.close();
      } catch (IOException _) {
        // The socket is closed despite the exception.
      }
    }
  }
}
