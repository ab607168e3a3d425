package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.Trace;
import dev.sluice.lvs.Trace.Filter;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Traces packets that match a filter: {@code datapath/packet/trace.h} writes them into a ring,
 * which holds the newest {@value Layout#TRACE_RECORDS}. The programs write only while somebody
 * asks.
 *
 * <p>They know one filter. While several people watch different packets, they write down all, and
 * each gets his own.
 */
public final class Tracer {
  /** Tracing ends when nobody has asked for so long. */
  private static final long IDLE_NANOS = 5_000_000_000L;

  private final MemorySegment traceFilter;
  private final MemorySegment records;
  private final Consumer<Boolean> programs;

  /** When somebody last asked with each of these. */
  private final Map<Filter, Long> asked = new HashMap<>();

  /** That of the programs; null: nothing is traced. */
  private @Nullable Filter filter;

  /**
   * @param programs turns tracing on and off in them
   */
  public Tracer(PlaneMaps maps, Consumer<Boolean> programs) {
    traceFilter = maps.map(Layout.WATCHES_MAP).mmap();
    records = maps.map(Layout.SIGHTS_MAP).mmap();
    this.programs = programs;
  }

  /**
   * The packets after a number that are still in the ring, oldest first.
   *
   * @param after the number of a packet, from 1; negative: no packets, only the newest number
   * @param names of the services and servers in the ring
   */
  public Trace trace(Filter wanted, int after, TableReader.Names names) {
    asked.put(wanted, System.nanoTime());
    choose();
    int newest = SharedMemory.getInt(traceFilter, Layout.TraceFilter.MATCH_COUNT);
    if (after < 0) {
      return new Trace(newest, List.of(), 0);
    }
    List<Trace.Packet> found = new ArrayList<>();
    int from = after > newest ? 0 : after; // a new plane, which counts from 1
    int last = from;
    int read = 0;
    for (int n = Math.max(from, newest - Layout.TRACE_RECORDS) + 1; n <= newest; n++) {
      long at = (long) ((n - 1) % Layout.TRACE_RECORDS) * Layout.TraceRecord.SIZE;
      if (holds(at, n)) {
        Trace.Packet packet = read(at, names, wanted.frames());
        SharedMemory.keepReadsInOrder();
        if (holds(at, n)) {
          last = n;
          read++;
          if (wanted.matches(packet)) {
            found.add(packet);
          }
        }
      }
    }
    return new Trace(last, found, last - from - read);
  }

  /** False: the packet was overwritten meanwhile, or is not yet written. */
  private boolean holds(long at, int number) {
    return SharedMemory.getInt(records, at + Layout.TraceRecord.SEQUENCE) == number;
  }

  /** Now and then: ends what nobody reads any more. */
  public void tick() {
    long now = System.nanoTime();
    if (asked.values().removeIf(last -> now - last > IDLE_NANOS)) {
      choose();
    }
  }

  /** Has the programs write what the present filters want. */
  private void choose() {
    Filter before = filter;
    Filter now =
        switch (asked.size()) {
          case 0 -> null;
          case 1 -> asked.keySet().iterator().next();
          default -> new Filter(null, 0, asked.keySet().stream().anyMatch(Filter::frames));
        };
    filter = now;
    if (now != null && !now.equals(before)) {
      write(now);
    }
    if ((now == null) != (before == null)) {
      programs.accept(now != null);
    }
  }

  private void write(Filter wanted) {
    Prefix host = wanted.host();
    for (int i = 0; i < Layout.Address.SIZE; i++) {
      byte[] address = host == null ? new byte[0] : host.address().getAddress();
      int bits = host == null ? 0 : Math.clamp(host.bits() - i * 8L, 0, 8);
      traceFilter.set(
          JAVA_BYTE, Layout.TraceFilter.ADDRESS + i, i < address.length ? address[i] : 0);
      traceFilter.set(JAVA_BYTE, Layout.TraceFilter.MASK + i, (byte) (0xff00 >> bits));
    }
    traceFilter.set(JAVA_SHORT, Layout.TraceFilter.PORT, (short) ServiceIndex.port(wanted.port()));
    traceFilter.set(
        JAVA_BYTE,
        Layout.TraceFilter.FAMILY,
        (byte) (host == null ? 0 : AddressBytes.family(host.address())));
    traceFilter.set(JAVA_BYTE, Layout.TraceFilter.CAPTURE_FRAMES, (byte) (wanted.frames() ? 1 : 0));
  }

  private Trace.Packet read(long at, TableReader.Names names, boolean withFrame) {
    int family = records.get(JAVA_BYTE, at + Layout.TraceRecord.FAMILY);
    return new Trace.Packet(
        AddressBytes.read(records, at + Layout.TraceRecord.SOURCE, family),
        port(at + Layout.TraceRecord.SOURCE_PORT),
        AddressBytes.read(records, at + Layout.TraceRecord.DESTINATION, family),
        port(at + Layout.TraceRecord.DESTINATION_PORT),
        records.get(JAVA_BYTE, at + Layout.TraceRecord.PROTOCOL) & 0xff,
        records.get(JAVA_INT, at + Layout.TraceRecord.BYTES),
        records.get(JAVA_INT, at + Layout.TraceRecord.IFINDEX),
        verdict(at),
        names.service(records.get(JAVA_INT, at + Layout.TraceRecord.SERVICE_IDX)),
        names.real(records.get(JAVA_INT, at + Layout.TraceRecord.REAL_IDX)),
        records.get(JAVA_LONG, at + Layout.TraceRecord.NANOS),
        withFrame ? frame(at) : null);
  }

  /** A SYN that has moved is counted like any other, so only the trace has a word for it. */
  private String verdict(long at) {
    Verdict verdict = Verdict.of(records.get(JAVA_BYTE, at + Layout.TraceRecord.VERDICT));
    boolean moved = records.get(JAVA_INT, at + Layout.TraceRecord.REDISPATCHED) != 0;
    return moved && verdict.action() != Verdict.Action.DROP ? "redispatched" : verdict.label();
  }

  private Trace.@Nullable Frame frame(long at) {
    // A record that is being overwritten may hold any number.
    int captured =
        Math.clamp(records.get(JAVA_INT, at + Layout.TraceRecord.CAPTURED), 0, Layout.TRACE_FRAME);
    if (captured == 0) {
      return null;
    }
    byte[] bytes = records.asSlice(at + Layout.TraceRecord.FRAME, captured).toArray(JAVA_BYTE);
    return new Trace.Frame(
        ByteBuffer.wrap(bytes).asReadOnlyBuffer(),
        records.get(JAVA_INT, at + Layout.TraceRecord.FRAME_BYTES));
  }

  private int port(long at) {
    return ServiceIndex.port(records.get(JAVA_SHORT, at) & 0xffff);
  }
}
