package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCalls;
import dev.sluice.plane.xdp.maps.ChangeFlags;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One of the two connection tables, in memory shared with the programs. Changes follow the protocol
 * of datapath/conn/table.h.
 */
public final class ConnectionTable {
  private static final InetAddress NOBODY = InetAddress.ofLiteral("0.0.0.0");
  private static final InetAddress NOBODY6 = InetAddress.ofLiteral("::");

  private final MemorySegment table;
  private final MemorySegment clients;
  private final MemorySegment loads;
  private final MemorySegment services;
  private final MemorySegment config;
  private final SipCalls calls;
  private final ChangeFlags changes;

  /** Ways that were locked at the last sweep: what a killed process was about to delete. */
  private Map<Long, Long> lockedBefore = Map.of();

  private final ServerCounts counts;
  private final HandshakeRetries retries = new HandshakeRetries();
  private final boolean halfOpen;

  /** The ways of the templates that the running sweep has found due. */
  private final BitSet dueTemplates = new BitSet();

  private volatile long entries;
  private int quietJiffies;

  /**
   * @param clients a second table: the addresses of IPv6 clients
   */
  public ConnectionTable(MemorySegment table, MemorySegment clients, PlaneMaps maps) {
    this.table = table;
    this.clients = clients;
    this.config = maps.config;
    this.calls = new SipCalls(maps.map(Layout.CALLS_MAP));
    this.loads = maps.loads;
    this.changes = maps.changes;
    this.services = maps.services;
    this.counts = new ServerCounts(maps.realLimit());
    this.halfOpen = table.equals(maps.embryos);
  }

  /** How long an entry of this state lives without a packet, in jiffies. */
  public int timeout(long key, int state, int[] timeouts) {
    long service = service(key);
    if (ConnectionState.of(state).template()) {
      return services.get(JAVA_INT, service + Layout.Service.PERSISTENCE);
    }
    int flags = services.get(JAVA_INT, service + Layout.Service.FLAGS);
    return (flags & Layout.SERVICE_CUSTOM_TIMEOUTS) == 0
        ? timeouts[state]
        : ownTime(service, state, timeouts[state]);
  }

  private int ownTime(long service, int state, int planes) {
    int place =
        switch (ConnectionState.of(state)) {
          case ESTABLISHED, ESTABLISHED_NEW -> 0;
          case FIN_WAIT -> 1;
          case UDP, UDP_NEW -> 2;
          default -> -1;
        };
    int own = place < 0 ? 0 : services.get(JAVA_INT, service + Layout.Service.TIMEOUT + place * 4L);
    return own == 0 ? planes : own;
  }

  private static long service(long key) {
    return (key >>> Layout.SERVICE_SHIFT & (Layout.MAX_SERVICES - 1)) * Layout.Service.SIZE;
  }

  /**
   * An entry.
   *
   * @param way its place in the table
   * @param call the SIP call of a template, where clients are distinguished by calls; else null
   */
  public record Entry(
      InetAddress client,
      int clientPort,
      int service,
      int real,
      ConnectionState state,
      int seen,
      long way,
      @Nullable String call) {}

  /** Receives entries; false: enough. */
  public interface Visitor {
    boolean visit(Entry entry);
  }

  private boolean ipv6(long key) {
    return services.get(JAVA_BYTE, service(key) + Layout.Service.FAMILY) == Layout.FAMILY_IPV6;
  }

  /** Where the table of IPv6 clients has the address for the entry at this offset. */
  public static long clientAt(long at) {
    return at / Layout.Conn.SIZE * Layout.Address.SIZE;
  }

  /** {@code ::} for one whom the programs did not write down: half open, in a flood. */
  private InetAddress client(long at, long key, ConnectionState state) {
    if (!ipv6(key)) {
      return AddressBytes.ofInt((int) key);
    }
    InetAddress client = AddressBytes.read(clients, clientAt(at), Layout.FAMILY_IPV6);
    return state.template()
            || AddressBytes.clientHash(client.getAddress(), AddressBytes.Secrets.of(config))
                == (int) key
        ? client
        : NOBODY6;
  }

  /** The client's part of the key that the entry's template has. */
  private int templateClient(long at, long key, AddressBytes.Secrets secrets) {
    if (ipv6(key)) {
      int bits = services.get(JAVA_BYTE, service(key) + Layout.Service.CLIENT_PREFIX) & 0xff;
      return AddressBytes.clientHash(
          clients.get(JAVA_LONG, clientAt(at)) & prefixMask(bits),
          clients.get(JAVA_LONG, clientAt(at) + Long.BYTES) & prefixMask(bits - Long.SIZE),
          secrets);
    }
    return (int) key & services.get(JAVA_INT, service(key) + Layout.Service.CLIENT_MASK);
  }

  /** The first bits of eight bytes of an address, as they lie in memory. */
  private static long prefixMask(int bits) {
    return bits <= 0 ? 0 : Long.reverseBytes(-1L << Math.max(0, Long.SIZE - bits));
  }

  /**
   * The length of the table's beginning that holds all entries ({@code datapath/conn/conn_sets.h}).
   */
  public long bytesInUse() {
    if (halfOpen || SharedMemory.getLong(config, Layout.Config.OVERFLOW) != 0) {
      return table.byteSize();
    }
    long lastSets = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    return (Math.max(lastSets >>> 32, lastSets & 0xffff_ffffL) + 1) * Layout.ConnSet.SIZE;
  }

  /** Every entry, as it is when the walk comes by. */
  public void walk(Visitor visitor) {
    long _ = walk(0, table.byteSize(), visitor);
  }

  /** The size of the table without the clients' addresses. */
  public long bytes() {
    return table.byteSize();
  }

  /**
   * The entries from one place to another.
   *
   * @return the place behind the last one that was looked at
   */
  public long walk(long from, long to, Visitor visitor) {
    long end = Math.min(to, table.byteSize());
    long at = from;
    while (at < end) {
      long place = at;
      at += Layout.Conn.SIZE;
      long key = table.get(JAVA_LONG, place + Layout.Conn.KEY);
      if (key <= 0) {
        continue;
      }
      SharedMemory.keepReadsInOrder();
      int meta = SharedMemory.getInt(table, place + Layout.Conn.META);
      int seen = SharedMemory.getInt(table, place + Layout.Conn.LAST_SEEN);
      if (SharedMemory.getLong(table, place + Layout.Conn.KEY) == key
          && !visitor.visit(entry(place, key, meta, seen))) {
        break;
      }
    }
    return at;
  }

  private Entry entry(long at, long key, int meta, int seen) {
    int service = (int) (key >>> Layout.SERVICE_SHIFT);
    int real = meta & Layout.REAL_MASK;
    ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
    if (state.template() && isOfCalls(key)) {
      Optional<SipCalls.Call> call = call(key);
      return new Entry(
          call.map(SipCalls.Call::client).orElse(ipv6(key) ? NOBODY6 : NOBODY),
          0,
          service,
          real,
          state,
          seen,
          at / Layout.Conn.SIZE,
          call.map(SipCalls.Call::id).orElse(""));
    }
    int port = ServiceIndex.port((int) (key >>> 32) & 0xffff);
    long way = at / Layout.Conn.SIZE;
    return new Entry(client(at, key, state), port, service, real, state, seen, way, null);
  }

  /** Whether the entry's service tells its clients apart by calls. */
  public boolean isOfCalls(long key) {
    int flags = services.get(JAVA_INT, service(key) + Layout.Service.FLAGS);
    return (flags & Layout.SERVICE_SIP) != 0;
  }

  private Optional<SipCalls.Call> call(long template) {
    return calls.of(template, ipv6(template) ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4);
  }

  /**
   * The times of a sweep, in jiffies.
   *
   * @param timeouts by state
   * @param ahead templates that expire within this time are prolonged now, as the next sweep may be
   *     too late
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  public record Times(int now, int[] timeouts, int second, int ahead) {}

  /**
   * Deletes expired entries, and counts the others.
   *
   * @param bytes how much of the table to look at
   * @param stays called for each entry that stays
   */
  public void sweep(long bytes, Times times, ConnectionFilter.Marker stays) {
    long found = 0;
    Map<Long, Long> locked = new HashMap<>();
    counts.beginSweep();
    retries.beginSweep(times.second);
    dueTemplates.clear();
    quietJiffies = Integer.MAX_VALUE;
    for (long at = nextEntry(0, bytes); at < bytes; at = nextEntry(at + Layout.Conn.SIZE, bytes)) {
      long key = table.get(JAVA_LONG, at + Layout.Conn.KEY);
      SharedMemory.keepReadsInOrder(); // a new connection with an old one's time would be deleted
      if (key == 0 || (key > 0 && expire(at, key, times))) {
        continue;
      }
      found++;
      stays.mark(key, at / Layout.ConnSet.SIZE);
      if (key < 0 && !unlock(at, key)) {
        locked.put(at, key);
      }
    }
    lockedBefore = locked;
    while (!dueTemplates.isEmpty()) {
      found -= endTemplates(bytes, times);
    }
    entries = found;
  }

  /** The first place from {@code from} on that is not free, or {@code end}. */
  private long nextEntry(long from, long end) {
    long at = from;
    while (at < end && table.get(JAVA_LONG, at + Layout.Conn.KEY) == 0) {
      at += Layout.Conn.SIZE;
    }
    return at;
  }

  /** Deletes or counts an entry; returns whether it is gone. */
  private boolean expire(long at, long key, Times times) {
    int meta = SharedMemory.getInt(table, at + Layout.Conn.META);
    int seen = table.get(JAVA_INT, at + Layout.Conn.LAST_SEEN);
    ConnectionState state = stateOf(meta);
    ServerCounts.Counter counter = counts.counter(meta & Layout.REAL_MASK);
    // A packet of this very moment may be newer than our clock: its age is negative.
    int age = times.now - seen;
    int timeout = timeout(key, state.number(), times.timeouts);
    // A closing connection can get a shorter timeout without a change in its server's counts.
    boolean steady =
        state.active()
            || state.template()
            || state == ConnectionState.UDP
            || state == ConnectionState.UDP_NEW;
    quietJiffies = Math.clamp(steady ? (long) timeout - times.ahead - age : 0, 0, quietJiffies);
    if (state.template()) {
      if (age > timeout - times.ahead) {
        dueTemplates.set((int) (at / Layout.Conn.SIZE));
      }
    } else if (age > timeout && deleteUnlessRenewed(at, key, seen)) {
      counter.expired(state);
      return true;
    }
    counter.add(state, 1);
    if (halfOpen && state.begins()) {
      counter.retries += !state.refused() && retries.isRetried(key, seen) ? 1 : 0;
      // A client repeats its SYN after a second, which must not hide that it has waited in vain.
      counter.pending += !state.refused() && age < times.second * 3 / 4 ? 1 : 0;
      if (counter.waiting == null) {
        counter.waiting = client(at, key, state);
      }
    }
    return false;
  }

  static ConnectionState stateOf(int meta) {
    return ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
  }

  private boolean isTemplate(long at) {
    return stateOf(SharedMemory.getInt(table, at + Layout.Conn.META)).template();
  }

  /** For how long after the last sweep none of its entries can become due. */
  public int quietJiffies() {
    return quietJiffies;
  }

  /** What sweeps have found of each server. */
  public ServerCounts counts() {
    return counts;
  }

  /** Until the first sweep, reports the entries of the table that this one replaces. */
  public void countLike(ConnectionTable before) {
    entries = before.entries;
  }

  /** How many the last sweep left, templates and locked ones included. */
  public long entries() {
    return entries;
  }

  void entries(long counted) {
    entries = counted;
  }

  /**
   * Whether two entries may have the same key: those of IPv6 clients with the same hash. Yes also
   * when there are far more than at the last sweep.
   */
  boolean hasCollisions() {
    int passes = (int) (2 * entries / KeySet.BATCH) + 1;
    return IntStream.range(0, passes).anyMatch(pass -> hasCollisions(pass, passes));
  }

  private boolean hasCollisions(int pass, int passes) {
    int room = (int) Math.min(2 * entries, KeySet.BATCH);
    long bytes = bytesInUse();
    try (KeySet keys = new KeySet(room)) {
      for (long at = 0; at < bytes; at += Layout.Conn.SIZE) {
        long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
        if (key > 0
            && ipv6(key)
            && Math.floorMod(Long.hashCode(key), passes) == pass
            && (room-- == 0 || !keys.add(key))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * A template whose time has come stays a minute longer while its client has connections, as
   * IPVS's does. Of a call: while its client has any, as entries do not say of which call they are.
   *
   * @return how many of the next batch of due templates were deleted
   */
  private int endTemplates(long bytes, Times times) {
    int batch = Math.min(dueTemplates.cardinality(), KeySet.BATCH);
    try (KeySet connected = new KeySet(batch)) {
      dueTemplates.stream()
          .limit(batch)
          .forEach(way -> {
            long key = SharedMemory.getLong(table, (long) way * Layout.Conn.SIZE + Layout.Conn.KEY);
            boolean _ = key > 0 && connected.add(clientOfTemplate(key));
          });
      markConnected(connected, bytes);
      int deleted = 0;
      int way = -1;
      for (int i = 0; i < batch; i++) {
        way = dueTemplates.nextSetBit(way + 1);
        deleted += endTemplate((long) way * Layout.Conn.SIZE, connected, times) ? 1 : 0;
      }
      dueTemplates.clear(0, way + 1);
      return deleted;
    }
  }

  private void markConnected(KeySet templates, long bytes) {
    AddressBytes.Secrets secrets = AddressBytes.Secrets.of(config);
    for (long at = nextEntry(0, bytes); at < bytes; at = nextEntry(at + Layout.Conn.SIZE, bytes)) {
      long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
      if (key > 0 && !isTemplate(at)) {
        templates.mark(clientOfConnection(at, key, secrets));
      }
    }
  }

  boolean isPersistent(long key) {
    return services.get(JAVA_INT, service(key) + Layout.Service.PERSISTENCE) != 0;
  }

  /** A connection's client and service: the same as {@link #clientOfTemplate} of its template. */
  long clientOfConnection(long at, long key, AddressBytes.Secrets secrets) {
    long client = Integer.toUnsignedLong(templateClient(at, key, secrets));
    return client | key >>> Layout.SERVICE_SHIFT << Layout.SERVICE_SHIFT;
  }

  long clientOfTemplate(long key) {
    return isOfCalls(key) ? plainTemplate(key) : key;
  }

  /** Reads the entry again: its client may have come back since the sweep passed it. */
  private boolean endTemplate(long at, KeySet connected, Times times) {
    long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
    int seen = SharedMemory.getInt(table, at + Layout.Conn.LAST_SEEN);
    int age = times.now - seen;
    int period = services.get(JAVA_INT, service(key) + Layout.Service.PERSISTENCE);
    if (key <= 0 || !isTemplate(at) || age <= period - times.ahead) {
      return false;
    }
    if (connected.isMarked(clientOfTemplate(key))) {
      prolong(at, seen, times.now - Math.min(age, period) + 60 * times.second);
      return false;
    }
    return age > period && deleteUnlessRenewed(at, key, seen);
  }

  void prolong(long at, int seen, int next) {
    if (SharedMemory.swapInt(table, at + Layout.Conn.LAST_SEEN, seen, next)) {
      changes.note(at / Layout.Conn.SIZE);
    }
  }

  /**
   * The key that the template would have if clients were distinguished by address; 0: not known.
   */
  private long plainTemplate(long template) {
    return call(template)
        .map(call -> {
          int client =
              ipv6(template)
                  ? AddressBytes.clientHash(
                      call.client().getAddress(), AddressBytes.Secrets.of(config))
                  : ServiceIndex.address(call.client());
          return Integer.toUnsignedLong(client)
              | template >>> Layout.SERVICE_SHIFT << Layout.SERVICE_SHIFT;
        })
        .orElse(0L);
  }

  /**
   * The defence drop_entry: looks at one in 32 sets, and deletes what is half open, what has been
   * idle for a minute after a single sign of life, and templates whose client never had an
   * established connection (docs/development/ipvs.md#defences).
   *
   * @return how many were deleted
   */
  public int thin(int now, int minute) {
    int deleted = 0;
    long sets = bytesInUse() / Layout.ConnSet.SIZE;
    ThreadLocalRandom random = ThreadLocalRandom.current();
    for (long i = 0; i < Math.max(1, sets / 32); i++) {
      long set = random.nextLong(sets) * Layout.ConnSet.SIZE;
      for (int way = 0; way < Layout.WAYS; way++) {
        long at = set + (long) way * Layout.Conn.SIZE;
        long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
        int meta = SharedMemory.getInt(table, at + Layout.Conn.META);
        int idle = now - table.get(JAVA_INT, at + Layout.Conn.LAST_SEEN);
        boolean goes =
            switch (ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK)) {
              case SYN_RECV, SYNACK, TEMPLATE, SCTP_INIT1, SCTP_INIT -> true;
              case ESTABLISHED_NEW, SCTP_ESTABLISHED_NEW, UDP_NEW -> idle > minute;
              default -> false;
            };
        deleted += key > 0 && goes && delete(at, key) ? 1 : 0;
      }
    }
    return deleted;
  }

  /** Frees a way whose holder died: a living one holds it for nanoseconds, not for two sweeps. */
  private boolean unlock(long at, long key) {
    Long before = lockedBefore.get(at);
    if (before == null || before != key) {
      return false;
    }
    if (SharedMemory.getLong(table, at + Layout.Conn.KEY) == key) {
      release(at);
    }
    return true;
  }

  /** Deletes an entry, unless its way belongs to another server by now. */
  boolean delete(Entry entry) {
    long at = entry.way() * Layout.Conn.SIZE;
    long key = SharedMemory.getLong(table, at + Layout.Conn.KEY);
    int real = SharedMemory.getInt(table, at + Layout.Conn.META) & Layout.REAL_MASK;
    return key > 0 && real == entry.real() && delete(at, key);
  }

  private boolean delete(long at, long key) {
    if (!SharedMemory.swapLong(table, at + Layout.Conn.KEY, key, key | Layout.KEY_LOCK)) {
      return false;
    }
    release(at);
    return true;
  }

  /** A packet or a peer may have renewed the entry while this thread was preempted. */
  boolean deleteUnlessRenewed(long at, long key, int seen) {
    if (!SharedMemory.swapLong(table, at + Layout.Conn.KEY, key, key | Layout.KEY_LOCK)) {
      return false;
    }
    if (SharedMemory.getInt(table, at + Layout.Conn.LAST_SEEN) != seen) {
      SharedMemory.putLong(table, at + Layout.Conn.KEY, key);
      return false;
    }
    release(at);
    return true;
  }

  private void release(long at) {
    int generation = SharedMemory.getInt(table, at + Layout.Conn.META) & Layout.GENERATION_MASK;
    int meta =
        SharedMemory.exchangeInt(
            table, at + Layout.Conn.META, generation + (1 << Layout.GENERATION_SHIFT));
    ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
    if ((meta & Layout.REAL_MASK) != 0 && !state.template()) {
      long load = (long) (meta & Layout.REAL_MASK) * Layout.RealLoad.SIZE;
      SharedMemory.addLong(
          loads, load + (state.active() ? Layout.RealLoad.ACTIVE : Layout.RealLoad.INACTIVE), -1);
      relieve(load);
    }
    SharedMemory.putLong(table, at + Layout.Conn.KEY, 0);
  }

  /** Overloaded no longer when there are fewer connections than the lower threshold. */
  private void relieve(long load) {
    if (SharedMemory.getInt(loads, load + Layout.RealLoad.OVERLOADED) == 0) {
      return;
    }
    long connections =
        SharedMemory.getLong(loads, load + Layout.RealLoad.ACTIVE)
            + SharedMemory.getLong(loads, load + Layout.RealLoad.INACTIVE);
    if (connections
        < Integer.toUnsignedLong(
            SharedMemory.getInt(loads, load + Layout.RealLoad.LOWER_THRESHOLD))) {
      SharedMemory.putInt(loads, load + Layout.RealLoad.OVERLOADED, 0);
    }
  }
}
