package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.SipCallTable;
import dev.sluice.plane.xdp.maps.ConnectionDirtyBits;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads, expires and deletes the entries of a connection table, in memory that is shared with the
 * BPF programs. A plane has two such tables: the main table, and one for half-open connections.
 *
 * <p>The table is set-associative: a hash selects a <em>set</em>, which has four slots called
 * <em>ways</em>. An entry has three fields. The key has the client's address (for IPv6, a hash of
 * it), its port and the service's index; it is 0 in a free way, and negative while the way is
 * locked. The meta word has the real server's index, the state and a generation. The third field is
 * the time of the last packet, in jiffies (kernel clock ticks). A <em>template</em> is an entry
 * that binds a client of a persistent service to a server, as in IPVS.
 *
 * <p>The BPF programs change entries concurrently, so all changes follow the protocol of {@code
 * datapath/conn/table.h}: lock the key by compare-and-set, exchange the meta word, adjust the
 * server's connection counters, and clear the key.
 *
 * <p>{@link #sweep} and the other methods that delete entries run on the sweep thread. {@link
 * #walk} may be called from any thread.
 */
public final class ConnectionTable {
  private static final InetAddress UNKNOWN_CLIENT = InetAddress.ofLiteral("0.0.0.0");
  private static final InetAddress UNKNOWN_CLIENT6 = InetAddress.ofLiteral("::");

  private final MemorySegment table;
  private final MemorySegment ipv6Clients;
  private final MemorySegment loads;
  private final MemorySegment services;
  private final MemorySegment config;
  private final SipCallTable sipCalls;
  private final ConnectionDirtyBits changeFlags;

  /**
   * The keys of the ways that were locked at the last sweep, by offset. A process that is killed
   * while it deletes an entry leaves such a lock behind.
   */
  private Map<Long, Long> lockedAtLastSweep = Map.of();

  private final PerServerConnectionCounts counts;
  private final SynRetryDetector retryDetector = new SynRetryDetector();
  private final boolean halfOpen;

  /** The ways of the templates that the current sweep has found expired, or about to expire. */
  private final BitSet expiringTemplates = new BitSet();

  private volatile long entries;
  private int quietJiffies;
  private ObjIntConsumer<Entry> onEstablishedExpired = (_, _) -> {};

  /**
   * Wraps the mapped memory of a table.
   *
   * @param ipv6Clients a parallel table that has the full address of each entry's IPv6 client
   */
  public ConnectionTable(MemorySegment table, MemorySegment ipv6Clients, PlaneMaps maps) {
    this.table = table;
    this.ipv6Clients = ipv6Clients;
    this.config = maps.config;
    this.sipCalls = new SipCallTable(maps.map(Layout.CALLS_MAP));
    this.loads = maps.loads;
    this.changeFlags = maps.changeFlags;
    this.services = maps.services;
    this.counts = new PerServerConnectionCounts(maps.realLimit());
    this.halfOpen = table.equals(maps.halfOpenConnections);
  }

  /**
   * Sets the receiver of each established TCP connection that a sweep deletes, and of its timeout
   * in seconds.
   */
  void onEstablishedExpired(ObjIntConsumer<Entry> receiver) {
    onEstablishedExpired = receiver;
  }

  /**
   * Returns how long an entry with this key and state lives without a packet, in jiffies. A
   * service's own timeouts take precedence over the given ones.
   */
  public int timeout(long key, int state, int[] timeouts) {
    long serviceOffset = serviceOffset(key);
    if (ConnectionState.of(state).isTemplate()) {
      return services.get(JAVA_INT, serviceOffset + Layout.Service.PERSISTENCE);
    }
    int flags = services.get(JAVA_INT, serviceOffset + Layout.Service.FLAGS);
    return (flags & Layout.SERVICE_CUSTOM_TIMEOUTS) == 0
        ? timeouts[state]
        : serviceTimeout(serviceOffset, state, timeouts[state]);
  }

  private int serviceTimeout(long serviceOffset, int state, int defaultTimeout) {
    // A service's record has three timeouts: tcp, tcpfin and udp. -1 marks a state to which none of
    // them applies, and a timeout of 0 is not configured.
    int timeoutIndex =
        switch (ConnectionState.of(state)) {
          case ESTABLISHED, ESTABLISHED_NEW -> 0;
          case FIN_WAIT -> 1;
          case UDP, UDP_NEW -> 2;
          default -> -1;
        };
    int configured =
        timeoutIndex < 0
            ? 0
            : services.get(JAVA_INT, serviceOffset + Layout.Service.TIMEOUT + timeoutIndex * 4L);
    return configured == 0 ? defaultTimeout : configured;
  }

  private static long serviceOffset(long key) {
    return (key >>> Layout.SERVICE_SHIFT & (Layout.MAX_SERVICES - 1)) * Layout.Service.SIZE;
  }

  /**
   * A snapshot of one connection entry or template.
   *
   * @param service the index of the service
   * @param real the index of the real server
   * @param lastSeen the time of the last packet, in jiffies
   * @param way the index of the entry in the table
   * @param callId the SIP Call-ID, for a template of a service that groups packets by Call-ID;
   *     otherwise null
   */
  public record Entry(
      InetAddress client,
      int clientPort,
      int service,
      int real,
      ConnectionState state,
      int lastSeen,
      long way,
      @Nullable String callId) {}

  /** Receives the entries of a walk, and returns false to stop it. */
  public interface Visitor {
    boolean visit(Entry entry);
  }

  private boolean isIpv6(long key) {
    return services.get(JAVA_BYTE, serviceOffset(key) + Layout.Service.FAMILY)
        == Layout.FAMILY_IPV6;
  }

  /**
   * Returns the offset, in the table of IPv6 clients, of the address that belongs to the entry at
   * this offset.
   */
  public static long clientOffset(long offset) {
    return offset / Layout.Conn.SIZE * Layout.Address.SIZE;
  }

  /**
   * Returns the address of an entry's client. Returns {@code ::} for an IPv6 client whose address
   * the BPF programs did not store, which happens to half-open connections during a SYN flood.
   */
  private InetAddress readClient(long offset, long key, ConnectionState state) {
    if (!isIpv6(key)) {
      return AddressBytes.ofInt((int) key);
    }
    InetAddress client = AddressBytes.read(ipv6Clients, clientOffset(offset), Layout.FAMILY_IPV6);
    return state.isTemplate()
            || AddressBytes.clientHash(client.getAddress(), AddressBytes.Secrets.of(config))
                == (int) key
        ? client
        : UNKNOWN_CLIENT6;
  }

  /**
   * Returns the client part of the key of a connection's template: the client's address cut to the
   * service's persistence prefix, and hashed for IPv6.
   */
  private int templateClientKey(long offset, long key, AddressBytes.Secrets secrets) {
    if (isIpv6(key)) {
      int bits = services.get(JAVA_BYTE, serviceOffset(key) + Layout.Service.CLIENT_PREFIX) & 0xff;
      return AddressBytes.clientHash(
          ipv6Clients.get(JAVA_LONG, clientOffset(offset)) & prefixMask(bits),
          ipv6Clients.get(JAVA_LONG, clientOffset(offset) + Long.BYTES)
              & prefixMask(bits - Long.SIZE),
          secrets);
    }
    return (int) key & services.get(JAVA_INT, serviceOffset(key) + Layout.Service.CLIENT_MASK);
  }

  /**
   * Returns a mask for the first {@code bits} bits of eight address bytes that are read as a
   * little-endian number.
   */
  private static long prefixMask(int bits) {
    return bits <= 0 ? 0 : Long.reverseBytes(-1L << Math.max(0, Long.SIZE - bits));
  }

  /**
   * Returns the length of the table's initial part that contains all entries. The main table uses
   * only as many sets as it needs ({@code datapath/conn/conn_sets.h}).
   */
  public long bytesInUse() {
    if (halfOpen || SharedMemory.getLong(config, Layout.Config.OVERFLOW) != 0) {
      return table.byteSize();
    }
    // The lower half is the number of sets in use minus one. During a resize, the upper half is the
    // former number minus one, and the larger of the two applies.
    long setMasks = SharedMemory.getLong(config, Layout.Config.SETS_IN_USE);
    return (Math.max(setMasks >>> 32, setMasks & 0xffff_ffffL) + 1) * Layout.ConnSet.SIZE;
  }

  /**
   * Visits every entry. The walk is not a snapshot: each entry is reported as it is when the walk
   * reaches it.
   */
  public void walk(Visitor visitor) {
    long _ = walk(0, table.byteSize(), visitor);
  }

  /** Returns the size of the table in bytes, without the table of IPv6 clients. */
  public long bytes() {
    return table.byteSize();
  }

  /**
   * Visits the entries between two byte offsets, until the visitor returns false.
   *
   * @return the offset behind the last way that was read
   */
  public long walk(long from, long to, Visitor visitor) {
    long end = Math.min(to, table.byteSize());
    long offset = from;
    while (offset < end) {
      long entryOffset = offset;
      offset += Layout.Conn.SIZE;
      long key = table.get(JAVA_LONG, entryOffset + Layout.Conn.KEY);
      if (key <= 0) {
        continue;
      }
      SharedMemory.loadLoadFence();
      int meta = SharedMemory.getInt(table, entryOffset + Layout.Conn.META);
      int lastSeen = SharedMemory.getInt(table, entryOffset + Layout.Conn.LAST_SEEN);
      // Read the key again: if it has changed, the other fields may belong to another connection.
      if (SharedMemory.getLong(table, entryOffset + Layout.Conn.KEY) == key
          && !visitor.visit(readEntry(entryOffset, key, meta, lastSeen))) {
        break;
      }
    }
    return offset;
  }

  private Entry readEntry(long offset, long key, int meta, int lastSeen) {
    int service = (int) (key >>> Layout.SERVICE_SHIFT);
    int real = meta & Layout.REAL_MASK;
    ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
    if (state.isTemplate() && isSipService(key)) {
      Optional<SipCallTable.Call> call = findSipCall(key);
      return new Entry(
          call.map(SipCallTable.Call::client)
              .orElse(isIpv6(key) ? UNKNOWN_CLIENT6 : UNKNOWN_CLIENT),
          0,
          service,
          real,
          state,
          lastSeen,
          offset / Layout.Conn.SIZE,
          call.map(SipCallTable.Call::id).orElse(""));
    }
    int port = EndpointHashTable.swapPortBytes((int) (key >>> 32) & 0xffff);
    long way = offset / Layout.Conn.SIZE;
    return new Entry(
        readClient(offset, key, state), port, service, real, state, lastSeen, way, null);
  }

  /** Returns whether the service of the entry with this key groups packets by SIP Call-ID. */
  public boolean isSipService(long key) {
    int flags = services.get(JAVA_INT, serviceOffset(key) + Layout.Service.FLAGS);
    return (flags & Layout.SERVICE_SIP) != 0;
  }

  private Optional<SipCallTable.Call> findSipCall(long template) {
    return sipCalls.find(template, isIpv6(template) ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4);
  }

  /**
   * The clock and the timeouts for one sweep. All values are in jiffies.
   *
   * @param timeouts the timeouts of entries, indexed by state number
   * @param marginJiffies templates that expire within this time are extended now if their clients
   *     have connections, because the next sweep may be too late
   */
  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  public record SweepTimes(int now, int[] timeouts, int jiffiesPerSecond, int marginJiffies) {}

  /**
   * Deletes the expired entries, and counts the remaining ones for each real server.
   *
   * @param bytes the length of the table's initial part that is scanned
   * @param onSurvivor called for each entry that stays in the table
   */
  public void sweep(long bytes, SweepTimes times, ConnectionBloomFilter.Marker onSurvivor) {
    long remaining = 0;
    Map<Long, Long> locked = new HashMap<>();
    counts.beginSweep();
    retryDetector.beginSweep(times.jiffiesPerSecond);
    expiringTemplates.clear();
    quietJiffies = Integer.MAX_VALUE;
    for (long offset = nextEntry(0, bytes);
        offset < bytes;
        offset = nextEntry(offset + Layout.Conn.SIZE, bytes)) {
      long key = table.get(JAVA_LONG, offset + Layout.Conn.KEY);
      // Read the time only after the key. Otherwise a new connection could be deleted because of
      // the time of the way's previous entry.
      SharedMemory.loadLoadFence();
      if (key == 0 || (key > 0 && expireOrCount(offset, key, times))) {
        continue;
      }
      remaining++;
      onSurvivor.mark(key, offset / Layout.ConnSet.SIZE);
      if (key < 0 && !releaseIfStuck(offset, key)) {
        locked.put(offset, key);
      }
    }
    lockedAtLastSweep = locked;
    while (!expiringTemplates.isEmpty()) {
      remaining -= expireTemplateBatch(bytes, times);
    }
    entries = remaining;
  }

  /**
   * Returns the offset of the first occupied way at or after {@code from}, or {@code end} if there
   * is none.
   */
  private long nextEntry(long from, long end) {
    long offset = from;
    while (offset < end && table.get(JAVA_LONG, offset + Layout.Conn.KEY) == 0) {
      offset += Layout.Conn.SIZE;
    }
    return offset;
  }

  /**
   * Deletes an entry if it has expired, and otherwise counts it for its server. Returns whether it
   * was deleted. An expired template is only noted here, for {@link #expireTemplateBatch}.
   */
  private boolean expireOrCount(long offset, long key, SweepTimes times) {
    int meta = SharedMemory.getInt(table, offset + Layout.Conn.META);
    int lastSeen = table.get(JAVA_INT, offset + Layout.Conn.LAST_SEEN);
    ConnectionState state = stateOf(meta);
    PerServerConnectionCounts.Counter counter = counts.counter(meta & Layout.REAL_MASK);
    // The age is negative if a packet has arrived since the sweep read the clock.
    int age = times.now - lastSeen;
    int timeout = timeout(key, state.number(), times.timeouts);
    // A closing connection can get a shorter timeout without any change in its server's counters.
    // Only entries in a steady state therefore allow sweeps to be skipped.
    boolean steady =
        state.active()
            || state.isTemplate()
            || state == ConnectionState.UDP
            || state == ConnectionState.UDP_NEW;
    quietJiffies =
        Math.clamp(steady ? (long) timeout - times.marginJiffies - age : 0, 0, quietJiffies);
    if (state.isTemplate()) {
      if (age > timeout - times.marginJiffies) {
        expiringTemplates.set((int) (offset / Layout.Conn.SIZE));
      }
    } else if (age > timeout) {
      boolean established =
          state == ConnectionState.ESTABLISHED || state == ConnectionState.ESTABLISHED_NEW;
      // Read the entry first, because a new connection may take its way once it is deleted.
      Entry idle = established && !halfOpen ? readEntry(offset, key, meta, lastSeen) : null;
      if (deleteUnlessRenewed(offset, key, lastSeen)) {
        counter.onExpired(state);
        if (idle != null) {
          onEstablishedExpired.accept(idle, timeout / times.jiffiesPerSecond);
        }
        return true;
      }
    }
    counter.add(state, 1);
    // An embryonic connection is one whose handshake has not completed.
    if (halfOpen && state.isEmbryonic()) {
      counter.retries += !state.isRefused() && retryDetector.isRetried(key, lastSeen) ? 1 : 0;
      // A client retransmits its SYN after one second. A handshake counts as pending for less than
      // that, so that retransmissions cannot keep hiding that the client gets no reply.
      counter.pending += !state.isRefused() && age < times.jiffiesPerSecond * 3 / 4 ? 1 : 0;
      if (counter.waitingClient == null) {
        counter.waitingClient = readClient(offset, key, state);
      }
    }
    return false;
  }

  static ConnectionState stateOf(int meta) {
    return ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
  }

  private boolean isTemplate(long offset) {
    return stateOf(SharedMemory.getInt(table, offset + Layout.Conn.META)).isTemplate();
  }

  /**
   * Returns for how many jiffies after the last sweep none of the entries that it found can expire.
   */
  public int quietJiffies() {
    return quietJiffies;
  }

  /** Returns the counts that the sweeps have collected for each real server. */
  public PerServerConnectionCounts counts() {
    return counts;
  }

  /**
   * Reports the entry count of the table that this table replaces, until the first sweep has run.
   */
  public void copyEntryCountFrom(ConnectionTable previous) {
    entries = previous.entries;
  }

  /**
   * Returns the number of entries that the last sweep left, including templates and locked entries.
   */
  public long entries() {
    return entries;
  }

  void entries(long counted) {
    entries = counted;
  }

  /**
   * Returns whether two entries may have the same key, which happens to IPv6 clients whose
   * addresses have the same hash. Also returns true if the table has far more entries than at the
   * last sweep, so that the search cannot be completed.
   */
  boolean hasCollisions() {
    int passes = (int) (2 * entries / OffHeapLongSet.MAX_BATCH_KEYS) + 1;
    return IntStream.range(0, passes).anyMatch(pass -> hasCollisions(pass, passes));
  }

  private boolean hasCollisions(int pass, int passes) {
    int capacity = (int) Math.min(2 * entries, OffHeapLongSet.MAX_BATCH_KEYS);
    long bytes = bytesInUse();
    try (OffHeapLongSet keys = new OffHeapLongSet(capacity)) {
      for (long offset = 0; offset < bytes; offset += Layout.Conn.SIZE) {
        long key = SharedMemory.getLong(table, offset + Layout.Conn.KEY);
        if (key > 0
            && isIpv6(key)
            && Math.floorMod(Long.hashCode(key), passes) == pass
            && (capacity-- == 0 || !keys.add(key))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Deletes or extends the next batch of expiring templates. As in IPVS, a template stays for
   * another minute while its client has connections. A SIP template stays while its client has any
   * connection, because connection entries do not record their Call-ID.
   *
   * @return the number of templates that were deleted
   */
  private int expireTemplateBatch(long bytes, SweepTimes times) {
    int batch = Math.min(expiringTemplates.cardinality(), OffHeapLongSet.MAX_BATCH_KEYS);
    try (OffHeapLongSet connected = new OffHeapLongSet(batch)) {
      expiringTemplates.stream()
          .limit(batch)
          .forEach(way -> {
            long key = SharedMemory.getLong(table, (long) way * Layout.Conn.SIZE + Layout.Conn.KEY);
            boolean _ = key > 0 && connected.add(clientOfTemplate(key));
          });
      markConnected(connected, bytes);
      int deleted = 0;
      int way = -1;
      for (int i = 0; i < batch; i++) {
        way = expiringTemplates.nextSetBit(way + 1);
        deleted += expireTemplate((long) way * Layout.Conn.SIZE, connected, times) ? 1 : 0;
      }
      expiringTemplates.clear(0, way + 1);
      return deleted;
    }
  }

  private void markConnected(OffHeapLongSet templates, long bytes) {
    AddressBytes.Secrets secrets = AddressBytes.Secrets.of(config);
    for (long offset = nextEntry(0, bytes);
        offset < bytes;
        offset = nextEntry(offset + Layout.Conn.SIZE, bytes)) {
      long key = SharedMemory.getLong(table, offset + Layout.Conn.KEY);
      if (key > 0 && !isTemplate(offset)) {
        templates.mark(clientOfConnection(offset, key, secrets));
      }
    }
  }

  boolean isPersistent(long key) {
    return services.get(JAVA_INT, serviceOffset(key) + Layout.Service.PERSISTENCE) != 0;
  }

  /**
   * Returns a value that identifies a connection's client and service. It equals {@link
   * #clientOfTemplate} of the connection's template.
   */
  long clientOfConnection(long offset, long key, AddressBytes.Secrets secrets) {
    long client = Integer.toUnsignedLong(templateClientKey(offset, key, secrets));
    return client | key >>> Layout.SERVICE_SHIFT << Layout.SERVICE_SHIFT;
  }

  long clientOfTemplate(long key) {
    return isSipService(key) ? addressBasedTemplateKey(key) : key;
  }

  /**
   * Extends a template whose client has connections, and otherwise deletes it if it has expired.
   * Returns whether it was deleted. The entry is read again, because its client may have returned
   * since the sweep passed it.
   */
  private boolean expireTemplate(long offset, OffHeapLongSet connected, SweepTimes times) {
    long key = SharedMemory.getLong(table, offset + Layout.Conn.KEY);
    int lastSeen = SharedMemory.getInt(table, offset + Layout.Conn.LAST_SEEN);
    int age = times.now - lastSeen;
    int persistenceJiffies =
        services.get(JAVA_INT, serviceOffset(key) + Layout.Service.PERSISTENCE);
    if (key <= 0 || !isTemplate(offset) || age <= persistenceJiffies - times.marginJiffies) {
      return false;
    }
    if (connected.isMarked(clientOfTemplate(key))) {
      extendLifetime(
          offset,
          lastSeen,
          times.now - Math.min(age, persistenceJiffies) + 60 * times.jiffiesPerSecond);
      return false;
    }
    return age > persistenceJiffies && deleteUnlessRenewed(offset, key, lastSeen);
  }

  /**
   * Advances an entry's time, unless a packet has changed it meanwhile, and flags the entry for
   * connection sync.
   */
  void extendLifetime(long offset, int lastSeen, int newLastSeen) {
    if (SharedMemory.compareAndSetInt(
        table, offset + Layout.Conn.LAST_SEEN, lastSeen, newLastSeen)) {
      changeFlags.markChanged(offset / Layout.Conn.SIZE);
    }
  }

  /**
   * Returns the key that a SIP template would have if its service grouped packets by client
   * address, or 0 if the call is not known.
   */
  private long addressBasedTemplateKey(long template) {
    return findSipCall(template)
        .map(call -> {
          int client =
              isIpv6(template)
                  ? AddressBytes.clientHash(
                      call.client().getAddress(), AddressBytes.Secrets.of(config))
                  : EndpointHashTable.rawIpv4(call.client());
          return Integer.toUnsignedLong(client)
              | template >>> Layout.SERVICE_SHIFT << Layout.SERVICE_SHIFT;
        })
        .orElse(0L);
  }

  /**
   * Implements the IPVS defense {@code drop_entry}, which sheds entries when memory is short
   * (docs/development/ipvs.md#defences). It samples one in 32 sets at random. There it deletes
   * half-open connections, connections that have been idle for a minute after a single sign of
   * life, and templates whose client never had an established connection.
   *
   * @return the number of entries that were deleted
   */
  public int dropRandomEntries(int now, int jiffiesPerMinute) {
    int deleted = 0;
    long sets = bytesInUse() / Layout.ConnSet.SIZE;
    ThreadLocalRandom random = ThreadLocalRandom.current();
    for (long i = 0; i < Math.max(1, sets / 32); i++) {
      long setOffset = random.nextLong(sets) * Layout.ConnSet.SIZE;
      for (int way = 0; way < Layout.WAYS; way++) {
        long offset = setOffset + (long) way * Layout.Conn.SIZE;
        long key = SharedMemory.getLong(table, offset + Layout.Conn.KEY);
        int meta = SharedMemory.getInt(table, offset + Layout.Conn.META);
        int idle = now - table.get(JAVA_INT, offset + Layout.Conn.LAST_SEEN);
        boolean shouldDrop =
            switch (ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK)) {
              case SYN_RECV, SYNACK, TEMPLATE, SCTP_INIT1, SCTP_INIT -> true;
              case ESTABLISHED_NEW, SCTP_ESTABLISHED_NEW, UDP_NEW -> idle > jiffiesPerMinute;
              default -> false;
            };
        deleted += key > 0 && shouldDrop && delete(offset, key) ? 1 : 0;
      }
    }
    return deleted;
  }

  /**
   * Frees a way that has been locked with the same key since the last sweep, and returns whether
   * that was the case. The lock's owner must have died, because a live owner keeps the lock for
   * nanoseconds.
   */
  private boolean releaseIfStuck(long offset, long key) {
    Long previousKey = lockedAtLastSweep.get(offset);
    if (previousKey == null || previousKey != key) {
      return false;
    }
    if (SharedMemory.getLong(table, offset + Layout.Conn.KEY) == key) {
      release(offset);
    }
    return true;
  }

  /**
   * Deletes an entry, unless its way belongs to another real server by now. Returns whether it was
   * deleted.
   */
  boolean delete(Entry entry) {
    long offset = entry.way() * Layout.Conn.SIZE;
    long key = SharedMemory.getLong(table, offset + Layout.Conn.KEY);
    int real = SharedMemory.getInt(table, offset + Layout.Conn.META) & Layout.REAL_MASK;
    return key > 0 && real == entry.real() && delete(offset, key);
  }

  private boolean delete(long offset, long key) {
    if (!SharedMemory.compareAndSetLong(
        table, offset + Layout.Conn.KEY, key, key | Layout.KEY_LOCK)) {
      return false;
    }
    release(offset);
    return true;
  }

  /**
   * Deletes an entry if its time still equals {@code lastSeen}, and returns whether it was deleted.
   * A packet or a peer may have refreshed the entry while this thread was preempted.
   */
  boolean deleteUnlessRenewed(long offset, long key, int lastSeen) {
    if (!SharedMemory.compareAndSetLong(
        table, offset + Layout.Conn.KEY, key, key | Layout.KEY_LOCK)) {
      return false;
    }
    if (SharedMemory.getInt(table, offset + Layout.Conn.LAST_SEEN) != lastSeen) {
      SharedMemory.putLong(table, offset + Layout.Conn.KEY, key);
      return false;
    }
    release(offset);
    return true;
  }

  /**
   * Frees a locked way: starts a new generation, decrements the server's connection counter, and
   * clears the key.
   */
  private void release(long offset) {
    int generation = SharedMemory.getInt(table, offset + Layout.Conn.META) & Layout.GENERATION_MASK;
    int meta =
        SharedMemory.exchangeInt(
            table, offset + Layout.Conn.META, generation + (1 << Layout.GENERATION_SHIFT));
    ConnectionState state = ConnectionState.of(meta >>> Layout.STATE_SHIFT & Layout.STATE_MASK);
    if ((meta & Layout.REAL_MASK) != 0 && !state.isTemplate()) {
      long loadOffset = (long) (meta & Layout.REAL_MASK) * Layout.RealLoad.SIZE;
      SharedMemory.addLong(
          loads,
          loadOffset + (state.active() ? Layout.RealLoad.ACTIVE : Layout.RealLoad.INACTIVE),
          -1);
      clearOverloadIfBelowThreshold(loadOffset);
    }
    SharedMemory.putLong(table, offset + Layout.Conn.KEY, 0);
  }

  /** Clears a server's overload flag if it has fewer connections than its lower threshold. */
  private void clearOverloadIfBelowThreshold(long loadOffset) {
    if (SharedMemory.getInt(loads, loadOffset + Layout.RealLoad.OVERLOADED) == 0) {
      return;
    }
    long connections =
        SharedMemory.getLong(loads, loadOffset + Layout.RealLoad.ACTIVE)
            + SharedMemory.getLong(loads, loadOffset + Layout.RealLoad.INACTIVE);
    if (connections
        < Integer.toUnsignedLong(
            SharedMemory.getInt(loads, loadOffset + Layout.RealLoad.LOWER_THRESHOLD))) {
      SharedMemory.putInt(loads, loadOffset + Layout.RealLoad.OVERLOADED, 0);
    }
  }
}
