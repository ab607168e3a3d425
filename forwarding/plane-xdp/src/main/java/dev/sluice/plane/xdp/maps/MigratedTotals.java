package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TableDescription;
import dev.sluice.plane.xdp.layout.Verdict;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds an old plane's counts to the new one's: totals of servers, of services for removed servers
 * and for dropped packets, and of verdicts. Can run several times while packets go on, and adds
 * what is new each time ({@code datapath/sync/migrate_totals.h}).
 */
public final class MigratedTotals {
  /** The fields of {@code struct traffic} by their names in the description. */
  private static final Map<String, Integer> FIELDS =
      Map.of(
          "traffic.connections", Layout.Traffic.CONNECTIONS,
          "traffic.in.packets", Layout.Traffic.PACKETS,
          "traffic.in.packets.known", Layout.Traffic.FAST_PACKETS,
          "traffic.in.bytes", Layout.Traffic.BYTES,
          "traffic.out.packets", Layout.Traffic.OUT_PACKETS,
          "traffic.out.bytes", Layout.Traffic.OUT_BYTES);

  /** The server's packets on the fast path. */
  private static final int FAST_PATH = Layout.Traffic.FAST_PACKETS / Long.BYTES;

  /** The fields for a service's removed servers, with their offsets here. */
  private static final Map<String, Integer> RETIRED =
      Map.of(
          "service.retired.connections", Layout.Service.RETIRED_CONNECTIONS,
          "service.retired.in.packets", Layout.Service.RETIRED_PACKETS,
          "service.retired.in.bytes", Layout.Service.RETIRED_BYTES,
          "service.retired.out.packets", Layout.Service.RETIRED_OUT_PACKETS,
          "service.retired.out.bytes", Layout.Service.RETIRED_OUT_BYTES);

  private final TableDescription description;
  private final MemorySegment traffic;
  private final MemorySegment services;
  private final @Nullable MemorySegment drops;
  private final @Nullable BpfMap counters;
  private final long row;
  private final PlaneMaps newPlane;
  private final BpfProgram program;

  /** The totals that were added already, by name. */
  private final Map<String, long[]> entered = new HashMap<>();

  private final List<Entry> waiting = new ArrayList<>();

  /** Something to add. */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  private record Entry(int number, boolean counter, long[] more) {}

  /**
   * @param description a description that has totals
   * @param drops null: its version did not count them by service
   * @param reals the length of the old table of servers
   * @param counters the old plane's verdicts; null: not readable
   */
  MigratedTotals(
      TableDescription description,
      MemorySegment traffic,
      MemorySegment services,
      @Nullable MemorySegment drops,
      int reals,
      @Nullable BpfMap counters,
      PlaneMaps newPlane) {
    this.description = description;
    this.traffic = traffic;
    this.services = services;
    this.drops = drops;
    this.counters = counters;
    this.row = reals * description.number("traffic.bytes");
    this.newPlane = newPlane;
    this.program = newPlane.program("sluice_totals");
  }

  /**
   * Adds what is new.
   *
   * @param servers new numbers by old ones
   * @param serviceNumbers new numbers of services by old ones
   */
  public void enter(Map<Integer, Integer> servers, Map<Integer, Integer> serviceNumbers) {
    int lines = (int) (row / description.number("traffic.bytes"));
    long gone = 0;
    for (int real = 0; real < lines; real++) {
      long[] total = ofReal(real);
      if (isNothing(total)) {
        continue;
      }
      long[] more = news("real " + real, total);
      Integer ours = servers.get(real);
      if (ours != null) {
        add(new Entry(ours, false, more));
      } else {
        // No server has the number 0: there are the fast path's packets of servers that are gone.
        gone += more[FAST_PATH];
      }
    }
    long[] others = new long[Layout.Traffic.SIZE / Long.BYTES];
    others[FAST_PATH] = gone;
    add(new Entry(0, false, others));
    enterVerdicts();
    flush();
    serviceNumbers.forEach(this::retire);
  }

  private long[] ofReal(int real) {
    long[] sum = new long[Layout.Traffic.SIZE / Long.BYTES];
    for (var field : FIELDS.entrySet()) {
      long at = real * description.number("traffic.bytes") + description.number(field.getKey());
      for (; at < traffic.byteSize(); at += row) {
        sum[field.getValue() / Long.BYTES] += SharedMemory.getLong(traffic, at);
      }
    }
    return sum;
  }

  private long[] news(String name, long[] now) {
    long[] before = entered.put(name, now);
    if (before == null) {
      return now;
    }
    long[] more = new long[now.length];
    Arrays.setAll(more, i -> now[i] - before[i]);
    return more;
  }

  private void retire(int theirs, int ours) {
    RETIRED.forEach((name, field) -> {
      long at = theirs * description.number("service.bytes") + description.number(name);
      long[] now = {SharedMemory.getLong(services, at)};
      SharedMemory.addLong(
          newPlane.services,
          (long) ours * Layout.Service.SIZE + field,
          news(name + " " + theirs, now)[0]);
    });
    MemorySegment dropped = drops;
    if (dropped != null) {
      dropped(dropped, theirs, ours);
    }
  }

  private void dropped(MemorySegment from, int theirs, int ours) {
    for (Verdict verdict : Verdict.values()) {
      String name = "verdict." + verdict.name();
      if (description.has(name)) {
        long at =
            theirs * description.number("drops.bytes") + description.number(name) * Long.BYTES;
        long packets = SharedMemory.getLong(from, at);
        if (packets == 0) {
          continue; // nearly all of them, for ten thousands of services
        }
        long more = news("drops " + theirs + " " + name, new long[] {packets})[0];
        SharedMemory.addLong(
            newPlane.drops,
            (long) ours * Layout.Drops.SIZE + (long) verdict.number() * Long.BYTES,
            more);
      }
    }
  }

  private void enterVerdicts() {
    BpfMap from = counters;
    if (from == null) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(from.perCpuBytes(), 8);
      TableDescription.ours()
          .counters()
          .forEach((name, number) -> {
            if (description.has(name)) {
              long[] now = {from.sumPerCpu(description.small(name), buffer)[0]};
              add(new Entry(number, true, news(name, now)));
            }
          });
    }
  }

  private static boolean isNothing(long[] total) {
    return Arrays.stream(total).allMatch(n -> n == 0);
  }

  private void add(Entry entry) {
    if (!isNothing(entry.more)) {
      waiting.add(entry);
    }
    if (waiting.size() == Layout.MIGRATE_TOTAL_BATCH) {
      flush();
    }
  }

  private void flush() {
    if (waiting.isEmpty()) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment packet = arena.allocate((long) waiting.size() * Layout.MigratedTotal.SIZE, 8);
      long at = 0;
      for (Entry e : waiting) {
        packet.set(JAVA_INT, at + Layout.MigratedTotal.INDEX, e.number);
        packet.set(JAVA_INT, at + Layout.MigratedTotal.IS_COUNTER, e.counter ? 1 : 0);
        MemorySegment.copy(
            e.more, 0, packet, JAVA_LONG, at + Layout.MigratedTotal.TOTAL, e.more.length);
        at += Layout.MigratedTotal.SIZE;
      }
      var _ = program.testRun(packet, MemorySegment.NULL, MemorySegment.NULL, 1);
    }
    waiting.clear();
  }
}
