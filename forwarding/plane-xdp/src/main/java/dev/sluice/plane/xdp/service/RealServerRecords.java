package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.MacAddress;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.RecordBuffer;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.route.NextHops.Hop;
import dev.sluice.plane.xdp.service.Service.Real;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.BitSet;

/** The records of the real servers, of 128 bytes each, as the programs read them. */
public final class RealServerRecords {
  /** The longest IP packet. */
  private static final int MOST_BYTES = 0xffff;

  private final MemorySegment reals;
  private final BitSet used = new BitSet();
  private final int limit;

  /** How many numbers are used. */
  private int count = 1;

  /** No number below it is free. */
  private int lowest = 1;

  /** Numbers from this on have had no server yet: all about them is 0, as the kernel made it. */
  private int fresh = 1;

  private final RecordBuffer record = new RecordBuffer(Layout.Real.SIZE);
  private final RecordBuffer nextHop = new RecordBuffer(Layout.NextHop.SIZE);

  /** The server whose record is being written; 0: none. */
  private int unfinished;

  /** Whether the fast path is open. */
  private boolean fastPath = true;

  public RealServerRecords(MemorySegment reals) {
    this.reals = reals;
    this.limit = (int) (reals.byteSize() / Layout.Real.SIZE);
    used.set(0); // number 0 stays empty, so that a forgotten number is seen
  }

  private static long line(int real) {
    return (long) real * Layout.Real.SIZE;
  }

  public int limit() {
    return limit;
  }

  int free() {
    return limit - count;
  }

  /**
   * A number for a new server, whose record is to be written.
   *
   * @throws PlaneException when there is none
   */
  int allocate() {
    int real = used.nextClearBit(lowest);
    if (real >= limit) {
      throw new PlaneException("no room for more than " + (limit - 1) + " real servers");
    }
    used.set(real);
    count++;
    lowest = real + 1;
    return real;
  }

  /** Whether no server had this number before. */
  boolean isFresh(int real) {
    return real >= fresh;
  }

  /**
   * Writes the record of a new server as a whole: no packet goes there yet.
   *
   * @param removed it is known for its connections only
   */
  void enter(Service service, Real real, Hop hop, boolean removed) {
    int flags =
        Layout.REAL_USED
            | (removed ? Layout.REAL_REMOVED : 0)
            | lostFlags(real.lost)
            | (service.byRoute ? Layout.REAL_BY_ROUTE : 0)
            | full(real.method);
    int hopFlags = hopFlags(hop);
    record.clear();
    station(record, Layout.Real.DR_HOP, hop);
    record.putInt(
        Layout.Real.DR_HOP + Layout.DrHop.MTU,
        fastPathMtus(flags, real.method == ForwardingMethod.DR, hopFlags));
    station(record, Layout.Real.HOP, hop);
    record.putInt(Layout.Real.HOP + Layout.NextHop.FLAGS, hopFlags);
    InetAddress gateway = hop.gateway();
    if (gateway != null) {
      record.put(Layout.Real.GATEWAY, gateway.getAddress());
    }
    record.put(Layout.Real.ADDRESS, real.key.address().getAddress());
    record.putByte(Layout.Real.FAMILY, AddressBytes.family(real.key.address()));
    record.putShort(Layout.Real.PORT, ServiceIndex.port(real.key.port()));
    record.putByte(Layout.Real.METHOD, number(real.method));
    record.putByte(Layout.Real.FLAGS, flags);
    record.putByte(Layout.Real.PAUSED, paused(real.lost));
    record.putInt(Layout.Real.SERVICE_IDX, service.number);
    record.putInt(Layout.Real.WEIGHT, real.weight);
    record.copyTo(reals, line(real.number));
  }

  private static int number(ForwardingMethod method) {
    return switch (method) {
      case DR -> Layout.METHOD_DR;
      case NAT, FULLNAT -> Layout.METHOD_NAT;
      case TUN -> Layout.METHOD_TUN;
    };
  }

  /** What tells full NAT from NAT. */
  private static int full(ForwardingMethod method) {
    return method == ForwardingMethod.FULLNAT ? Layout.REAL_FNAT : 0;
  }

  /** Sets the forwarding method. */
  void method(int real, ForwardingMethod method) {
    reals.set(JAVA_BYTE, line(real) + Layout.Real.METHOD, (byte) number(method));
    flags(real, (flags(real) & ~Layout.REAL_FNAT) | full(method));
    plain(real);
  }

  public ForwardingMethod method(int real) {
    return (flags(real) & Layout.REAL_FNAT) != 0
        ? ForwardingMethod.FULLNAT
        : numbered(reals.get(JAVA_BYTE, line(real) + Layout.Real.METHOD));
  }

  /** The method with this number in the programs. */
  static ForwardingMethod numbered(int method) {
    return switch (method) {
      case Layout.METHOD_NAT -> ForwardingMethod.NAT;
      case Layout.METHOD_TUN -> ForwardingMethod.TUN;
      default -> ForwardingMethod.DR;
    };
  }

  /** The tables are an adopted plane's: nobody knows what is in them. */
  void adopt() {
    fresh = limit;
  }

  /** Takes the numbers that an adopted plane uses. */
  void adopt(int real) {
    used.set(real);
    count++;
  }

  void free(int real) {
    reals.asSlice(line(real), Layout.Real.SIZE).fill((byte) 0);
    used.clear(real);
    count--;
    lowest = Math.min(lowest, real);
    fresh = Math.max(fresh, real + 1);
  }

  /** Begins to bring a server back: the fast path opens once, at the end. */
  void begin(int real) {
    unfinished = real;
  }

  /** Completes the server of {@link #begin}. */
  void end(int real) {
    unfinished = 0;
    plain(real);
  }

  /**
   * Closes the fast path until the next hop is written, so that one wait for the programs does for
   * many servers.
   *
   * @return whether it was open
   */
  boolean pause(int real) {
    return SharedMemory.exchangeInt(reals, line(real) + Layout.Real.DR_HOP + Layout.DrHop.MTU, 0)
        != 0;
  }

  public int flags(int real) {
    return reals.get(JAVA_BYTE, line(real) + Layout.Real.FLAGS) & 0xff;
  }

  /** Who sees them sees all that was written before. */
  private void flags(int real, int flags) {
    VarHandle.releaseFence();
    reals.set(JAVA_BYTE, line(real) + Layout.Real.FLAGS, (byte) flags);
  }

  int service(int real) {
    return reals.get(JAVA_INT, line(real) + Layout.Real.SERVICE_IDX);
  }

  void weight(int real, int weight) {
    reals.set(JAVA_INT, line(real) + Layout.Real.WEIGHT, weight);
  }

  int weight(int real) {
    return reals.get(JAVA_INT, line(real) + Layout.Real.WEIGHT);
  }

  void removed(int real, boolean removed) {
    int flags = flags(real);
    flags(real, removed ? flags | Layout.REAL_REMOVED : flags & ~Layout.REAL_REMOVED);
    plain(real);
  }

  /** Sets whether it gets nobody new, not even persistent clients, and why. */
  void lost(int real, ServiceTable.Lost lost) {
    int others =
        flags(real) & ~(Layout.REAL_LOST | Layout.REAL_DRAINED | Layout.REAL_DRAIN_EXPIRED);
    reals.set(JAVA_BYTE, line(real) + Layout.Real.PAUSED, paused(lost));
    flags(real, others | lostFlags(lost));
    plain(real);
  }

  /** Beside REAL_LOST it means nothing to the programs, and only FtpSessions reads it. */
  private static byte paused(ServiceTable.Lost lost) {
    return (byte)
        (lost == ServiceTable.Lost.PAUSED || lost == ServiceTable.Lost.DRAINED_WITHOUT_SESSIONS
            ? 1
            : 0);
  }

  private static int lostFlags(ServiceTable.Lost lost) {
    return switch (lost) {
      case NO -> 0;
      case FAILED -> Layout.REAL_LOST;
      case DRAINED, DRAINED_WITHOUT_SESSIONS -> Layout.REAL_LOST | Layout.REAL_DRAINED;
      case DRAINED_WITH_FLOWS, PAUSED -> Layout.REAL_DRAINED;
      case ENDED -> Layout.REAL_LOST | Layout.REAL_DRAIN_EXPIRED;
    };
  }

  /** What {@link #lost} has set. */
  ServiceTable.Lost lost(int real) {
    int flags = flags(real);
    if (reals.get(JAVA_BYTE, line(real) + Layout.Real.PAUSED) != 0) {
      return (flags & Layout.REAL_LOST) != 0
          ? ServiceTable.Lost.DRAINED_WITHOUT_SESSIONS
          : ServiceTable.Lost.PAUSED;
    }
    if ((flags & Layout.REAL_DRAINED) != 0) {
      return (flags & Layout.REAL_LOST) != 0
          ? ServiceTable.Lost.DRAINED
          : ServiceTable.Lost.DRAINED_WITH_FLOWS;
    }
    if ((flags & Layout.REAL_DRAIN_EXPIRED) != 0) {
      return ServiceTable.Lost.ENDED;
    }
    return (flags & Layout.REAL_LOST) != 0 ? ServiceTable.Lost.FAILED : ServiceTable.Lost.NO;
  }

  /**
   * Sets whether each packet has to look up the kernel's routing, as its service is in force only
   * while its address is local.
   */
  void byRoute(int real, boolean asks) {
    int flags = flags(real);
    int now = asks ? flags | Layout.REAL_BY_ROUTE : flags & ~Layout.REAL_BY_ROUTE;
    if (now != flags) {
      flags(real, now);
      plain(real);
    }
  }

  /** Opens or closes the fast path to all servers. */
  public void fastPath(boolean open) {
    if (open == fastPath) {
      return;
    }
    fastPath = open;
    for (int real = used.nextSetBit(1); real >= 0; real = used.nextSetBit(real + 1)) {
      plain(real);
    }
  }

  /** Writes the copy of the hop that packets read which need nothing but new MACs. */
  private void plain(int real) {
    if (real == unfinished) {
      return;
    }
    long plain = line(real) + Layout.Real.DR_HOP;
    int flags = flags(real);
    long hop =
        line(real)
            + Layout.Real.HOP
            + ((flags & Layout.REAL_SECOND_HOP) == 0 ? 0 : Layout.NextHop.SIZE);
    int hopFlags = reals.get(JAVA_INT, hop + Layout.NextHop.FLAGS);
    int mtus = fastPathMtus(flags, method(real) == ForwardingMethod.DR, hopFlags);
    MemorySegment now = reals.asSlice(hop, Layout.NextHop.FLAGS);
    MemorySegment before = reals.asSlice(plain, Layout.NextHop.FLAGS);
    if (now.mismatch(before) >= 0) {
      boolean read = SharedMemory.exchangeInt(reals, plain + Layout.DrHop.MTU, 0) != 0;
      if (read) {
        SharedMemory.letProgramsPass();
      }
      before.copyFrom(now);
    }
    SharedMemory.putInt(reals, plain + Layout.DrHop.MTU, mtus);
  }

  /** The longest packets of the fast path, from XDP in the lower half and from tc; 0: none. */
  private int fastPathMtus(int flags, boolean direct, int hopFlags) {
    if (!fastPath
        || !direct
        || (flags & (Layout.REAL_REMOVED | Layout.REAL_BY_ROUTE | Layout.REAL_LOST)) != 0
        || (hopFlags & (Layout.HOP_RESOLVED | Layout.HOP_LOCAL | Layout.HOP_IPSEC))
            != Layout.HOP_RESOLVED) {
      return 0;
    }
    int mtu = hopFlags >>> Layout.HOP_MTU_SHIFT;
    return mtu << 16 | ((hopFlags & Layout.HOP_BY_TC) == 0 ? mtu : 0);
  }

  public RealKey key(int real) {
    long at = line(real);
    return new RealKey(
        AddressBytes.read(
            reals, at + Layout.Real.ADDRESS, reals.get(JAVA_BYTE, at + Layout.Real.FAMILY)),
        ServiceIndex.port(reals.get(JAVA_SHORT, at + Layout.Real.PORT) & 0xffff));
  }

  /** Writes the hop that programs do not read now, then makes it the one they read. */
  public void hop(int real, Hop hop) {
    int flags = flags(real);
    boolean second = (flags & Layout.REAL_SECOND_HOP) == 0;
    nextHop.clear();
    station(nextHop, 0, hop);
    nextHop.putInt(Layout.NextHop.FLAGS, hopFlags(hop));
    nextHop.copyTo(reals, line(real) + Layout.Real.HOP + (second ? Layout.NextHop.SIZE : 0));
    InetAddress gateway = hop.gateway();
    if (gateway != null) {
      long which = second ? Layout.Address.SIZE : 0;
      AddressBytes.write(reals, line(real) + Layout.Real.GATEWAY + which, gateway);
    }
    flags(real, second ? flags | Layout.REAL_SECOND_HOP : flags & ~Layout.REAL_SECOND_HOP);
    plain(real);
  }

  /** MACs and device, with which a hop begins and its copy for the fast path. */
  private static void station(RecordBuffer draft, int at, Hop hop) {
    MacAddress mac = hop.mac();
    MacAddress source = hop.source();
    if (mac != null && source != null) {
      draft.put(at + Layout.NextHop.DST, mac.bytes());
      draft.put(at + Layout.NextHop.SRC, source.bytes());
    }
    if (hop.gateway() != null) {
      draft.putInt(at + Layout.NextHop.IFINDEX, hop.ifindex());
    }
  }

  private static int hopFlags(Hop hop) {
    int mtu = hop.mtu() == 0 ? MOST_BYTES : Math.min(hop.mtu(), MOST_BYTES);
    return (hop.local() ? Layout.HOP_LOCAL : 0)
        | (hop.byTc() ? Layout.HOP_BY_TC : 0)
        | (hop.ipsec() ? Layout.HOP_IPSEC : 0)
        | (hop.resolved() ? Layout.HOP_RESOLVED : 0)
        | (hop.gateway() instanceof Inet6Address ? Layout.HOP_GATEWAY6 : 0)
        | mtu << Layout.HOP_MTU_SHIFT;
  }
}
