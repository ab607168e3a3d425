package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.DataPlane.Counters;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.PendingCountCollector;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads the packet, byte and connection counters that the BPF programs keep in shared memory.
 *
 * <p>The programs count traffic for each real server, in one row for each CPU, and this class adds
 * the rows up. A service has no traffic counters of its own. Its totals are the sum of its servers'
 * counters and of the <em>retired</em> counts, which were taken over from servers that are gone.
 * Services and servers are identified by their indexes in the maps.
 *
 * <p>Any thread may read. The package-private methods that reset counters or set thresholds run on
 * the core thread.
 */
public final class TrafficCounters {
  private static final List<Verdict> DROP_VERDICTS =
      Stream.of(Verdict.values()).filter(v -> v.action() == Verdict.Action.DROP).toList();

  private final MemorySegment traffic;
  private final MemorySegment reals;
  private final BpfMap verdictCounters;

  /** The BPF map with each real server's current connection counts and connection limits. */
  private final MemorySegment loads;

  private final MemorySegment services;
  private final MemorySegment drops;
  private final PendingCountCollector pendingCounts;

  /** The size of one CPU's row in {@link #traffic}. */
  private final long bytesPerCpu;

  public TrafficCounters(PlaneMaps maps) {
    traffic = maps.traffic;
    reals = maps.reals;
    bytesPerCpu = maps.realLimit() * (long) Layout.Traffic.SIZE;
    verdictCounters = maps.map(Layout.COUNTERS_MAP);
    loads = maps.loads;
    services = maps.services;
    drops = maps.drops;
    pendingCounts = new PendingCountCollector(maps);
  }

  /**
   * Adds the counts that are pending in per-CPU slots to the shared counters. Call it once a
   * second.
   */
  public void tick() {
    pendingCounts.collectAll();
  }

  /**
   * Returns the total connections, packets and bytes of a real server.
   *
   * @param real the server's index in the BPF maps, as in all methods of this class
   */
  public Counters ofReal(int real) {
    return new Counters(
        sumOverCpus(real, Layout.Traffic.CONNECTIONS),
        inPackets(real),
        sumOverCpus(real, Layout.Traffic.OUT_PACKETS),
        sumOverCpus(real, Layout.Traffic.BYTES),
        sumOverCpus(real, Layout.Traffic.OUT_BYTES));
  }

  /** Returns a value that changes with every packet that is counted for a real server. */
  public long activityCount(int real) {
    long sum = 0;
    long offset = (long) real * Layout.Traffic.SIZE;
    for (; offset < traffic.byteSize(); offset += bytesPerCpu) {
      sum +=
          SharedMemory.getLong(traffic, offset + Layout.Traffic.PACKETS)
              + SharedMemory.getLong(traffic, offset + Layout.Traffic.FAST_PACKETS)
              + SharedMemory.getLong(traffic, offset + Layout.Traffic.OUT_PACKETS);
    }
    return sum;
  }

  /** Returns the total number of connections that were opened to a real server. */
  public long connections(int real) {
    return sumOverCpus(real, Layout.Traffic.CONNECTIONS);
  }

  /** Returns the number of packets that a real server has sent through this director. */
  public long outPackets(int real) {
    return sumOverCpus(real, Layout.Traffic.OUT_PACKETS);
  }

  /**
   * Returns the number of packets that clients have sent to a real server. The fast path, the
   * inlined BPF code for common packets, has a counter of its own.
   */
  public long inPackets(int real) {
    return sumOverCpus(real, Layout.Traffic.PACKETS)
        + sumOverCpus(real, Layout.Traffic.FAST_PACKETS);
  }

  private long sumOverCpus(int real, int field) {
    long sum = 0;
    long offset = (long) real * Layout.Traffic.SIZE + field;
    for (; offset < traffic.byteSize(); offset += bytesPerCpu) {
      sum += SharedMemory.getLong(traffic, offset);
    }
    return sum;
  }

  /** Returns the counts that the service has taken over from its removed servers. */
  public Counters retired(int service) {
    long offset = (long) service * Layout.Service.SIZE;
    return new Counters(
        SharedMemory.getLong(services, offset + Layout.Service.RETIRED_CONNECTIONS),
        SharedMemory.getLong(services, offset + Layout.Service.RETIRED_PACKETS),
        SharedMemory.getLong(services, offset + Layout.Service.RETIRED_OUT_PACKETS),
        SharedMemory.getLong(services, offset + Layout.Service.RETIRED_BYTES),
        SharedMemory.getLong(services, offset + Layout.Service.RETIRED_OUT_BYTES));
  }

  /**
   * Returns a service's dropped packets by the label of their verdict. Verdicts without drops are
   * omitted, so the map is usually empty.
   */
  public Map<String, Long> drops(int service) {
    pendingCounts.collectService(service);
    Map<String, Long> result = Map.of();
    long offset = (long) service * Layout.Drops.SIZE;
    for (Verdict v : DROP_VERDICTS) {
      long packets = SharedMemory.getLong(drops, offset + (long) v.number() * Long.BYTES);
      if (packets > 0) {
        result = result.isEmpty() ? new TreeMap<>() : result;
        result.put(v.label(), packets);
      }
    }
    return result;
  }

  /**
   * Returns the number of handshakes that a service's clients have completed. The count is stored
   * among the drop counters, in the slot of the verdict {@code FORWARDED}; see {@code
   * include/percpu.h}.
   */
  public long completedHandshakes(int service) {
    return serviceCounter(service, Verdict.FORWARDED);
  }

  /**
   * Returns the number of ICMP errors that a service's servers have sent to clients through this
   * director.
   */
  public long serverErrors(int service) {
    return serviceCounter(service, Verdict.ICMP);
  }

  private long serviceCounter(int service, Verdict slot) {
    pendingCounts.collectService(service);
    long offset = (long) service * Layout.Drops.SIZE;
    return SharedMemory.getLong(drops, offset + (long) slot.number() * Long.BYTES);
  }

  /** Returns the total number of a service's dropped packets. */
  public long dropped(int service) {
    pendingCounts.collectService(service);
    long sum = 0;
    long offset = (long) service * Layout.Drops.SIZE;
    for (Verdict v : DROP_VERDICTS) {
      sum += SharedMemory.getLong(drops, offset + (long) v.number() * Long.BYTES);
    }
    return sum;
  }

  /** Returns the number of a service's packets that full NAT dropped for lack of a local port. */
  public long droppedWithoutPort(int service) {
    return serviceCounter(service, Verdict.NO_PORT);
  }

  private void addRetired(int service, Counters c, int sign) {
    long offset = (long) service * Layout.Service.SIZE;
    SharedMemory.addLong(
        services, offset + Layout.Service.RETIRED_CONNECTIONS, sign * c.connections());
    SharedMemory.addLong(services, offset + Layout.Service.RETIRED_PACKETS, sign * c.inPackets());
    SharedMemory.addLong(services, offset + Layout.Service.RETIRED_BYTES, sign * c.inBytes());
    SharedMemory.addLong(
        services, offset + Layout.Service.RETIRED_OUT_PACKETS, sign * c.outPackets());
    SharedMemory.addLong(services, offset + Layout.Service.RETIRED_OUT_BYTES, sign * c.outBytes());
  }

  /** Adds a server's totals to its service's retired counts, and resets the server's totals. */
  void retire(PlaneService service, int real) {
    addRetired(service.index, ofReal(real), 1);
    clear(real);
  }

  /**
   * Resets the totals of a removed service that is added again. Its servers keep their counters, so
   * their current values are subtracted from the retired counts.
   */
  void resetService(PlaneService service) {
    pendingCounts.collectService(service.index);
    long offset = (long) service.index * Layout.Service.SIZE;
    services.set(JAVA_LONG, offset + Layout.Service.RETIRED_CONNECTIONS, 0);
    services.set(JAVA_LONG, offset + Layout.Service.RETIRED_PACKETS, 0);
    services.set(JAVA_LONG, offset + Layout.Service.RETIRED_BYTES, 0);
    services.set(JAVA_LONG, offset + Layout.Service.RETIRED_OUT_PACKETS, 0);
    services.set(JAVA_LONG, offset + Layout.Service.RETIRED_OUT_BYTES, 0);
    drops.asSlice((long) service.index * Layout.Drops.SIZE, Layout.Drops.SIZE).fill((byte) 0);
    for (int real : service.allReals().keySet()) {
      addRetired(service.index, ofReal(real), -1);
    }
  }

  /**
   * Resets a server's totals. Its fast-path packets move to the unused server index 0, so that
   * {@link #verdicts} still includes them.
   */
  void clear(int real) {
    SharedMemory.addLong(
        traffic, Layout.Traffic.FAST_PACKETS, sumOverCpus(real, Layout.Traffic.FAST_PACKETS));
    long offset = (long) real * Layout.Traffic.SIZE;
    for (; offset < traffic.byteSize(); offset += bytesPerCpu) {
      traffic.asSlice(offset, Layout.Traffic.SIZE).fill((byte) 0);
    }
  }

  /** Returns the number of a server's active connections. */
  public int active(int real) {
    return (int) load(real, Layout.RealLoad.ACTIVE);
  }

  /** Returns the number of a server's connections that do not count as active. */
  public int inactive(int real) {
    return (int) load(real, Layout.RealLoad.INACTIVE);
  }

  public boolean hasEntries(int real) {
    return active(real) + inactive(real) > 0;
  }

  /**
   * Sets the connection counts at which a server becomes overloaded and recovers
   * (docs/development/ipvs.md#thresholds). An {@code upper} of 0 means no limit, and a {@code
   * lower} of 0 means three quarters of {@code upper}.
   */
  void setThresholds(int real, int upper, int lower) {
    long offset = (long) real * Layout.RealLoad.SIZE;
    SharedMemory.putInt(
        loads, offset + Layout.RealLoad.LOWER_THRESHOLD, lower > 0 ? lower : upper - upper / 4);
    SharedMemory.putInt(loads, offset + Layout.RealLoad.UPPER_THRESHOLD, upper);
    boolean overloaded = upper > 0 && active(real) + inactive(real) >= upper;
    SharedMemory.putInt(loads, offset + Layout.RealLoad.OVERLOADED, overloaded ? 1 : 0);
  }

  private long load(int real, int field) {
    pendingCounts.collectServer(real);
    return Math.max(0, SharedMemory.getLong(loads, (long) real * Layout.RealLoad.SIZE + field));
  }

  /** Returns the number of packets for each verdict, over the whole plane. */
  public Map<Verdict, Long> verdicts() {
    Map<Verdict, Long> result = new EnumMap<>(Verdict.class);
    for (Verdict v : Verdict.values()) {
      result.put(v, counter(v.number()));
    }
    result.merge(Verdict.FORWARDED, fastPathPackets(), Long::sum);
    return result;
  }

  /**
   * Returns the number of packets that the fast path has forwarded. To save time, the fast path
   * counts a packet only for its server, and not under its verdict.
   */
  private long fastPathPackets() {
    long sum = sumOverCpus(0, Layout.Traffic.FAST_PACKETS);
    for (int real = 1; real < reals.byteSize() / Layout.Real.SIZE; real++) {
      int flags = reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.FLAGS);
      sum += (flags & Layout.REAL_USED) == 0 ? 0 : sumOverCpus(real, Layout.Traffic.FAST_PACKETS);
    }
    return sum;
  }

  /** Returns the counts of the events that the programs count in addition to the verdicts. */
  public Map<Event, Long> events() {
    Map<Event, Long> result = new EnumMap<>(Event.class);
    for (Event e : Event.values()) {
      result.put(e, counter(Verdict.values().length + e.number()));
    }
    return result;
  }

  private long counter(int index) {
    try (Arena arena = Arena.ofConfined()) {
      return verdictCounters.sumPerCpu(index, arena.allocate(verdictCounters.perCpuBytes(), 8))[0];
    }
  }
}
