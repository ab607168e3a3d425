package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.LocalPortIndex;
import dev.sluice.plane.xdp.maps.LocalPortTable;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local port record of a full-NAT connection ({@code datapath/fnat/lport_assign.h}), so
 * that connection sync can send it along with the connection. The <em>local port</em> is the source
 * port from which the director connects to the server.
 *
 * <p>Finding a record requires the server's port, which a connection entry does not contain. For
 * most services the configuration gives that port. For services with many ports (firewall marks,
 * port 0 and FTP), the finder tries increasingly expensive steps:
 *
 * <ol>
 *   <li>It tries the server port that the programs have noted for this connection, unless another
 *       connection has overwritten that hint.
 *   <li>It tries the server ports that it has found recently.
 *   <li>It searches all server ports, at most four times in a <em>sync round</em>, which is one
 *       pass over the changed connections for a peer.
 *   <li>It builds an index of the whole port table, at most once a second or for a round that sends
 *       all connections. A connection that is newer than the index is postponed until the next
 *       index.
 * </ol>
 *
 * <p>{@link XdpConnectionStore} calls the finder under its lock, on the threads of connection sync.
 */
final class LocalPortFinder {
  private static final int FTP_PORT = 21;

  /** Searches are limited because each reads up to 65,535 slots. */
  private static final int MAX_SEARCHES_PER_ROUND = 4;

  private final LocalPortTable table;
  private final MemorySegment syncState;
  private final IntSupplier clock;
  private final int jiffiesPerSecond;

  /**
   * A ring of the server ports that recent searches have found. Most services use very few ports.
   */
  private final int[] recentServerPorts = new int[64];

  private int recentCursor;

  /** The number of searches in the current sync round. */
  private int searchesInRound;

  private @Nullable Index index;
  private boolean indexedInThisRound;
  private long postponedCount;

  /**
   * An index of all local ports. Building it reads the whole port table, so it serves all sync
   * rounds for one second.
   *
   * @param builtAt the time at which it was built, in jiffies
   */
  private record Index(LocalPortIndex ports, Arena arena, int builtAt) {}

  /**
   * Creates a finder for a plane's port table.
   *
   * @param clock returns the current time in jiffies
   */
  LocalPortFinder(PlaneMaps maps, IntSupplier clock, int jiffiesPerSecond) {
    table = LocalPortTable.of(maps);
    syncState = maps.syncRecordConfig;
    this.clock = clock;
    this.jiffiesPerSecond = jiffiesPerSecond;
  }

  /**
   * Starts a sync round, which may include connections that the index lacks. Drops the index if it
   * is a second old.
   *
   * @param fullCopy whether the round sends all connections. The index is then always dropped,
   *     because no existing connection may be postponed
   */
  void beginRound(boolean fullCopy) {
    searchesInRound = 0;
    indexedInThisRound = false;
    if (fullCopy
        || (index != null
            && Integer.compareUnsigned(clock.getAsInt() - index.builtAt, jiffiesPerSecond) >= 0)) {
      close();
    }
  }

  /**
   * Returns how often {@link #find} has returned null because a port has to wait for the next
   * index.
   */
  long postponedCount() {
    return postponedCount;
  }

  /** Frees the index. */
  void close() {
    if (index != null) {
      index.arena.close();
      index = null;
    }
  }

  /**
   * Returns the local port of a full-NAT connection. Returns null if the connection has no port
   * yet, or if the search was postponed, which increments {@link #postponedCount}.
   *
   * @param way the entry's slot in its connection table
   * @param state the entry's state
   * @param destination for a firewall-mark service, the address and port to which the client has
   *     connected, or null if they are unknown
   */
  @Nullable LocalPort find(
      long key,
      boolean halfOpen,
      long way,
      ConnectionState state,
      Server server,
      @Nullable Destination destination) {
    LocalPortTable.Allocation allocated = table.allocation(halfOpen, way);
    if (allocated == null || allocated.port() == 0) {
      return null;
    }
    Protocol protocol = destination == null ? server.service().protocol() : destination.protocol();
    int virtualPort = destination == null ? server.service().port() : destination.port();
    LocalPort found =
        table.find(
            key, allocated, server.real().address(), protocol, server.real().port(), virtualPort);
    if (found == null && hasManyPorts(server.service())) {
      InetAddress real = server.real().address();
      found = table.find(key, allocated, real, protocol, hintedServerPort(key, allocated));
      found =
          fits(found, state)
              ? found
              : table.find(key, allocated, real, protocol, recentServerPorts);
      found =
          fits(found, state)
              ? found
              : search(key, halfOpen, way, state, allocated, server, protocol);
    }
    return found == null
        ? null
        : new LocalPort(
            found.address(),
            found.port(),
            found.protocol(),
            found.serverPort(),
            found.offsets(),
            destination);
  }

  /** Reads what {@code lport_publish()} has written. */
  private int hintedServerPort(long key, LocalPortTable.Allocation allocated) {
    long hash = ((key ^ (key >>> 29)) * Layout.SECOND_HASH) >>> 48;
    long index = (hash ^ allocated.port()) & (Layout.SERVER_PORT_HINTS - 1);
    short port = syncState.get(JAVA_SHORT, Layout.SyncState.SERVER_PORT_HINT + index * Short.BYTES);
    return Short.toUnsignedInt(Short.reverseBytes(port));
  }

  /**
   * Returns whether a record can be taken without a search for a newer one. The client's earlier
   * connection may have had the same number at another port of the server, but it has been closed.
   */
  private static boolean fits(@Nullable LocalPort record, ConnectionState state) {
    boolean established =
        state == ConnectionState.ESTABLISHED || state == ConnectionState.ESTABLISHED_NEW;
    return record != null && !(established && record.offsets().nextSequence() != 0);
  }

  private static boolean hasManyPorts(VirtualServer.Key service) {
    return service.mark() != 0 || service.port() == 0 || service.port() == FTP_PORT;
  }

  /**
   * Finds the local port of a connection whose server port is unknown, by a search or, in a round
   * with many such connections, through the index.
   */
  @SuppressWarnings("MustBeClosedChecker") // The arena is closed in close().
  private @Nullable LocalPort search(
      long key,
      boolean halfOpen,
      long way,
      ConnectionState state,
      LocalPortTable.Allocation allocated,
      Server server,
      Protocol protocol) {
    InetAddress real = server.real().address();
    int family = AddressBytes.family(real);
    LocalPort found = index == null ? null : index.ports.find(key, halfOpen, way, family);
    if (found != null) {
      // An old index may have only the client's previous connection, to another server.
      found = table.find(key, allocated, real, protocol, found.serverPort());
    }
    if (fits(found, state) || indexedInThisRound) {
      return found;
    }
    if (searchesInRound < MAX_SEARCHES_PER_ROUND) {
      searchesInRound++;
      found = table.search(key, allocated, real, protocol);
    } else if (index == null) {
      // The arena is shared, because each sync link reads on its own thread.
      Arena arena = Arena.ofShared();
      index = new Index(new LocalPortIndex(table, arena), arena, clock.getAsInt());
      indexedInThisRound = true;
      found = index.ports.find(key, halfOpen, way, family);
    } else {
      postponedCount++;
      return null;
    }
    if (found != null) {
      remember(found.serverPort());
    }
    return found;
  }

  /**
   * Notes the server port of a peer's connection. A new master would otherwise know too few ports,
   * and could take an old record with the same number for a connection's own. Any thread may call
   * this, because a lost update only costs a search.
   */
  void onCopy(SyncedConnection copy) {
    if (copy.detail() instanceof LocalPort port && hasManyPorts(copy.server().service())) {
      remember(port.serverPort());
    }
  }

  private void remember(int serverPort) {
    for (int known : recentServerPorts) {
      if (known == serverPort) {
        return;
      }
    }
    int cursor = recentCursor;
    recentServerPorts[cursor] = serverPort;
    recentCursor = (cursor + 1) % recentServerPorts.length;
  }
}
