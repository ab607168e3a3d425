package dev.sluice.sim.invariant;

import dev.sluice.director.port.Order;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;

/**
 * Judges the answer to the drain of a director that announces, or of its own site. The operator
 * switches the machine off when the command succeeds, and only its packet counters can show the
 * director that the routers have followed.
 */
final class DirectorDrainInvariant extends Witness implements Watcher {
  /** A second on the clock of a director, which may run fast. */
  private static final long IDLE = 990 * Time.MILLI;

  private final Orders orders;
  private final Findings findings;

  /** When each director forwarded its last packet. */
  private final long[] lastPacket;

  /** When a packet last ended an idle second of each director. */
  private final long[] idleUntil;

  DirectorDrainInvariant(World world, Orders orders, Findings findings) {
    super(world);
    this.orders = orders;
    this.findings = findings;
    this.lastPacket = new long[world.machines().size()];
    this.idleUntil = new long[world.machines().size()];
  }

  @Override
  public void forwarded(Connection connection, Machine by) {
    if (isIdle(by.index())) {
      idleUntil[by.index()] = world.now();
    }
    lastPacket[by.index()] = world.now();
  }

  private boolean isIdle(int director) {
    return world.now() - lastPacket[director] >= IDLE;
  }

  @Override
  public void answered(Machine machine, int number, Order.Outcome outcome) {
    Orders.Given given = orders.get(number);
    if (!given.done || given.isBack() || !given.order.waits() || !drainsItsDirector(given)) {
      return;
    }
    findings.apply(Invariant.DIRECTOR_DRAIN);
    int director = machine.index();
    if (!isIdle(director) && idleUntil[director] < countersReadAfter(director)) {
      throw new Violation(
          Invariant.DIRECTOR_DRAIN,
          "the drain of " + machine + " succeeds while the routers still send it clients");
    }
  }

  private boolean drainsItsDirector(Orders.Given given) {
    return switch (given.order) {
      case Order.DrainDirector _ -> true;
      case Order.DrainSite(String site, var _) -> site.equals(layout.siteOf(given.machine.index()));
      case Order.Switchover _ -> false;
    };
  }

  /** A packet may arrive between the last reading of the counters and the answer. */
  private long countersReadAfter(int director) {
    long since = world.now() - windows.margin;
    for (var fault : story.faults()) {
      boolean stalls = fault.is(Kind.FREEZE, director) || fault.is(Kind.SLOW_DIRECTOR, director);
      if (stalls && fault.overlaps(since, world.now())) {
        since = Math.min(since, fault.from() - windows.margin);
      }
    }
    return since;
  }
}
