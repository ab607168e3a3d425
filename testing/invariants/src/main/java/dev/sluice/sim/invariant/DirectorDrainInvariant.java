package dev.sluice.sim.invariant;

import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedClientConnection;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;

/**
 * Checks {@link Invariant#DIRECTOR_DRAIN}: on a director that announces routes, a drain of the
 * director or of its site reports success only after the director has forwarded no packet for a
 * second.
 *
 * <p>The operator switches the host off when the command succeeds, and only the packet counters can
 * show the director that the routers have moved the clients. {@link InvariantChecker} creates one
 * instance per run, which is used only on the simulation's thread.
 */
final class DirectorDrainInvariant extends AbstractChecker implements SimulationWatcher {
  /** A second on the clock of a director, which may run fast. */
  private static final long IDLE = 990 * SimulationTime.MILLI;

  private final HandoverCommandLog commands;
  private final RunCoverage coverage;

  /** When each director forwarded its last packet. */
  private final long[] lastPacket;

  /** When a packet last ended an idle second of each director. */
  private final long[] idleUntil;

  DirectorDrainInvariant(SimulatedWorld world, HandoverCommandLog commands, RunCoverage coverage) {
    super(world);
    this.commands = commands;
    this.coverage = coverage;
    this.lastPacket = new long[world.hosts().size()];
    this.idleUntil = new long[world.hosts().size()];
  }

  @Override
  public void forwarded(SimulatedClientConnection connection, SimulatedHost by) {
    if (isIdle(by.index())) {
      idleUntil[by.index()] = world.now();
    }
    lastPacket[by.index()] = world.now();
  }

  private boolean isIdle(int director) {
    return world.now() - lastPacket[director] >= IDLE;
  }

  @Override
  public void commandCompleted(SimulatedHost host, int number, HandoverCommand.Outcome outcome) {
    HandoverCommandLog.IssuedCommand given = commands.get(number);
    if (!given.done
        || given.isBack()
        || !given.command.waitsForClients()
        || !drainsItsDirector(given)) {
      return;
    }
    coverage.recordApplied(Invariant.DIRECTOR_DRAIN);
    int director = host.index();
    if (!isIdle(director) && idleUntil[director] < countersReadAfter(director)) {
      throw new Violation(
          Invariant.DIRECTOR_DRAIN,
          "the drain of " + host + " succeeds while the routers still send it clients");
    }
  }

  private boolean drainsItsDirector(HandoverCommandLog.IssuedCommand given) {
    return switch (given.command) {
      case HandoverCommand.DrainDirector _ -> true;
      case HandoverCommand.DrainSite(String site, var _) ->
          site.equals(layout.siteOf(given.host.index()));
      case HandoverCommand.Switchover _ -> false;
    };
  }

  /** A packet may arrive between the last reading of the counters and the answer. */
  private long countersReadAfter(int director) {
    long since = world.now() - windows.margin;
    for (var fault : scenario.faults()) {
      boolean stalls = fault.is(Kind.FREEZE, director) || fault.is(Kind.SLOW_DIRECTOR, director);
      if (stalls && fault.overlaps(since, world.now())) {
        since = Math.min(since, fault.from() - windows.margin);
      }
    }
    return since;
  }
}
