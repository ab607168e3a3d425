package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.BpfRingBufferReader;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/**
 * Turns the signals and counters of the BPF programs ({@code
 * datapath/redispatch/handshake_stats.h}) into events for the plane's listener: handshakes that
 * fail at a server, refused datagrams, and redispatched connections. Redispatch moves a new
 * connection to another server when the first server does not accept it.
 *
 * <p>A signal is a 64-bit word in a BPF ring buffer, and is read at once by {@link #onSignals}.
 * Signals about the SYN proxy and about colliding entries go to the callbacks of the constructor.
 * Redispatched connections are only counted for each server, and {@link #tick} polls those counters
 * once per second.
 *
 * <p>Runs on the thread that owns the plane.
 */
public final class RedispatchMonitor {
  private final PlaneMaps maps;
  private final MapReportReader tableReader;
  private final IntConsumer onProxyRefused;
  private final LongConsumer onCollision;
  private final BpfRingBufferReader signals;

  /** The BPF map {@code streaks}, which has the handshake counters of each real server. */
  private final MemorySegment handshakeStats;

  private final List<PlaneEvent> pendingMoves = new ArrayList<>();
  private Consumer<PlaneEvent> listener = _ -> {};
  private boolean replayLoaded;

  /**
   * Creates the monitor, and discards old signals.
   *
   * @param onProxyRefused receives the port table slot of a connection whose server has refused the
   *     SYN proxy's SYN
   * @param onCollision receives each {@code SIGNAL_COLLISION}
   */
  public RedispatchMonitor(
      PlaneMaps maps,
      MapReportReader tableReader,
      IntConsumer onProxyRefused,
      LongConsumer onCollision) {
    this.onCollision = onCollision;
    this.maps = maps;
    this.tableReader = tableReader;
    this.onProxyRefused = onProxyRefused;
    signals = maps.map(Layout.SIGNALS_MAP).ring();
    handshakeStats = maps.map(Layout.STREAKS_MAP).mmap();
    signals.drain(_ -> {}); // left from the time without a daemon
  }

  public void listener(Consumer<PlaneEvent> newListener) {
    listener = newListener;
  }

  /**
   * Loads the programs that replay a refused SYN, if one of these services has redispatch and a
   * server whose replies pass the director.
   */
  public void prepare(List<ServiceTable.Service> services) {
    if (!replayLoaded && services.stream().anyMatch(RedispatchMonitor::needsReplay)) {
      maps.programs().enableReplay();
      replayLoaded = true;
    }
  }

  private static boolean needsReplay(ServiceTable.Service service) {
    return service.features().redispatch()
        && service.reals().stream().anyMatch(real -> real.method().translates());
  }

  /** Returns the ring buffer's file descriptor, which is readable while there are signals. */
  public int fd() {
    return maps.map(Layout.SIGNALS_MAP).fd();
  }

  /**
   * Reads and dispatches the pending signals. The listener is called last, because it may replace
   * the plane.
   */
  public void onSignals() {
    Set<PlaneEvent> events = new LinkedHashSet<>();
    signals.drain(signal -> {
      // The upper half of a signal is its kind, and the lower half is an index. A collision also
      // has a port in the top 16 bits.
      if (signal >>> Integer.SIZE == Layout.SIGNAL_REFUSED_SYNPROXY) {
        onProxyRefused.accept((int) signal);
      } else if (signal >>> Integer.SIZE == Layout.SIGNAL_REFUSED_DATAGRAM) {
        event((int) signal, PlaneEvent.DatagramRefused::new).ifPresent(events::add);
      } else if ((short) (signal >>> Integer.SIZE) == Layout.SIGNAL_COLLISION) {
        onCollision.accept(signal);
      } else {
        event((int) signal, PlaneEvent.HandshakesFailed::new).ifPresent(events::add);
      }
    });
    events.forEach(listener);
  }

  /** Takes over the redispatch counts that a replaced plane has not reported. */
  public void inheritMovesFrom(RedispatchMonitor previous) {
    pendingMoves.addAll(previous.takeMoves());
  }

  /** Reports the connections that were redispatched since the last call. */
  public void tick() {
    takeMoves().forEach(listener);
  }

  private List<PlaneEvent> takeMoves() {
    // No server has index 0. That counter shows whether any connection has moved.
    if (takeMoveCount(0) != 0) {
      for (int real = 1; real < maps.realLimit(); real++) {
        long moved = takeMoveCount(real);
        if (moved != 0) {
          event(real, (service, server) -> new PlaneEvent.Redispatched(service, server, moved))
              .ifPresent(pendingMoves::add);
        }
      }
    }
    List<PlaneEvent> taken = List.copyOf(pendingMoves);
    pendingMoves.clear();
    return taken;
  }

  private long takeMoveCount(int real) {
    long offset = (long) real * Layout.HandshakeStats.SIZE + Layout.HandshakeStats.REDISPATCHED;
    return SharedMemory.getInt(handshakeStats, offset) == 0
        ? 0
        : Integer.toUnsignedLong(SharedMemory.exchangeInt(handshakeStats, offset, 0));
  }

  /**
   * Builds an event for the server with this index, or returns empty if the plane no longer knows
   * that server.
   */
  private Optional<PlaneEvent> event(
      int real, BiFunction<VirtualServer.Key, RealKey, PlaneEvent> eventFactory) {
    MapReportReader.KeyLookup keys = tableReader.keyLookup();
    RealKey server = keys.real(real);
    VirtualServer.Key service =
        keys.service(
            maps.reals.get(JAVA_INT, (long) real * Layout.Real.SIZE + Layout.Real.SERVICE_IDX));
    return server == null || service == null
        ? Optional.empty()
        : Optional.of(eventFactory.apply(service, server));
  }
}
