package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.RingBuffer;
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
 * Turns what {@code datapath/redispatch/handshake_stats.h} reports into events: handshakes that
 * fail, refused datagrams, and connections that have moved. On the thread that owns the plane.
 */
public final class Redispatches {
  private final PlaneMaps maps;
  private final TableReader readings;
  private final IntConsumer refusedProxy;
  private final LongConsumer collision;
  private final RingBuffer signals;
  private final MemorySegment streaks;
  private final List<PlaneEvent> moves = new ArrayList<>();
  private Consumer<PlaneEvent> listener = _ -> {};
  private boolean replays;

  /**
   * @param refusedProxy gets the place of a port whose server has refused the SYN proxy
   * @param collision gets each {@code SIGNAL_COLLISION}
   */
  public Redispatches(
      PlaneMaps maps, TableReader readings, IntConsumer refusedProxy, LongConsumer collision) {
    this.collision = collision;
    this.maps = maps;
    this.readings = readings;
    this.refusedProxy = refusedProxy;
    signals = maps.map(Layout.SIGNALS_MAP).ring();
    streaks = maps.map(Layout.STREAKS_MAP).mmap();
    signals.drain(_ -> {}); // from the time without a daemon
  }

  public void listener(Consumer<PlaneEvent> to) {
    listener = to;
  }

  /** Loads the programs that these services need. */
  public void prepare(List<ServiceTable.Service> services) {
    if (!replays && services.stream().anyMatch(Redispatches::seesRefusals)) {
      maps.programs().needReplay();
      replays = true;
    }
  }

  private static boolean seesRefusals(ServiceTable.Service service) {
    return service.features().redispatch()
        && service.reals().stream().anyMatch(real -> real.method().translates());
  }

  /** Readable while there are signals. */
  public int fd() {
    return maps.map(Layout.SIGNALS_MAP).fd();
  }

  /** Reads the signals. The listener comes last, as it may replace the plane. */
  public void onSignals() {
    Set<PlaneEvent> events = new LinkedHashSet<>();
    signals.drain(signal -> {
      if (signal >>> Integer.SIZE == Layout.SIGNAL_REFUSED_SYNPROXY) {
        refusedProxy.accept((int) signal);
      } else if (signal >>> Integer.SIZE == Layout.SIGNAL_REFUSED_DATAGRAM) {
        event((int) signal, PlaneEvent.DatagramRefused::new).ifPresent(events::add);
      } else if ((short) (signal >>> Integer.SIZE) == Layout.SIGNAL_COLLISION) {
        collision.accept(signal);
      } else {
        event((int) signal, PlaneEvent.HandshakesFailed::new).ifPresent(events::add);
      }
    });
    events.forEach(listener);
  }

  /** Takes the moves that a replaced plane has not reported. */
  public void takeOver(Redispatches before) {
    moves.addAll(before.takeMoves());
  }

  /** Reports the moves since the last call. */
  public void tick() {
    takeMoves().forEach(listener);
  }

  private List<PlaneEvent> takeMoves() {
    if (takeMoved(0) != 0) {
      for (int real = 1; real < maps.realLimit(); real++) {
        long moved = takeMoved(real);
        if (moved != 0) {
          event(real, (service, server) -> new PlaneEvent.Redispatched(service, server, moved))
              .ifPresent(moves::add);
        }
      }
    }
    List<PlaneEvent> taken = List.copyOf(moves);
    moves.clear();
    return taken;
  }

  private long takeMoved(int real) {
    long at = (long) real * Layout.HandshakeStats.SIZE + Layout.HandshakeStats.REDISPATCHED;
    return SharedMemory.getInt(streaks, at) == 0
        ? 0
        : Integer.toUnsignedLong(SharedMemory.exchangeInt(streaks, at, 0));
  }

  /** Empty: the server has been forgotten. */
  private Optional<PlaneEvent> event(
      int real, BiFunction<VirtualServer.Key, RealKey, PlaneEvent> of) {
    TableReader.Names names = readings.names();
    RealKey server = names.real(real);
    VirtualServer.Key service =
        names.service(
            maps.reals.get(JAVA_INT, (long) real * Layout.Real.SIZE + Layout.Real.SERVICE_IDX));
    return server == null || service == null
        ? Optional.empty()
        : Optional.of(of.apply(service, server));
  }
}
