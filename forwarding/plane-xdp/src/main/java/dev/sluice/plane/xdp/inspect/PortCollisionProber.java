package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.LocalPortTable;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the TCP probes that find out whether a connection entry that has blocked a new SYN is
 * stale.
 *
 * <p>The reply of a NAT server does not identify its service, so a client's address and port can
 * have only one entry at that server. If the client uses the same port for another service of the
 * server, the BPF programs may have to drop its SYN, and they signal the collision ({@code
 * collision_request_probe} of datapath/nat/port_collision.h).
 *
 * <p>The probe is a segment outside the window, sent to the server of the old entry. A server that
 * no longer has the connection replies with a reset. Any other reply is forwarded to the client,
 * which sends a reset if it has no such connection. Either reset closes the entry, and a live
 * connection is not affected.
 *
 * <p>Runs on the thread that owns the plane. {@code XdpPlane} takes the probes and sends them.
 */
public final class PortCollisionProber {
  /**
   * The rate limit for probes. Clients can cause any number of collisions, and building one probe
   * may take a search of 65,535 ports.
   */
  private static final int MAX_PER_SECOND = 50;

  private final PlaneMaps maps;
  private final ConnectionTable table;
  private final LocalPortTable ports;
  private final MapReportReader tableReader;
  private final PlaneClock clock;
  private final List<TcpAckProbe> pendingProbes = new ArrayList<>();

  /**
   * The signals handled since the last {@link #takeProbes}. They are kept to ignore duplicates,
   * because the fast path and the slow path may both signal the same SYN.
   */
  private final Set<Long> pendingSignals = new HashSet<>();

  private int windowStartJiffies;
  private int probesInWindow;

  /**
   * Creates the prober.
   *
   * @param table the main connection table
   */
  public PortCollisionProber(
      PlaneMaps maps, ConnectionTable table, MapReportReader tableReader, PlaneClock clock) {
    this.maps = maps;
    this.table = table;
    this.tableReader = tableReader;
    this.clock = clock;
    ports = LocalPortTable.of(maps);
  }

  /**
   * Queues a probe for a {@code SIGNAL_COLLISION}. The signal has the entry's index in its lower 32
   * bits and, if known, the server's port in its top 16 bits.
   */
  public void onSignal(long signal) {
    if (Integer.compareUnsigned(clock.now() - windowStartJiffies, clock.jiffiesPerSecond()) >= 0) {
      windowStartJiffies = clock.now();
      probesInWindow = 0;
    }
    if (probesInWindow >= MAX_PER_SECOND || !pendingSignals.add(signal)) {
      return; // the client will retransmit its SYN
    }
    probesInWindow++;
    long offset = Integer.toUnsignedLong((int) signal) * Layout.Conn.SIZE;
    int serverPort = EndpointHashTable.swapPortBytes((int) (signal >>> Layout.SIGNAL_PORT_SHIFT));
    long _ =
        table.walk(
            offset,
            offset + Layout.Conn.SIZE,
            entry -> {
              TcpAckProbe probe = buildProbe(entry, serverPort);
              return probe != null && pendingProbes.add(probe);
            });
  }

  /** Removes and returns the probes that were queued since the last call. */
  public List<TcpAckProbe> takeProbes() {
    List<TcpAckProbe> probes = List.copyOf(pendingProbes);
    pendingProbes.clear();
    pendingSignals.clear();
    return probes;
  }

  /**
   * Returns the probe for an entry, or null if the connection's addresses and ports are not known.
   * They must not be guessed, because the reset that answers a probe with wrong ports would close a
   * live entry.
   */
  private @Nullable TcpAckProbe buildProbe(ConnectionTable.Entry entry, int serverPort) {
    VirtualServer.Key service = tableReader.keyLookup().service(entry.service());
    RealKey server = tableReader.keyLookup().real(entry.real());
    if (service == null || server == null || entry.state().number() >= Layout.ST_SCTP_NONE) {
      return null;
    }
    var client = new InetSocketAddress(entry.client(), entry.clientPort());
    LocalPort local = findLocalPort(entry, server);
    if (local != null) {
      long addressModeOffset =
          (long) entry.real() * Layout.FnatSource.SIZE + Layout.FnatSource.ADDR_METHOD;
      return new TcpAckProbe(
          maps.fullNatSources.get(JAVA_INT, addressModeOffset) == Layout.CLIENT_ADDR_AS_SOURCE
              ? client
              : new InetSocketAddress(local.address(), local.port()),
          new InetSocketAddress(server.address(), local.serverPort()));
    }
    int port = serverPort != 0 ? serverPort : fixedServerPort(entry, service, server);
    return port == 0
        ? null
        : new TcpAckProbe(client, new InetSocketAddress(server.address(), port));
  }

  /**
   * Returns the server's port if all connections of the service go to the same port, and otherwise
   * 0.
   */
  private int fixedServerPort(
      ConnectionTable.Entry entry, VirtualServer.Key service, RealKey server) {
    long ftpOffset = (long) entry.service() * Layout.Service.SIZE + Layout.Service.FTP;
    if (service.mark() != 0
        || service.port() == 0
        || maps.services.get(JAVA_BYTE, ftpOffset) != 0) {
      return 0;
    }
    return server.port() != 0 ? server.port() : service.port();
  }

  /**
   * Returns the local port of a full NAT connection, or null if it has none. The lookup needs the
   * server's port, which the entry does not record, so all ports are tried.
   */
  private @Nullable LocalPort findLocalPort(ConnectionTable.Entry entry, RealKey server) {
    long flagsOffset = (long) entry.real() * Layout.Real.SIZE + Layout.Real.FLAGS;
    if ((maps.reals.get(JAVA_BYTE, flagsOffset) & Layout.REAL_FNAT) == 0) {
      return null;
    }
    LocalPortTable.Allocation allocated = ports.allocation(false, entry.way());
    if (allocated == null || allocated.port() == 0) {
      return null;
    }
    long key =
        SharedMemory.getLong(maps.connections, entry.way() * Layout.Conn.SIZE + Layout.Conn.KEY);
    return ports.search(key, allocated, server.address(), Protocol.TCP);
  }
}
