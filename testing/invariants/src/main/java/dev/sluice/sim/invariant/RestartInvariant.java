package dev.sluice.sim.invariant;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#SENIORITY} and {@link Invariant#RESTART}. Each applies to scenarios that
 * have no other fault, because other faults give a master other reasons to stay or to go.
 */
final class RestartInvariant extends AbstractChecker implements SimulationWatcher {
  /** How long the backups wait for the new daemon with VRRP version 3, as the manual promises. */
  private static final long WAIT_NANOS = 7_100 * SimulationTime.MILLI;

  /** The default {@code vip_lease}. */
  private static final long LEASE_NANOS = 10 * SimulationTime.SECOND;

  private final RunCoverage coverage;

  /** The director that has booted behind a slow port, once that port forwards. */
  private @Nullable SimulatedHost newcomer;

  private @Nullable SimulatedHost established;
  private boolean newcomerKnowsMaster;

  /** The master that restarts, and the time until which no other director may take over. */
  private @Nullable SimulatedHost restarting;

  private long waitUntil;

  RestartInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    SimulatedHost host = world.hosts().get(fault.director());
    if (begins && fault.isPlannedRestart() && scenario.faults().size() == 1) {
      onPlannedRestart(host, fault);
    } else if (!begins && isSlowPort(fault)) {
      List<SimulatedHost> masters =
          world.hosts().stream().filter(h -> h != host && isMaster(h)).toList();
      if (masters.size() == 1) {
        coverage.recordApplied(Invariant.SENIORITY);
        newcomer = host;
        established = masters.getFirst();
      }
    }
  }

  /** Returns whether this fault blocks a port from before a boot until after it, among equals. */
  private boolean isSlowPort(Fault port) {
    return port.kind() == Kind.ISOLATION
        && layout.has(Option.EQUAL_PRIORITIES)
        && layout.has(Option.CONNECTION_SYNC)
        && scenario.faults().size() == 2
        && scenario.throughout(
            port.from(),
            port.from(),
            f -> f.is(Kind.POWER_CUT, port.director()) && f.until() < port.until());
  }

  private boolean isMaster(SimulatedHost host) {
    return layout.virtualAddresses().stream().allMatch(vip -> world.isMaster(host, vip));
  }

  private void onPlannedRestart(SimulatedHost host, Fault fault) {
    if (!isMaster(host)) {
      return;
    }
    coverage.recordApplied(Invariant.RESTART);
    long announcedAt = fault.from() - Fault.ANNOUNCEMENT_NANOS;
    long end =
        announcedAt + (layout.has(Option.FAST_ADVERTS) ? WAIT_NANOS : 3 * SimulationTime.SECOND);
    // The clocks of the hosts run at slightly different speeds.
    end -= 20 * SimulationTime.MILLI;
    restarting = host;
    waitUntil = fault.until() < end - windows.start ? SimulationTime.NEVER : end;
    if (fault.until() > fault.from() + LEASE_NANOS) {
      world.after(announcedAt + LEASE_NANOS - world.now(), () -> requireTakeover(host));
    }
  }

  private void requireTakeover(SimulatedHost former) {
    for (InetAddress vip : layout.virtualAddresses()) {
      if (world.hosts().stream().noneMatch(host -> world.isMaster(host, vip))) {
        throw new Violation(
            Invariant.RESTART, "the lease of " + former + " ends, and no backup has taken over");
      }
    }
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    newcomerKnowsMaster |=
        to == newcomer && from == established && layout.virtualAddresses().size() == 1;
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (host == established && action instanceof VrrpAction.RemoveAddresses) {
      throw new Violation(
          Invariant.SENIORITY, host + " yields to " + newcomer + ", which has just booted");
    }
    if (host == newcomer && newcomerKnowsMaster && action instanceof VrrpAction.SendGarp) {
      throw new Violation(Invariant.SENIORITY, host + " attracts the clients of " + established);
    }
    if (restarting != null
        && host != restarting
        && action instanceof VrrpAction.AddAddresses
        && world.now() < waitUntil) {
      throw new Violation(
          Invariant.RESTART, host + " does not wait for the planned restart of " + restarting);
    }
  }
}
