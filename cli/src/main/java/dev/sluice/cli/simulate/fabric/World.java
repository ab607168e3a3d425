package dev.sluice.cli.simulate.fabric;

import dev.sluice.cli.simulate.fabric.Fault.Kind;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** What the parts of one run share: the clock, the faults of the moment, and the record. */
final class World {
  final Fabric fabric;
  final Agenda agenda = new Agenda();
  final SplittableRandom random;
  final List<PlayedDirector> directors = new ArrayList<>();
  final List<Fault> faults = new ArrayList<>();
  final List<Outcome.Line> lines = new ArrayList<>();
  private boolean changed;

  World(Fabric fabric, long seed) {
    this.fabric = fabric;
    this.random = new SplittableRandom(seed);
  }

  long now() {
    return agenda.now();
  }

  boolean has(Kind kind, String machine) {
    return faults.stream().anyMatch(f -> f.kind() == kind && f.hits(machine));
  }

  boolean connects(String one, String other) {
    return faults.stream().noneMatch(f -> f.parts(one, other));
  }

  /** Notes that clients may fare differently from now on. */
  void change() {
    changed = true;
  }

  /** Whether there was a change since the last question. */
  boolean takeChange() {
    boolean was = changed;
    changed = false;
    return was;
  }

  void tell(String text) {
    lines.add(new Outcome.Line(now(), null, text));
  }

  void tell(InetAddress address, String text) {
    lines.add(new Outcome.Line(now(), address, text));
  }
}
