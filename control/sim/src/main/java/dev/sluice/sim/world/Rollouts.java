package dev.sluice.sim.world;

import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** An operator who runs {@code apply --all --skip}, and later brings the file to the others. */
final class Rollouts {
  private final World world;
  private long newest = 1;
  private Revision revision = Revision.NONE;

  Rollouts(World world) {
    this.world = world;
  }

  /** Gives all the same first file, in a story with a rollout. */
  void prepare() {
    if (world.story().faults().stream().anyMatch(fault -> fault.kind() == Kind.LEFT_OUT)) {
      world.machines().forEach(machine -> machine.text().install(newest, members()));
    }
  }

  void turn(Fault fault, boolean begins) {
    if (begins) {
      rollOut(fault.director());
      return;
    }
    for (Machine machine : world.machines()) {
      if (machine.text().number() != newest) {
        machine.text().install(newest, members());
        if (fault.detail() != Fault.BY_HAND) {
          machine.text().revise(revision);
        }
      }
    }
  }

  private void rollOut(int skipped) {
    List<Machine> reached =
        world.machines().stream()
            .filter(one -> one.index() != skipped && one.runs() && !one.frozen())
            .toList();
    if (reached.isEmpty()) {
      return;
    }
    List<Revision> known = new ArrayList<>();
    for (Machine machine : reached) {
      KnownRevisions its = Objects.requireNonNull(machine.view()).revisions();
      known.add(its.own());
      its.missed().forEach(missed -> known.add(missed.revision()));
    }
    newest++;
    revision = Revision.after(known, reached.getFirst().text().nowMillis());
    for (Machine machine : reached) {
      machine.text().install(newest, members());
      machine.text().revise(revision);
    }
  }

  private List<Member> members() {
    return world.machines().stream()
        .map(one ->
            new Member(
                Layout.name(one.index()), Addresses.text(world.layout().address(one.index()))))
        .toList();
  }
}
