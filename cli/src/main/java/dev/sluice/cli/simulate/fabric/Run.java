package dev.sluice.cli.simulate.fabric;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Plays faults on a fabric. The same faults and seed give the same outcome. */
final class Run {
  private Run() {}

  /** The time by which everything has come to rest after the last fault, with a margin. */
  static long longEnough(Fabric fabric, List<Fault> faults) {
    long last =
        faults.stream()
            .mapToLong(f -> f.until() == Agenda.NEVER ? f.from() : f.until())
            .max()
            .orElse(0);
    return (Math.ceilDiv(last + fabric.restsWithin(), Agenda.SECOND) + 1) * Agenda.SECOND;
  }

  /**
   * Plays them.
   *
   * @param seed draws the first round of each check, and what is left of leases
   */
  static Outcome play(Fabric fabric, List<Fault> faults, long seed, long until) {
    var world = new World(fabric, seed);
    fabric.directors().forEach(d -> world.directors.add(new PlayedDirector(d, world)));
    List<Fault> lasting = faults.stream().filter(f -> f.from() < f.until()).toList();
    for (Fault fault : lasting) {
      world.agenda.at(fault.from(), () -> turn(world, fault, true));
      world.agenda.at(fault.until(), () -> turn(world, fault, false));
    }
    // After all faults of a moment: what ends as another begins leaves no gap.
    world.agenda.at(0, () -> follow(world));
    for (Fault fault : lasting) {
      world.agenda.at(fault.from(), () -> follow(world));
      world.agenda.at(fault.until(), () -> follow(world));
    }
    List<Judge> judges = fabric.addresses().stream().map(a -> new Judge(a, world)).toList();
    while (world.agenda.nextMoment(until)) {
      if (world.takeChange()) {
        judges.forEach(Judge::look);
      }
    }
    Map<InetAddress, List<Outcome.Period>> periods = new LinkedHashMap<>();
    List<Outcome.Finding> findings = new ArrayList<>();
    for (Judge judge : judges) {
      judge.close(until);
      periods.put(judge.address(), judge.periods());
      findings.addAll(judge.findings());
    }
    findings.sort(Comparator.comparingLong(Outcome.Finding::from));
    return new Outcome(world.lines, periods, findings);
  }

  private static void turn(World world, Fault fault, boolean begins) {
    if (begins) {
      world.faults.add(fault);
    } else {
      world.faults.remove(fault);
    }
    world.tell(begins ? fault.beginning() : fault.end());
    if (fault.kind() == Fault.Kind.DRAIN) {
      world.directors.stream()
          .filter(d -> fault.hits(d.name()))
          .forEach(d -> d.drain(fault, begins));
    }
  }

  private static void follow(World world) {
    world.directors.forEach(PlayedDirector::followFaults);
    world.directors.forEach(PlayedDirector::lookSoon);
    world.change();
  }
}
