package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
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
 * Probes the idle clients of a real server that has failed or was removed, if the service ends such
 * connections. The BPF programs can act on a connection only when a packet arrives, so a client
 * that only listens would otherwise keep waiting. A {@link TcpAckProbe} makes the client send a
 * segment.
 *
 * <p>The connection entries stay in the table. The client's reply is therefore treated as the
 * service's settings say, on whichever director receives it, and a lost probe can be repeated.
 *
 * <p>If the service lets connections continue at a failed server, its clients are not probed. A NAT
 * in front of a client may reply to the probe with a reset, which would close an entry that was
 * meant to stay.
 *
 * <p>The sweep, the periodic pass over the connection tables, calls this class on the sweep thread.
 */
public final class IdleClientProber {
  /**
   * Clients are probed 1, 2, 4, … ticks (seconds) after the loss of their server, and for the last
   * time at this tick.
   */
  private static final int LAST_PROBE_TICK = 16;

  private static final int LOSS_FLAGS =
      Layout.REAL_REMOVED | Layout.REAL_LOST | Layout.REAL_DRAINED | Layout.REAL_DRAIN_EXPIRED;

  private final ConnectionTable table;
  private final PlaneMaps maps;
  private Map<Integer, LostServer> lostServers = Map.of();

  /**
   * The servers whose clients the next scan of the table will probe. A scan can take several ticks,
   * and {@link #serversInScan} has the servers of the current one.
   */
  private final BitSet queuedServers = new BitSet();

  private final BitSet serversInScan = new BitSet();
  private long scanOffset;

  /** The flags that say how a server was lost, and the number of ticks since they last changed. */
  private record LostServer(int flags, int ticks) {}

  public IdleClientProber(ConnectionTable table, PlaneMaps maps) {
    this.table = table;
    this.maps = maps;
  }

  /**
   * Continues the scan of the table, and returns the probes to send in this tick.
   *
   * @param serversWithConnections the indexes of the real servers that have connections
   * @param services returns the service for an index, or null
   */
  public List<TcpAckProbe> tick(
      BitSet serversWithConnections, IntFunction<VirtualServer.@Nullable Key> services) {
    updateLostServers(serversWithConnections, services);
    if (serversInScan.isEmpty()) {
      serversInScan.or(queuedServers);
      queuedServers.clear();
      scanOffset = 0;
    }
    if (serversInScan.isEmpty()) {
      return List.of();
    }
    var probes = new ArrayList<TcpAckProbe>();
    scanOffset =
        table.walk(
            scanOffset,
            table.bytesInUse(),
            entry -> {
              VirtualServer.Key service =
                  serversInScan.get(entry.real()) ? services.apply(entry.service()) : null;
              if (service != null
                  && entry.state().active()
                  && lostServers.containsKey(entry.real())) {
                probes.add(DrainDeadlineEnforcer.probeFor(service, entry));
              }
              return probes.size() < DrainDeadlineEnforcer.MAX_PROBES_PER_TICK;
            });
    if (probes.size() < DrainDeadlineEnforcer.MAX_PROBES_PER_TICK) {
      serversInScan.clear();
    }
    return probes;
  }

  private void updateLostServers(
      BitSet serversWithConnections, IntFunction<VirtualServer.@Nullable Key> services) {
    Map<Integer, LostServer> updated = new HashMap<>();
    for (int real = serversWithConnections.nextSetBit(0);
        real >= 0;
        real = serversWithConnections.nextSetBit(real + 1)) {
      long offset = (long) real * Layout.Real.SIZE;
      int flags = maps.reals.get(JAVA_BYTE, offset + Layout.Real.FLAGS) & LOSS_FLAGS;
      boolean removed = (flags & Layout.REAL_REMOVED) != 0;
      if ((removed || flags == Layout.REAL_LOST)
          && shouldProbe(
              maps.reals.get(JAVA_INT, offset + Layout.Real.SERVICE_IDX), removed, services)) {
        LostServer previous = lostServers.get(real);
        int ticks = previous == null || previous.flags != flags ? 0 : previous.ticks + 1;
        updated.put(real, new LostServer(flags, ticks));
        if (Integer.bitCount(ticks) == 1 && ticks <= LAST_PROBE_TICK) {
          queuedServers.set(real);
        }
      }
    }
    lostServers = updated;
  }

  private boolean shouldProbe(
      int service, boolean removed, IntFunction<VirtualServer.@Nullable Key> services) {
    long offset = (long) service * Layout.Service.SIZE + Layout.Service.FLAGS;
    VirtualServer.Key key = services.apply(service);
    int flags = maps.services.get(JAVA_INT, offset);
    return (flags & Layout.SERVICE_PROBES_IDLE) != 0
        && (removed || (flags & (Layout.SERVICE_LOST_RESET | Layout.SERVICE_LOST_RESCHEDULE)) != 0)
        && key != null
        && DrainDeadlineEnforcer.canProbe(key);
  }
}
