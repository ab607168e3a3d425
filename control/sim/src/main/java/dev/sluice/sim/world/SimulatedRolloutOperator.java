package dev.sluice.sim.world;

import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Simulates an operator who rolls out a new configuration with {@code apply --all --skip}, which
 * leaves out one director, and who later brings the file to the directors that lack it. {@link
 * FaultInjector} calls it when a {@code LEFT_OUT} fault begins and ends.
 */
final class SimulatedRolloutOperator {
  private final SimulatedWorld world;
  private long newest = 1;
  private Revision revision = Revision.NONE;

  SimulatedRolloutOperator(SimulatedWorld world) {
    this.world = world;
  }

  /** Installs the same initial file on all hosts, if the scenario has a rollout. */
  void prepare() {
    if (world.scenario().faults().stream().anyMatch(fault -> fault.kind() == Kind.LEFT_OUT)) {
      world.hosts().forEach(host -> host.installedConfig().install(newest, members()));
    }
  }

  void setFaultActive(Fault fault, boolean begins) {
    if (begins) {
      rollOut(fault.director());
      return;
    }
    for (SimulatedHost host : world.hosts()) {
      if (host.installedConfig().number() != newest) {
        host.installedConfig().install(newest, members());
        if (fault.detail() != Fault.BY_HAND) {
          host.installedConfig().revise(revision);
        }
      }
    }
  }

  private void rollOut(int skipped) {
    List<SimulatedHost> reached =
        world.hosts().stream()
            .filter(one -> one.index() != skipped && one.runs() && !one.frozen())
            .toList();
    if (reached.isEmpty()) {
      return;
    }
    List<Revision> known = new ArrayList<>();
    for (SimulatedHost host : reached) {
      KnownRevisions revisions = Objects.requireNonNull(host.view()).revisions();
      known.add(revisions.own());
      revisions.missed().forEach(missed -> known.add(missed.revision()));
    }
    newest++;
    revision = Revision.after(known, reached.getFirst().installedConfig().nowMillis());
    for (SimulatedHost host : reached) {
      host.installedConfig().install(newest, members());
      host.installedConfig().revise(revision);
    }
  }

  private List<Member> members() {
    return world.hosts().stream()
        .map(one ->
            new Member(
                ClusterLayout.name(one.index()),
                Addresses.text(world.layout().address(one.index()))))
        .toList();
  }
}
