package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.RemoteCopyQuota;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCallTable;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PlanePrograms.Part;
import dev.sluice.plane.xdp.service.ServiceMapWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The eBPF data plane's implementation of {@link ConnectionStore}, through which connection sync
 * reads and writes the connection tables. A slot of a table is called a <em>way</em>.
 *
 * <p>Outbound, a <em>scan</em> ({@link #scan}) has {@link ConnectionChangeTracker} find the changed
 * entries. {@link #readChanges} then returns them page by page, with the indexes of services and
 * servers translated into addresses. One pass through all pages is a <em>round</em>. A round
 * follows the tracker's change log, and walks the whole table if the log does not reach back far
 * enough. These methods run on the threads of connection sync, and are synchronized.
 *
 * <p>Inbound, a peer's connections arrive in two forms:
 *
 * <ul>
 *   <li>The peer's daemon sends the pages of its own rounds. {@link ConnectionImporter} inserts
 *       them on the core thread.
 *   <li>The peer's BPF programs send a <em>sync record</em>, a datagram that reports one new
 *       connection at once, before any scan has seen it. {@link SyncRecordImporter} inserts it on
 *       the thread that receives it.
 * </ul>
 *
 * <p>Both use the BPF program with which {@link ConnectionMigration} copies connections when an
 * upgrade or a lack of capacity replaces this host's BPF maps.
 */
public final class XdpConnectionStore implements ConnectionStore {
  /** The maximum number of connections in a page. */
  private static final int MAX_PAGE_CONNECTIONS = 4096;

  /**
   * The maximum number of ways (table slots) that are read for a page, which takes about a
   * millisecond.
   */
  private static final int MAX_PAGE_WAYS = 1 << 16;

  /**
   * Marks a page cursor as a position in the change log; other cursors are slots of the table. The
   * lower half of such a cursor is the log position modulo 2^32, and the upper half is the number
   * of changes that the round has left.
   */
  private static final long CHANGE_LOG_CURSOR_BIT = 1L << 62;

  private final PlaneMaps maps;
  private final ConnectionTable table;
  private final MapReportReader tableReader;
  private final IntSupplier clock;
  private final Supplier<int[]> timeouts;
  private final int jiffiesPerSecond;
  private ConnectionChangeTracker changeTracker;
  private final ConnectionImporter importer;
  private final SyncRecordImporter recordImporter;

  /** Decides which connections of other sites get an entry. */
  public final RemoteCopyQuota quota;

  private final ServiceSyncFlags serviceFlags;
  private final SipCallTable calls;

  /**
   * The VIP and port to which each client of a firewall-mark service has connected, from the BPF
   * map {@code askers}.
   */
  private final ClientVipMap destinations;

  private final LocalPortFinder portFinder;
  private final ServerDescriptions servers;
  private final HandshakeReader handshakes;

  /**
   * A random ID of these tables. When it changes, the peers know that scan numbers start from 1
   * again.
   */
  private volatile long storeId = randomId();

  /**
   * A random ID that changes when connections that peers have sent may be missing here. The peers
   * then send all of their connections again.
   */
  private volatile long contentsId = storeId;

  private final RemovedServerTracker removals = new RemovedServerTracker();
  private final AtomicBoolean schedulesChanged = new AtomicBoolean();

  /**
   * The services whose connections the last scan was allowed to withhold, because peers would
   * choose the same server by {@code maglev}.
   */
  private Set<VirtualServer.Key> withheldServices = Set.of();

  private long lastScan;
  private volatile boolean closed;

  /**
   * The services that the last scan has ignored because peers serve them. The next two fields cache
   * their indexes, and the snapshot for which the indexes are valid.
   */
  private Set<VirtualServer.Key> ignoredServices = Set.of();

  private final BitSet ignoredServiceIndexes = new BitSet();
  private MapReportReader.@Nullable KeyLookup ignoredIndexesNames;

  /**
   * Receives the keys of a peer's entries after they were written, and whether any of the entries
   * is half open.
   */
  public interface CopyListener {
    void onPeerEntriesWritten(long[] keys, boolean halfOpen);
  }

  /**
   * Creates the store for a plane.
   *
   * @param clock returns the current time in jiffies
   * @param timeouts supplies the timeout of each connection state, in jiffies
   */
  public XdpConnectionStore(
      PlaneMaps maps,
      ConnectionTable table,
      ConnectionTable halfOpenTable,
      ServiceMapWriter tables,
      MapReportReader tableReader,
      IntSupplier clock,
      Supplier<int[]> timeouts,
      int jiffiesPerSecond,
      CopyListener listener) {
    importer = new ConnectionImporter(maps, tables, clock, jiffiesPerSecond, listener);
    recordImporter =
        new SyncRecordImporter(
            maps,
            tableReader,
            new ConnectionImporter(maps, tables, clock, jiffiesPerSecond, listener),
            clock);
    quota = new RemoteCopyQuota(maps, table, halfOpenTable);
    serviceFlags = new ServiceSyncFlags(maps, tableReader);
    this.maps = maps;
    this.table = table;
    this.tableReader = tableReader;
    this.clock = clock;
    this.timeouts = timeouts;
    this.jiffiesPerSecond = jiffiesPerSecond;
    changeTracker = new ConnectionChangeTracker(maps, jiffiesPerSecond, new ServiceRules());
    calls = new SipCallTable(maps.map(Layout.CALLS_MAP));
    destinations = new ClientVipMap(maps.map(Layout.ASKERS_MAP));
    portFinder = new LocalPortFinder(maps, clock, jiffiesPerSecond);
    servers = new ServerDescriptions(maps, tableReader);
    handshakes =
        new HandshakeReader(
            maps, halfOpenTable, tableReader, servers, portFinder, clock, jiffiesPerSecond);
  }

  private static long randomId() {
    return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  }

  /** Returns the ID of these connection tables. */
  @Override
  public long table() {
    return storeId;
  }

  @Override
  public long capacity() {
    return table.bytes() / Layout.Conn.SIZE;
  }

  @Override
  public synchronized int lastEviction() {
    return closed ? 0 : SharedMemory.getInt(maps.config, Layout.Config.EVICTED_AT);
  }

  @Override
  public synchronized long stampClock() {
    return closed ? 0 : maps.stamps.now();
  }

  @Override
  public synchronized void advanceStampClock(long reading) {
    if (!closed) {
      maps.stamps.advanceTo(reading);
    }
  }

  @Override
  public synchronized void setShared(boolean shared) {
    if (!closed) {
      int knob = Layout.KNOB_SYNC_SHARED;
      SharedMemory.updateBits(maps.config, Layout.Config.KNOBS, knob, shared ? knob : 0);
    }
  }

  @Override
  public long contentsId() {
    return contentsId;
  }

  /**
   * Handles added or removed services and servers. If connections were rejected for a service that
   * exists by now, {@link #contentsId} changes, which makes the peers send all connections again.
   */
  public void onServicesChanged() {
    removals.onServicesChanged();
    if (importer.hasGainedService()) {
      contentsId = randomId();
    }
  }

  /**
   * Notes that schedules may have changed, so that the next scan evaluates the withheld connections
   * again.
   */
  public void onSchedulesChanged() {
    schedulesChanged.set(true);
  }

  @Override
  public long scan() {
    return scan(Set.of());
  }

  @Override
  public long scan(Set<VirtualServer.Key> withholdable) {
    return scan(withholdable, Set.of());
  }

  @Override
  public synchronized long scan(Set<VirtualServer.Key> requested, Set<VirtualServer.Key> ignored) {
    if (!closed) {
      if (lastScan == Integer.MAX_VALUE) {
        restartScans();
      }
      setIgnoredServices(ignored);
      Set<VirtualServer.Key> withholdable = changeTracker.mayHaveMoved() ? Set.of() : requested;
      boolean rulesChanged =
          schedulesChanged.getAndSet(false) || !withholdable.equals(withheldServices);
      if (lastScan == 0
          || (rulesChanged && !(withheldServices.isEmpty() && withholdable.isEmpty()))) {
        serviceFlags.setWithheld(withholdable);
      }
      withheldServices = withholdable;
      lastScan = changeTracker.scan(clock.getAsInt(), rulesChanged);
      removals.scan(lastScan, maps.realLimit(), servers::isRemoved, servers::forRemovals);
    }
    return lastScan;
  }

  /**
   * Numbers the scans from 1 again, because a mark has only 31 bits for the number. They last 6.8
   * years at ten scans a second. The new ID makes the peers start with a full copy.
   */
  private void restartScans() {
    ConnectionChangeTracker exhausted = changeTracker;
    changeTracker = new ConnectionChangeTracker(maps, jiffiesPerSecond, new ServiceRules());
    exhausted.close();
    removals.clear();
    lastScan = 0;
    storeId = randomId();
  }

  private void setIgnoredServices(Set<VirtualServer.Key> services) {
    if (!services.equals(ignoredServices)) {
      if (!services.containsAll(ignoredServices)) {
        changeTracker.requestFullScan();
      }
      ignoredIndexesNames = null;
    }
    ignoredServices = services;
  }

  @Override
  public synchronized boolean isQuiet() {
    return !closed && !schedulesChanged.get() && changeTracker.isQuiet();
  }

  private final class ServiceRules implements ConnectionChangeTracker.Rules {
    @Override
    public int timeout(long key, int state) {
      return table.timeout(key, state, timeouts.get());
    }

    @Override
    public boolean canWithhold(long way, long key, int meta) {
      if (withheldServices.isEmpty()) {
        return false;
      }
      VirtualServer.Key service =
          tableReader.keyLookup().service((int) (key >>> Layout.SERVICE_SHIFT));
      return service != null
          && withheldServices.contains(service)
          && MaglevLookup.serverFor(maps, way, key, service.ipv6()) == (meta & Layout.REAL_MASK);
    }

    @Override
    public boolean isServedByPeer(long key) {
      if (ignoredServices.isEmpty()) {
        return false;
      }
      MapReportReader.KeyLookup names = tableReader.keyLookup();
      if (ignoredIndexesNames != names) {
        ignoredIndexesNames = names;
        for (int i = 0; i < maps.serviceLimit(); i++) {
          VirtualServer.Key service = names.service(i);
          ignoredServiceIndexes.set(i, service != null && ignoredServices.contains(service));
        }
      }
      return ignoredServiceIndexes.get((int) (key >>> Layout.SERVICE_SHIFT));
    }
  }

  /** Stops all access to the tables, which are about to be unmapped, and frees native memory. */
  public synchronized void close() {
    if (!closed) {
      changeTracker.close();
    }
    closed = true;
    recordImporter.setSuspended(true);
    portFinder.close();
  }

  @Override
  public synchronized Page readChanges(long afterScan, long from) {
    if (closed) {
      return new Page(List.of(), -1);
    }
    if (from == 0) {
      destinations.invalidate();
      portFinder.beginRound(afterScan == 0);
    }
    var page = new PageBuilder((int) afterScan);
    long position = from == 0 ? initialCursor((int) afterScan) : from;
    long next =
        (position & CHANGE_LOG_CURSOR_BIT) != 0
            ? readChangeLog(page, position & ~CHANGE_LOG_CURSOR_BIT)
            : readTable(page, position);
    return new Page(page.connections, next);
  }

  private long initialCursor(int afterScan) {
    long logStart = changeTracker.changeLogStartAfter(afterScan);
    return logStart < 0 ? 0 : changeLogCursor(logStart, changeTracker.changeLogEnd());
  }

  private static long changeLogCursor(long position, long end) {
    return CHANGE_LOG_CURSOR_BIT
        | (end - position) << Integer.SIZE
        | Integer.toUnsignedLong((int) position);
  }

  /**
   * Fills a page from the change log, and returns the next cursor, or -1 at the end. Changes of
   * scans after the start of the round are left to the next round.
   */
  private long readChangeLog(PageBuilder page, long from) {
    long position =
        changeTracker.changeLogEnd()
            - Integer.toUnsignedLong((int) (changeTracker.changeLogEnd() - from));
    long end = position + (from >>> Integer.SIZE);
    for (; position < end && page.connections.size() < MAX_PAGE_CONNECTIONS; position++) {
      int way = changeTracker.wayAt(position);
      if (way < 0) {
        return readTable(
            page, 0); // The log was overwritten during the round, so walk the whole table.
      }
      page.add(way);
    }
    return position < end ? changeLogCursor(position, end) : -1;
  }

  /** Fills a page from the table's slots, and returns the next cursor, or -1 at the end. */
  private long readTable(PageBuilder page, long from) {
    long end = Math.min(changeTracker.markedLimit(), from + MAX_PAGE_WAYS);
    long way = from;
    while (way < end && page.connections.size() < MAX_PAGE_CONNECTIONS) {
      page.add(way++);
    }
    return way < changeTracker.markedLimit() ? way : -1;
  }

  @Override
  public synchronized List<Server> removedServers(long afterScan) {
    return removals.removedAfter(afterScan);
  }

  @Override
  public synchronized List<SyncedConnection> halfOpen() {
    return closed ? List.of() : handshakes.recent(MAX_PAGE_CONNECTIONS);
  }

  /**
   * Builds one page of connections. Each entry is read in its current state, and is skipped if its
   * key changes during the read.
   */
  private final class PageBuilder {
    private final List<SyncedConnection> connections = new ArrayList<>();
    private final int afterScan;
    private final MapReportReader.KeyLookup names = tableReader.keyLookup();
    private final int now = clock.getAsInt();

    PageBuilder(int afterScan) {
      this.afterScan = afterScan;
    }

    void add(long way) {
      long offset = way * Layout.Conn.SIZE;
      if (!changeTracker.changedAfter(way, afterScan)) {
        return;
      }
      long key = SharedMemory.getLong(maps.connections, offset + Layout.Conn.KEY);
      if (key <= 0) {
        return;
      }
      long stamp = maps.stamps.of(way, false);
      int meta = SharedMemory.getInt(maps.connections, offset + Layout.Conn.META);
      int seen = SharedMemory.getInt(maps.connections, offset + Layout.Conn.LAST_SEEN);
      ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
      int real = meta & Layout.REAL_MASK;
      Server server = servers.describe(names, (int) (key >>> Layout.SERVICE_SHIFT), real);
      if (server == null
          || !changeTracker.reports(state)
          || !changeTracker.isMarked(way, key, meta)) {
        return;
      }
      long postponed = portFinder.postponedCount();
      SyncedConnection result =
          readConnection(offset, key, server, real, state, toCentiseconds(now - seen), stamp);
      SharedMemory.loadLoadFence();
      boolean lacksPort = portFinder.postponedCount() != postponed;
      if (lacksPort) {
        changeTracker.postpone(way); // The next port index will have the connection's local port.
      }
      if (result != null
          && result.detail() instanceof LocalPort port
          && port.offsets().synProxyState() == Layout.SYNPROXY_WAITING) {
        // The SYN proxy does not know the sequence number offsets yet, and no state change will
        // flag the entry when it does.
        changeTracker.reportAsNew(way);
      } else if (result != null
          // An end must not wait for its port, because the peers' entry may block the client's
          // port.
          && (!lacksPort || changeTracker.hasEnded(state.number()))
          && SharedMemory.getLong(maps.connections, offset + Layout.Conn.KEY) == key) {
        connections.add(result);
      }
    }

    private int toCentiseconds(int jiffies) {
      return (int) (jiffies * 100L / jiffiesPerSecond);
    }

    private @Nullable SyncedConnection readConnection(
        long offset,
        long key,
        Server server,
        int real,
        ConnectionState state,
        int idle,
        long stamp) {
      if (state.isTemplate() && table.isSipService(key)) {
        return calls
            .find(key, server.service().ipv6() ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4)
            .map(call -> {
              byte[] client = call.client().getAddress();
              return new SyncedConnection(
                  server,
                  AddressBytes.high(client),
                  AddressBytes.low(client),
                  0,
                  state,
                  idle,
                  new SyncedConnection.SipCall(call.id()),
                  stamp);
            })
            .orElse(null);
      }
      boolean ipv6 = server.service().ipv6();
      long client = ConnectionTable.clientOffset(offset);
      long high = ipv6 ? Long.reverseBytes(maps.clients6.get(JAVA_LONG, client)) : 0;
      long low =
          ipv6
              ? Long.reverseBytes(maps.clients6.get(JAVA_LONG, client + Long.BYTES))
              : Integer.toUnsignedLong(Integer.reverseBytes((int) key));
      int port = Short.toUnsignedInt(Short.reverseBytes((short) (key >>> Integer.SIZE)));
      boolean needsDestination =
          server.service().mark() != 0 && server.method().translates() && !state.isTemplate();
      Destination destination =
          needsDestination ? destinations.find(high, low, ipv6, port, real) : null;
      LocalPort local =
          server.method() == ForwardingMethod.FULLNAT && !state.isTemplate()
              ? portFinder.find(key, false, offset / Layout.Conn.SIZE, state, server, destination)
              : null;
      return new SyncedConnection(
          server, high, low, port, state, idle, local == null ? destination : local, stamp);
    }
  }

  @Override
  public List<SyncedConnection> admit(
      List<SyncedConnection> connections, Predicate<SyncedConnection> ofOtherSite) {
    return connections.stream()
        .filter(c -> closed || !ofOtherSite.test(c) || importer.isAdmitted(c, quota))
        .toList();
  }

  @Override
  public InsertResult insert(List<SyncedConnection> connections) {
    connections.forEach(portFinder::onCopy);
    return closed ? new InsertResult(0, 0, connections.size()) : importer.insert(connections);
  }

  @Override
  public InsertResult insert(
      List<SyncedConnection> connections, Set<VirtualServer.Key> servedByPeers) {
    if (!closed) {
      serviceFlags.setServedByPeers(servedByPeers);
    }
    return insert(connections);
  }

  @Override
  public List<SyncedConnection> insertSyncRecords(
      List<SyncedConnection> handshakes,
      LongSupplier waitedNanos,
      Set<VirtualServer.Key> servedByPeers) {
    return recordImporter.insert(
        handshakes, waitedNanos, () -> serviceFlags.setServedByPeers(servedByPeers));
  }

  /**
   * Loads the BPF programs that insert connections. Otherwise the first sync records would have to
   * wait for the verifier, which takes seconds on a busy host.
   */
  public void loadPrograms() {
    maps.programs()
        .ensureLoaded(
            maps.hasFullNat()
                ? Set.of(Part.MIGRATION, Part.MIGRATION_PORTS)
                : Set.of(Part.MIGRATION));
  }

  /**
   * Sets whether all sync records are left to the core thread. While a larger plane takes over,
   * only that thread knows which of the two planes needs a record.
   */
  public void deferRecordsToCoreThread(boolean on) {
    recordImporter.setSuspended(on || closed);
  }

  @Override
  public void keepOrphans(Duration minAge, Duration maxAge) {
    int timeout = timeouts.get()[ConnectionState.ESTABLISHED.number()];
    List<SyncedConnection> orphans;
    synchronized (this) {
      orphans = closed ? List.of() : handshakes.takeOrphans(minAge, maxAge, timeout);
    }
    InsertResult _ = insert(orphans);
  }
}
