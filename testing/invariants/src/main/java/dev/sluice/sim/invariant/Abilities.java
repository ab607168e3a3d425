package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Input;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/** Says whether a director could have served a client: by its plane, and the servers it reaches. */
final class Abilities extends Witness implements Watcher {
  private final Handicaps handicaps;

  /** Of each daemon that has loaded or adopted its plane. */
  private final Map<Machine, Plane> planes = new HashMap<>();

  /** {@code services}: since when it has had each. */
  private record Plane(long openedAt, Map<VirtualServer.Key, Long> services) {}

  Abilities(World world, Handicaps handicaps) {
    super(world);
    this.handicaps = handicaps;
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      planes.remove(machine);
    } else if (input instanceof Input.PlaneOpened) {
      planes.put(machine, new Plane(world.now(), new HashMap<>()));
    }
  }

  @Override
  public void settled(Machine machine) {
    Plane own = planes.get(machine);
    MemoryPlane plane = machine.plane();
    if (own != null && plane != null) {
      own.services.keySet().removeIf(service -> plane.service(service) == null);
      plane.table().services().forEach(one -> own.services.putIfAbsent(one.key(), world.now()));
    }
  }

  boolean hasPlane(Machine machine) {
    return planes.containsKey(machine);
  }

  /** Whether it has forwarded a service since then, and had the time before to get its clients. */
  boolean forwards(Machine machine, VirtualServer.Key service, long since) {
    int director = machine.index();
    // An announcement waits for a peer that is missing.
    boolean waits =
        !layout.usesVrrp()
            && story.any(0, world.now(), f -> f.from() < windows.join || f.director() == director);
    long ready = since - windows.join - (waits ? windows.syncWait : 0);
    Plane own = planes.get(machine);
    return own != null
        && own.openedAt <= ready
        && own.services.getOrDefault(service, Time.NEVER) <= since - windows.notice
        && handicaps.of(director, ready, fault -> fault.kind() != Kind.PLANE_REFUSED).isEmpty();
  }

  /** The same, and it has reached a quorum of servers, among them that of a TCP connection. */
  boolean couldServe(Machine machine, Connection client, long since) {
    RealKey server = client.isUdp() ? null : client.server();
    return forwards(machine, client.service(), since)
        && hasQuorum(machine, since)
        && (server == null
            || reaches(machine, layout.servers().indexOf(server.address()), since, true));
  }

  boolean hasQuorum(Machine machine, long since) {
    return IntStream.range(0, layout.servers().size())
            .filter(server -> reaches(machine, server, since, false))
            .count()
        >= quorum;
  }

  /** {@code connected}: {@code inhibit_on_failure} keeps a server that only fails its checks. */
  boolean reaches(Machine machine, int server, long since, boolean connected) {
    int director = machine.index();
    boolean kept = connected && layout.has(Option.INHIBIT_ON_FAILURE);
    return !story.any(
        since - windows.rise,
        world.now(),
        fault ->
            (kept ? fault.hides(server, director) : fault.failsChecks(server, director))
                || (fault.is(Kind.SERVER_REMOVED, director) && fault.detail() == server));
  }
}
