package dev.sluice.plane.xdp.route;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.RoutingTableSummary;
import dev.sluice.linux.netlink.RoutingTableSummary.Prefix;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Publishes to the BPF programs which client addresses are reached only through default routes, so
 * that replies to these clients can share one cached route instead of needing a route lookup each
 * ({@code datapath/packet/default_route.h}).
 *
 * <p>For each address family, this class reads the kernel's routes and rules, and writes two
 * things. Bitmaps mark the address blocks that have a more specific route; clients in these blocks
 * keep their own lookup. A <em>lookup address</em> outside all those blocks stands in for all other
 * clients when the programs query the kernel's routing table.
 *
 * <p>Any change of a route or rule invalidates the data at once, and a later tick reads the
 * kernel's tables again. The data is also a lease that each tick renews, so it lapses if the daemon
 * is killed. {@code XdpPlane} calls this class on the core thread.
 */
public final class DefaultRoutePublisher implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * With more routes than this, the optimization is given up, because reading them takes too long.
   */
  private static final int MAX_PREFIXES = 30_000;

  /**
   * After a change, the next read is delayed by one tick for every this many prefixes, so that
   * frequent route changes cost little.
   */
  private static final int PREFIXES_PER_TICK = 1_000;

  /** The number of ticks between two reads of the routes while the kernel reports no change. */
  private static final int REREAD_INTERVAL_TICKS = 60;

  /**
   * The link-local, multicast and loopback prefixes. The kernel's bpf_ipv6_fib_lookup refuses these
   * addresses regardless of the routes, so they must not share the default route.
   */
  private static final List<Prefix> SCOPED_IPV6_PREFIXES =
      List.of(new Prefix(0xfe80_0000, 10), new Prefix(0xff00_0000, 8), new Prefix(0, 32));

  /**
   * The start of the range from which the first 16 bits of a lookup address are chosen. The range
   * is reserved in both IPv4 and IPv6, so a new route is unlikely to cover the address.
   */
  private static final int FIRST_LOOKUP_PREFIX = 0xf000;

  private static final int LAST_LOOKUP_PREFIX = 0xf7ff;

  private final MemorySegment config;
  private final IntSupplier clock;
  private final RoutingTableSummary.Reader reader = new RoutingTableSummary.Reader(MAX_PREFIXES);
  private final List<FamilyRecord> families;
  private boolean routesChanged = true;
  private int ticksSinceRead;
  private int rereadDelayTicks;

  /**
   * Creates the publisher, and invalidates any data that a previous daemon has left in the map.
   *
   * @param clock returns the time of the BPF programs, in jiffies
   */
  public DefaultRoutePublisher(MemorySegment map, MemorySegment config, IntSupplier clock) {
    this.config = config;
    this.clock = clock;
    int bytes = Layout.DefaultRoute.SIZE;
    families =
        List.of(
            new FamilyRecord(map.asSlice(0, bytes), false),
            new FamilyRecord(map.asSlice(bytes, bytes), true));
    invalidate();
  }

  /**
   * Invalidates the published data because a route or rule may have changed. From the next packet
   * on, each client gets its own route lookup.
   */
  public void invalidate() {
    routesChanged = true;
    families.forEach(FamilyRecord::invalidate);
  }

  /**
   * Reads the routes again if that is due, and renews the lease. Does nothing while there is no NAT
   * server, because then no replies pass the director. Call it once a second, after the kernel's
   * notifications have been processed.
   */
  public void tick() {
    ticksSinceRead++;
    if (config.get(JAVA_INT, Layout.Config.NAT_SERVERS) == 0) {
      return;
    }
    if (ticksSinceRead > (routesChanged ? rereadDelayTicks : REREAD_INTERVAL_TICKS)) {
      readRoutes();
    }
    int now = clock.getAsInt();
    families.forEach(family -> family.renewLease(now));
  }

  private void readRoutes() {
    invalidate();
    ticksSinceRead = 0;
    int prefixCount = 0;
    try {
      for (FamilyRecord family : families) {
        RoutingTableSummary outline = reader.read(family.ipv6).orElse(null);
        prefixCount += outline == null ? 0 : outline.prefixes().size();
        if (outline != null && outline.uniform()) {
          family.write(outline.prefixes());
        }
      }
      routesChanged = false;
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "routes are not known: {0}", e.getMessage());
    }
    rereadDelayTicks = prefixCount / PREFIXES_PER_TICK;
  }

  @Override
  public void close() {
    invalidate();
    reader.close();
  }

  /** The {@code struct default_route} of one address family. */
  private static final class FamilyRecord {
    private final MemorySegment record;
    private final boolean ipv6;
    private boolean valid;

    FamilyRecord(MemorySegment record, boolean ipv6) {
      this.record = record;
      this.ipv6 = ipv6;
    }

    void invalidate() {
      valid = false;
      SharedMemory.putInt(record, Layout.DefaultRoute.RENEWED_AT, 0);
    }

    void renewLease(int now) {
      if (valid) {
        SharedMemory.putInt(record, Layout.DefaultRoute.RENEWED_AT, usesPathMtus() ? 0 : now);
      }
    }

    void write(List<Prefix> prefixes) {
      BitSet wide = new BitSet();
      BitSet narrow = new BitSet();
      prefixes.forEach(prefix -> mark(prefix, wide, narrow));
      if (ipv6) {
        SCOPED_IPV6_PREFIXES.forEach(prefix -> mark(prefix, wide, narrow));
      }
      BitSet routedPrefixes = (BitSet) wide.clone();
      routedPrefixes.or(narrow);
      int freePrefix = routedPrefixes.nextClearBit(FIRST_LOOKUP_PREFIX);
      if (freePrefix > LAST_LOOKUP_PREFIX) {
        return;
      }
      InetAddress lookupAddress =
          ipv6
              ? Addresses.ofHalves((long) freePrefix << 48, 1)
              : Addresses.ofBits(freePrefix << 16 | 1);
      SharedMemory.awaitInFlightPackets();
      AddressBytes.write(record, Layout.DefaultRoute.LOOKUP_ADDRESS, lookupAddress);
      write(Layout.DefaultRoute.PREFIX16_BITS, wide);
      write(Layout.DefaultRoute.PREFIX32_BITS, narrow);
      valid = true;
    }

    /**
     * Marks a routed prefix in one of the two bitmaps. The wide bitmap is indexed by the first 16
     * bits of an address. That is too coarse for IPv6, where most clients share their first 16 bits
     * with one of the director's prefixes. Longer IPv6 prefixes therefore go into the narrow
     * bitmap, which is indexed by the XOR of the first and the second 16 bits.
     */
    private void mark(Prefix prefix, BitSet wide, BitSet narrow) {
      int first = prefix.firstBits() >>> 16;
      if (ipv6 && prefix.length() > 16) {
        markBlock(narrow, first ^ (prefix.firstBits() & 0xffff), prefix.length() - 16);
      } else {
        markBlock(wide, first, prefix.length());
      }
    }

    /**
     * Sets the bits of all 16-bit values whose first {@code length} bits equal those of {@code
     * value}.
     */
    private static void markBlock(BitSet bits, int value, int length) {
      int size = 1 << Math.max(0, 16 - length);
      bits.set(value & -size, (value & -size) + size);
    }

    private void write(long offset, BitSet bits) {
      long[] words = Arrays.copyOf(bits.toLongArray(), Layout.PREFIX_WORDS);
      record.asSlice(offset).copyFrom(MemorySegment.ofArray(words));
    }

    /**
     * Returns whether the kernel applies the path MTUs of individual clients when it forwards, in
     * which case clients cannot share a route. The kernel does so only for IPv4, and only with
     * {@code ip_forward_use_pmtu}.
     */
    private boolean usesPathMtus() {
      return !ipv6 && !Sysctl.read("net/ipv4/ip_forward_use_pmtu").orElse("0").equals("0");
    }
  }
}
