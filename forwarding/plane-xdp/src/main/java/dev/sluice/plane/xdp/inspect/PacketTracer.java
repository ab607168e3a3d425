package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PacketTraceBatch.Filter;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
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
 * Implements {@code sluice trace}. The BPF programs write the packets that match a filter, with
 * their verdicts, into a ring ({@code datapath/packet/trace.h}) that has the newest {@value
 * Layout#TRACE_RECORDS} of them. Clients poll {@link #trace} for the packets after the last
 * sequence number that they have seen. Tracing is on only while some client polls.
 *
 * <p>The BPF programs support only one filter. While several clients use different filters, the
 * programs therefore record all packets, and this class applies each client's filter.
 *
 * <p>Runs on the thread that owns the plane.
 */
public final class PacketTracer {
  /** A filter is dropped when no client has polled with it for this long. */
  private static final long IDLE_TIMEOUT_NANOS = 5_000_000_000L;

  /** Beyond this, the count of packets restarts, because a negative number means "no packets". */
  private static final int MAX_SEQUENCE = 1 << 30;

  /**
   * The BPF map {@code watches}, which holds the filter and the number of packets that have matched
   * it.
   */
  private final MemorySegment traceFilter;

  /** The BPF map {@code sights}, which is the ring of traced packets. */
  private final MemorySegment records;

  private final Consumer<Boolean> setTracing;

  /** For each filter in use, the time at which a client last polled with it. */
  private final Map<Filter, Long> lastPolledNanos = new HashMap<>();

  /** The filter that the BPF programs use, or null if tracing is off. */
  private @Nullable Filter activeFilter;

  /**
   * Creates the tracer, with tracing off.
   *
   * @param setTracing turns tracing on or off in the BPF programs
   */
  public PacketTracer(PlaneMaps maps, Consumer<Boolean> setTracing) {
    traceFilter = maps.map(Layout.WATCHES_MAP).mmap();
    records = maps.map(Layout.SIGHTS_MAP).mmap();
    this.setTracing = setTracing;
  }

  /**
   * Returns the matching packets that are newer than {@code after} and still in the ring, oldest
   * first. Starts tracing if it is off.
   *
   * @param after the sequence number of the last packet seen; numbers start at 1. If it is
   *     negative, only the newest number is returned, without packets
   * @param keys translates the indexes of services and servers in the ring
   */
  public PacketTraceBatch trace(Filter wanted, int after, MapReportReader.KeyLookup keys) {
    lastPolledNanos.put(wanted, System.nanoTime());
    updateFilter();
    int newest = SharedMemory.getInt(traceFilter, Layout.TraceFilter.MATCH_COUNT);
    if (Integer.compareUnsigned(newest, MAX_SEQUENCE) > 0) {
      SharedMemory.putInt(traceFilter, Layout.TraceFilter.MATCH_COUNT, 0);
      newest = 0;
    }
    if (after < 0) {
      return new PacketTraceBatch(newest, List.of(), 0);
    }
    List<PacketTraceBatch.Packet> found = new ArrayList<>();
    int from = after > newest ? 0 : after; // a new plane counts from 1 again
    int lastRead = from;
    int readCount = 0;
    for (int n = Math.max(from, newest - Layout.TRACE_RECORDS) + 1; n <= newest; n++) {
      long offset = (long) ((n - 1) % Layout.TRACE_RECORDS) * Layout.TraceRecord.SIZE;
      if (containsPacket(offset, n)) {
        PacketTraceBatch.Packet packet = readPacket(offset, keys, wanted.frames());
        SharedMemory.loadLoadFence();
        if (containsPacket(offset, n)) {
          lastRead = n;
          readCount++;
          if (wanted.matches(packet)) {
            found.add(packet);
          }
        }
      }
    }
    return new PacketTraceBatch(lastRead, found, lastRead - from - readCount);
  }

  /**
   * Returns whether the record at this offset has the packet with this sequence number. Returns
   * false if the packet has been overwritten, or is not completely written yet.
   */
  private boolean containsPacket(long offset, int number) {
    return SharedMemory.getInt(records, offset + Layout.TraceRecord.SEQUENCE) == number;
  }

  /**
   * Drops the filters that no client polls any longer, and stops tracing if none is left. Called
   * periodically.
   */
  public void tick() {
    long now = System.nanoTime();
    if (lastPolledNanos.values().removeIf(polledAt -> now - polledAt > IDLE_TIMEOUT_NANOS)) {
      updateFilter();
    }
  }

  /**
   * Combines the clients' filters into the one that the BPF programs use, and turns tracing on or
   * off.
   */
  private void updateFilter() {
    Filter previous = activeFilter;
    Filter combined =
        switch (lastPolledNanos.size()) {
          case 0 -> null;
          case 1 -> lastPolledNanos.keySet().iterator().next();
          default ->
              new Filter(null, 0, lastPolledNanos.keySet().stream().anyMatch(Filter::frames));
        };
    activeFilter = combined;
    if (combined != null && !combined.equals(previous)) {
      writeFilter(combined);
    }
    if ((combined == null) != (previous == null)) {
      setTracing.accept(combined != null);
    }
  }

  private void writeFilter(Filter wanted) {
    Prefix host = wanted.host();
    for (int i = 0; i < Layout.Address.SIZE; i++) {
      byte[] address = host == null ? new byte[0] : host.address().getAddress();
      int bits = host == null ? 0 : Math.clamp(host.bits() - i * 8L, 0, 8);
      traceFilter.set(
          JAVA_BYTE, Layout.TraceFilter.ADDRESS + i, i < address.length ? address[i] : 0);
      // The low byte of 0xff00 >> bits has its first `bits` bits set.
      traceFilter.set(JAVA_BYTE, Layout.TraceFilter.MASK + i, (byte) (0xff00 >> bits));
    }
    traceFilter.set(
        JAVA_SHORT,
        Layout.TraceFilter.PORT,
        (short) EndpointHashTable.swapPortBytes(wanted.port()));
    traceFilter.set(
        JAVA_BYTE,
        Layout.TraceFilter.FAMILY,
        (byte) (host == null ? 0 : AddressBytes.family(host.address())));
    traceFilter.set(JAVA_BYTE, Layout.TraceFilter.CAPTURE_FRAMES, (byte) (wanted.frames() ? 1 : 0));
  }

  private PacketTraceBatch.Packet readPacket(
      long offset, MapReportReader.KeyLookup keys, boolean withFrame) {
    int family = records.get(JAVA_BYTE, offset + Layout.TraceRecord.FAMILY);
    return new PacketTraceBatch.Packet(
        AddressBytes.read(records, offset + Layout.TraceRecord.SOURCE, family),
        readPort(offset + Layout.TraceRecord.SOURCE_PORT),
        AddressBytes.read(records, offset + Layout.TraceRecord.DESTINATION, family),
        readPort(offset + Layout.TraceRecord.DESTINATION_PORT),
        records.get(JAVA_BYTE, offset + Layout.TraceRecord.PROTOCOL) & 0xff,
        records.get(JAVA_INT, offset + Layout.TraceRecord.BYTES),
        records.get(JAVA_INT, offset + Layout.TraceRecord.IFINDEX),
        verdictLabel(offset),
        keys.service(records.get(JAVA_INT, offset + Layout.TraceRecord.SERVICE_IDX)),
        keys.real(records.get(JAVA_INT, offset + Layout.TraceRecord.REAL_IDX)),
        records.get(JAVA_LONG, offset + Layout.TraceRecord.NANOS),
        withFrame ? readFrame(offset) : null);
  }

  /**
   * Returns the label of a packet's verdict. A redispatched SYN is counted like any other SYN, so
   * the label "redispatched" exists only in traces.
   */
  private String verdictLabel(long offset) {
    Verdict verdict = Verdict.of(records.get(JAVA_BYTE, offset + Layout.TraceRecord.VERDICT));
    boolean moved = records.get(JAVA_INT, offset + Layout.TraceRecord.REDISPATCHED) != 0;
    return moved && verdict.action() != Verdict.Action.DROP ? "redispatched" : verdict.label();
  }

  private PacketTraceBatch.@Nullable Frame readFrame(long offset) {
    // A record that is being overwritten may have any length.
    int captured =
        Math.clamp(
            records.get(JAVA_INT, offset + Layout.TraceRecord.CAPTURED), 0, Layout.TRACE_FRAME);
    if (captured == 0) {
      return null;
    }
    byte[] bytes = records.asSlice(offset + Layout.TraceRecord.FRAME, captured).toArray(JAVA_BYTE);
    return new PacketTraceBatch.Frame(
        ByteBuffer.wrap(bytes).asReadOnlyBuffer(),
        records.get(JAVA_INT, offset + Layout.TraceRecord.FRAME_BYTES));
  }

  private int readPort(long offset) {
    return EndpointHashTable.swapPortBytes(records.get(JAVA_SHORT, offset) & 0xffff);
  }
}
