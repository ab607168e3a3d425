package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * The invariants can fail: these tests break machines in ways that no fault of a story explains.
 */
class SabotageTest {
  private static final Layout PAIR = Layout.of(Layout.Kind.VRRP, 2, CONNECTION_SYNC);

  /** Does something to each machine every few milliseconds, from the tenth second on. */
  private static Simulator doing(BiConsumer<World, Machine> harm) {
    return new Simulator(world -> repeat(world, 10 * Time.SECOND, harm));
  }

  private static void repeat(World world, long at, BiConsumer<World, Machine> harm) {
    world
        .cluster()
        .at(
            at,
            () -> {
              world.machines().forEach(machine -> harm.accept(world, machine));
              repeat(world, at + 2 * Time.MILLI, harm);
            });
  }

  private static Simulator withoutResetHold() {
    return doing((_, machine) -> {
      if (machine.plane() != null) {
        machine.plane().awaitConnections(false);
        machine.plane().waitBeforeResets(false);
      }
    });
  }

  @Test
  void aPlaneThatHoldsNoResetBackBreaksTheConnectionsOfASplitAndTheStoryShrinksToThat() {
    Fault split = Fault.of(Kind.ISOLATION, 0, 10, 22);
    Simulator simulator = withoutResetHold();
    Story story =
        Story.of(
            1, PAIR, Fault.of(Kind.DISK_FULL, 1, 8, 12), split, Fault.of(Kind.RENAME, 0, 9, 11));

    Story shrunk = simulator.shrink(story, Invariant.CLIENTS);

    assertThat(shrunk.faults()).containsExactly(split);
    assertThat(Search.tell(shrunk, simulator.play(shrunk, Detail.STORY)))
        .containsSubsequence(
            "10.000 s  the switch blocks the port of a",
            "b: web is MASTER",
            "22.000 s  the switch opens the port of a",
            "VIOLATION: connection ",
            " via a ",
            "violated: safety");
  }

  @Test
  void newClientsThatAreRefusedWithoutAFaultAreAViolation() {
    Simulator simulator =
        new Simulator(world ->
            world
                .cluster()
                .at(1, () -> world.machines().forEach(machine -> machine.refuseHooks(true))));
    Simulator.Result result = simulator.play(Story.of(1, PAIR), Detail.NOTHING);
    assertThat(result.violation()).hasMessageContainingAll("new connection", "does not forward");
  }

  @Test
  void anExceptionOfAWatcherIsNotBlamedOnADirector() {
    var faulty =
        new Watcher() {
          @Override
          public void settled(Machine machine) {
            throw new IllegalStateException("a bug");
          }
        };
    Simulator.Result result =
        new Simulator(world -> world.watch(faulty)).play(Story.of(1, PAIR), Detail.NOTHING);
    assertThat(result.violates(Invariant.JUDGE)).as("%s", result.violation()).isTrue();
  }

  @Test
  void aFailingSeedIsReportedWithTheCommandThatReplaysIt() {
    Simulator simulator = withoutResetHold();

    var failure =
        LongStream.rangeClosed(1, 40)
            .mapToObj(seed -> Search.of(simulator, seed, 1).failures().firstEntry())
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow();

    assertThat(Search.report(simulator, failure.getKey(), failure.getValue().invariant()))
        .contains("VIOLATION", "replay: ./dev sim --replay " + failure.getKey() + " --faults ");
  }

  @Test
  void aMasterThatLosesItsAddressAgainAndAgainNeverRecovers() {
    Simulator simulator =
        doing((world, machine) ->
            machine.device(Configurations.TRACKED, world.now() / Time.SECOND % 2 == 0));

    Simulator.Result result =
        simulator.play(Story.of(1, PAIR, Fault.of(Kind.DISK_FULL, 1, 8, 12)), Detail.NOTHING);

    assertThat(result.violates(Invariant.RECOVERY)).as("%s", result.violation()).isTrue();
    assertThat(Invariant.RECOVERY.text()).startsWith("liveness");
  }

  @Test
  void aPlaneThatLosesItsTableBehindTheDirectorsBackMakesItsReportsUntrue() {
    Simulator simulator =
        doing((_, machine) -> {
          if (machine.index() == 1) {
            Objects.requireNonNull(machine.plane()).remove();
          }
        });

    Simulator.Result result =
        simulator.play(Story.of(1, PAIR, Fault.of(Kind.DISK_FULL, 1, 8, 12)), Detail.NOTHING);

    assertThat(result.violates(Invariant.TRUTH)).as("%s", result.violation()).isTrue();
  }

  @Test
  void aDirectorWhoseCountersStandStillEndsItsDrainTooSoon() {
    Simulator simulator =
        doing((_, machine) -> {
          // A service that is removed and added again counts from zero.
          MemoryPlane plane = Objects.requireNonNull(machine.plane());
          ServiceTable table = plane.table();
          var _ = plane.apply(new ServiceTable(List.of()));
          var _ = plane.apply(table);
        });
    Story story =
        Story.of(
            1,
            Layout.of(Layout.Kind.ANNOUNCE, 2, CONNECTION_SYNC),
            Fault.of(Kind.DRAIN, 0, 12, 25));

    Simulator.Result result = simulator.play(story.inSlowWorld(4 * Time.SECOND), Detail.NOTHING);

    assertThat(result.violates(Invariant.DIRECTOR_DRAIN)).as("%s", result.violation()).isTrue();
  }

  @Test
  void aDirectorThatMissesTheEndOfASplitGetsItsServersBackTooLate() {
    Simulator simulator =
        new Simulator(world ->
            world
                .cluster()
                .at(
                    21 * Time.SECOND,
                    () -> world.machines().getFirst().holdDirector(4 * Time.SECOND)));

    Simulator.Result result =
        simulator.play(Story.of(1, PAIR, Fault.of(Kind.ISOLATION, 0, 10, 22)), Detail.NOTHING);

    assertThat(result.violates(Invariant.RECHECK)).as("%s", result.violation()).isTrue();
  }

  @Test
  void aDirectorThatPreemptsWithoutATableIsNotReady() {
    Simulator simulator =
        doing((world, machine) -> {
          if (machine.index() == 0 && machine.plane() != null && world.now() > 12 * Time.SECOND) {
            machine.plane().remove();
          }
        });

    Simulator.Result result =
        simulator.play(Story.of(1, PAIR, Fault.of(Kind.POWER_CUT, 0, 10, 16)), Detail.NOTHING);

    assertThat(result.violates(Invariant.READINESS)).as("%s", result.violation()).isTrue();
  }
}
