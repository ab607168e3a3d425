package dev.sluice.plane.xdp.route;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.RoutingOutline;
import dev.sluice.linux.netlink.RoutingOutline.Prefix;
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
 * Tells the programs which clients only default routes lead to, so that their replies need no route
 * lookup each ({@code datapath/packet/default_route.h}). Any change of a route or rule withdraws
 * that at once, and a later tick reads the kernel's tables again.
 */
public final class DefaultRoutes implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private static final int MOST_PREFIXES = 30_000;

  /** Readings are a tick apart for so many prefixes, so that changing routes cost little. */
  private static final int PREFIXES_PER_TICK = 1_000;

  /** Ticks between two readings while the kernel reports no change. */
  private static final int AUDIT_TICKS = 60;

  /** Link-local, multicast and loopback addresses: bpf_ipv6_fib_lookup refuses them by itself. */
  private static final List<Prefix> SCOPED6 =
      List.of(new Prefix(0xfe80_0000, 10), new Prefix(0xff00_0000, 8), new Prefix(0, 32));

  /** The first 16 bits of stand-ins. Both families reserve them, so new routes hardly have any. */
  private static final int FIRST_STAND_IN = 0xf000;

  private static final int LAST_STAND_IN = 0xf7ff;

  private final MemorySegment config;
  private final IntSupplier clock;
  private final RoutingOutline.Reader reader = new RoutingOutline.Reader(MOST_PREFIXES);
  private final List<Family> families;
  private boolean changed = true;
  private int ticksSinceReading;
  private int restTicks;

  /** Withdraws what an adopted plane was told. The clock is the programs'. */
  public DefaultRoutes(MemorySegment map, MemorySegment config, IntSupplier clock) {
    this.config = config;
    this.clock = clock;
    int bytes = Layout.DefaultRoute.SIZE;
    families =
        List.of(
            new Family(map.asSlice(0, bytes), false), new Family(map.asSlice(bytes, bytes), true));
    withdraw();
  }

  /** A route or rule may have changed: each client gets its own lookup from the next packet on. */
  public void withdraw() {
    changed = true;
    families.forEach(Family::withdraw);
  }

  /** Once a second, after the kernel's notifications were read. */
  public void tick() {
    ticksSinceReading++;
    if (config.get(JAVA_INT, Layout.Config.NAT_SERVERS) == 0) {
      return;
    }
    if (ticksSinceReading > (changed ? restTicks : AUDIT_TICKS)) {
      read();
    }
    int now = clock.getAsInt();
    families.forEach(family -> family.renew(now));
  }

  private void read() {
    withdraw();
    ticksSinceReading = 0;
    int prefixes = 0;
    try {
      for (Family family : families) {
        RoutingOutline outline = reader.read(family.ipv6).orElse(null);
        prefixes += outline == null ? 0 : outline.prefixes().size();
        if (outline != null && outline.uniform()) {
          family.write(outline.prefixes());
        }
      }
      changed = false;
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "routes are not known: {0}", e.getMessage());
    }
    restTicks = prefixes / PREFIXES_PER_TICK;
  }

  @Override
  public void close() {
    withdraw();
    reader.close();
  }

  /** One {@code struct default_route}. */
  private static final class Family {
    private final MemorySegment record;
    private final boolean ipv6;
    private boolean valid;

    Family(MemorySegment record, boolean ipv6) {
      this.record = record;
      this.ipv6 = ipv6;
    }

    void withdraw() {
      valid = false;
      SharedMemory.putInt(record, Layout.DefaultRoute.RENEWED_AT, 0);
    }

    void renew(int now) {
      if (valid) {
        SharedMemory.putInt(record, Layout.DefaultRoute.RENEWED_AT, usesPathMtus() ? 0 : now);
      }
    }

    void write(List<Prefix> prefixes) {
      BitSet wide = new BitSet();
      BitSet narrow = new BitSet();
      prefixes.forEach(prefix -> mark(prefix, wide, narrow));
      if (ipv6) {
        SCOPED6.forEach(prefix -> mark(prefix, wide, narrow));
      }
      BitSet taken = (BitSet) wide.clone();
      taken.or(narrow);
      int free = taken.nextClearBit(FIRST_STAND_IN);
      if (free > LAST_STAND_IN) {
        return;
      }
      InetAddress standIn =
          ipv6 ? Addresses.ofHalves((long) free << 48, 1) : Addresses.ofBits(free << 16 | 1);
      SharedMemory.letProgramsPass();
      AddressBytes.write(record, Layout.DefaultRoute.LOOKUP_ADDRESS, standIn);
      write(Layout.DefaultRoute.PREFIX16_BITS, wide);
      write(Layout.DefaultRoute.PREFIX32_BITS, narrow);
      valid = true;
    }

    /** Most of IPv6's clients share their first 16 bits with a prefix of the director's. */
    private void mark(Prefix prefix, BitSet wide, BitSet narrow) {
      int first = prefix.firstBits() >>> 16;
      if (ipv6 && prefix.length() > 16) {
        markBlock(narrow, first ^ (prefix.firstBits() & 0xffff), prefix.length() - 16);
      } else {
        markBlock(wide, first, prefix.length());
      }
    }

    /** Marks all numbers of 16 bits that agree with this one in the first {@code length} bits. */
    private static void markBlock(BitSet bits, int number, int length) {
      int size = 1 << Math.max(0, 16 - length);
      bits.set(number & -size, (number & -size) + size);
    }

    private void write(long at, BitSet bits) {
      long[] words = Arrays.copyOf(bits.toLongArray(), Layout.PREFIX_WORDS);
      record.asSlice(at).copyFrom(MemorySegment.ofArray(words));
    }

    /** Forwarding ignores the path MTUs of single clients, unless IPv4's is told otherwise. */
    private boolean usesPathMtus() {
      return !ipv6 && !Sysctl.read("net/ipv4/ip_forward_use_pmtu").orElse("0").equals("0");
    }
  }
}
