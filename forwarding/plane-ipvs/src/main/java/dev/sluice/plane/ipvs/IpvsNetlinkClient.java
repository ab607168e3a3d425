package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Errno;
import dev.sluice.linux.FileError;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.GenericNetlink;
import dev.sluice.linux.netlink.GenericNetlink.Request;
import dev.sluice.linux.netlink.NetlinkReader;
import dev.sluice.linux.process.KernelModules;
import dev.sluice.lvs.ForwardingPlane.Labels;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.KernelConnection;
import java.io.IOException;
import java.net.Inet6Address;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A generic netlink client for the kernel's IPVS, with the same operations as ipvsadm: it lists and
 * changes services, real servers, timeouts and sync daemons. It has no policy and caches nothing.
 * {@link IpvsPlane} uses it, and so does the daemon for {@code sluice ipvsadm} and for the kernel's
 * sync daemons.
 *
 * <p>The client works in the network namespace of the thread that opened it, and is thread-safe. A
 * refusal is thrown as a {@link SyscallException} with the kernel's errno. Every request needs
 * CAP_NET_ADMIN, and fails with EPERM without it.
 */
public final class IpvsNetlinkClient implements AutoCloseable {
  private static final Path CONNECTIONS = Path.of("/proc/thread-self/net/ip_vs_conn");

  /** Changes that are encoded at a time. */
  private static final int BATCH_SIZE = 1000;

  private final GenericNetlink socket;

  private IpvsNetlinkClient(GenericNetlink socket) {
    this.socket = socket;
  }

  /**
   * General information about the kernel's IPVS.
   *
   * @param version the IPVS version, such as {@code 1.2.1}
   * @param connectionTableSize the number of hash buckets, which does not limit the number of
   *     connections
   */
  public record Summary(String version, long connectionTableSize) {}

  /** A change that was not made, and the positive errno. */
  public record Refused(KernelChange change, int errno) {
    /** Returns whether a server was refused that is of another address family than its service. */
    boolean mixesFamilies() {
      return errno == Errno.EINVAL
          && switch (change) {
            case KernelChange.AddServer c -> differ(c.service(), c.server());
            case KernelChange.EditServer c -> differ(c.service(), c.server());
            default -> false;
          };
    }

    private static boolean differ(VirtualServer.Key service, KernelServer server) {
      return service.ipv6() != (server.key().address() instanceof Inet6Address);
    }

    /** As an exception, which names the change. */
    public SyscallException exception() {
      return new SyscallException("netlink", errno, change.describe(Labels.PLAIN));
    }
  }

  /**
   * Opens a client. Loads the module {@code ip_vs} if necessary, because old kernels do not load it
   * on demand.
   *
   * @throws SyscallException with ENOENT if this kernel has no IPVS
   */
  public static IpvsNetlinkClient open() {
    try {
      return new IpvsNetlinkClient(GenericNetlink.open("IPVS"));
    } catch (SyscallException e) {
      if (!e.is(Errno.ENOENT)) {
        throw e;
      }
      KernelModules.load("ip_vs");
      return new IpvsNetlinkClient(GenericNetlink.open("IPVS"));
    }
  }

  /** Version and size. */
  public Summary info() {
    return query(IpvsRequests.INFO, IpvsResponses::info, "ask the kernel about its IPVS");
  }

  /**
   * Lists all services, in no particular order. If another program changes the table meanwhile, a
   * service may be missing or appear twice.
   */
  public List<KernelService.Listed> services() {
    return dump(IpvsRequests.SERVICES, IpvsResponses::service, "list the services of IPVS").stream()
        .flatMap(Optional::stream)
        .toList();
  }

  /** One service; empty: the kernel does not have it. */
  public Optional<KernelService.Listed> service(VirtualServer.Key key) {
    try {
      return query(IpvsRequests.service(key), IpvsResponses::service, "read a service of IPVS");
    } catch (SyscallException e) {
      if (e.is(Errno.ESRCH)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** The servers of a service, the newest first; none where the kernel does not have it. */
  public List<KernelServer.Listed> servers(VirtualServer.Key service) {
    return dump(IpvsRequests.servers(service), IpvsResponses::server, "list real servers of IPVS");
  }

  /** How long idle entries live. */
  public ServiceTable.Timeouts timeouts() {
    return query(IpvsRequests.TIMEOUTS, IpvsResponses::timeouts, "read the timeouts of IPVS");
  }

  /** The sync daemons that run. */
  public List<KernelSyncDaemon> daemons() {
    return dump(IpvsRequests.DAEMONS, IpvsResponses::daemon, "list the sync daemons of IPVS");
  }

  /** Makes one change. */
  public void change(KernelChange change) {
    List<Refused> refused = change(List.of(change));
    if (!refused.isEmpty()) {
      throw refused.getFirst().exception();
    }
  }

  /** Makes changes in this order, in few system calls; a refusal does not stop those behind it. */
  public synchronized List<Refused> change(List<KernelChange> changes) {
    List<Refused> refused = new ArrayList<>();
    for (int from = 0; from < changes.size(); from += BATCH_SIZE) {
      List<KernelChange> batch = changes.subList(from, Math.min(changes.size(), from + BATCH_SIZE));
      int[] errnos = socket.send(batch.stream().map(IpvsRequests::of).toList(), "change IPVS");
      for (int i = 0; i < errnos.length; i++) {
        if (errnos[i] != 0) {
          refused.add(new Refused(batch.get(i), errnos[i]));
        }
      }
    }
    return refused;
  }

  /**
   * Streams the connections and persistence templates of the calling thread's network namespace.
   * The file is read lazily, so the caller must close the stream.
   *
   * @throws SyscallException with ENOENT if {@code ip_vs} is not loaded
   */
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  public static Stream<KernelConnection> connections() {
    try {
      // Read as Latin-1, because a SIP Call-ID can contain any bytes that a client sent.
      return Files.lines(CONNECTIONS, StandardCharsets.ISO_8859_1)
          .map(KernelConnection::parse)
          .filter(Optional::isPresent)
          .map(Optional::orElseThrow);
    } catch (IOException e) {
      int errno = e instanceof AccessDeniedException ? Errno.EACCES : Errno.ENOENT;
      throw new SyscallException("open", errno, "read " + CONNECTIONS, FileError.reason(e));
    }
  }

  private synchronized <T> T query(
      Request request, Function<NetlinkReader, T> read, String attempt) {
    List<T> responses = new ArrayList<>(1);
    socket.query(request, in -> responses.add(read.apply(in)), attempt);
    return responses.getFirst();
  }

  private synchronized <T> List<T> dump(
      Request request, Function<NetlinkReader, T> read, String attempt) {
    List<T> all = new ArrayList<>();
    socket.dump(request, all::clear, in -> all.add(read.apply(in)), attempt);
    return all;
  }

  @Override
  public synchronized void close() {
    socket.close();
  }
}
