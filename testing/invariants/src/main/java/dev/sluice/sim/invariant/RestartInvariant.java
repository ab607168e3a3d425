package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.vrrp.machine.VrrpAction;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link Invariant#SENIORITY}, {@link Invariant#RESTART} and {@link Invariant#LEASE}. Each
 * applies to scenarios that have no other fault, because other faults give a master other reasons
 * to stay or to go.
 */
final class RestartInvariant extends AbstractChecker implements SimulationWatcher {
  /** How long the backups wait for the new daemon with VRRP version 3, as the manual promises. */
  private static final long WAIT_NANOS = 7_100 * SimulationTime.MILLI;

  /** The default {@code vip_lease}. */
  private static final long LEASE_NANOS = 10 * SimulationTime.SECOND;

  private final RunCoverage coverage;

  /** The only director that has not booted, once a slow port of the others forwards. */
  private @Nullable SimulatedHost established;

  /** The newcomers that have heard the established master. */
  private final Set<SimulatedHost> informed = new HashSet<>();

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
    } else if (!begins && fault.kind() == Kind.ISOLATION && hasOnlySlowPorts()) {
      List<SimulatedHost> survivors =
          world.hosts().stream()
              .filter(h -> scenario.faults().stream().noneMatch(f -> f.director() == h.index()))
              .toList();
      if (survivors.size() == 1 && isMaster(survivors.getFirst())) {
        coverage.recordApplied(Invariant.SENIORITY);
        established = survivors.getFirst();
      }
    }
    if (begins && fault.kind() == Kind.KILL && scenario.faults().size() == 1) {
      onKill(host, fault);
    }
  }

  /** Returns whether directors of equal priority only boot, each behind a port that is blocked. */
  private boolean hasOnlySlowPorts() {
    return layout.has(Option.EQUAL_PRIORITIES)
        && layout.has(Option.CONNECTION_SYNC)
        && scenario.faults().stream()
            .allMatch(port ->
                port.kind() == Kind.POWER_CUT
                    || (port.kind() == Kind.ISOLATION
                        && scenario.throughout(
                            port.from(),
                            port.from(),
                            f ->
                                f.is(Kind.POWER_CUT, port.director())
                                    && f.until() < port.until())));
  }

  /** A backup sends no adverts, so only connection sync shows that one exists. */
  private void onKill(SimulatedHost host, Fault fault) {
    long expired = LEASE_NANOS + windows.margin;
    if (layout.has(Option.CONNECTION_SYNC)
        && fault.from() > LEASE_NANOS
        && fault.until() > fault.from() + expired) {
      world.after(
          expired,
          () -> {
            coverage.recordApplied(Invariant.LEASE);
            if (layout.virtualAddresses().stream().anyMatch(host::holds)) {
              throw new Violation(Invariant.LEASE, host + " keeps a VIP without its daemon");
            }
          });
    }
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

  /** Other invariants check a master's own reasons for stepping down. */
  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (host == established && effect instanceof DirectorEffect.MoveInstances) {
      established = null;
      informed.clear();
    }
  }

  @Override
  public void advertReceived(SimulatedHost to, String instance, SimulatedHost from, int priority) {
    if (from == established && layout.virtualAddresses().size() == 1) {
      informed.add(to);
    }
  }

  @Override
  public void onVrrpAction(SimulatedHost host, String instance, VrrpAction action) {
    if (host == established && action instanceof VrrpAction.RemoveAddresses) {
      throw new Violation(Invariant.SENIORITY, host + " yields to a director that has just booted");
    }
    if (informed.contains(host) && action instanceof VrrpAction.SendGarp) {
      throw new Violation(Invariant.SENIORITY, host + " attracts the clients of " + established);
    }
    if (action instanceof VrrpAction.AddAddresses && world.has(Kind.FLOATING_BLOCK_REMOVED, host)) {
      throw new Violation(Invariant.DELIVERY, host + " preempts without the floating address");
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
