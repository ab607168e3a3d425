package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import dev.sluice.sync.DirectorSummary;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Judges each connection that is sent: old knowledge must not reach the one who serves it now. */
final class SenderInvariant extends Witness implements Watcher {
  private final Findings findings;

  /** Whether each director has told its peers that it takes part in a handover. */
  private final boolean[] handsOver;

  /** When each director lost each address. */
  private final List<Map<InetAddress, Long>> lost = new ArrayList<>();

  SenderInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
    this.handsOver = new boolean[world.machines().size()];
    world.machines().forEach(_ -> lost.add(new HashMap<>()));
  }

  @Override
  public void effect(Machine machine, Effect effect) {
    if (effect instanceof Effect.Tell(DirectorSummary summary)) {
      handsOver[machine.index()] = summary.handsOver() || summary.follows();
    }
  }

  @Override
  public void addressRemoved(Machine machine, InetAddress address) {
    lost.get(machine.index()).put(address, world.now());
  }

  @Override
  public void input(Machine machine, Input input) {
    if (input instanceof Input.Restored) {
      handsOver[machine.index()] = false;
    }
  }

  @Override
  public void sent(Machine from, Machine to, SharedConnection connection) {
    InetAddress address = connection.server().service().address();
    int director = from.index();
    if (!layout.usesVrrp() || handsOver[director] || from.stopping()) {
      return;
    }
    findings.apply(Invariant.SENDERS);
    if (from.holds(address) || world.isMaster(from, address)) {
      return;
    }
    // The entries of a service that a reload has removed linger, and belong to no address.
    MemoryPlane plane = from.plane();
    VirtualServer.Key service = connection.server().service();
    if ((plane != null && plane.service(service) == null)
        || from.setup().configuration().virtualServers().stream()
            .noneMatch(configured -> configured.key().equals(service))) {
      return;
    }
    // The news passes two queues on its way to the director.
    long told = world.now() - 2 * story.physics().queueNanos() - Time.MILLI;
    boolean stalled =
        story.any(
            told,
            world.now(),
            fault ->
                fault.is(Fault.Kind.SLOW_DIRECTOR, director)
                    || fault.is(Fault.Kind.FREEZE, director));
    if (lost.get(director).getOrDefault(address, Long.MIN_VALUE) < told && !stalled) {
      throw new Violation(
          Invariant.SENDERS,
          "%s sends %s a connection of %s, which it does not serve"
              .formatted(from, to, Addresses.text(address)));
    }
  }
}
