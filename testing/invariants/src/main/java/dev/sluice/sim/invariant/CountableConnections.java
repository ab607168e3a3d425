package dev.sluice.sim.invariant;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The connections that directors have had the time to count. One that comes by sync after a split,
 * or whose server returns to the table, is as new to them as one that has just begun.
 */
final class CountableConnections extends Witness {
  /** Counters are read once a second, and then travel. */
  static final long COUNTED = 1_600 * Time.MILLI;

  private final Masters masters;

  /** By connection, since when its directors have had it. */
  private final Map<Integer, Long> since = new HashMap<>();

  CountableConnections(World world) {
    super(world);
    this.masters = new Masters(world);
    world.watch(masters);
  }

  /** Those that go on through their director now; to be asked at each moment that matters. */
  List<Connection> now() {
    List<Connection> all = new ArrayList<>();
    for (Connection connection : world.clients().open()) {
      Machine via = connection.via();
      // A drain moves UDP clients with their next datagram.
      if (via == null || connection.isUdp()) {
        continue;
      }
      if (!connection.goesOnAt(via) || wasCutOff(via) || connection.establishedAt() == Time.NEVER) {
        since.remove(connection.number());
      } else if (since.computeIfAbsent(connection.number(), _ -> world.now())
          < world.now() - COUNTED) {
        all.add(connection);
      }
    }
    return all;
  }

  private boolean wasCutOff(Machine machine) {
    return story.any(
        world.now() - COUNTED,
        world.now(),
        fault -> fault.kind().cutsOff() && fault.director() == machine.index());
  }

  /** Whether a backup has no master to ask but this one, which it has to wait for then. */
  boolean isOnlyMaster(Machine machine, InetAddress address, Machine backup) {
    // A third director's last report may still say that it serves.
    long reported = world.now() - Contact.SCAN;
    return world.machines().stream()
        .filter(other -> other != machine)
        .noneMatch(other ->
            world.isMaster(other, address)
                || (other != backup && masters.servedSince(other, address, reported)));
  }
}
