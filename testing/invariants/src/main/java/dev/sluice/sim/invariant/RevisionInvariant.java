package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.HashSet;
import java.util.Set;

/** Judges a director that has missed a rollout, by the texts that the machines really have. */
final class RevisionInvariant extends Witness implements Watcher {
  /** Until a new revision has passed both directors' threads and reached VRRP. */
  private static final long NOTICE = 1_500 * Time.MILLI;

  /** Until directors have found each other again, and both serve as well as they can. */
  private static final long SETTLING = 20 * Time.SECOND;

  private final Findings findings;
  private final Set<Machine> announcing = new HashSet<>();

  RevisionInvariant(World world, Findings findings) {
    super(world);
    this.findings = findings;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (fault.kind() == Kind.LEFT_OUT) {
      findings.apply(Invariant.REVISION);
    }
  }

  @Override
  public void routesChanged(Machine machine) {
    RouteClass route = machine.announced().get(layout.virtualAddresses().getFirst());
    if (route == null || !route.wantsClients()) {
      announcing.remove(machine);
    } else if (announcing.add(machine)) {
      world.machines().stream()
          .filter(announcing::contains)
          .forEach(peer -> takesClients(machine, peer));
    }
  }

  /** A director preempts a living master, or begins to announce beside a peer. */
  void takesClients(Machine machine, Machine serving) {
    long now = world.now();
    if (machine.text().number() < serving.text().number()
        && layout.has(Option.CONNECTION_SYNC)
        && now - story.lastChange(now, fault -> fault.kind() == Kind.LEFT_OUT) > NOTICE
        && !story.any(now - SETTLING, now, fault -> disturbs(fault, machine))) {
      throw new Violation(
          Invariant.REVISION,
          machine + " takes clients from " + serving + ", and has missed a rollout that it has");
    }
  }

  /** Its own return is no excuse. */
  private static boolean disturbs(Fault fault, Machine machine) {
    return fault.kind() != Kind.LEFT_OUT
        && !(fault.kind().restarts() && fault.director() == machine.index());
  }
}
