package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.Plane.Counters;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.HeldCounts;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads the counters. The programs count for each real server; a service's totals are those of its
 * servers and of removed ones. Any thread may read.
 */
public final class TrafficCounters {
  private static final List<Verdict> DROPPED =
      Stream.of(Verdict.values()).filter(v -> v.action() == Verdict.Action.DROP).toList();

  private final MemorySegment traffic;
  private final MemorySegment reals;
  private final BpfMap counters;
  private final MemorySegment loads;
  private final MemorySegment services;
  private final MemorySegment drops;
  private final HeldCounts held;

  /** Bytes of {@link #traffic} that a processor has. */
  private final long row;

  public TrafficCounters(PlaneMaps maps) {
    traffic = maps.traffic;
    reals = maps.reals;
    row = maps.realLimit() * (long) Layout.Traffic.SIZE;
    counters = maps.map(Layout.COUNTERS_MAP);
    loads = maps.loads;
    services = maps.services;
    drops = maps.drops;
    held = new HeldCounts(maps);
  }

  /** Once a second. */
  public void tick() {
    held.collectAll();
  }

  /** Connections, packets and bytes of a real server. */
  public Counters ofReal(int real) {
    return new Counters(
        total(real, Layout.Traffic.CONNECTIONS),
        inPackets(real),
        total(real, Layout.Traffic.OUT_PACKETS),
        total(real, Layout.Traffic.BYTES),
        total(real, Layout.Traffic.OUT_BYTES));
  }

  /** A number that changes with every counted packet of a real server. */
  public long movement(int real) {
    long sum = 0;
    long at = (long) real * Layout.Traffic.SIZE;
    for (; at < traffic.byteSize(); at += row) {
      sum +=
          SharedMemory.getLong(traffic, at + Layout.Traffic.PACKETS)
              + SharedMemory.getLong(traffic, at + Layout.Traffic.FAST_PACKETS)
              + SharedMemory.getLong(traffic, at + Layout.Traffic.OUT_PACKETS);
    }
    return sum;
  }

  /** Connections of a real server alone. */
  public long connections(int real) {
    return total(real, Layout.Traffic.CONNECTIONS);
  }

  /** The packets that a real server has sent through this director. */
  public long outPackets(int real) {
    return total(real, Layout.Traffic.OUT_PACKETS);
  }

  /** The packets that clients have sent to a real server. */
  public long inPackets(int real) {
    return total(real, Layout.Traffic.PACKETS) + total(real, Layout.Traffic.FAST_PACKETS);
  }

  private long total(int real, int field) {
    long sum = 0;
    long at = (long) real * Layout.Traffic.SIZE + field;
    for (; at < traffic.byteSize(); at += row) {
      sum += SharedMemory.getLong(traffic, at);
    }
    return sum;
  }

  /** The counts of a service's removed servers. */
  public Counters retired(int service) {
    long at = (long) service * Layout.Service.SIZE;
    return new Counters(
        SharedMemory.getLong(services, at + Layout.Service.RETIRED_CONNECTIONS),
        SharedMemory.getLong(services, at + Layout.Service.RETIRED_PACKETS),
        SharedMemory.getLong(services, at + Layout.Service.RETIRED_OUT_PACKETS),
        SharedMemory.getLong(services, at + Layout.Service.RETIRED_BYTES),
        SharedMemory.getLong(services, at + Layout.Service.RETIRED_OUT_BYTES));
  }

  /** A service's packets that were dropped, by the verdict's label; most have none. */
  public Map<String, Long> drops(int service) {
    held.collectService(service);
    Map<String, Long> result = Map.of();
    long at = (long) service * Layout.Drops.SIZE;
    for (Verdict v : DROPPED) {
      long packets = SharedMemory.getLong(drops, at + (long) v.number() * Long.BYTES);
      if (packets > 0) {
        result = result.isEmpty() ? new TreeMap<>() : result;
        result.put(v.label(), packets);
      }
    }
    return result;
  }

  /** The handshakes that a service's clients have completed; see {@code include/percpu.h}. */
  public long completed(int service) {
    return serviceCounter(service, Verdict.FORWARDED);
  }

  /** The ICMP errors that a service's servers have sent to clients through this director. */
  public long serverErrors(int service) {
    return serviceCounter(service, Verdict.ICMP);
  }

  private long serviceCounter(int service, Verdict slot) {
    held.collectService(service);
    long at = (long) service * Layout.Drops.SIZE;
    return SharedMemory.getLong(drops, at + (long) slot.number() * Long.BYTES);
  }

  /** All dropped packets of a service together. */
  public long dropped(int service) {
    held.collectService(service);
    long sum = 0;
    long at = (long) service * Layout.Drops.SIZE;
    for (Verdict v : DROPPED) {
      sum += SharedMemory.getLong(drops, at + (long) v.number() * Long.BYTES);
    }
    return sum;
  }

  /** A service's packets that full NAT dropped for lack of a local port. */
  public long droppedWithoutPort(int service) {
    return serviceCounter(service, Verdict.NO_PORT);
  }

  private void addRetired(int service, Counters c, int sign) {
    long at = (long) service * Layout.Service.SIZE;
    SharedMemory.addLong(services, at + Layout.Service.RETIRED_CONNECTIONS, sign * c.connections());
    SharedMemory.addLong(services, at + Layout.Service.RETIRED_PACKETS, sign * c.inPackets());
    SharedMemory.addLong(services, at + Layout.Service.RETIRED_BYTES, sign * c.inBytes());
    SharedMemory.addLong(services, at + Layout.Service.RETIRED_OUT_PACKETS, sign * c.outPackets());
    SharedMemory.addLong(services, at + Layout.Service.RETIRED_OUT_BYTES, sign * c.outBytes());
  }

  /** Moves a server's totals to its service and starts them at 0. */
  void retire(Service service, int real) {
    addRetired(service.number, ofReal(real), 1);
    clear(real);
  }

  /** Starts a returning service at 0, whatever its removed servers have counted. */
  void restart(Service service) {
    held.collectService(service.number);
    long at = (long) service.number * Layout.Service.SIZE;
    services.set(JAVA_LONG, at + Layout.Service.RETIRED_CONNECTIONS, 0);
    services.set(JAVA_LONG, at + Layout.Service.RETIRED_PACKETS, 0);
    services.set(JAVA_LONG, at + Layout.Service.RETIRED_BYTES, 0);
    services.set(JAVA_LONG, at + Layout.Service.RETIRED_OUT_PACKETS, 0);
    services.set(JAVA_LONG, at + Layout.Service.RETIRED_OUT_BYTES, 0);
    drops.asSlice((long) service.number * Layout.Drops.SIZE, Layout.Drops.SIZE).fill((byte) 0);
    for (int real : service.allReals().keySet()) {
      addRetired(service.number, ofReal(real), -1);
    }
  }

  /** Starts a server's totals at 0; {@link #verdicts} remember them. */
  void clear(int real) {
    SharedMemory.addLong(
        traffic, Layout.Traffic.FAST_PACKETS, total(real, Layout.Traffic.FAST_PACKETS));
    long at = (long) real * Layout.Traffic.SIZE;
    for (; at < traffic.byteSize(); at += row) {
      traffic.asSlice(at, Layout.Traffic.SIZE).fill((byte) 0);
    }
  }

  /** Connections that count as active. */
  public int active(int real) {
    return (int) load(real, Layout.RealLoad.ACTIVE);
  }

  /** All other connections. */
  public int inactive(int real) {
    return (int) load(real, Layout.RealLoad.INACTIVE);
  }

  public boolean hasEntries(int real) {
    return active(real) + inactive(real) > 0;
  }

  /**
   * When the server is overloaded (docs/development/ipvs.md#thresholds); {@code upper} 0: never.
   */
  void thresholds(int real, int upper, int lower) {
    long at = (long) real * Layout.RealLoad.SIZE;
    SharedMemory.putInt(
        loads, at + Layout.RealLoad.LOWER_THRESHOLD, lower > 0 ? lower : upper - upper / 4);
    SharedMemory.putInt(loads, at + Layout.RealLoad.UPPER_THRESHOLD, upper);
    boolean overloaded = upper > 0 && active(real) + inactive(real) >= upper;
    SharedMemory.putInt(loads, at + Layout.RealLoad.OVERLOADED, overloaded ? 1 : 0);
  }

  private long load(int real, int field) {
    held.collectServer(real);
    return Math.max(0, SharedMemory.getLong(loads, (long) real * Layout.RealLoad.SIZE + field));
  }

  /** Packets by verdict. */
  public Map<Verdict, Long> verdicts() {
    Map<Verdict, Long> result = new EnumMap<>(Verdict.class);
    for (Verdict v : Verdict.values()) {
      result.put(v, counter(v.number()));
    }
    result.merge(Verdict.FORWARDED, fastPath(), Long::sum);
    return result;
  }

  /** Packets of the fast path, which has no time to count its verdict as well. */
  private long fastPath() {
    long sum = total(0, Layout.Traffic.FAST_PACKETS);
    for (int real = 1; real < reals.byteSize() / Layout.Real.SIZE; real++) {
      int flags = reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.FLAGS);
      sum += (flags & Layout.REAL_USED) == 0 ? 0 : total(real, Layout.Traffic.FAST_PACKETS);
    }
    return sum;
  }

  /** Events counted in addition to the verdicts. */
  public Map<Event, Long> events() {
    Map<Event, Long> result = new EnumMap<>(Event.class);
    for (Event e : Event.values()) {
      result.put(e, counter(Verdict.values().length + e.number()));
    }
    return result;
  }

  private long counter(int index) {
    try (Arena arena = Arena.ofConfined()) {
      return counters.sumPerCpu(index, arena.allocate(counters.perCpuBytes(), 8))[0];
    }
  }
}
