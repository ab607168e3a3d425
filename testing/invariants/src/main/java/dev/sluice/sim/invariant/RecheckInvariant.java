package dev.sluice.sim.invariant;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Judges how soon a VRRP director that was cut off has its servers back. They all looked dead
 * meanwhile, and the director may get every client at once. {@link ServerInvariant} allows a whole
 * round of checks, which is too long when the director can tell that it is back: its carrier
 * returns, or it is master and hears another master.
 */
final class RecheckInvariant extends Witness implements Watcher {
  private final ServerOrders orders;
  private final Findings findings;

  /** By director, the isolation that has ended without a sign of that yet. */
  private final Map<Integer, Fault> unnoticed = new HashMap<>();

  RecheckInvariant(World world, ServerOrders orders, Findings findings) {
    super(world);
    this.orders = orders;
    this.findings = findings;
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
  public void heard(Machine to, String instance, Machine from, int priority) {
    if (unnoticed.containsKey(to.index())
        && world.isMaster(to, to.addresses(instance).getFirst())) {
      onReturn(unnoticed.remove(to.index()));
    }
  }

  /** The try may start over once, when the director meets its peers again. */
  private void onReturn(Fault outage) {
    world.after(2 * story.answerNanos() + windows.margin, () -> requireServers(outage));
  }

  private void requireServers(Fault outage) {
    Machine machine = world.machines().get(outage.director());
    MemoryPlane plane = machine.plane();
    long since = outage.until() - 2 * windows.fall;
    if (plane == null
        || layout.has(Option.HA_SUSPEND)
        || story.any(since, world.now(), fault -> interferes(fault, outage))) {
      return;
    }
    VirtualServer.Key key = layout.serviceAt(layout.virtualAddresses().getFirst());
    ServiceTable.Service service = plane.service(key);
    if (service == null
        || layout.servers().stream()
            .anyMatch(
                one -> !orders.of(machine.index(), key, one, since, world.now()).out().isEmpty())) {
      return;
    }
    findings.apply(Invariant.RECHECK);
    for (InetAddress server : layout.servers()) {
      if (service.reals().stream()
          .noneMatch(real -> real.key().address().equals(server) && real.weight() > 0)) {
        throw new Violation(
            Invariant.RECHECK,
            machine + " was cut off and is back, but does not use " + Addresses.text(server));
      }
    }
  }

  /** Whether a fault may change a verdict, delay a table or hide the return. */
  private static boolean interferes(Fault fault, Fault outage) {
    return switch (fault.kind()) {
      case CABLE, ISOLATION ->
          fault.director() != outage.director() || fault.until() > outage.until();
      case CLOCK_STEP, DISK_FULL, CLIENTS_LEAVE, SHARING_OFF, SYNC_FILTERED -> false;
      default -> !fault.kind().isOrder() && !fault.kind().isChange();
    };
  }
}
