package dev.sluice.cli.simulate.fabric;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** Plays faults on a fabric. The same faults and seed give the same outcome. */
final class Run {
  private Run() {}

  /** The time by which everything has come to rest after the last fault, with a margin. */
  static long longEnough(Fabric fabric, List<Fault> faults) {
    long last =
        faults.stream()
            .mapToLong(f -> f.until() == Delays.NEVER ? f.from() : f.until())
            .max()
            .orElse(0);
    return (Math.ceilDiv(last + fabric.restsWithin(), Delays.SECOND) + 1) * Delays.SECOND;
  }

  /**
   * Plays them.
   *
   * @param seed draws the first round of each check, and the timers of BFD
   */
  static Outcome play(Fabric fabric, List<Fault> faults, long seed, long until) {
    var world = new World(fabric, seed);
    List<Fault> lasting = faults.stream().filter(f -> f.from() < f.until()).toList();
    SortedSet<Long> moments = new TreeSet<>(List.of(0L));
    for (Fault fault : lasting) {
      world.cluster.at(fault.from(), () -> world.turn(fault, true));
      moments.add(fault.from());
      if (fault.until() != Delays.NEVER) {
        world.cluster.at(fault.until(), () -> world.turn(fault, false));
        moments.add(fault.until());
      }
    }
    // After all faults of a moment: what ends as another begins leaves no gap.
    moments.forEach(at -> world.cluster.at(at, world::followFaults));
    return world.runUntil(until);
  }
}
