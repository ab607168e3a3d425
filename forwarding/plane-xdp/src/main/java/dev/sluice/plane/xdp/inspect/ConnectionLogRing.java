package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfMapType;
import dev.sluice.linux.bpf.BpfRingBufferReader;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Layout.LogRecord;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Owns and reads the BPF ring buffer into which the programs write a record for each new connection
 * of a service with {@code connection_log} ({@code datapath/conn/connection_log.h}).
 *
 * <p>The ring is large, so it is created only for the first logged service, and handed to the
 * programs through a map of maps. The plane, that is the set of BPF programs and maps, is replaced
 * by a larger one when its tables fill up. The ring is pinned, so that such a successor or the next
 * daemon continues with the same ring.
 *
 * <p>{@link #take} runs on the daemon's connection log thread. The other methods run on the thread
 * that owns the plane.
 */
public final class ConnectionLogRing implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The name of the ring's pin. The number is the version of the record format. */
  private static final String PIN_NAME = "log-ring-1";

  private final BpfMap outerMap;
  private final MemorySegment lossCounters;
  private final @Nullable BpfFs fs;
  private final Path pin;
  private @Nullable BpfMap ringMap;
  private volatile @Nullable BpfRingBufferReader ring;
  private boolean pinned;
  private boolean warned;
  private long inheritedLosses;

  /**
   * Creates the object, without a ring yet.
   *
   * @param fs the BPF file system, or null if nothing is pinned
   */
  public ConnectionLogRing(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.outerMap = maps.map(Layout.LOG_RINGS_MAP);
    this.lossCounters = maps.map(Layout.LOG_LOSSES_MAP).mmap();
    this.fs = fs;
    this.pin = PlaneMaps.pin(directory, PIN_NAME);
  }

  /**
   * Creates or adopts the ring if one of these services is logged. While the BPF programs have no
   * ring, they count each record as lost.
   */
  public void prepare(List<ServiceTable.Service> services) {
    if (ringMap != null || services.stream().allMatch(s -> s.features().connectionLog() == null)) {
      return;
    }
    BpfMap newMap = null;
    try (Arena arena = Arena.ofConfined()) {
      OptionalInt pinnedFd = fs == null ? OptionalInt.empty() : fs.get(pin);
      newMap =
          pinnedFd.isPresent()
              ? BpfMap.adopt(pinnedFd.getAsInt())
              : BpfMap.create(BpfMapType.RINGBUF, "log_ring", 0, 0, Layout.LOG_RING_BYTES, 0);
      BpfRingBufferReader reader = newMap.ring();
      outerMap.update(0, arena.allocateFrom(JAVA_INT, newMap.fd()));
      ringMap = newMap;
      ring = reader;
    } catch (SyscallException | BpfException e) {
      if (newMap != null) {
        newMap.close();
      }
      if (!warned) {
        LOG.log(System.Logger.Level.WARNING, "no connection is logged: {0}", e.getMessage());
      }
      warned = true;
    }
  }

  /** Pins the ring. Call it only after the pins of a replaced plane have been removed. */
  public void pin() {
    if (pinned || fs == null || ringMap == null) {
      return;
    }
    pinned = true;
    try {
      boolean _ = fs.unpin(pin);
      fs.pin(ringMap.fd(), pin);
    } catch (SyscallException | BpfException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the connection log will have a gap after a restart: {0}",
          e.getMessage());
    }
  }

  /** Removes and returns the oldest records, at most {@code maxCount} of them. */
  public List<LoggedConnection> take(int maxCount) {
    BpfRingBufferReader reader = ring;
    List<LoggedConnection> connections = new ArrayList<>();
    if (reader != null) {
      reader.drain(
          LogRecord.SIZE, maxCount, (data, offset) -> connections.add(decodeRecord(data, offset)));
    }
    return connections;
  }

  /**
   * Returns how many records have been lost since the last call, because the ring was full or
   * missing.
   */
  public long takeOverflow() {
    long lost = inheritedLosses;
    inheritedLosses = 0;
    for (long offset = 0; offset < lossCounters.byteSize(); offset += Layout.LogLoss.SIZE) {
      lost += SharedMemory.exchangeLong(lossCounters, offset + Layout.LogLoss.RECORDS, 0);
    }
    return lost;
  }

  /** Takes over the lost records that a replaced plane has not reported. */
  public void inheritLossesFrom(ConnectionLogRing previous) {
    inheritedLosses += previous.takeOverflow();
  }

  private static LoggedConnection decodeRecord(MemorySegment data, long offset) {
    MemorySegment record = data.asSlice(offset, LogRecord.SIZE);
    int family = record.get(JAVA_BYTE, LogRecord.FAMILY);
    int serverFamily = record.get(JAVA_BYTE, LogRecord.SERVER_FAMILY);
    // The PREVIOUS fields name the server at which the handshake had failed before it was moved.
    // The family is 0 for a connection that was not moved.
    int previousServerFamily = record.get(JAVA_BYTE, LogRecord.PREVIOUS_FAMILY);
    Protocol protocol = Protocol.of(record.get(JAVA_BYTE, LogRecord.PROTOCOL) & 0xff);
    long mark = Integer.toUnsignedLong(record.get(JAVA_INT, LogRecord.MARK));
    InetSocketAddress vip = endpoint(record, LogRecord.VIP, LogRecord.VIP_PORT, family);
    return new LoggedConnection(
        record.get(JAVA_LONG, LogRecord.NANOS),
        mark == 0
            ? new VirtualServer.Key(
                vip.getAddress(), port(record, LogRecord.SERVICE_PORT), protocol)
            : VirtualServer.Key.ofMark(mark, family == Layout.FAMILY_IPV6 ? 6 : 4),
        protocol,
        endpoint(record, LogRecord.CLIENT, LogRecord.CLIENT_PORT, family),
        vip.getAddress().isAnyLocalAddress() ? null : vip,
        port(record, LogRecord.LOCAL_PORT) == 0
            ? null
            : endpoint(record, LogRecord.LOCAL, LogRecord.LOCAL_PORT, serverFamily),
        endpoint(record, LogRecord.SERVER, LogRecord.SERVER_PORT, serverFamily),
        previousServerFamily == 0
            ? null
            : endpoint(record, LogRecord.PREVIOUS, LogRecord.PREVIOUS_PORT, previousServerFamily));
  }

  private static InetSocketAddress endpoint(
      MemorySegment record, int addressOffset, int portOffset, int family) {
    return new InetSocketAddress(
        AddressBytes.read(record, addressOffset, family), port(record, portOffset));
  }

  private static int port(MemorySegment record, int offset) {
    return EndpointHashTable.swapPortBytes(record.get(JAVA_SHORT, offset) & 0xffff);
  }

  @Override
  public void close() {
    ring = null;
    if (ringMap != null) {
      ringMap.close();
    }
  }
}
