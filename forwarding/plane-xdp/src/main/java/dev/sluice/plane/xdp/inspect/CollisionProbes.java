package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PortTable;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether an entry that has kept a SYN out is stale ({@code collision_request_probe} of
 * datapath/nat/collision.h). Its server gets a segment outside the window. A server that no longer
 * has the connection answers with a reset. Any other answer goes on to the client, which sends a
 * reset if it has no such connection. Either reset closes the entry, and a live connection is not
 * affected.
 *
 * <p>On the thread that owns the plane.
 */
public final class CollisionProbes {
  /** Clients can cause any number of collisions, and a probe may have to search 65,535 ports. */
  private static final int MAX_PER_SECOND = 50;

  private final PlaneMaps maps;
  private final ConnectionTable table;
  private final PortTable ports;
  private final TableReader readings;
  private final PlaneClock clock;
  private final List<TcpProbe> due = new ArrayList<>();

  /** Of {@link #due}. The fast path and the stages may both signal the same SYN. */
  private final Set<Long> signals = new HashSet<>();

  private int secondBegan;
  private int inSecond;

  /**
   * @param table the main table
   */
  public CollisionProbes(
      PlaneMaps maps, ConnectionTable table, TableReader readings, PlaneClock clock) {
    this.maps = maps;
    this.table = table;
    this.readings = readings;
    this.clock = clock;
    ports = PortTable.of(maps);
  }

  /** Handles a {@code SIGNAL_COLLISION}. */
  public void onSignal(long signal) {
    if (Integer.compareUnsigned(clock.now() - secondBegan, clock.perSecond()) >= 0) {
      secondBegan = clock.now();
      inSecond = 0;
    }
    if (inSecond >= MAX_PER_SECOND || !signals.add(signal)) {
      return; // the client repeats its SYN
    }
    inSecond++;
    long at = Integer.toUnsignedLong((int) signal) * Layout.Conn.SIZE;
    int serverPort = ServiceIndex.port((int) (signal >>> Layout.SIGNAL_PORT_SHIFT));
    long _ =
        table.walk(
            at,
            at + Layout.Conn.SIZE,
            entry -> {
              TcpProbe probe = probe(entry, serverPort);
              return probe != null && due.add(probe);
            });
  }

  /** The probes for the signals since the last call. */
  public List<TcpProbe> take() {
    List<TcpProbe> taken = List.copyOf(due);
    due.clear();
    signals.clear();
    return taken;
  }

  /** Null: the connection's ends are not known. A probe of other ends would close a live entry. */
  private @Nullable TcpProbe probe(ConnectionTable.Entry entry, int serverPort) {
    VirtualServer.Key service = readings.names().service(entry.service());
    RealKey server = readings.names().real(entry.real());
    if (service == null || server == null || entry.state().number() >= Layout.ST_SCTP_NONE) {
      return null;
    }
    var client = new InetSocketAddress(entry.client(), entry.clientPort());
    LocalPort local = localPort(entry, server);
    if (local != null) {
      long tells = (long) entry.real() * Layout.FnatSource.SIZE + Layout.FnatSource.ADDR_METHOD;
      return new TcpProbe(
          maps.sources.get(JAVA_INT, tells) == Layout.CLIENT_ADDR_AS_SOURCE
              ? client
              : new InetSocketAddress(local.address(), local.port()),
          new InetSocketAddress(server.address(), local.serverPort()));
    }
    int port = serverPort != 0 ? serverPort : onlyPort(entry, service, server);
    return port == 0 ? null : new TcpProbe(client, new InetSocketAddress(server.address(), port));
  }

  /** The server's port in a service that has only one; otherwise 0. */
  private int onlyPort(ConnectionTable.Entry entry, VirtualServer.Key service, RealKey server) {
    long ftp = (long) entry.service() * Layout.Service.SIZE + Layout.Service.FTP;
    if (service.mark() != 0 || service.port() == 0 || maps.services.get(JAVA_BYTE, ftp) != 0) {
      return 0;
    }
    return server.port() != 0 ? server.port() : service.port();
  }

  /** An entry does not say which port of its server it goes to, so all of them are tried. */
  private @Nullable LocalPort localPort(ConnectionTable.Entry entry, RealKey server) {
    long flags = (long) entry.real() * Layout.Real.SIZE + Layout.Real.FLAGS;
    if ((maps.reals.get(JAVA_BYTE, flags) & Layout.REAL_FNAT) == 0) {
      return null;
    }
    PortTable.Given given = ports.given(false, entry.way());
    if (given == null || given.port() == 0) {
      return null;
    }
    long key =
        SharedMemory.getLong(maps.connections, entry.way() * Layout.Conn.SIZE + Layout.Conn.KEY);
    return ports.search(key, given, server.address(), Protocol.TCP);
  }
}
