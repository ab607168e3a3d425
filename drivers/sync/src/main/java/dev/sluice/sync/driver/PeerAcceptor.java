package dev.sluice.sync.driver;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.process.PortOwner;
import dev.sluice.sync.SyncEvent;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Accepts the TCP connections of other directors. */
final class PeerAcceptor implements Runnable {
  /** Limit of connections that have not shown the key yet. */
  private static final int WAITING = 16;

  private static final long AGAIN_NANOS = 3_000_000_000L;

  final int port;
  private final DriverContext shared;
  private final @Nullable InetAddress own;
  private final PendingHandshakes<Socket> waiting =
      new PendingHandshakes<>(WAITING, PeerLink::close);
  private volatile @Nullable ServerSocket socket;
  private volatile @Nullable Diagnosis fault;
  private volatile boolean closed;

  /**
   * Opens the port, if that is possible yet.
   *
   * @param own null: at all addresses
   */
  PeerAcceptor(DriverContext shared, @Nullable InetAddress own, int port) {
    this.shared = shared;
    this.own = own;
    this.port = port;
    try {
      open();
    } catch (IOException e) {
      this.fault = why(e, "another program");
    }
  }

  /** Why nobody can connect; null: everybody can. */
  @Nullable Diagnosis fault() {
    return fault;
  }

  private synchronized void open() throws IOException {
    if (closed) {
      throw new IOException("closed");
    }
    var made = new ServerSocket();
    try {
      made.bind(new InetSocketAddress(own, port));
    } catch (IOException e) {
      made.close();
      throw e;
    }
    socket = made;
    fault = null;
  }

  private Diagnosis why(IOException e, String holder) {
    return e instanceof BindException && String.valueOf(e.getMessage()).contains("in use")
        ? new Diagnosis(
            holder
                + " has TCP port "
                + port
                + ", so that peers cannot receive connections from this director",
            "stop and disable that program, or choose another port in connection_sync on all directors")
        : Diagnosis.of("TCP port " + port + " cannot be opened for peers: " + e.getMessage());
  }

  @Override
  public void run() {
    if (socket == null) {
      openLate();
    }
    while (!closed) {
      try {
        admit(Objects.requireNonNull(socket).accept());
      } catch (IOException e) {
        if (!closed) {
          // No descriptor left: accept would fail again at once.
          LockSupport.parkNanos(AGAIN_NANOS / 10);
        }
      }
    }
  }

  private void openLate() {
    boolean reported = false;
    while (!closed) {
      try {
        open();
        shared.changed.run();
        return;
      } catch (IOException e) {
        if (!reported) {
          reported = true;
          Diagnosis found = why(e, PortOwner.ofTcp(port).orElse("another program"));
          fault = found;
          shared.changed.run();
          shared.events.accept(new SyncEvent.Warning(found.sentence()));
        }
      }
      LockSupport.parkNanos(AGAIN_NANOS);
    }
  }

  private void admit(Socket comes) throws IOException {
    InetAddress from = comes.getInetAddress();
    comes.setTcpNoDelay(true);
    if (waiting.comes(comes, shared.peers.contains(from))) {
      DriverContext.start("sender", new SenderDriver(shared, comes, () -> waiting.leaves(comes)));
    }
  }

  boolean isClosed() {
    return closed;
  }

  synchronized void close() {
    closed = true;
    ServerSocket open = socket;
    if (open != null) {
      try {
        open.close();
      } catch (IOException _) {
        // It is closed all the same.
      }
    }
  }
}
