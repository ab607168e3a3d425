package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.linux.thread.Supervisor;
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
 * Accepts clients on one socket, and gives each a thread. The file's group may connect; without a
 * group that was made for this, only the owner.
 */
final class ControlAcceptor implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ControlAcceptor.class.getName());

  /** The thread that accepts clients; {@link StuckDaemon} knows a daemon by it. */
  static final String THREAD = "sluice-control";

  /** The pause after a failure to accept, for descriptors or memory to come back. */
  private static final long PAUSE_NANOS = 1_000_000_000L;

  /** The time between two looks for idle clients. */
  private static final long GLANCE_NANOS = 1_000_000_000L;

  /** The clients above the limit that may still connect, to reload or stop the daemon. */
  private static final int LATE = 32;

  private final Path path;
  private final ClientLimits limits;
  private final Thread idleWatch =
      Thread.ofVirtual()
          .name("sluice-control-idle")
          .unstarted(Supervisor.restarting(this::isClosed, this::watch));
  private final DaemonApi daemon;
  private final ServerSocketChannel server;
  private final Optional<Object> key;
  private final Set<ClientSession> conversations = ConcurrentHashMap.newKeySet();
  private volatile boolean full;

  private ControlAcceptor(
      Path path, ClientLimits limits, DaemonApi daemon, ServerSocketChannel server) {
    this.path = path;
    this.limits = limits;
    this.daemon = daemon;
    this.server = server;
    this.key = key(path);
  }

  /**
   * Binds the socket; a file that is there is replaced.
   *
   * @param group whose members may come in; null: nobody's
   */
  static ControlAcceptor open(
      Path path, @Nullable GroupPrincipal group, ClientLimits limits, DaemonApi daemon)
      throws IOException {
    var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      Files.deleteIfExists(path);
      server.bind(UnixDomainSocketAddress.of(path));
      // Before the mode: in a folder with the set-group-ID bit it has the folder's group.
      String mode = given(path, group) ? "rw-rw----" : "rw-------";
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    } catch (IOException e) {
      server.close();
      throw e;
    }
    var acceptor = new ControlAcceptor(path, limits, daemon, server);
    acceptor.idleWatch.start();
    Supervisor.start(THREAD, acceptor::isClosed, acceptor::accept);
    return acceptor;
  }

  private static boolean given(Path path, @Nullable GroupPrincipal group) {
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
        welcome(server.accept());
        logged = false;
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException | RuntimeException | Error e) {
        // No descriptors, no memory: both may come back, and until then nothing is gained by haste.
        if (!logged) {
          logged = true;
          LOG.log(
              System.Logger.Level.WARNING,
              "the control socket {0} cannot accept clients at the moment: {1}",
              path,
              e.getMessage());
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private void welcome(SocketChannel client) throws IOException {
    int others = conversations.size();
    boolean late = others >= limits.clients();
    if (late && !full) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} clients are connected to {1}: until one leaves, others may only reload and stop",
          others,
          path);
    }
    full = late;
    if (others >= limits.clients() + LATE) {
      client.close();
      return;
    }
    var conversation =
        new ClientSession(
            client,
            late ? this::onlyOrders : daemon,
            late ? ClientLimits.HURRY : limits.idle(),
            limits.request());
    conversations.add(conversation);
    LockSupport.unpark(idleWatch);
    boolean begun = false;
    try {
      // No virtual thread: the first one that waits for a socket opens descriptors for all later
      // ones, and where there are none then, every later one fails until the daemon ends.
      Thread _ =
          Thread.ofPlatform()
              .name("sluice-control-client")
              .daemon()
              .start(() -> converse(conversation));
      begun = true;
    } finally {
      if (!begun) {
        conversations.remove(conversation);
        client.close();
      }
    }
  }

  private void converse(ClientSession conversation) {
    try {
      conversation.run();
    } finally {
      conversations.remove(conversation);
    }
  }

  private Answer onlyOrders(Request request, @Nullable String network) {
    return request instanceof Request.Order
        ? daemon.answer(request, network)
        : Answer.of(
            new Failure(
                limits.clients()
                    + " clients are connected to "
                    + path
                    + " already: try again later"));
  }

  /** Ends conversations in which the client does nothing. */
  private void watch() {
    while (server.isOpen()) {
      if (conversations.isEmpty()) {
        LockSupport.park();
      } else {
        LockSupport.parkNanos(Math.min(GLANCE_NANOS, limits.idle().toNanos() / 4));
      }
      long now = System.nanoTime();
      conversations.forEach(c -> c.endIfIdle(now));
    }
  }

  private boolean isClosed() {
    return !server.isOpen();
  }

  @Override
  public void close() throws IOException {
    server.close();
    LockSupport.unpark(idleWatch);
    // If the directory was deleted, another daemon may serve a new one of the same name.
    if (key.equals(key(path))) {
      Files.deleteIfExists(path);
    }
  }

  /**
   * The identity of a file, which another file of the same name does not have; empty: there is no
   * file.
   */
  private static Optional<Object> key(Path path) {
    try {
      return Optional.ofNullable(
          Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
              .fileKey());
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
