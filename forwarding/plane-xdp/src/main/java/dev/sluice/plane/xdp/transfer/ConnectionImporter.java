package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.plane.xdp.connection.RemoteCopyQuota;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCallTable;
import dev.sluice.plane.xdp.maps.ConnectionStamps;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.PlaneService;
import dev.sluice.plane.xdp.service.ServiceMapWriter;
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
 * Inserts the connections that other directors have sent into this plane's connection tables.
 *
 * <p>A peer names services and servers by address. The importer translates them into this plane's
 * indexes, converts idle times into local timestamps, stores additional data such as SIP Call-IDs,
 * and passes the entries to a {@link ConnectionWriter}. A server that is not configured here is
 * added in the removed state. Connections of an unknown service are rejected.
 *
 * <p>An instance belongs to one thread. Only the core thread may let the importer resolve servers
 * itself, because that reads and changes {@link ServiceMapWriter}. Any other thread passes in its
 * own resolver, as {@link SyncRecordImporter} does.
 */
final class ConnectionImporter {
  /**
   * The limit for remembered missing services. No plane can have more services, so a peer that
   * sends more is faulty.
   */
  private static final int MAX_MISSING_SERVICES = 1 << 16;

  private final PlaneMaps maps;
  private final ServiceMapWriter tables;
  private final IntSupplier clock;
  private final int jiffiesPerSecond;
  private final XdpConnectionStore.CopyListener listener;
  private final AddressBytes.Secrets secrets;
  private final SipCallTable calls;
  private final ClientVipMap destinations;
  private final PortClashTracker clashes = new PortClashTracker();

  /** The services whose connections were rejected because this plane does not have them. */
  private final Set<VirtualServer.Key> missingServices = new HashSet<>();

  /**
   * Creates an importer for a plane.
   *
   * @param clock returns the current time in jiffies
   */
  ConnectionImporter(
      PlaneMaps maps,
      ServiceMapWriter tables,
      IntSupplier clock,
      int jiffiesPerSecond,
      XdpConnectionStore.CopyListener listener) {
    this.maps = maps;
    this.tables = tables;
    this.clock = clock;
    this.jiffiesPerSecond = jiffiesPerSecond;
    this.listener = listener;
    secrets = AddressBytes.Secrets.of(maps.config);
    calls = new SipCallTable(maps.map(Layout.CALLS_MAP));
    destinations = new ClientVipMap(maps.map(Layout.ASKERS_MAP));
  }

  /**
   * Returns whether a service whose connections were rejected has been added since the last call.
   */
  boolean hasGainedService() {
    return missingServices.removeIf(key -> {
      PlaneService service = tables.service(key);
      return service != null && !service.removed;
    });
  }

  /** Asks the quota about a connection of another site. Call it only on the core thread. */
  boolean isAdmitted(SyncedConnection c, RemoteCopyQuota quota) {
    PlaneService service = tables.service(c.server().service());
    if (service == null || service.removed) {
      return true; // The insertion reports the missing service.
    }
    long key = entryKey(c, clientOf(c), service.index);
    return c.state().isHandshake() ? quota.admitsHandshake(key) : quota.admits(key);
  }

  /** Implements {@link ConnectionStore#insert}. Call it only on the core thread. */
  InsertResult insert(List<SyncedConnection> connections) {
    int now = clock.getAsInt();
    // A sync link uses the same Server object for all connections of a server, so cache by
    // identity.
    IdentityHashMap<Server, ServerIndexes> indexesByServer = new IdentityHashMap<>();
    Function<Server, ServerIndexes> resolver = server -> resolve(server, now);
    return insert(connections, server -> indexesByServer.computeIfAbsent(server, resolver), now);
  }

  /**
   * Inserts connections, and resolves their servers with the caller's function. This variant can
   * run on any thread.
   */
  InsertResult insert(
      List<SyncedConnection> connections,
      Function<Server, ServerIndexes> indexesByServer,
      int now) {
    int unknown = 0;
    int noServerSlot = 0;
    // Each connection yields one entry. A handshake of a persistent service yields a second one,
    // the template that binds its client to the server.
    long[] keys = new long[2 * connections.size()];
    int keyCount = 0;
    boolean halfOpen = false;
    boolean young = false;
    long latestStamp = 0;
    for (SyncedConnection c : connections) {
      latestStamp = Math.max(latestStamp, ConnectionStamps.checked(c.stamp()));
    }
    // The next connection from the same port must get a higher stamp.
    maps.stamps.advanceTo(latestStamp);
    try (Arena arena = Arena.ofConfined()) {
      ConnectionWriter writer = new ConnectionWriter(maps, tables, arena);
      // Handshakes get their own writer, so that they do not count as lost when a flood leaves no
      // space for them. Clients repeat their SYNs anyway.
      ConnectionWriter handshakeWriter = new ConnectionWriter(maps, tables, arena);
      for (SyncedConnection c : connections) {
        ServerIndexes indexes = indexesByServer.apply(c.server());
        if (indexes.real == ServerIndexes.UNKNOWN_SERVICE.real) {
          unknown++;
        } else if (indexes.real == ServerIndexes.NO_CAPACITY.real) {
          noServerSlot++;
        } else if (!c.state().isHandshake()) {
          young |= c.state() == ConnectionState.ESTABLISHED_NEW;
          keys[keyCount++] = insert(c, indexes, writer, Kind.REMOTE, now);
        } else {
          halfOpen = true;
          keys[keyCount++] = insert(c, indexes, handshakeWriter, Kind.REMOTE_HANDSHAKE, now);
          if (indexes.persistent()) {
            SyncedConnection template = templateFor(c, indexes.clientPrefix());
            keys[keyCount++] =
                insert(template, indexes, handshakeWriter, Kind.REMOTE_HANDSHAKE, now);
          }
        }
      }
      writer.flush();
      handshakeWriter.flush();
      List<ConnectionWriter.Clash> clashed = new ArrayList<>(writer.clashes());
      clashed.addAll(handshakeWriter.clashes());
      int tableFullCount = noServerSlot + writer.tableFullCount();
      int inserted = connections.size() - unknown - tableFullCount - writer.clashes().size();
      return new InsertResult(
          inserted, unknown, tableFullCount, clashes.countNew(clashed), writer.recycled());
    } finally {
      if (halfOpen || young) {
        SharedMemory.putInt(maps.syncRecordConfig, Layout.SyncState.PEER_HANDSHAKE_AT, now | 1);
      }
      if (keyCount > 0) {
        listener.onPeerEntriesWritten(Arrays.copyOf(keys, keyCount), halfOpen);
      }
    }
  }

  /**
   * Returns the persistence template that the connection has created at its own director. It gets
   * the lowest stamp, so that the real template replaces it.
   */
  private static SyncedConnection templateFor(SyncedConnection c, int clientPrefix) {
    int hostBits = Math.max(0, (c.server().service().ipv6() ? 128 : 32) - clientPrefix);
    return new SyncedConnection(
        c.server(),
        c.clientHigh() & highBitsMask(hostBits - Long.SIZE),
        c.clientLow() & highBitsMask(hostBits),
        0,
        ConnectionState.TEMPLATE,
        c.idle(),
        null,
        c.stamp() == 0 ? 0 : Layout.STAMP_UNPROVEN);
  }

  /** Returns a mask in which the given number of low bits is 0, and all other bits are 1. */
  private static long highBitsMask(int bits) {
    return bits >= Long.SIZE ? 0 : -1L << Math.max(0, bits);
  }

  /**
   * The indexes of a server and its service in this plane's maps, and the service's persistence
   * settings.
   */
  record ServerIndexes(int service, int real, boolean persistent, int clientPrefix) {
    /** The result for a server whose service this plane does not have. */
    static final ServerIndexes UNKNOWN_SERVICE = new ServerIndexes(0, -2, false, 0);

    /** The result for an unknown server that the plane has no capacity to add. */
    static final ServerIndexes NO_CAPACITY = new ServerIndexes(0, -1, false, 0);
  }

  private ServerIndexes resolve(Server server, int now) {
    PlaneService service = tables.service(server.service());
    if (service == null || service.removed) {
      if (missingServices.size() < MAX_MISSING_SERVICES) {
        missingServices.add(server.service());
      }
      return ServerIndexes.UNKNOWN_SERVICE;
    }
    PlaneService.Real real = findReal(service, server.real());
    if (real == null && !tables.isRemoteQuotaReached()) {
      tables.addRemovedServer(server.service(), server.real(), server.method(), now);
      real = findReal(service, server.real());
    }
    Persistence persistence = service.persistence;
    return real == null
        ? ServerIndexes.NO_CAPACITY
        : new ServerIndexes(
            service.index,
            real.index,
            persistence.timeoutSeconds() != 0,
            persistence.clientPrefix());
  }

  private static PlaneService.@Nullable Real findReal(PlaneService service, RealKey key) {
    PlaneService.Real real = service.reals.get(key);
    return real == null ? service.trash.get(key) : real;
  }

  /** Passes one connection to the writer, and returns the key of its entry. */
  private long insert(
      SyncedConnection c, ServerIndexes indexes, ConnectionWriter writer, Kind kind, int now) {
    Client client = clientOf(c);
    long key = entryKey(c, client, indexes.service);
    if (c.detail() instanceof SyncedConnection.SipCall(String id)) {
      calls.put(key, firstWordOf(c), client.secondWord, id);
    } else if (c.detail() instanceof Destination destination) {
      destinations.put(c, indexes.real, indexes.persistent(), destination);
    }
    LocalPort local = c.detail() instanceof LocalPort localPort ? localPort : null;
    if (local != null && local.destination() != null) {
      destinations.put(c, indexes.real, indexes.persistent(), local.destination());
    }

    // A peer sends the idle time in hundredths of a second.
    int seen = now - (int) ((long) c.idle() * jiffiesPerSecond / 100);
    writer.add(
        client.firstWord,
        client.secondWord,
        client.port,
        indexes.service,
        indexes.real,
        c.state(),
        seen,
        ConnectionStamps.checked(c.stamp()),
        kind,
        local);
    return key;
  }

  /** The client's part of an entry's key, in network byte order. */
  private record Client(long firstWord, long secondWord, short port) {}

  private Client clientOf(SyncedConnection c) {
    long secondWord = c.server().service().ipv6() ? Long.reverseBytes(c.clientLow()) : 0;
    if (c.detail() instanceof SyncedConnection.SipCall(String id)) {
      // Mix the hash of the Call-ID into the template's key, as datapath/service/persist.h does.
      long callHash = SipCallTable.hash(id, maps.config.get(JAVA_LONG, Layout.Config.SEED));
      return new Client(
          firstWordOf(c) ^ Integer.toUnsignedLong((int) callHash),
          secondWord,
          (short) (callHash >>> Integer.SIZE));
    }
    return new Client(firstWordOf(c), secondWord, Short.reverseBytes((short) c.clientPort()));
  }

  private static long firstWordOf(SyncedConnection c) {
    return c.server().service().ipv6()
        ? Long.reverseBytes(c.clientHigh())
        : Integer.toUnsignedLong(Integer.reverseBytes((int) c.clientLow()));
  }

  /** Computes the key of a connection entry, as {@code flow_init} in datapath/conn/flow.h does. */
  private long entryKey(SyncedConnection c, Client client, int service) {
    int address =
        c.server().service().ipv6()
            ? AddressBytes.clientHash(client.firstWord, client.secondWord, secrets)
            : (int) client.firstWord;
    return Integer.toUnsignedLong(address)
        | Short.toUnsignedLong(client.port) << Integer.SIZE
        | (long) service << Layout.SERVICE_SHIFT;
  }
}
