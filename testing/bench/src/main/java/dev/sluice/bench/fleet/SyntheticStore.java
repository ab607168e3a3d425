package dev.sluice.bench.fleet;

import static dev.sluice.bench.fleet.FleetLayout.DIRECTORS;
import static dev.sluice.bench.fleet.FleetLayout.PER_SITE;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.sync.machine.SyncTiming;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The simulated data plane of a {@link LightPeer}, which computes its connections instead of
 * storing them. A snapshot has the idle connections that it would have on a real director. Later
 * rounds have the director's own connections, which last a second. Received connections are
 * dropped.
 */
final class SyntheticStore implements ConnectionStore {
  private static final int PAGE = 4096;

  /** That of a director with many peers. A light peer has only one, and scans more often. */
  private static final long SCAN_INTERVAL_NANOS = SyncTiming.scanInterval(0, /* slowly= */ true);

  private static final int IDLE_PORT = 1023;
  private static final VirtualServer.Key SERVICE =
      new VirtualServer.Key(InetAddress.ofLiteral(FleetLayout.VIP), FleetLayout.PORT, Protocol.TCP);
  private static final List<Server> SERVERS =
      IntStream.range(0, DIRECTORS)
          .mapToObj(
              s -> new RealKey(InetAddress.ofLiteral(FleetLayout.server(s)), FleetLayout.PORT))
          .map(real -> new Server(SERVICE, real, ForwardingMethod.DR))
          .toList();

  /** How many connections had opened and closed at a scan. */
  private record Progress(long opened, long closed) {}

  private final int director;
  private final int idleConnections;
  private final List<Progress> scans = new ArrayList<>(List.of(new Progress(0, 0)));
  private Progress roundEnd = scans.getFirst();
  private volatile long scannedNanos = System.nanoTime();
  private double opened;
  private volatile int perSecond;

  SyntheticStore(int director, int idleConnections) {
    this.director = director;
    this.idleConnections = idleConnections;
  }

  void setRate(int connectionsPerSecond) {
    scannedNanos = System.nanoTime();
    perSecond = connectionsPerSecond;
  }

  @Override
  public long table() {
    return 1;
  }

  @Override
  public long capacity() {
    return 1 << 23;
  }

  @Override
  public boolean isQuiet() {
    return perSecond == 0;
  }

  @Override
  public long scan() {
    long now = System.nanoTime();
    long closed = scans.getLast().closed;
    if (now - scannedNanos >= SCAN_INTERVAL_NANOS) {
      opened += perSecond * (SCAN_INTERVAL_NANOS / 1e9);
      scannedNanos = perSecond == 0 ? now : scannedNanos + SCAN_INTERVAL_NANOS;
      closed = Math.max(closed, (long) opened - perSecond);
    }
    scans.add(new Progress((long) opened, closed));
    return scans.size() - 1L;
  }

  @Override
  public Page readChanges(long afterScan, long cursor) {
    roundEnd = cursor == 0 ? scans.getLast() : roundEnd;
    Progress start = scans.get((int) afterScan);
    long begun = roundEnd.opened - start.opened;
    long total = afterScan == 0 ? idleConnections : begun + roundEnd.closed - start.closed;
    long end = Math.min(total, cursor + PAGE);
    List<SyncedConnection> page = new ArrayList<>();
    for (long i = cursor; i < end; i++) {
      if (afterScan == 0) {
        int owner = (int) (i % DIRECTORS);
        // A light peer knows no third site, so its store leaves out what a real sender would.
        if (director < PER_SITE || owner < PER_SITE || owner / PER_SITE == director / PER_SITE) {
          page.add(connection(owner, i / DIRECTORS, IDLE_PORT, ConnectionState.ESTABLISHED));
        }
      } else {
        long number = i < begun ? start.opened + i : start.closed + i - begun;
        var state = i < begun ? ConnectionState.ESTABLISHED_NEW : ConnectionState.FIN_WAIT;
        page.add(connection(director, number, IDLE_PORT + 1, state));
      }
    }
    return new Page(page, end < total ? end : -1);
  }

  private static SyncedConnection connection(int of, long number, int port, ConnectionState state) {
    Server server = SERVERS.get(of / PER_SITE * PER_SITE + (int) (number % PER_SITE));
    long client = (11L + of) << 24 | (number & 0xff_ffff);
    return new SyncedConnection(server, 0, client, port, state, 0, null, (number + 1) << 10);
  }

  @Override
  public InsertResult insert(List<SyncedConnection> connections) {
    return new InsertResult(connections.size(), 0, 0);
  }
}
