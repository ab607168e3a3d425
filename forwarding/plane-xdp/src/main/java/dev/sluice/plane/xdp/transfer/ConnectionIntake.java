package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCalls;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.Service;
import dev.sluice.plane.xdp.service.ServiceTables;
import dev.sluice.plane.xdp.transfer.ConnectionWriter.Kind;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enters the connections of other directors. An instance belongs to one thread. Only the plane's
 * thread may have it look servers up; other threads pass in their own lookup.
 */
final class ConnectionIntake {
  /** As many as a plane may have: a peer with more is wrong. */
  private static final int MOST_MISSING = 1 << 16;

  private final PlaneMaps maps;
  private final ServiceTables tables;
  private final IntSupplier clock;
  private final int jiffiesPerSecond;
  private final SharedConnections.CopyListener listener;
  private final AddressBytes.Secrets secrets;
  private final PeerHandshakes peerHandshakes;
  private final SipCalls calls;
  private final ClientDestinations destinations;
  private final PortClashes clashes = new PortClashes();

  /** Services that peers have and this plane has not. */
  private final Set<VirtualServer.Key> missing = new HashSet<>();

  /**
   * @param clock jiffies
   */
  ConnectionIntake(
      PlaneMaps maps,
      ServiceTables tables,
      IntSupplier clock,
      int jiffiesPerSecond,
      SharedConnections.CopyListener listener,
      PeerHandshakes peerHandshakes) {
    this.peerHandshakes = peerHandshakes;
    this.maps = maps;
    this.tables = tables;
    this.clock = clock;
    this.jiffiesPerSecond = jiffiesPerSecond;
    this.listener = listener;
    secrets = AddressBytes.Secrets.of(maps.config);
    calls = new SipCalls(maps.map(Layout.CALLS_MAP));
    destinations = new ClientDestinations(maps.map(Layout.ASKERS_MAP));
  }

  /** Whether a service has come, since the last call, whose connections were turned away. */
  boolean hasGainedService() {
    return missing.removeIf(key -> {
      Service service = tables.service(key);
      return service != null && !service.removed;
    });
  }

  /** See {@link ConnectionStore#enter}. */
  Entered enter(List<SharedConnection> connections) {
    int now = clock.getAsInt();
    // A link names a server by the same object again and again.
    IdentityHashMap<Server, Place> places = new IdentityHashMap<>();
    Function<Server, Place> lookUp = server -> place(server, now);
    return enter(connections, server -> places.computeIfAbsent(server, lookUp), now);
  }

  /** The same with the caller's lookup of servers, so that any thread may do it. */
  Entered enter(List<SharedConnection> connections, Function<Server, Place> places, int now) {
    int unknown = 0;
    int crowded = 0;
    long[] keys = new long[2 * connections.size()];
    int written = 0;
    boolean halfOpen = false;
    try (Arena arena = Arena.ofConfined()) {
      ConnectionWriter writer = new ConnectionWriter(maps, tables, arena);
      // A flood leaves no room for handshakes, which clients repeat: they do not count as lost.
      ConnectionWriter handshakes = new ConnectionWriter(maps, tables, arena);
      for (SharedConnection c : connections) {
        Place place = places.apply(c.server());
        if (place.real == Place.NONE.real) {
          unknown++;
        } else if (place.real == Place.FULL.real) {
          crowded++;
        } else if (!isHalfOpen(c)) {
          keys[written++] = enter(c, place, writer, c.undated() ? Kind.UNDATED : Kind.FOREIGN, now);
        } else {
          halfOpen = true;
          keys[written++] = enter(c, place, handshakes, Kind.RECORDED, now);
          if (place.persistent()) {
            SharedConnection template = template(c, place.clientPrefix());
            keys[written++] = enter(template, place, handshakes, Kind.RECORDED, now);
          }
        }
      }
      writer.flush();
      handshakes.flush();
      List<ConnectionWriter.Clash> clashed = new ArrayList<>(writer.clashes());
      clashed.addAll(handshakes.clashes());
      int homeless = crowded + writer.homeless();
      int taken = connections.size() - unknown - homeless - clashed.size();
      return new Entered(taken, unknown, homeless, clashes.countNew(clashed), writer.recycled());
    } finally {
      if (halfOpen) {
        SharedMemory.putInt(maps.recording, Layout.SyncState.PEER_HANDSHAKE_AT, now | 1);
      }
      if (written > 0) {
        listener.copied(Arrays.copyOf(keys, written), halfOpen);
      }
    }
  }

  private static boolean isHalfOpen(SharedConnection c) {
    return c.state().begins() && !c.state().refused();
  }

  /** The template that a persistent client's connection has made at its director. */
  private static SharedConnection template(SharedConnection c, int clientPrefix) {
    int hostBits = Math.max(0, (c.server().service().ipv6() ? 128 : 32) - clientPrefix);
    return new SharedConnection(
        c.server(),
        c.clientHigh() & above(hostBits - Long.SIZE),
        c.clientLow() & above(hostBits),
        0,
        ConnectionState.TEMPLATE,
        c.idle(),
        null);
  }

  /** A mask without so many of the lowest bits. */
  private static long above(int bits) {
    return bits >= Long.SIZE ? 0 : -1L << Math.max(0, bits);
  }

  /** A server's place in the tables. */
  record Place(int service, int real, boolean persistent, int clientPrefix) {
    /** The service is not here. */
    static final Place NONE = new Place(0, -2, false, 0);

    /** There is no room for it. */
    static final Place FULL = new Place(0, -1, false, 0);
  }

  private Place place(Server server, int now) {
    Service service = tables.service(server.service());
    if (service == null || service.removed) {
      if (missing.size() < MOST_MISSING) {
        missing.add(server.service());
      }
      return Place.NONE;
    }
    Service.Real real = find(service, server.real());
    if (real == null && !tables.crowded()) {
      tables.remember(server.service(), server.real(), server.method(), now);
      real = find(service, server.real());
    }
    Persistence persistence = service.persistence;
    return real == null
        ? Place.FULL
        : new Place(
            service.number,
            real.number,
            persistence.timeoutSeconds() != 0,
            persistence.clientPrefix());
  }

  private static Service.@Nullable Real find(Service service, RealKey key) {
    Service.Real real = service.reals.get(key);
    return real == null ? service.trash.get(key) : real;
  }

  /** Returns the key of the entry. */
  private long enter(SharedConnection c, Place place, ConnectionWriter writer, Kind kind, int now) {
    boolean ipv6 = c.server().service().ipv6();
    long first =
        ipv6
            ? Long.reverseBytes(c.clientHigh())
            : Integer.toUnsignedLong(Integer.reverseBytes((int) c.clientLow()));
    long second = ipv6 ? Long.reverseBytes(c.clientLow()) : 0;
    short port = Short.reverseBytes((short) c.clientPort());
    if (c.detail() instanceof SharedConnection.Call(String id)) {
      // As the programs make a template's key: datapath/service/persist.h.
      long call = SipCalls.hash(id, maps.config.get(JAVA_LONG, Layout.Config.SEED));
      long client = first;
      first ^= Integer.toUnsignedLong((int) call);
      port = (short) (call >>> Integer.SIZE);
      calls.put(key(first, second, port, place.service, ipv6), client, second, id);
    } else if (c.detail() instanceof Destination to) {
      destinations.put(c, place.real, place.persistent(), to);
    }
    LocalPort local = c.detail() instanceof LocalPort given ? given : null;
    if (local != null && local.destination() != null) {
      destinations.put(c, place.real, place.persistent(), local.destination());
    }

    int seen = now - (int) ((long) c.idle() * jiffiesPerSecond / 100);
    writer.add(first, second, port, place.service, place.real, c.state(), seen, kind, local);
    long key = key(first, second, port, place.service, ipv6);
    if (isHalfOpen(c)) {
      peerHandshakes.add(key, seen);
    }
    return key;
  }

  /** The key of such an entry: {@code flow_init} in datapath/conn/flow.h. */
  private long key(long first, long second, short port, int service, boolean ipv6) {
    int client = ipv6 ? AddressBytes.clientHash(first, second, secrets) : (int) first;
    return Integer.toUnsignedLong(client)
        | Short.toUnsignedLong(port) << Integer.SIZE
        | (long) service << Layout.SERVICE_SHIFT;
  }
}
