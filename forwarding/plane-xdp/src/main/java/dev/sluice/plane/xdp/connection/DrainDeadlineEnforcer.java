package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Ends the idle connections of drained real servers whose drain deadline has passed. The BPF
 * programs end a busy connection at its next packet, but an idle connection sends none.
 *
 * <p>This class deletes the connection's entry, and builds a {@link TcpAckProbe} that makes the
 * client send an ACK. That ACK finds no entry, and gets a reset. The periodic sweep of the
 * connection table calls this class on the sweep thread.
 */
public final class DrainDeadlineEnforcer {
  /** Limits the time that one tick takes. */
  static final int MAX_PROBES_PER_TICK = 10_000;

  private final ConnectionTable table;
  private final TrafficCounters trafficCounters;

  private final MemorySegment reals;

  public DrainDeadlineEnforcer(
      ConnectionTable table, TrafficCounters trafficCounters, MemorySegment reals) {
    this.table = table;
    this.trafficCounters = trafficCounters;
    this.reals = reals;
  }

  private boolean isPastDeadline(int real) {
    int flags = reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.FLAGS);
    return (flags & (Layout.REAL_DRAIN_EXPIRED | Layout.REAL_REMOVED)) == Layout.REAL_DRAIN_EXPIRED;
  }

  /**
   * Returns whether one of these servers is past its drain deadline and still has active
   * connections.
   */
  public boolean hasConnectionsToEnd(BitSet serversWithConnections) {
    return serversWithConnections.stream()
        .anyMatch(real -> isPastDeadline(real) && trafficCounters.active(real) > 0);
  }

  /**
   * Deletes the active entries of servers that are past their deadline, and returns the probes to
   * send to their clients.
   *
   * @param services returns the service for an index, or null
   */
  public List<TcpAckProbe> endConnections(IntFunction<VirtualServer.@Nullable Key> services) {
    var probes = new ArrayList<TcpAckProbe>();
    long _ =
        table.walk(
            0,
            table.bytesInUse(),
            entry -> {
              VirtualServer.Key service =
                  isPastDeadline(entry.real()) ? services.apply(entry.service()) : null;
              if (service != null
                  && entry.state().active()
                  && table.delete(entry)
                  && canProbe(service)) {
                probes.add(probeFor(service, entry));
              }
              return probes.size() < MAX_PROBES_PER_TICK;
            });
    return probes;
  }

  static TcpAckProbe probeFor(VirtualServer.Key service, ConnectionTable.Entry entry) {
    return new TcpAckProbe(
        new InetSocketAddress(service.address(), service.port()),
        new InetSocketAddress(entry.client(), entry.clientPort()));
  }

  /**
   * Returns whether the clients of a service can be probed. That needs TCP and a fixed port,
   * because the entries of a firewall mark service or an all-ports service do not record where the
   * client has connected.
   */
  static boolean canProbe(VirtualServer.Key service) {
    return service.mark() == 0 && service.port() != 0 && service.protocol() == Protocol.TCP;
  }
}
