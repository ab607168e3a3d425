package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpProbe;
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
 * Ends the idle connections of servers whose drain deadline is over; the programs end the others
 * with their next packet. The entry goes, and the client is probed: its answer finds no entry, and
 * the host's stack resets it.
 */
public final class EndedServers {
  /** Limits the time that a tick takes. */
  static final int MOST_PER_TICK = 10_000;

  private final ConnectionTable table;
  private final TrafficCounters counting;

  private final MemorySegment reals;

  public EndedServers(ConnectionTable table, TrafficCounters counting, MemorySegment reals) {
    this.table = table;
    this.counting = counting;
    this.reals = reals;
  }

  private boolean isEnded(int real) {
    int flags = reals.get(JAVA_BYTE, (long) real * Layout.Real.SIZE + Layout.Real.FLAGS);
    return (flags & (Layout.REAL_DRAIN_EXPIRED | Layout.REAL_REMOVED)) == Layout.REAL_DRAIN_EXPIRED;
  }

  /** Whether any of these servers has connections to end. */
  public boolean isDue(BitSet loaded) {
    return loaded.stream().anyMatch(real -> isEnded(real) && counting.active(real) > 0);
  }

  /**
   * Deletes entries, and returns the probes for their clients.
   *
   * @param services by their numbers
   */
  public List<TcpProbe> end(IntFunction<VirtualServer.@Nullable Key> services) {
    var probes = new ArrayList<TcpProbe>();
    long _ =
        table.walk(
            0,
            table.bytesInUse(),
            entry -> {
              VirtualServer.Key service =
                  isEnded(entry.real()) ? services.apply(entry.service()) : null;
              if (service != null
                  && entry.state().active()
                  && table.delete(entry)
                  && isProbed(service)) {
                probes.add(probe(service, entry));
              }
              return probes.size() < MOST_PER_TICK;
            });
    return probes;
  }

  static TcpProbe probe(VirtualServer.Key service, ConnectionTable.Entry entry) {
    return new TcpProbe(
        new InetSocketAddress(service.address(), service.port()),
        new InetSocketAddress(entry.client(), entry.clientPort()));
  }

  /** An entry of a firewall mark, or of all ports, does not say where its client has connected. */
  static boolean isProbed(VirtualServer.Key service) {
    return service.mark() == 0 && service.port() != 0 && service.protocol() == Protocol.TCP;
  }
}
