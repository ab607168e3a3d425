package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.ServiceTable.RealKey;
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
 * Ends the idle connections of servers whose drain deadline is over. IPVS forgets them with their
 * server, so the server stays, drained, until another thread has listed them. Then their clients
 * are probed: the answer finds no entry, and the host's stack resets the client.
 */
final class EndedServers {
  private static final System.Logger LOG = System.getLogger(EndedServers.class.getName());

  /** Limits the time that a tick takes. */
  private static final int MOST_PER_TICK = 10_000;

  /** Limits the heap. Further clients are reset when they send something. */
  private static final int MOST_LISTED = 100_000;

  private final Supplier<Stream<KernelConnection>> connections;
  private final Executor lister;
  private final Deque<TcpProbe> due = new ArrayDeque<>();
  private final Set<Server> listed = new HashSet<>();
  private @Nullable Listing listing;

  private record Server(VirtualServer.Key service, RealKey real) {}

  private record Listing(Set<Server> servers, CompletableFuture<List<TcpProbe>> probes) {}

  EndedServers(Supplier<Stream<KernelConnection>> connections, Executor lister) {
    this.connections = connections;
    this.lister = lister;
  }

  /** The table that the kernel can get now, in place of the desired one. */
  ServiceTable forKernel(ServiceTable desired) {
    Set<Server> ended = new HashSet<>();
    for (ServiceTable.Service service : desired.services()) {
      for (ServiceTable.Real real : service.reals()) {
        if (real.lost() == Lost.ENDED) {
          ended.add(new Server(service.key(), real.key()));
        }
      }
    }
    if (listing != null && listing.probes.isDone()) {
      listed.addAll(listing.servers);
      due.addAll(listing.probes.join());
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
                  .exceptionally(EndedServers::failed));
    }
    return new ServiceTable(
        desired.services().stream().map(service -> keeping(service, ended)).toList(),
        desired.rules());
  }

  /** Whether {@link #forKernel} would let more servers go than before. */
  boolean hasListed() {
    return listing != null && listing.probes.isDone();
  }

  private static ServiceTable.Service keeping(ServiceTable.Service s, Set<Server> kept) {
    return s.withReals(
        s.reals().stream()
            .map(real ->
                kept.contains(new Server(s.key(), real.key())) ? real.as(Lost.DRAINED) : real)
            .toList());
  }

  private List<TcpProbe> list(Set<Server> servers) {
    try (Stream<KernelConnection> all = connections.get()) {
      return all.filter(c -> c.protocol().equals("TCP") && c.state().equals("ESTABLISHED"))
          .filter(c ->
              servers.contains(
                  new Server(
                      new VirtualServer.Key(c.virtual(), c.virtualPort(), Protocol.TCP),
                      c.server())))
          .limit(MOST_LISTED)
          .map(c ->
              new TcpProbe(
                  new InetSocketAddress(c.virtual(), c.virtualPort()),
                  new InetSocketAddress(c.client(), c.clientPort())))
          .toList();
    }
  }

  private static List<TcpProbe> failed(Throwable failure) {
    LOG.log(
        System.Logger.Level.WARNING,
        "idle clients of a drained server are reset only when they send again: {0}",
        Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
    return List.of();
  }

  /** Sends the probes that are due. */
  void tick() {
    var probes = new ArrayList<TcpProbe>();
    while (!due.isEmpty() && probes.size() < MOST_PER_TICK) {
      probes.add(due.remove());
    }
    TcpProbe.send(probes);
  }
}
