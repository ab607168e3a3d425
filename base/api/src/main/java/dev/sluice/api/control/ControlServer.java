package dev.sluice.api.control;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import java.io.IOException;
import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's side of the control socket, a Unix domain socket on which each request and each
 * response is one line of JSON. The daemon opens the server at startup, and the server passes every
 * request to the {@link DaemonApi} on the client's own thread.
 *
 * <p>The socket's owner and the members of the group {@code sluice}, if that group exists, may send
 * any request. If the group {@code sluice-monitor} exists, a second socket gives its members
 * read-only access.
 */
public final class ControlServer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ControlServer.class.getName());
  private static final String GROUP = "sluice";
  private static final String MONITORS = "sluice-monitor";

  private final ControlAcceptor main;
  private final @Nullable ControlAcceptor monitors;

  private ControlServer(ControlAcceptor main, @Nullable ControlAcceptor monitors) {
    this.main = main;
    this.monitors = monitors;
  }

  /**
   * Binds the sockets. A stale socket file, on which no daemon listens, is replaced.
   *
   * @param daemon handles the requests, on each client's own thread
   * @throws BindException if another daemon serves this directory
   * @throws IOException if the directory cannot be written
   */
  public static ControlServer open(RuntimeDir runtime, DaemonApi daemon) throws IOException {
    return open(runtime, daemon, ClientLimits.DEFAULT, GROUP, MONITORS);
  }

  /** Binds the sockets with the given limits and group names instead of the defaults. */
  static ControlServer open(
      RuntimeDir runtime, DaemonApi daemon, ClientLimits limits, String group, String monitors)
      throws IOException {
    Path path = runtime.controlSocket();
    Files.createDirectories(runtime.directory());
    if (Files.exists(path, LinkOption.NOFOLLOW_LINKS) && isServed(path)) {
      throw new BindException(
          "another sluice serves " + path + ": stop it, or give this one its own --runtime-dir");
    }
    ControlAcceptor main;
    try {
      main = ControlAcceptor.open(path, group(path, group), limits, daemon);
    } catch (IOException e) {
      throw new IOException(
          "cannot make the control socket "
              + path
              + ": "
              + e.getMessage()
              + "; run as root, or name another directory with --runtime-dir",
          e);
    }
    return new ControlServer(
        main,
        openMonitorSocket(
            runtime.monitorSocket(),
            monitors,
            limits.forMonitors(),
            (request, network) ->
                request.operation().permission().isForMonitors()
                    ? daemon.handle(request, network)
                    : refusal(request, group, monitors)));
  }

  private static Answer refusal(Request request, String group, String monitors) {
    return Answer.of(
        new Failure(
            "'"
                + request.verb()
                + "' is for root and for members of group "
                + group
                + "; those of group "
                + monitors
                + " have read-only access"));
  }

  private static @Nullable ControlAcceptor openMonitorSocket(
      Path path, String name, ClientLimits limits, DaemonApi daemon) {
    try {
      Files.deleteIfExists(path);
      GroupPrincipal group = group(path, name);
      return group == null ? null : ControlAcceptor.open(path, group, limits, daemon);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "no socket for group {0}: {1}", name, e.getMessage());
      return null;
    }
  }

  private static boolean isServed(Path path) {
    try (var probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      return probe.connect(UnixDomainSocketAddress.of(path));
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the group with this name, or null if there is none. */
  private static @Nullable GroupPrincipal group(Path path, String name) {
    try {
      return path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName(name);
    } catch (IOException e) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    try (main) {
      if (monitors != null) {
        monitors.close();
      }
    }
  }
}
