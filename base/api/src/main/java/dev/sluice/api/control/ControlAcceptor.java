package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Listens on one Unix domain socket and starts a thread with a {@link ControlClientSession} for
 * each client. {@link ControlServer} creates one acceptor for the control socket and one for the
 * monitor socket.
 *
 * <p>File permissions control access: the owner and the given group may connect, or only the owner
 * if there is no such group. The thread {@code sluice-control} accepts connections, and a virtual
 * thread closes idle sessions. When the limit on clients is reached, a few more clients are
 * admitted for commands about the daemon itself, so that an operator can always reload or stop it.
 */
final class ControlAcceptor implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ControlAcceptor.class.getName());

  /**
   * The name of the thread that accepts clients. {@link StuckDaemon} recognizes a daemon's process
   * by this name.
   */
  static final String THREAD = "sluice-control";

  /**
   * The delay after a failed accept, during which file descriptors or memory may become available
   * again.
   */
  private static final long ACCEPT_BACKOFF_NANOS = 1_000_000_000L;

  /** The interval between two scans for idle clients. */
  private static final long IDLE_SCAN_INTERVAL_NANOS = 1_000_000_000L;

  /** How many clients beyond the limit may still connect, to reload or stop the daemon. */
  private static final int MAX_OVERFLOW_CLIENTS = 32;

  private final Path path;
  private final ClientLimits limits;
  private final Thread idleWatch =
      Thread.ofVirtual()
          .name("sluice-control-idle")
          .unstarted(ThreadSupervisor.restarting(this::isClosed, this::closeIdleSessions));
  private final DaemonApi daemon;
  private final ServerSocketChannel server;
  private final Optional<Object> fileKey;
  private final Set<ControlClientSession> sessions = ConcurrentHashMap.newKeySet();
  private volatile boolean atClientLimit;

  private ControlAcceptor(
      Path path, ClientLimits limits, DaemonApi daemon, ServerSocketChannel server) {
    this.path = path;
    this.limits = limits;
    this.daemon = daemon;
    this.server = server;
    this.fileKey = fileKey(path);
  }

  /**
   * Binds the socket, replacing any file at its path, and starts accepting clients.
   *
   * @param group the group whose members may connect, or null for the owner only
   */
  static ControlAcceptor open(
      Path path, @Nullable GroupPrincipal group, ClientLimits limits, DaemonApi daemon)
      throws IOException {
    var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      Files.deleteIfExists(path);
      server.bind(UnixDomainSocketAddress.of(path));
      // Set the group before the mode: in a directory with the set-group-ID bit, the socket starts
      // with the directory's group.
      String mode = trySetGroup(path, group) ? "rw-rw----" : "rw-------";
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    } catch (IOException e) {
      server.close();
      throw e;
    }
    var acceptor = new ControlAcceptor(path, limits, daemon, server);
    acceptor.idleWatch.start();
    ThreadSupervisor.start(THREAD, acceptor::isClosed, acceptor::accept);
    return acceptor;
  }

  private static boolean trySetGroup(Path path, @Nullable GroupPrincipal group) {
    if (group == null) {
      return false;
    }
    try {
      Files.getFileAttributeView(path, PosixFileAttributeView.class).setGroup(group);
      return true;
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "only the owner of {0} can use it: {1}", path, e);
      return false;
    }
  }

  private void accept() {
    boolean logged = false;
    while (server.isOpen()) {
      try {
        startSession(server.accept());
        logged = false;
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException | RuntimeException | Error e) {
        // File descriptors or memory have run out. Both may become available again, so retry after
        // a delay.
        if (!logged) {
          logged = true;
          LOG.log(
              System.Logger.Level.WARNING,
              "the control socket {0} cannot accept clients at the moment: {1}",
              path,
              e.getMessage());
        }
        LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS);
      }
    }
  }

  private void startSession(SocketChannel client) throws IOException {
    int others = sessions.size();
    boolean overLimit = others >= limits.clients();
    if (overLimit && !atClientLimit) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} clients are connected to {1}: until one leaves, others may only reload and stop",
          others,
          path);
    }
    atClientLimit = overLimit;
    if (others >= limits.clients() + MAX_OVERFLOW_CLIENTS) {
      client.close();
      return;
    }
    var session =
        new ControlClientSession(
            client,
            overLimit ? this::handleOverflowRequest : daemon,
            overLimit ? ClientLimits.OVERFLOW_IDLE_TIMEOUT : limits.idle(),
            limits.request());
    sessions.add(session);
    LockSupport.unpark(idleWatch);
    boolean begun = false;
    try {
      // Use a platform thread. The first virtual thread that blocks on a socket makes the JDK open
      // descriptors for all later ones. If no descriptor is free at that moment, every later
      // virtual thread that blocks on a socket fails until the daemon exits.
      Thread _ =
          Thread.ofPlatform()
              .name("sluice-control-client")
              .daemon()
              .start(() -> runSession(session));
      begun = true;
    } finally {
      if (!begun) {
        sessions.remove(session);
        client.close();
      }
    }
  }

  private void runSession(ControlClientSession session) {
    try {
      session.run();
    } finally {
      sessions.remove(session);
    }
  }

  private Answer handleOverflowRequest(Request request, @Nullable String network) {
    return request instanceof Request.Order
        ? daemon.handle(request, network)
        : Answer.of(
            new Failure(
                limits.clients()
                    + " clients are connected to "
                    + path
                    + " already: try again later"));
  }

  /** Periodically ends the sessions whose clients have been idle for too long. */
  private void closeIdleSessions() {
    while (server.isOpen()) {
      if (sessions.isEmpty()) {
        LockSupport.park();
      } else {
        LockSupport.parkNanos(Math.min(IDLE_SCAN_INTERVAL_NANOS, limits.idle().toNanos() / 4));
      }
      long now = System.nanoTime();
      sessions.forEach(c -> c.endIfIdle(now));
    }
  }

  private boolean isClosed() {
    return !server.isOpen();
  }

  @Override
  public void close() throws IOException {
    server.close();
    LockSupport.unpark(idleWatch);
    // Delete only our own socket file. If the directory was deleted and recreated, the path may
    // belong to another daemon.
    if (fileKey.equals(fileKey(path))) {
      Files.deleteIfExists(path);
    }
  }

  /**
   * Returns the identity of the file at this path, which differs from that of a later file with the
   * same name. Returns an empty result if there is no file.
   */
  private static Optional<Object> fileKey(Path path) {
    try {
      return Optional.ofNullable(
          Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
              .fileKey());
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
