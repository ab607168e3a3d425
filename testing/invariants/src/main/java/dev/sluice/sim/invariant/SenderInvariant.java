package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.DirectorSummary;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks {@link Invariant#SENDERS} for each connection that connection sync sends. With VRRP, the
 * sender must serve the connection's VIP, take part in a handover, or be stopping. Otherwise a
 * former master's stale entries could reach the director that serves the connection now. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class SenderInvariant extends AbstractChecker implements SimulationWatcher {
  private final RunCoverage coverage;

  /** Whether each director has told its peers that it takes part in a handover. */
  private final boolean[] handsOver;

  /** When each director lost each address. */
  private final List<Map<InetAddress, Long>> lost = new ArrayList<>();

  SenderInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
    this.handsOver = new boolean[world.hosts().size()];
    world.hosts().forEach(_ -> lost.add(new HashMap<>()));
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.PublishSummary(DirectorSummary summary)) {
      handsOver[host.index()] = summary.handingOver() || summary.assistingHandover();
    }
  }

  @Override
  public void addressRemoved(SimulatedHost host, InetAddress address) {
    lost.get(host.index()).put(address, world.now());
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      handsOver[host.index()] = false;
    }
  }

  @Override
  public void connectionSynced(SimulatedHost from, SimulatedHost to, SyncedConnection connection) {
    InetAddress address = connection.server().service().address();
    int director = from.index();
    if (!layout.usesVrrp() || handsOver[director] || from.stopping()) {
      return;
    }
    coverage.recordApplied(Invariant.SENDERS);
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
    // The loss of the address passes two queues on its way to the director.
    long notifiedBy = world.now() - 2 * scenario.physics().queueNanos() - SimulationTime.MILLI;
    boolean stalled =
        scenario.any(
            notifiedBy,
            world.now(),
            fault ->
                fault.is(Fault.Kind.SLOW_DIRECTOR, director)
                    || fault.is(Fault.Kind.FREEZE, director));
    if (lost.get(director).getOrDefault(address, Long.MIN_VALUE) < notifiedBy && !stalled) {
      throw new Violation(
          Invariant.SENDERS,
          "%s sends %s a connection of %s, which it does not serve"
              .formatted(from, to, Addresses.text(address)));
    }
  }
}
