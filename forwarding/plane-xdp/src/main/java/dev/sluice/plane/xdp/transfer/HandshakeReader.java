package dev.sluice.plane.xdp.transfer;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * Reads the table of half-open connections for connection sync. {@link XdpConnectionStore} calls it
 * under its lock.
 */
final class HandshakeReader {
  /**
   * The age up to which a half-open connection counts as a handshake in progress. A client repeats
   * its SYN after one second, and again after two and four more. The sync link may take that long
   * to return after a split brain.
   */
  private static final Duration MAX_HANDSHAKE_AGE = Duration.ofSeconds(8);

  private final PlaneMaps maps;
  private final ConnectionTable halfOpenTable;
  private final MapReportReader tableReader;
  private final ServerDescriptions servers;
  private final LocalPortFinder portFinder;
  private final IntSupplier clock;
  private final int jiffiesPerSecond;

  /** The last orphans, which a round misses in both tables if its scan was before their move. */
  private List<SyncedConnection> orphans = List.of();

  private int orphanedAt;

  HandshakeReader(
      PlaneMaps maps,
      ConnectionTable halfOpenTable,
      MapReportReader tableReader,
      ServerDescriptions servers,
      LocalPortFinder portFinder,
      IntSupplier clock,
      int jiffiesPerSecond) {
    this.maps = maps;
    this.halfOpenTable = halfOpenTable;
    this.tableReader = tableReader;
    this.servers = servers;
    this.portFinder = portFinder;
    this.clock = clock;
    this.jiffiesPerSecond = jiffiesPerSecond;
  }

  /** Returns the recent handshakes. Older ones are unlikely to complete. */
  List<SyncedConnection> recent(int maxCount) {
    forgetOldOrphans();
    List<SyncedConnection> found = collect(Duration.ZERO, MAX_HANDSHAKE_AGE, maxCount);
    found.addAll(orphans.subList(0, Math.min(orphans.size(), maxCount - found.size())));
    return found;
  }

  /**
   * Returns the half-open TCP connections of a lost peer as <em>orphans</em>, which the caller
   * inserts. An orphan has the state CLOSE, and a timestamp in the future, so that it lasts as long
   * as an established connection. The client's next segment reopens it.
   *
   * @param timeout the timeout of an established connection, in jiffies
   */
  List<SyncedConnection> takeOrphans(Duration minAge, Duration maxAge, int timeout) {
    int timeoutCentis = (int) (timeout * 100L / jiffiesPerSecond);
    List<SyncedConnection> taken =
        collect(minAge, maxAge, Integer.MAX_VALUE).stream()
            .filter(
                c -> c.state() == ConnectionState.SYN_RECV || c.state() == ConnectionState.SYNACK)
            .map(c -> c.withState(ConnectionState.CLOSE, c.idle() - timeoutCentis))
            .toList();
    forgetOldOrphans();
    if (!taken.isEmpty()) {
      orphanedAt = clock.getAsInt();
      orphans = Stream.concat(taken.stream(), orphans.stream()).toList();
    }
    return taken;
  }

  private void forgetOldOrphans() {
    if (clock.getAsInt() - orphanedAt > jiffiesPerSecond) {
      orphans = List.of();
    }
  }

  private List<SyncedConnection> collect(Duration minAge, Duration maxAge, int maxCount) {
    List<SyncedConnection> found = new ArrayList<>();
    MapReportReader.KeyLookup names = tableReader.keyLookup();
    int now = clock.getAsInt();
    halfOpenTable.walk(entry -> {
      long millis = Math.max(0, now - entry.lastSeen()) * 1000L / jiffiesPerSecond;
      Server server =
          millis < minAge.toMillis() || millis > maxAge.toMillis() || entry.state().isRefused()
              ? null
              : servers.describe(names, entry.service(), entry.real());
      // During a SYN flood, the programs do not store the addresses of IPv6 clients.
      if (server != null && !entry.client().isAnyLocalAddress()) {
        long stamp = maps.stamps.of(entry.way(), true);
        byte[] client = entry.client().getAddress();
        // The idle time is sent in hundredths of a second.
        var handshake =
            new SyncedConnection(
                server,
                AddressBytes.high(client),
                AddressBytes.low(client),
                entry.clientPort(),
                entry.state(),
                (int) (millis / 10),
                server.method() == ForwardingMethod.FULLNAT
                    ? portFinder.find(
                        halfOpenKey(entry), true, entry.way(), entry.state(), server, null)
                    : null,
                stamp);
        if (isUnchanged(entry)) {
          found.add(handshake);
        }
      }
      return found.size() < maxCount;
    });
    return found;
  }

  /** Returns whether a half-open entry is still in its slot, so that the stamp there is its own. */
  private boolean isUnchanged(ConnectionTable.Entry entry) {
    long offset = entry.way() * Layout.Conn.SIZE;
    int meta = SharedMemory.getInt(maps.halfOpenConnections, offset + Layout.Conn.META);
    return (meta & Layout.REAL_MASK) == entry.real()
        && Short.reverseBytes((short) (halfOpenKey(entry) >>> Integer.SIZE))
            == (short) entry.clientPort();
  }

  private long halfOpenKey(ConnectionTable.Entry entry) {
    return SharedMemory.getLong(
        maps.halfOpenConnections, entry.way() * Layout.Conn.SIZE + Layout.Conn.KEY);
  }
}
