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
import dev.sluice.linux.bpf.MapType;
import dev.sluice.linux.bpf.RingBuffer;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Layout.LogRecord;
import dev.sluice.plane.xdp.layout.ServiceIndex;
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
 * The ring that {@code datapath/conn/connection_log.h} writes. It is made for the first logged
 * service, and pinned, so that a larger plane or the next daemon goes on with the same one.
 */
public final class LogRing implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The number is that of the records' format. */
  private static final String PIN = "log-ring-1";

  private final BpfMap slot;
  private final MemorySegment losses;
  private final @Nullable BpfFs fs;
  private final Path pin;
  private @Nullable BpfMap map;
  private volatile @Nullable RingBuffer ring;
  private boolean pinned;
  private boolean warned;
  private long inheritedLosses;

  /**
   * @param fs null: nothing is pinned
   */
  public LogRing(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.slot = maps.map(Layout.LOG_RINGS_MAP);
    this.losses = maps.map(Layout.LOG_LOSSES_MAP).mmap();
    this.fs = fs;
    this.pin = PlaneMaps.pin(directory, PIN);
  }

  /** Gives the programs a ring if these services need one. Without it they count lines as lost. */
  public void prepare(List<ServiceTable.Service> services) {
    if (map != null || services.stream().allMatch(s -> s.features().connectionLog() == null)) {
      return;
    }
    BpfMap made = null;
    try (Arena arena = Arena.ofConfined()) {
      OptionalInt found = fs == null ? OptionalInt.empty() : fs.get(pin);
      made =
          found.isPresent()
              ? BpfMap.adopt(found.getAsInt())
              : BpfMap.create(MapType.RINGBUF, "log_ring", 0, 0, Layout.LOG_RING_BYTES, 0);
      RingBuffer reader = made.ring();
      slot.update(0, arena.allocateFrom(JAVA_INT, made.fd()));
      map = made;
      ring = reader;
    } catch (SyscallException | BpfException e) {
      if (made != null) {
        made.close();
      }
      if (!warned) {
        LOG.log(System.Logger.Level.WARNING, "no connection is logged: {0}", e.getMessage());
      }
      warned = true;
    }
  }

  /** Pins the ring; call it when the pins of a replaced plane are gone. */
  public void pin() {
    if (pinned || fs == null || map == null) {
      return;
    }
    pinned = true;
    try {
      boolean _ = fs.unpin(pin);
      fs.pin(map.fd(), pin);
    } catch (SyscallException | BpfException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the connection log will have a gap after a restart: {0}",
          e.getMessage());
    }
  }

  /** The oldest records, at most so many. */
  public List<LoggedConnection> take(int most) {
    RingBuffer from = ring;
    List<LoggedConnection> taken = new ArrayList<>();
    if (from != null) {
      from.drain(LogRecord.SIZE, most, (data, at) -> taken.add(read(data, at)));
    }
    return taken;
  }

  /** The records that found no room since the last call. */
  public long takeOverflow() {
    long lost = inheritedLosses;
    inheritedLosses = 0;
    for (long at = 0; at < losses.byteSize(); at += Layout.LogLoss.SIZE) {
      lost += SharedMemory.exchangeLong(losses, at + Layout.LogLoss.RECORDS, 0);
    }
    return lost;
  }

  /** Takes the losses that a replaced plane has not reported. */
  public void takeOver(LogRing before) {
    inheritedLosses += before.takeOverflow();
  }

  private static LoggedConnection read(MemorySegment data, long at) {
    MemorySegment r = data.asSlice(at, LogRecord.SIZE);
    int family = r.get(JAVA_BYTE, LogRecord.FAMILY);
    int serverFamily = r.get(JAVA_BYTE, LogRecord.SERVER_FAMILY);
    int fromFamily = r.get(JAVA_BYTE, LogRecord.PREVIOUS_FAMILY);
    Protocol protocol = Protocol.of(r.get(JAVA_BYTE, LogRecord.PROTOCOL) & 0xff);
    long mark = Integer.toUnsignedLong(r.get(JAVA_INT, LogRecord.MARK));
    InetSocketAddress vip = endpoint(r, LogRecord.VIP, LogRecord.VIP_PORT, family);
    return new LoggedConnection(
        r.get(JAVA_LONG, LogRecord.NANOS),
        mark == 0
            ? new VirtualServer.Key(vip.getAddress(), port(r, LogRecord.SERVICE_PORT), protocol)
            : VirtualServer.Key.ofMark(mark, family == Layout.FAMILY_IPV6 ? 6 : 4),
        protocol,
        endpoint(r, LogRecord.CLIENT, LogRecord.CLIENT_PORT, family),
        vip.getAddress().isAnyLocalAddress() ? null : vip,
        port(r, LogRecord.LOCAL_PORT) == 0
            ? null
            : endpoint(r, LogRecord.LOCAL, LogRecord.LOCAL_PORT, serverFamily),
        endpoint(r, LogRecord.SERVER, LogRecord.SERVER_PORT, serverFamily),
        fromFamily == 0
            ? null
            : endpoint(r, LogRecord.PREVIOUS, LogRecord.PREVIOUS_PORT, fromFamily));
  }

  private static InetSocketAddress endpoint(MemorySegment r, int address, int port, int family) {
    return new InetSocketAddress(AddressBytes.read(r, address, family), port(r, port));
  }

  private static int port(MemorySegment r, int at) {
    return ServiceIndex.port(r.get(JAVA_SHORT, at) & 0xffff);
  }

  @Override
  public void close() {
    ring = null;
    if (map != null) {
      map.close();
    }
  }
}
