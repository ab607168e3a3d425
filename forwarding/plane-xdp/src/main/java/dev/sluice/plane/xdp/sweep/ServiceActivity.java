package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Attempts;
import dev.sluice.lvs.Plane.Counters;
import dev.sluice.lvs.Plane.Handshakes;
import dev.sluice.plane.xdp.connection.ServerCounts;
import dev.sluice.plane.xdp.connection.ServerCounts.Counts;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.ActiveServices;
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
 * Which services were used, and what became of their handshakes. The public methods are for the
 * plane's owner, and answer as of the last published sweep.
 */
public final class ServiceActivity {
  private final TableReader readings;
  private final TrafficCounters counting;
  private final ServerCounts main;
  private final ServerCounts embryonic;
  private final MemorySegment streaks;

  // The sweep's state.
  private final ActiveServices active = new ActiveServices();
  private final AttemptCounter attemptCounter;
  private final @Nullable ServiceSnapshot[] byNumber;
  private final long[] opening;
  private final long[] receiving;
  private final long[] packets;
  private boolean forwarded;
  private List<ServiceSnapshot> all = List.of();
  private List<ServiceSnapshot> examined = List.of();
  private boolean servicesChanged;

  /** By server: the connections that clients have opened; -1: no sweep has seen the server. */
  private final long[] opened;

  /** Their packets until then. Those of later connections would look like a routing loop. */
  private final long[] received;

  private Set<VirtualServer.Key> changed = Set.of();
  private Map<VirtualServer.Key, Attempts> attempts = Map.of();

  ServiceActivity(
      PlaneMaps maps,
      TableReader readings,
      TrafficCounters counting,
      ServerCounts main,
      ServerCounts embryonic) {
    this.readings = readings;
    this.counting = counting;
    this.main = main;
    this.embryonic = embryonic;
    streaks = maps.map(Layout.STREAKS_MAP).mmap();
    attemptCounter = new AttemptCounter(counting, embryonic, maps.realLimit());
    byNumber = new ServiceSnapshot[maps.serviceLimit()];
    opened = new long[maps.realLimit()];
    Arrays.fill(opened, -1);
    opening = opened.clone();
    packets = new long[maps.realLimit()];
    receiving = new long[maps.realLimit()];
    received = new long[maps.realLimit()];
  }

  /** Takes the present services; returns whether services or servers have come or gone. */
  @SuppressWarnings("ReferenceEquality") // the list is exchanged, never changed
  boolean pollServices() {
    List<ServiceSnapshot> now = readings.services();
    if (now != all) {
      all = now;
      servicesChanged = true;
      attemptCounter.retain(all);
      Arrays.fill(opening, -1);
      Arrays.fill(byNumber, null);
      all.forEach(service -> byNumber[service.number()] = service);
    }
    return servicesChanged;
  }

  /** Before half-open connections are counted: what begins meanwhile must not look established. */
  void beginSweep(BitSet candidates) {
    examined =
        servicesChanged
            ? all
            : candidates.stream()
                .mapToObj(number -> byNumber[number])
                .filter(Objects::nonNull)
                .toList();
    for (ServiceSnapshot service : examined) {
      for (RealView real : service.current()) {
        receiving[real.number()] = counting.inPackets(real.number());
        opening[real.number()] = counting.connections(real.number());
      }
    }
  }

  /** Whether one of the examined servers has got a connection since the last published sweep. */
  boolean hasOpened() {
    return examined.stream()
        .flatMap(service -> service.current().stream())
        .anyMatch(real -> opening[real.number()] > Math.max(0, opened[real.number()]));
  }

  /** After {@link #endSweep}: whether a server has had packets since the sweep before. */
  boolean hasForwarded() {
    return forwarded;
  }

  void endSweep() {
    Map<VirtualServer.Key, AttemptCounter.Moves> moves = new HashMap<>();
    for (ServiceSnapshot service : examined) {
      AttemptCounter.Moves its = takeAbandoned(service);
      if (!its.equals(AttemptCounter.Moves.NONE)) {
        moves.put(service.key(), its);
      }
    }
    forwarded = false;
    if (servicesChanged) {
      active.look(all, counting::dropped, this::movement);
    } else {
      active.lookOnlyAt(examined, counting::dropped, this::movement);
    }
    for (ServiceSnapshot service : examined) {
      if (active.active().contains(service.key())) {
        attemptCounter.count(
            service,
            moves.getOrDefault(service.key(), AttemptCounter.Moves.NONE),
            real -> opening[real]);
      }
    }
  }

  /** After the half-open entries were counted, so that none that moves meanwhile is missed. */
  private AttemptCounter.Moves takeAbandoned(ServiceSnapshot service) {
    long moved = 0;
    long refused = 0;
    for (RealView real : service.all()) {
      long at = (long) real.number() * Layout.HandshakeStats.SIZE;
      if (SharedMemory.getInt(streaks, at + Layout.HandshakeStats.ABANDONED) != 0) {
        int left = SharedMemory.exchangeInt(streaks, at + Layout.HandshakeStats.ABANDONED, 0);
        int leftRefused = SharedMemory.exchangeInt(streaks, at + Layout.HandshakeStats.REFUSED, 0);
        embryonic.abandoned(real.number(), left, leftRefused);
        moved += left;
        refused += leftRefused;
      }
    }
    return new AttemptCounter.Moves(moved, refused);
  }

  private long movement(int real) {
    Counts halfOpen = embryonic.latest(real);
    long before = packets[real];
    packets[real] = counting.movement(real);
    forwarded |= packets[real] > before;
    long sum = (packets[real] * 31 + halfOpen.unanswered()) * 31 + halfOpen.refused();
    // A peer's connections come without packets, and perhaps seconds before the next sweep.
    sum = (sum * 31 + counting.active(real)) * 31 + counting.inactive(real);
    return sum * 31 + main.latest(real).lasting();
  }

  /** To be called by the plane's owner while no sweep runs. */
  void publish() {
    main.publish();
    embryonic.publish();
    changed = active.active();
    attempts = attemptCounter.take();
    if (servicesChanged) {
      servicesChanged = false;
      System.arraycopy(opening, 0, opened, 0, opened.length);
      System.arraycopy(receiving, 0, received, 0, received.length);
      return;
    }
    for (ServiceSnapshot service : examined) {
      for (RealView real : service.current()) {
        opened[real.number()] = opening[real.number()];
        received[real.number()] = receiving[real.number()];
      }
    }
  }

  /** Services of which something moved between the last two sweeps. */
  public Set<VirtualServer.Key> changedServices() {
    return changed;
  }

  /** The attempts between the last two sweeps. */
  public Map<VirtualServer.Key, Attempts> attempts() {
    return attempts;
  }

  /** As {@link Plane#handshakes}. */
  public Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> services) {
    Map<VirtualServer.Key, List<Handshakes>> found = new HashMap<>();
    for (VirtualServer.Key key : services) {
      ServiceSnapshot service = readings.names().snapshot(key);
      if (service != null) {
        long noPort = counting.droppedWithoutPort(service.number());
        found.put(
            key,
            service.current().stream()
                .filter(real -> opened[real.number()] >= 0)
                .map(real -> handshakes(real, noPort))
                .toList());
      }
    }
    return found;
  }

  private Handshakes handshakes(RealView real, long noPort) {
    long began = opened[real.number()];
    Counters counters = counting.ofReal(real.number());
    Counts halfOpen = embryonic.of(real.number());
    return new Handshakes(
        real.key(),
        began,
        began - halfOpen.unanswered(),
        halfOpen.refused(),
        received[real.number()],
        counters.outPackets(),
        // Connections of another director say nothing about our own way to the server.
        Math.min(main.of(real.number()).lasting(), began),
        halfOpen.retries(),
        noPort);
  }

  /** A client of the service whose connection was half open; null: none is known. */
  public @Nullable InetAddress waitingClient(VirtualServer.Key key) {
    ServiceSnapshot service = readings.names().snapshot(key);
    for (RealView real : service == null ? List.<RealView>of() : service.all()) {
      InetAddress client = embryonic.of(real.number()).waiting();
      if (client != null && !client.isAnyLocalAddress()) {
        return client;
      }
    }
    return null;
  }

  /** A server's entries in both tables. */
  public int entries(int real) {
    return main.of(real).entries() + embryonic.of(real).entries();
  }

  /** A server's connections of which one side has sent a FIN. */
  public int halfClosed(int real) {
    return main.of(real).halfClosed() + embryonic.of(real).halfClosed();
  }
}
