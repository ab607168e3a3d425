package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Decides whether a director could have served a client: whether its data plane forwarded the
 * client's service, and whether it reached enough real servers. A fault of one director excuses a
 * failed client only if no other director could have served that client.
 *
 * <p>The class observes when each data plane is loaded and gets each service, and takes the rest
 * from the scenario's faults. {@link InvariantChecker} creates one instance per run, which is used
 * only on the simulation's thread.
 */
final class CapabilityOracle extends AbstractChecker implements SimulationWatcher {
  private final HandicapOracle handicaps;

  /** Of each daemon that has loaded or adopted its plane. */
  private final Map<SimulatedHost, Plane> planes = new HashMap<>();

  /**
   * A loaded data plane.
   *
   * @param services the time since which the data plane has had each service
   */
  private record Plane(long openedAt, Map<VirtualServer.Key, Long> services) {}

  CapabilityOracle(SimulatedWorld world, HandicapOracle handicaps) {
    super(world);
    this.handicaps = handicaps;
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      planes.remove(host);
    } else if (input instanceof DirectorInput.PlaneOpened) {
      planes.put(host, new Plane(world.now(), new HashMap<>()));
    }
  }

  @Override
  public void settled(SimulatedHost host) {
    Plane own = planes.get(host);
    MemoryPlane plane = host.plane();
    if (own != null && plane != null) {
      own.services.keySet().removeIf(service -> plane.service(service) == null);
      plane.table().services().forEach(one -> own.services.putIfAbsent(one.key(), world.now()));
    }
  }

  boolean hasPlane(SimulatedHost host) {
    return planes.containsKey(host);
  }

  /**
   * Returns whether a director has forwarded a service since the given time, and was ready early
   * enough before that to get the service's clients.
   */
  boolean forwards(SimulatedHost host, VirtualServer.Key service, long since) {
    int director = host.index();
    // An announcement waits for a peer that is missing.
    boolean waits =
        !layout.usesVrrp()
            && scenario.any(
                0, world.now(), f -> f.from() < windows.join || f.director() == director);
    long ready = since - windows.join - (waits ? windows.syncWait : 0);
    Plane own = planes.get(host);
    return own != null
        && own.openedAt <= ready
        && own.services.getOrDefault(service, SimulationTime.NEVER) <= since - windows.notice
        && handicaps.of(director, ready, fault -> fault.kind() != Kind.PLANE_REFUSED).isEmpty();
  }

  /**
   * Returns whether a director has forwarded the client's service and reached a quorum of servers
   * since the given time. For an existing TCP connection, the director must also have reached that
   * connection's server.
   */
  boolean couldServe(SimulatedHost host, SimulatedClientConnection client, long since) {
    RealKey server = client.isUdp() ? null : client.server();
    return forwards(host, client.service(), since)
        && hasQuorum(host, since)
        && (server == null
            || reaches(host, layout.servers().indexOf(server.address()), since, true));
  }

  boolean hasQuorum(SimulatedHost host, long since) {
    return IntStream.range(0, layout.servers().size())
            .filter(server -> reaches(host, server, since, false))
            .count()
        >= quorum;
  }

  /**
   * Returns whether a director could use a real server during the whole time since {@code since}.
   *
   * @param connected whether an existing connection is meant, for which {@code inhibit_on_failure}
   *     keeps a server that only fails its checks
   */
  boolean reaches(SimulatedHost host, int server, long since, boolean connected) {
    int director = host.index();
    boolean kept = connected && layout.has(Option.INHIBIT_ON_FAILURE);
    return !scenario.any(
        since - windows.rise,
        world.now(),
        fault ->
            (kept ? fault.makesUnreachable(server, director) : fault.failsChecks(server, director))
                || (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server));
  }
}
