package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.KernelConnection;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resets the idle TCP connections of real servers whose drain deadline has passed. Otherwise an
 * idle client would not notice that its connection is gone until it next sends something.
 *
 * <ol>
 *   <li>IPVS forgets a server's connections when the server is deleted. So {@link #forKernel} keeps
 *       the server in the kernel, drained, while a background thread lists its connections.
 *   <li>Once the list is ready, the server is deleted.
 *   <li>{@link #tick} sends each client a TCP probe. The client's reply matches no IPVS entry, so
 *       the host's TCP stack resets the connection.
 * </ol>
 *
 * <p>{@link IpvsPlane} calls all methods on the thread that owns the data plane.
 */
final class IdleConnectionResetter {
  private static final System.Logger LOG = System.getLogger(IdleConnectionResetter.class.getName());

  /** Limits the time that a tick takes. */
  private static final int MAX_PROBES_PER_TICK = 10_000;

  /** Limits heap use. Clients beyond this number are reset only when they next send something. */
  private static final int MAX_LISTED_CONNECTIONS = 100_000;

  private final Supplier<Stream<KernelConnection>> connections;
  private final Executor lister;
  private final Deque<TcpAckProbe> pendingProbes = new ArrayDeque<>();
  private final Set<Server> listed = new HashSet<>();
  private @Nullable Listing listing;

  private record Server(VirtualServer.Key service, RealKey real) {}

  private record Listing(Set<Server> servers, CompletableFuture<List<TcpAckProbe>> probes) {}

  IdleConnectionResetter(Supplier<Stream<KernelConnection>> connections, Executor lister) {
    this.connections = connections;
    this.lister = lister;
  }

  /**
   * Returns the table to apply to the kernel now. It is the desired table, except that a server
   * whose drain has expired stays drained until its connections have been listed. Starts that
   * listing if necessary.
   */
  ServiceTable forKernel(ServiceTable desired) {
    Set<Server> ended = new HashSet<>();
    for (ServiceTable.Service service : desired.services()) {
      for (ServiceTable.Real real : service.reals()) {
        if (real.exclusion() == Exclusion.DRAIN_EXPIRED) {
          ended.add(new Server(service.key(), real.key()));
        }
      }
    }
    if (listing != null && listing.probes.isDone()) {
      listed.addAll(listing.servers);
      pendingProbes.addAll(listing.probes.join());
      listing = null;
    }
    listed.retainAll(ended);
    ended.removeAll(listed);
    if (ended.isEmpty()) {
      return desired;
    }
    if (listing == null) {
      listing =
          new Listing(
              ended,
              CompletableFuture.supplyAsync(() -> list(ended), lister)
                  .exceptionally(IdleConnectionResetter::failed));
    }
    return new ServiceTable(
        desired.services().stream().map(service -> withServersDrained(service, ended)).toList(),
        desired.rules());
  }

  /**
   * Returns whether a listing has finished, so that {@link #forKernel} would now let more servers
   * be deleted.
   */
  boolean hasListed() {
    return listing != null && listing.probes.isDone();
  }

  private static ServiceTable.Service withServersDrained(ServiceTable.Service s, Set<Server> kept) {
    return s.withReals(
        s.reals().stream()
            .map(real ->
                kept.contains(new Server(s.key(), real.key()))
                    ? real.withExclusion(Exclusion.DRAINED)
                    : real)
            .toList());
  }

  private List<TcpAckProbe> list(Set<Server> servers) {
    try (Stream<KernelConnection> all = connections.get()) {
      return all.filter(c -> c.protocol().equals("TCP") && c.state().equals("ESTABLISHED"))
          .filter(c ->
              servers.contains(
                  new Server(
                      new VirtualServer.Key(c.virtual(), c.virtualPort(), Protocol.TCP),
                      c.server())))
          .limit(MAX_LISTED_CONNECTIONS)
          .map(c ->
              new TcpAckProbe(
                  new InetSocketAddress(c.virtual(), c.virtualPort()),
                  new InetSocketAddress(c.client(), c.clientPort())))
          .toList();
    }
  }

  private static List<TcpAckProbe> failed(Throwable failure) {
    LOG.log(
        System.Logger.Level.WARNING,
        "idle clients of a drained server are reset only when they send again: {0}",
        Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
    return List.of();
  }

  /** Sends the probes that are due. */
  void tick() {
    var probes = new ArrayList<TcpAckProbe>();
    while (!pendingProbes.isEmpty() && probes.size() < MAX_PROBES_PER_TICK) {
      probes.add(pendingProbes.remove());
    }
    TcpAckProbe.send(probes);
  }
}
