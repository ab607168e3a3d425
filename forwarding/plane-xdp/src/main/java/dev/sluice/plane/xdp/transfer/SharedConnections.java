package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCalls;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.service.RealServerRecords;
import dev.sluice.plane.xdp.service.ServiceTables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The plane's connections for other directors. Connections of other directors are entered like
 * those of a previous plane ({@link Migration}).
 */
public final class SharedConnections implements ConnectionStore {
  /** Connections in a page at most; it also ends after a millisecond's walk. */
  private static final int PAGE = 4096;

  private static final int PAGE_WAYS = 1 << 16;

  /** A client repeats its SYN after a second, and then after two. */
  private static final Duration HALF_OPEN = Duration.ofSeconds(4);

  /**
   * In the place where a page begins: it is one of the list of changes. The lower half has that
   * place, modulo 2^32, and the upper one how many the round has left.
   */
  private static final long LISTED = 1L << 62;

  private final PlaneMaps maps;
  private final ConnectionTable table;
  private final ConnectionTable embryonic;
  private final TableReader readings;
  private final IntSupplier clock;
  private final Supplier<int[]> timeouts;
  private final int jiffiesPerSecond;
  private final ConnectionChanges marks;
  private final ConnectionIntake intake;
  private final RecordIntake records;
  private final PeerHandshakes peerHandshakes = new PeerHandshakes();
  private final SipCalls calls;
  private final ClientDestinations destinations;
  private final LocalPorts ports;
  private final RealServerRecords reals;
  private final long number = anyNumber();
  private volatile long holding = number;

  /** By their numbers, as of these names. */
  private @Nullable Server[] servers = new Server[0];

  private TableReader.@Nullable Names serversOf;

  private final RemovedServers removals = new RemovedServers();
  private final AtomicBoolean otherTables = new AtomicBoolean();

  /** The services whose connections the last look could withhold. */
  private Set<VirtualServer.Key> withheld = Set.of();

  private long lastLook;
  private volatile boolean closed;

  /** The services that the last look has ignored, and their numbers by these names. */
  private Set<VirtualServer.Key> elsewhere = Set.of();

  private final BitSet elsewhereNumbers = new BitSet();
  private TableReader.@Nullable Names elsewhereOf;

  private final Object marking = new Object();

  /** The services that the programs know to be served by peers; guarded by {@link #marking}. */
  private Set<VirtualServer.Key> markedElsewhere = Set.of();

  private TableReader.@Nullable Names markedWith;

  /** Gets the keys of a peer's entries, once they are written, and whether any is half open. */
  public interface CopyListener {
    void copied(long[] keys, boolean halfOpen);
  }

  /**
   * @param clock jiffies
   * @param timeouts by state, in jiffies
   */
  public SharedConnections(
      PlaneMaps maps,
      ConnectionTable table,
      ConnectionTable embryonic,
      ServiceTables tables,
      TableReader readings,
      IntSupplier clock,
      Supplier<int[]> timeouts,
      int jiffiesPerSecond,
      CopyListener listener) {
    intake = new ConnectionIntake(maps, tables, clock, jiffiesPerSecond, listener, peerHandshakes);
    records =
        new RecordIntake(
            maps,
            readings,
            new ConnectionIntake(maps, tables, clock, jiffiesPerSecond, listener, peerHandshakes),
            clock);
    this.maps = maps;
    this.table = table;
    this.embryonic = embryonic;
    this.readings = readings;
    this.clock = clock;
    this.timeouts = timeouts;
    this.jiffiesPerSecond = jiffiesPerSecond;
    marks = new ConnectionChanges(maps, jiffiesPerSecond, new ServiceRules());
    calls = new SipCalls(maps.map(Layout.CALLS_MAP));
    destinations = new ClientDestinations(maps.map(Layout.ASKERS_MAP));
    ports = new LocalPorts(maps, clock, jiffiesPerSecond);
    reals = new RealServerRecords(maps.reals);
  }

  private static long anyNumber() {
    return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  }

  @Override
  public long table() {
    return number;
  }

  @Override
  public long slots() {
    return table.bytes() / Layout.Conn.SIZE;
  }

  @Override
  public synchronized int lastEviction() {
    return closed ? 0 : SharedMemory.getInt(maps.config, Layout.Config.EVICTED_AT);
  }

  @Override
  public long holding() {
    return holding;
  }

  /**
   * To be called when the services have changed: connections of a new service were not taken
   * before, so peers have to send them once more.
   */
  public void servicesChanged() {
    removals.mayBeMore();
    if (intake.hasGainedService()) {
      holding = anyNumber();
    }
  }

  /** To be called when a service may choose other servers: withheld connections may differ now. */
  public void tablesChanged() {
    otherTables.set(true);
  }

  @Override
  public long look() {
    return look(Set.of());
  }

  @Override
  public long look(Set<VirtualServer.Key> byTable) {
    return look(byTable, Set.of());
  }

  @Override
  public synchronized long look(Set<VirtualServer.Key> wanted, Set<VirtualServer.Key> ignored) {
    if (!closed) {
      ignore(ignored);
      Set<VirtualServer.Key> byTable = marks.mayHaveMoved() ? Set.of() : wanted;
      boolean anew = otherTables.getAndSet(false) || !byTable.equals(withheld);
      if (lastLook == 0 || (anew && !(withheld.isEmpty() && byTable.isEmpty()))) {
        markServices(Layout.Service.NO_SYNC, byTable); // the programs send no records of these
      }
      withheld = byTable;
      lastLook = marks.look(clock.getAsInt(), anew);
      removals.look(lastLook, maps.realLimit(), this::isRemoved, this::namesForRemovals);
    }
    return lastLook;
  }

  private IntFunction<@Nullable Server> namesForRemovals() {
    TableReader.Names names = readings.names();
    return real -> {
      long at = (long) real * Layout.Real.SIZE + Layout.Real.SERVICE_IDX;
      VirtualServer.Key service = names.service(maps.reals.get(JAVA_INT, at));
      RealKey key = names.real(real);
      return service == null || key == null
          ? null
          : new Server(service, key, reals.method(real), true);
    };
  }

  /** Sets a byte of these services for the programs, and clears that of all others. */
  private void markServices(int field, Set<VirtualServer.Key> services) {
    TableReader.Names names = readings.names();
    for (int i = 0; i < maps.serviceLimit(); i++) {
      VirtualServer.Key service = names.service(i);
      long at = (long) i * Layout.Service.SIZE + field;
      maps.services.set(
          JAVA_BYTE, at, (byte) (service != null && services.contains(service) ? 1 : 0));
    }
  }

  private void ignore(Set<VirtualServer.Key> services) {
    if (!services.equals(elsewhere)) {
      if (!services.containsAll(elsewhere)) {
        marks.rescan();
      }
      elsewhereOf = null;
    }
    elsewhere = services;
  }

  @Override
  public synchronized boolean isQuiet() {
    return !closed && !otherTables.get() && marks.isQuiet();
  }

  private final class ServiceRules implements ConnectionChanges.Rules {
    @Override
    public int timeout(long key, int state) {
      return table.timeout(key, state, timeouts.get());
    }

    @Override
    public boolean isNeedless(long way, long key, int meta) {
      if (withheld.isEmpty()) {
        return false;
      }
      VirtualServer.Key service = readings.names().service((int) (key >>> Layout.SERVICE_SHIFT));
      return service != null
          && withheld.contains(service)
          && MaglevChoice.of(maps, way, key, service.ipv6()) == (meta & Layout.REAL_MASK);
    }

    @Override
    public boolean isElsewhere(long key) {
      if (elsewhere.isEmpty()) {
        return false;
      }
      TableReader.Names names = readings.names();
      if (elsewhereOf != names) {
        elsewhereOf = names;
        for (int i = 0; i < maps.serviceLimit(); i++) {
          VirtualServer.Key service = names.service(i);
          elsewhereNumbers.set(i, service != null && elsewhere.contains(service));
        }
      }
      return elsewhereNumbers.get((int) (key >>> Layout.SERVICE_SHIFT));
    }
  }

  /** The tables go. From now on nothing changes. */
  public synchronized void close() {
    if (!closed) {
      marks.close();
    }
    closed = true;
    records.suspend(true);
    ports.close();
  }

  @Override
  public synchronized Page changed(long after, long from) {
    if (closed) {
      return new Page(List.of(), -1);
    }
    if (from == 0) {
      destinations.forget();
      ports.beginRound(after == 0);
    }
    var page = new PageBuilder((int) after);
    long place = from == 0 ? begin((int) after) : from;
    long next = (place & LISTED) != 0 ? listed(page, place & ~LISTED) : walk(page, place);
    return new Page(page.found, next);
  }

  private long begin(int after) {
    long listed = marks.listed(after);
    return listed < 0 ? 0 : cursor(listed, marks.changes());
  }

  private static long cursor(long place, long end) {
    return LISTED | (end - place) << Integer.SIZE | Integer.toUnsignedLong((int) place);
  }

  /** Goes through the list of changes, but not those of later looks: the next round has them. */
  private long listed(PageBuilder page, long from) {
    long place = marks.changes() - Integer.toUnsignedLong((int) (marks.changes() - from));
    long end = place + (from >>> Integer.SIZE);
    for (; place < end && page.found.size() < PAGE; place++) {
      int way = marks.way(place);
      if (way < 0) {
        return walk(page, 0); // it was overwritten meanwhile
      }
      page.add(way);
    }
    return place < end ? cursor(place, end) : -1;
  }

  /** Goes through the table. */
  private long walk(PageBuilder page, long from) {
    long end = Math.min(marks.marked(), from + PAGE_WAYS);
    long way = from;
    while (way < end && page.found.size() < PAGE) {
      page.add(way++);
    }
    return way < marks.marked() ? way : -1;
  }

  private @Nullable Server server(TableReader.Names names, int service, int real) {
    if (serversOf != names) {
      serversOf = names;
      servers = new Server[maps.realLimit()];
    }
    Server known = servers[real];
    VirtualServer.Key of = names.service(service);
    boolean removed = isRemoved(real);
    if (known != null && known.service().equals(of) && known.removed() == removed) {
      return known;
    }
    RealKey key = names.real(real);
    if (of == null || key == null) {
      return null;
    }
    Server made = new Server(of, key, reals.method(real), removed);
    servers[real] = made;
    return made;
  }

  private boolean isRemoved(int real) {
    byte flags = maps.reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.FLAGS);
    return (flags & Layout.REAL_REMOVED) != 0;
  }

  @Override
  public synchronized List<Server> removed(long after) {
    return removals.after(after);
  }

  /** Those of older clients lie there, too, whose handshake will hardly be completed any more. */
  @Override
  public List<SharedConnection> halfOpen() {
    return handshakes(Duration.ZERO, HALF_OPEN, PAGE, _ -> true);
  }

  @Override
  public synchronized List<SharedConnection> ownHalfOpen() {
    if (closed) {
      return List.of();
    }
    var page = new PageBuilder(0);
    page.found.addAll(
        handshakes(
            Duration.ZERO,
            HALF_OPEN,
            PAGE,
            entry -> !peerHandshakes.contains(halfOpenKey(entry), entry.seen())));
    for (int way : marks.reopenedWays()) {
      if (page.found.size() < PAGE) {
        page.addHandshake(way);
      }
    }
    return page.found;
  }

  private synchronized List<SharedConnection> handshakes(
      Duration youngest, Duration oldest, int most, Predicate<ConnectionTable.Entry> wanted) {
    if (closed) {
      return List.of();
    }
    List<SharedConnection> found = new ArrayList<>();
    TableReader.Names names = readings.names();
    int now = clock.getAsInt();
    embryonic.walk(entry -> {
      long millis = Math.max(0, now - entry.seen()) * 1000L / jiffiesPerSecond;
      Server server =
          millis < youngest.toMillis() || millis > oldest.toMillis() || entry.state().refused()
              ? null
              : server(names, entry.service(), entry.real());
      // In a flood the programs write no IPv6 client down.
      if (server != null && !entry.client().isAnyLocalAddress() && wanted.test(entry)) {
        byte[] client = entry.client().getAddress();
        found.add(
            new SharedConnection(
                server,
                AddressBytes.high(client),
                AddressBytes.low(client),
                entry.clientPort(),
                entry.state(),
                (int) (millis / 10),
                halfOpenPort(entry, server)));
      }
      return found.size() < most;
    });
    return found;
  }

  private long halfOpenKey(ConnectionTable.Entry entry) {
    return SharedMemory.getLong(maps.embryos, entry.way() * Layout.Conn.SIZE + Layout.Conn.KEY);
  }

  private @Nullable LocalPort halfOpenPort(ConnectionTable.Entry entry, Server server) {
    return server.method() == ForwardingMethod.FULLNAT
        ? ports.of(halfOpenKey(entry), true, entry.way(), server, null)
        : null;
  }

  /** Reads entries, each as it is now. */
  private final class PageBuilder {
    private final List<SharedConnection> found = new ArrayList<>();
    private final int after;
    private final TableReader.Names names = readings.names();
    private final int now = clock.getAsInt();

    PageBuilder(int after) {
      this.after = after;
    }

    void add(long way) {
      long at = way * Layout.Conn.SIZE;
      if (!marks.changedAfter(way, after)) {
        return;
      }
      long key = SharedMemory.getLong(maps.connections, at + Layout.Conn.KEY);
      if (key <= 0) {
        return;
      }
      int meta = SharedMemory.getInt(maps.connections, at + Layout.Conn.META);
      int seen = SharedMemory.getInt(maps.connections, at + Layout.Conn.LAST_SEEN);
      ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
      int real = meta & Layout.REAL_MASK;
      Server server = server(names, (int) (key >>> Layout.SERVICE_SHIFT), real);
      if (server == null || !marks.reports(state) || !marks.isMarked(way, key, meta)) {
        return;
      }
      long postponed = ports.postponed();
      SharedConnection made = connection(at, key, server, real, state, idle(now - seen));
      SharedMemory.keepReadsInOrder();
      if (ports.postponed() != postponed) {
        marks.postpone(way); // the next index has its local port
      } else if (made != null
          && made.detail() instanceof LocalPort port
          && port.numbers().proxied() == Layout.SYNPROXY_WAITING) {
        marks.again(way); // its numbers are not known yet, and its state will not say when
      } else if (made != null
          && SharedMemory.getLong(maps.connections, at + Layout.Conn.KEY) == key) {
        found.add(made);
      }
    }

    /** Adds the entry of this way if it is a recent handshake. */
    void addHandshake(long way) {
      long at = way * Layout.Conn.SIZE;
      long key = SharedMemory.getLong(maps.connections, at + Layout.Conn.KEY);
      int meta = SharedMemory.getInt(maps.connections, at + Layout.Conn.META);
      int idle = idle(now - SharedMemory.getInt(maps.connections, at + Layout.Conn.LAST_SEEN));
      ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
      if (key <= 0 || !ConnectionChanges.isHandshake(state) || idle > HALF_OPEN.toMillis() / 10) {
        return;
      }
      int real = meta & Layout.REAL_MASK;
      Server server = server(names, (int) (key >>> Layout.SERVICE_SHIFT), real);
      long postponed = ports.postponed();
      SharedConnection made =
          server == null ? null : connection(at, key, server, real, state, idle);
      SharedMemory.keepReadsInOrder();
      if (made != null
          && ports.postponed() == postponed
          && SharedMemory.getLong(maps.connections, at + Layout.Conn.KEY) == key) {
        found.add(made);
      }
    }

    private int idle(int jiffies) {
      return (int) (jiffies * 100L / jiffiesPerSecond);
    }

    private @Nullable SharedConnection connection(
        long at, long key, Server server, int real, ConnectionState state, int idle) {
      if (state.template() && table.isOfCalls(key)) {
        return calls
            .of(key, server.service().ipv6() ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4)
            .map(call -> {
              byte[] client = call.client().getAddress();
              return new SharedConnection(
                  server,
                  AddressBytes.high(client),
                  AddressBytes.low(client),
                  0,
                  state,
                  idle,
                  new SharedConnection.Call(call.id()));
            })
            .orElse(null);
      }
      boolean ipv6 = server.service().ipv6();
      long client = ConnectionTable.clientAt(at);
      long high = ipv6 ? Long.reverseBytes(maps.clients6.get(JAVA_LONG, client)) : 0;
      long low =
          ipv6
              ? Long.reverseBytes(maps.clients6.get(JAVA_LONG, client + Long.BYTES))
              : Integer.toUnsignedLong(Integer.reverseBytes((int) key));
      int port = Short.toUnsignedInt(Short.reverseBytes((short) (key >>> Integer.SIZE)));
      boolean asked =
          server.service().mark() != 0 && server.method().translates() && !state.template();
      Destination to = asked ? destinations.of(high, low, ipv6, port, real) : null;
      LocalPort local =
          server.method() == ForwardingMethod.FULLNAT && !state.template()
              ? ports.of(key, false, at / Layout.Conn.SIZE, server, to)
              : null;
      return new SharedConnection(server, high, low, port, state, idle, local == null ? to : local);
    }
  }

  @Override
  public Entered enter(List<SharedConnection> connections) {
    return closed ? new Entered(0, 0, connections.size()) : intake.enter(connections);
  }

  @Override
  public Entered enter(List<SharedConnection> connections, Set<VirtualServer.Key> servedByPeers) {
    if (!closed) {
      markElsewhere(servedByPeers);
    }
    return enter(connections);
  }

  private void markElsewhere(Set<VirtualServer.Key> servedByPeers) {
    synchronized (marking) {
      if (markedWith != readings.names() || !servedByPeers.equals(markedElsewhere)) {
        markedWith = readings.names();
        markServices(Layout.Service.SERVED_BY_PEER, servedByPeers);
      }
      markedElsewhere = servedByPeers; // comparing a set with itself takes no time
    }
  }

  @Override
  public List<SharedConnection> enterRecords(
      List<SharedConnection> handshakes, Set<VirtualServer.Key> servedByPeers) {
    return records.enter(handshakes, () -> markElsewhere(servedByPeers));
  }

  /**
   * Loads the programs that enter connections. Otherwise the first clients' records would wait for
   * the verifier, which takes seconds on a busy machine.
   */
  public void loadPrograms() {
    maps.programs()
        .need(
            maps.hasFullNat()
                ? Set.of(Part.MIGRATION, Part.MIGRATION_PORTS)
                : Set.of(Part.MIGRATION));
  }

  /** While a larger plane takes over, only the owner knows which of the two needs a record. */
  public void leaveRecordsToOwner(boolean on) {
    records.suspend(on || closed);
  }

  /** A closed entry comes to life with its client's next segment, and its time may lie ahead. */
  @Override
  public void keepOrphans(Duration youngest, Duration oldest) {
    int ahead =
        (int) (timeouts.get()[ConnectionState.ESTABLISHED.number()] * 100L / jiffiesPerSecond);
    List<SharedConnection> orphans = new ArrayList<>();
    for (SharedConnection c : handshakes(youngest, oldest, Integer.MAX_VALUE, _ -> true)) {
      if (c.state() == ConnectionState.SYN_RECV || c.state() == ConnectionState.SYNACK) {
        orphans.add(
            new SharedConnection(
                c.server(),
                c.clientHigh(),
                c.clientLow(),
                c.clientPort(),
                ConnectionState.CLOSE,
                c.idle() - ahead,
                c.detail()));
      }
    }
    Entered _ = enter(orphans);
  }
}
