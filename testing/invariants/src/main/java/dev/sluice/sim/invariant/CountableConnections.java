package dev.sluice.sim.invariant;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which open TCP connections are old enough to appear in the directors' connection counts.
 * {@link DrainInvariant} and {@link SiteInvariant} use it, on the simulation's thread, so that they
 * do not blame a director for a connection that it cannot have counted yet.
 *
 * <p>A connection counts as new again when it arrives by sync after a split brain, or when its
 * server returns to the service table.
 */
final class CountableConnections extends AbstractChecker {
  /** Counters are read once a second, and then travel. */
  static final long COUNTED = 1_600 * SimulationTime.MILLI;

  private final MasterHistory masters;

  /** By connection, since when its directors have had it. */
  private final Map<Integer, Long> since = new HashMap<>();

  CountableConnections(SimulatedWorld world) {
    super(world);
    this.masters = new MasterHistory(world);
    world.watch(masters);
  }

  /**
   * Returns the connections that directors must have counted by now. Each call also updates the
   * connections' ages, so the caller has to call it at every relevant moment.
   */
  List<SimulatedClientConnection> current() {
    List<SimulatedClientConnection> all = new ArrayList<>();
    for (SimulatedClientConnection connection : world.clients().open()) {
      SimulatedHost via = connection.via();
      // A drain moves UDP clients with their next datagram.
      if (via == null || connection.isUdp()) {
        continue;
      }
      if (!connection.canContinueAt(via)
          || wasCutOff(via)
          || connection.establishedAt() == SimulationTime.NEVER) {
        since.remove(connection.number());
      } else if (since.computeIfAbsent(connection.number(), _ -> world.now())
          < world.now() - COUNTED) {
        all.add(connection);
      }
    }
    return all;
  }

  private boolean wasCutOff(SimulatedHost host) {
    return scenario.any(
        world.now() - COUNTED,
        world.now(),
        fault -> fault.kind().cutsOff() && fault.director() == host.index());
  }

  /**
   * Returns whether {@code host} is the only master that the backup can know of. The backup then
   * has to wait for that master's report.
   */
  boolean isOnlyMaster(SimulatedHost host, InetAddress address, SimulatedHost backup) {
    // A third director's last report may still say that it serves.
    long reported = world.now() - ConnectivityOracle.SCAN;
    return world.hosts().stream()
        .filter(other -> other != host)
        .noneMatch(other ->
            world.isMaster(other, address)
                || (other != backup && masters.servedSince(other, address, reported)));
  }
}
