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
import java.io.IOException;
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
 * A client of the kernel's IPVS, in the network namespace of the thread that opened it; without
 * policy and without memory. Thread-safe. Refusals are {@link SyscallException}s with the kernel's
 * errno; every request needs CAP_NET_ADMIN, and fails with EPERM without it.
 */
public final class KernelIpvs implements AutoCloseable {
  private static final Path CONNECTIONS = Path.of("/proc/thread-self/net/ip_vs_conn");

  /** Changes that are encoded at a time. */
  private static final int SHARE = 1000;

  private final GenericNetlink socket;

  private KernelIpvs(GenericNetlink socket) {
    this.socket = socket;
  }

  /**
   * What the kernel says of its IPVS.
   *
   * @param version {@code 1.2.1}
   * @param connectionTableSize buckets of the hash table; no limit
   */
  public record Summary(String version, long connectionTableSize) {}

  /** A change that was not made, and the positive errno. */
  public record Refused(KernelChange change, int errno) {
    /** As an exception, which names the change. */
    public SyscallException exception() {
      return new SyscallException("netlink", errno, change.attempt(Labels.PLAIN));
    }
  }

  /**
   * Opens one, and loads {@code ip_vs} for it: old kernels do not do that on demand.
   *
   * @throws SyscallException ENOENT: this kernel has no IPVS
   */
  public static KernelIpvs open() {
    try {
      return new KernelIpvs(GenericNetlink.open("IPVS"));
    } catch (SyscallException e) {
      if (!e.is(Errno.ENOENT)) {
        throw e;
      }
      KernelModules.load("ip_vs");
      return new KernelIpvs(GenericNetlink.open("IPVS"));
    }
  }

  /** Version and size. */
  public Summary info() {
    return ask(IpvsRequests.INFO, IpvsAnswers::info, "ask the kernel about its IPVS");
  }

  /** All services, in no order. If others change the table meanwhile, one may miss or repeat. */
  public List<KernelService.Listed> services() {
    return dump(IpvsRequests.SERVICES, IpvsAnswers::service, "list the services of IPVS").stream()
        .flatMap(Optional::stream)
        .toList();
  }

  /** One service; empty: the kernel does not have it. */
  public Optional<KernelService.Listed> service(VirtualServer.Key key) {
    try {
      return ask(IpvsRequests.service(key), IpvsAnswers::service, "read a service of IPVS");
    } catch (SyscallException e) {
      if (e.is(Errno.ESRCH)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** The servers of a service, the newest first; none where the kernel does not have it. */
  public List<KernelServer.Listed> servers(VirtualServer.Key service) {
    return dump(IpvsRequests.servers(service), IpvsAnswers::server, "list real servers of IPVS");
  }

  /** How long idle entries live. */
  public ServiceTable.Timeouts timeouts() {
    return ask(IpvsRequests.TIMEOUTS, IpvsAnswers::timeouts, "read the timeouts of IPVS");
  }

  /** The sync daemons that run. */
  public List<KernelSyncDaemon> daemons() {
    return dump(IpvsRequests.DAEMONS, IpvsAnswers::daemon, "list the sync daemons of IPVS");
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
    for (int from = 0; from < changes.size(); from += SHARE) {
      List<KernelChange> share = changes.subList(from, Math.min(changes.size(), from + SHARE));
      int[] errnos = socket.send(share.stream().map(IpvsRequests::of).toList(), "change IPVS");
      for (int i = 0; i < errnos.length; i++) {
        if (errnos[i] != 0) {
          refused.add(new Refused(share.get(i), errnos[i]));
        }
      }
    }
    return refused;
  }

  /**
   * The connections and templates of the calling thread's namespace, read as the stream is; close
   * it.
   *
   * @throws SyscallException ENOENT: {@code ip_vs} is not loaded
   */
  @SuppressWarnings("StreamResourceLeak") // the caller closes it
  public static Stream<KernelConnection> connections() {
    try {
      // A call is any bytes that a client sent.
      return Files.lines(CONNECTIONS, StandardCharsets.ISO_8859_1)
          .map(KernelConnection::parse)
          .filter(Optional::isPresent)
          .map(Optional::orElseThrow);
    } catch (IOException e) {
      int errno = e instanceof AccessDeniedException ? Errno.EACCES : Errno.ENOENT;
      throw new SyscallException("open", errno, "read " + CONNECTIONS, FileError.reason(e));
    }
  }

  private synchronized <T> T ask(Request request, Function<NetlinkReader, T> read, String attempt) {
    List<T> answer = new ArrayList<>(1);
    socket.ask(request, in -> answer.add(read.apply(in)), attempt);
    return answer.getFirst();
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
