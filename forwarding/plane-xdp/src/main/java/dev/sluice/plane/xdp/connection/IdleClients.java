package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Probes the clients whose connections end with their server, so that those who only listen send a
 * segment, too. The entries stay: the programs treat the answer as the service says, on whichever
 * director gets it, and a probe that was lost can be repeated.
 *
 * <p>A connection that may continue is not probed: a NAT in front of its client may answer with a
 * reset, which closes the entry.
 */
public final class IdleClients {
  /** Clients are probed 1, 2, 4, … ticks after the loss of their server, for the last time then. */
  private static final int LAST_TICK = 16;

  private static final int LOSS =
      Layout.REAL_REMOVED | Layout.REAL_LOST | Layout.REAL_DRAINED | Layout.REAL_DRAIN_EXPIRED;

  private final ConnectionTable table;
  private final PlaneMaps maps;
  private Map<Integer, Loss> losses = Map.of();

  /** The servers for the next walk through the table, and those of the one under way. */
  private final BitSet due = new BitSet();

  private final BitSet walking = new BitSet();
  private long position;

  private record Loss(int flags, int ticks) {}

  public IdleClients(ConnectionTable table, PlaneMaps maps) {
    this.table = table;
    this.maps = maps;
  }

  /**
   * The probes of this tick.
   *
   * @param loaded the servers that have connections
   * @param services by their numbers
   */
  public List<TcpProbe> tick(BitSet loaded, IntFunction<VirtualServer.@Nullable Key> services) {
    followLosses(loaded, services);
    if (walking.isEmpty()) {
      walking.or(due);
      due.clear();
      position = 0;
    }
    if (walking.isEmpty()) {
      return List.of();
    }
    var probes = new ArrayList<TcpProbe>();
    position =
        table.walk(
            position,
            table.bytesInUse(),
            entry -> {
              VirtualServer.Key service =
                  walking.get(entry.real()) ? services.apply(entry.service()) : null;
              if (service != null && entry.state().active() && losses.containsKey(entry.real())) {
                probes.add(EndedServers.probe(service, entry));
              }
              return probes.size() < EndedServers.MOST_PER_TICK;
            });
    if (probes.size() < EndedServers.MOST_PER_TICK) {
      walking.clear();
    }
    return probes;
  }

  private void followLosses(BitSet loaded, IntFunction<VirtualServer.@Nullable Key> services) {
    Map<Integer, Loss> next = new HashMap<>();
    for (int real = loaded.nextSetBit(0); real >= 0; real = loaded.nextSetBit(real + 1)) {
      long at = (long) real * Layout.Real.SIZE;
      int flags = maps.reals.get(JAVA_BYTE, at + Layout.Real.FLAGS) & LOSS;
      boolean removed = (flags & Layout.REAL_REMOVED) != 0;
      if ((removed || flags == Layout.REAL_LOST)
          && probes(maps.reals.get(JAVA_INT, at + Layout.Real.SERVICE_IDX), removed, services)) {
        Loss before = losses.get(real);
        int ticks = before == null || before.flags != flags ? 0 : before.ticks + 1;
        next.put(real, new Loss(flags, ticks));
        if (Integer.bitCount(ticks) == 1 && ticks <= LAST_TICK) {
          due.set(real);
        }
      }
    }
    losses = next;
  }

  private boolean probes(
      int service, boolean removed, IntFunction<VirtualServer.@Nullable Key> services) {
    long at = (long) service * Layout.Service.SIZE + Layout.Service.FLAGS;
    VirtualServer.Key key = services.apply(service);
    int flags = maps.services.get(JAVA_INT, at);
    return (flags & Layout.SERVICE_PROBES_IDLE) != 0
        && (removed || (flags & (Layout.SERVICE_LOST_RESET | Layout.SERVICE_LOST_RESCHEDULE)) != 0)
        && key != null
        && EndedServers.isProbed(key);
  }
}
