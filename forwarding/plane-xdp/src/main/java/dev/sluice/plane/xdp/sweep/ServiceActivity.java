package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane.Counters;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.plane.xdp.connection.PerServerConnectionCounts;
import dev.sluice.plane.xdp.connection.PerServerConnectionCounts.Counts;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.ActiveServiceTracker;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.service.ServiceSnapshot.RealView;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the statistics that a <em>sweep</em>, the pass over the connection tables that runs once
 * per second, yields: which services had activity, how their handshakes went, and how many
 * connection entries each server has. The daemon uses them for passive health checks and reports,
 * and the data plane uses them to free removed servers.
 *
 * <p>The state exists twice. {@link ConnectionTableSweep} updates the working state on the sweep
 * thread, through {@link #pollServices}, {@link #beginSweep} and {@link #endSweep}. Between two
 * sweeps, the core thread calls {@link #publish} to copy the results. The public methods are for
 * the core thread, and return the results of the last published sweep.
 */
public final class ServiceActivity {
  private final MapReportReader tableReader;
  private final TrafficCounters trafficCounters;
  private final PerServerConnectionCounts mainCounts;
  private final PerServerConnectionCounts halfOpenCounts;

  /**
   * The BPF map {@code streaks}. For each server, it counts the handshakes that <em>redispatch</em>
   * has moved to another server because this server did not accept them.
   */
  private final MemorySegment handshakeStats;

  // The working state of the sweep thread begins here.
  private final ActiveServiceTracker activeTracker = new ActiveServiceTracker();
  private final ConnectionAttemptCounter attemptCounter;
  private final @Nullable ServiceSnapshot[] servicesByIndex;

  /**
   * The total of opened connections when the sweep began, by server index, or -1 if it was not
   * sampled.
   */
  private final long[] sampledConnections;

  /** The total of packets from clients when the sweep began, by server index. */
  private final long[] sampledInPackets;

  private final long[] lastActivityCounts;
  private boolean forwarded;
  private List<ServiceSnapshot> allServices = List.of();

  /** The services whose counters the current sweep reads. */
  private List<ServiceSnapshot> examinedServices = List.of();

  private boolean servicesChanged;

  /**
   * The published total of opened connections, by server index, or -1 if no sweep has seen the
   * server.
   */
  private final long[] publishedConnections;

  /**
   * The published total of packets from clients, by server index. It is sampled together with the
   * connections, because the packets of later connections would look like a routing loop.
   */
  private final long[] publishedInPackets;

  private Set<VirtualServer.Key> publishedChangedServices = Set.of();
  private Map<VirtualServer.Key, ConnectionAttempts> attempts = Map.of();

  ServiceActivity(
      PlaneMaps maps,
      MapReportReader tableReader,
      TrafficCounters trafficCounters,
      PerServerConnectionCounts mainCounts,
      PerServerConnectionCounts halfOpenCounts) {
    this.tableReader = tableReader;
    this.trafficCounters = trafficCounters;
    this.mainCounts = mainCounts;
    this.halfOpenCounts = halfOpenCounts;
    handshakeStats = maps.map(Layout.STREAKS_MAP).mmap();
    attemptCounter =
        new ConnectionAttemptCounter(trafficCounters, halfOpenCounts, maps.realLimit());
    servicesByIndex = new ServiceSnapshot[maps.serviceLimit()];
    publishedConnections = new long[maps.realLimit()];
    Arrays.fill(publishedConnections, -1);
    sampledConnections = publishedConnections.clone();
    lastActivityCounts = new long[maps.realLimit()];
    sampledInPackets = new long[maps.realLimit()];
    publishedInPackets = new long[maps.realLimit()];
  }

  /**
   * Fetches the plane's current services. Returns whether services or servers were added or removed
   * since the last {@link #publish}.
   */
  @SuppressWarnings("ReferenceEquality") // The list is replaced, and never modified.
  boolean pollServices() {
    List<ServiceSnapshot> current = tableReader.services();
    if (current != allServices) {
      allServices = current;
      servicesChanged = true;
      attemptCounter.retain(allServices);
      Arrays.fill(sampledConnections, -1);
      Arrays.fill(servicesByIndex, null);
      allServices.forEach(service -> servicesByIndex[service.index()] = service);
    }
    return servicesChanged;
  }

  /**
   * Selects the services to examine, and samples their servers' counters. Call it before the
   * half-open table is swept. Established connections are computed as opened minus half-open ones,
   * so a connection that opens during the sweep would otherwise look established.
   */
  void beginSweep(BitSet candidates) {
    examinedServices =
        servicesChanged
            ? allServices
            : candidates.stream()
                .mapToObj(serviceIndex -> servicesByIndex[serviceIndex])
                .filter(Objects::nonNull)
                .toList();
    for (ServiceSnapshot service : examinedServices) {
      for (RealView real : service.realsInUse()) {
        sampledInPackets[real.index()] = trafficCounters.inPackets(real.index());
        sampledConnections[real.index()] = trafficCounters.connections(real.index());
      }
    }
  }

  /**
   * Returns whether a server of the examined services has received a new connection since the last
   * published sweep.
   */
  boolean hasNewConnections() {
    return examinedServices.stream()
        .flatMap(service -> service.realsInUse().stream())
        .anyMatch(real ->
            sampledConnections[real.index()] > Math.max(0, publishedConnections[real.index()]));
  }

  /**
   * Returns whether any server has had packets since the previous sweep. The result is valid after
   * {@link #endSweep}.
   */
  boolean hasForwarded() {
    return forwarded;
  }

  /**
   * Determines which of the examined services had activity, and counts their connection attempts.
   */
  void endSweep() {
    Map<VirtualServer.Key, ConnectionAttemptCounter.RedispatchCounts> redispatched =
        new HashMap<>();
    for (ServiceSnapshot service : examinedServices) {
      ConnectionAttemptCounter.RedispatchCounts counts = takeRedispatched(service);
      if (!counts.equals(ConnectionAttemptCounter.RedispatchCounts.NONE)) {
        redispatched.put(service.key(), counts);
      }
    }
    forwarded = false;
    if (servicesChanged) {
      activeTracker.poll(allServices, trafficCounters::dropped, this::activityHash);
    } else {
      activeTracker.pollOnly(examinedServices, trafficCounters::dropped, this::activityHash);
    }
    for (ServiceSnapshot service : examinedServices) {
      if (activeTracker.active().contains(service.key())) {
        attemptCounter.count(
            service,
            redispatched.getOrDefault(
                service.key(), ConnectionAttemptCounter.RedispatchCounts.NONE),
            real -> sampledConnections[real]);
      }
    }
  }

  /**
   * Reads and clears the counts of handshakes that redispatch has moved away from the service's
   * servers. Call it after the half-open table was swept, so that a handshake that moves during the
   * sweep is not missed.
   */
  private ConnectionAttemptCounter.RedispatchCounts takeRedispatched(ServiceSnapshot service) {
    long moved = 0;
    long refused = 0;
    for (RealView real : service.allReals()) {
      long offset = (long) real.index() * Layout.HandshakeStats.SIZE;
      if (SharedMemory.getInt(handshakeStats, offset + Layout.HandshakeStats.ABANDONED) != 0) {
        int serverMoved =
            SharedMemory.exchangeInt(handshakeStats, offset + Layout.HandshakeStats.ABANDONED, 0);
        int serverRefused =
            SharedMemory.exchangeInt(handshakeStats, offset + Layout.HandshakeStats.REFUSED, 0);
        halfOpenCounts.addRedispatched(real.index(), serverMoved, serverRefused);
        moved += serverMoved;
        refused += serverRefused;
      }
    }
    return new ConnectionAttemptCounter.RedispatchCounts(moved, refused);
  }

  /**
   * Returns a hash that changes whenever the server's packet or connection counts change, and notes
   * whether the server has had packets.
   */
  private long activityHash(int real) {
    Counts halfOpen = halfOpenCounts.latest(real);
    long before = lastActivityCounts[real];
    lastActivityCounts[real] = trafficCounters.activityCount(real);
    forwarded |= lastActivityCounts[real] > before;
    long hash = (lastActivityCounts[real] * 31 + halfOpen.unanswered()) * 31 + halfOpen.refused();
    // Include the live connection counts: a peer's connections arrive without packets, possibly
    // seconds before the next sweep of the main table.
    hash = (hash * 31 + trafficCounters.active(real)) * 31 + trafficCounters.inactive(real);
    return hash * 31 + mainCounts.latest(real).established();
  }

  /**
   * Publishes the results of the last sweep. The core thread calls it while no sweep is running.
   */
  void publish() {
    mainCounts.publish();
    halfOpenCounts.publish();
    publishedChangedServices = activeTracker.active();
    attempts = attemptCounter.take();
    if (servicesChanged) {
      servicesChanged = false;
      System.arraycopy(sampledConnections, 0, publishedConnections, 0, publishedConnections.length);
      System.arraycopy(sampledInPackets, 0, publishedInPackets, 0, publishedInPackets.length);
      return;
    }
    for (ServiceSnapshot service : examinedServices) {
      for (RealView real : service.realsInUse()) {
        publishedConnections[real.index()] = sampledConnections[real.index()];
        publishedInPackets[real.index()] = sampledInPackets[real.index()];
      }
    }
  }

  /** Returns the services whose counters changed between the last two sweeps. */
  public Set<VirtualServer.Key> changedServices() {
    return publishedChangedServices;
  }

  /** Returns the connection attempts of each service between the last two sweeps. */
  public Map<VirtualServer.Key, ConnectionAttempts> attempts() {
    return attempts;
  }

  /** Implements {@link DataPlane#handshakes}. */
  public Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> services) {
    Map<VirtualServer.Key, List<Handshakes>> found = new HashMap<>();
    for (VirtualServer.Key key : services) {
      ServiceSnapshot service = tableReader.keyLookup().snapshot(key);
      if (service != null) {
        long noPort = trafficCounters.droppedWithoutPort(service.index());
        found.put(
            key,
            service.realsInUse().stream()
                .filter(real -> publishedConnections[real.index()] >= 0)
                .map(real -> handshakes(real, noPort))
                .toList());
      }
    }
    return found;
  }

  private Handshakes handshakes(RealView real, long noPort) {
    long opened = publishedConnections[real.index()];
    Counters counters = trafficCounters.ofReal(real.index());
    Counts halfOpen = halfOpenCounts.of(real.index());
    return new Handshakes(
        real.key(),
        opened,
        opened - halfOpen.unanswered(),
        halfOpen.refused(),
        publishedInPackets[real.index()],
        counters.outPackets(),
        // Limit the count to the connections opened here: synced connections say nothing about this
        // director's path to the server.
        Math.min(mainCounts.of(real.index()).established(), opened),
        halfOpen.retries(),
        noPort);
  }

  /** Returns a client that had a half-open connection to the service, or null if none is known. */
  public @Nullable InetAddress waitingClient(VirtualServer.Key key) {
    ServiceSnapshot service = tableReader.keyLookup().snapshot(key);
    for (RealView real : service == null ? List.<RealView>of() : service.allReals()) {
      InetAddress client = halfOpenCounts.of(real.index()).waitingClient();
      if (client != null && !client.isAnyLocalAddress()) {
        return client;
      }
    }
    return null;
  }

  /** Returns the number of a server's entries in the main and the half-open table together. */
  public int entries(int real) {
    return mainCounts.of(real).entries() + halfOpenCounts.of(real).entries();
  }

  /** Returns the number of a server's connections in which one side has sent a FIN. */
  public int halfClosed(int real) {
    return mainCounts.of(real).halfClosed() + halfOpenCounts.of(real).halfClosed();
  }
}
