package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks {@link Invariant#RECHECK}: a VRRP director that was cut off from the network uses its real
 * servers again promptly. All servers seemed dead during the outage, and the director may get every
 * client at once when it returns.
 *
 * <p>{@link ServerInvariant} allows a whole round of health checks. That is too long when the
 * director can detect its return: its carrier comes back, or it is master and receives another
 * master's advert. {@link InvariantChecker} creates one instance per run, which is used only on the
 * simulation's thread.
 */
final class RecheckInvariant extends AbstractChecker implements SimulationWatcher {
  private final ServerCommandLog serverCommands;
  private final RunCoverage coverage;

  /** For each director, an isolation that has ended although the director cannot know that yet. */
  private final Map<Integer, Fault> unnoticed = new HashMap<>();

  RecheckInvariant(SimulatedWorld world, ServerCommandLog serverCommands, RunCoverage coverage) {
    super(world);
    this.serverCommands = serverCommands;
    this.coverage = coverage;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (!begins && fault.kind() == Kind.CABLE) {
      onReturn(fault);
    } else if (!begins && fault.kind() == Kind.ISOLATION) {
      unnoticed.put(fault.director(), fault);
    }
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    if (unnoticed.containsKey(to.index())
        && world.isMaster(to, to.addresses(instance).getFirst())) {
      onReturn(unnoticed.remove(to.index()));
    }
  }

  /** The try may start over once, when the director meets its peers again. */
  private void onReturn(Fault outage) {
    world.after(2 * scenario.responseNanos() + windows.margin, () -> requireServers(outage));
  }

  private void requireServers(Fault outage) {
    SimulatedHost host = world.hosts().get(outage.director());
    MemoryPlane plane = host.plane();
    long since = outage.until() - 2 * windows.fall;
    if (plane == null
        || layout.has(Option.HA_SUSPEND)
        || scenario.any(since, world.now(), fault -> interferes(fault, outage))) {
      return;
    }
    VirtualServer.Key key = layout.serviceAt(layout.virtualAddresses().getFirst());
    ServiceTable.Service service = plane.service(key);
    if (service == null
        || layout.servers().stream()
            .anyMatch(one ->
                !serverCommands.of(host.index(), key, one, since, world.now()).out().isEmpty())) {
      return;
    }
    coverage.recordApplied(Invariant.RECHECK);
    for (InetAddress server : layout.servers()) {
      if (service.reals().stream()
          .noneMatch(real -> real.key().address().equals(server) && real.weight() > 0)) {
        throw new Violation(
            Invariant.RECHECK,
            host + " was cut off and is back, but does not use " + Addresses.text(server));
      }
    }
  }

  /** Whether a fault may change a verdict, delay a table or hide the return. */
  private static boolean interferes(Fault fault, Fault outage) {
    return switch (fault.kind()) {
      case CABLE, ISOLATION ->
          fault.director() != outage.director() || fault.until() > outage.until();
      case CLOCK_STEP, DISK_FULL, CLIENTS_LEAVE, SHARING_OFF, SYNC_FILTERED -> false;
      default -> !fault.kind().isHandover() && !fault.kind().isChange();
    };
  }
}
