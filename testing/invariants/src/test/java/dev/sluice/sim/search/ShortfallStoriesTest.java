package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Voluntary moves to a director that lags, or has no room for its peer's connections. */
class ShortfallStoriesTest {
  private static final Layout PAIR = Layout.of(Layout.Kind.VRRP, 2, Layout.Option.CONNECTION_SYNC);
  private static final int SEEDS = 3;

  private static Findings play(Layout layout, Fault... faults) {
    var simulator = new Simulator();
    var findings = new Findings();
    for (int seed = 1; seed <= SEEDS; seed++) {
      Simulator.Result result =
          simulator.play(Story.of(seed, layout, faults), Simulator.Detail.NOTHING);
      assertThat(result.violation()).as("seed %d", seed).isNull();
      findings.add(result.findings());
    }
    return findings;
  }

  @ParameterizedTest
  @CsvSource({
    "VRRP, SYNC_SLOW, SWITCHOVER",
    "VRRP, NO_ROOM, SWITCHOVER",
    "VRRP, NO_ROOM, DRAIN",
    "ANNOUNCE, SYNC_SLOW, DRAIN",
    "SITES, NO_ROOM, DRAIN_SITE"
  })
  void anOrderIsRefusedUntilThePeerHasCaughtUp(Layout.Kind kind, Kind shortfall, Kind order) {
    Findings found =
        play(
            Layout.of(kind, 2, Layout.Option.CONNECTION_SYNC),
            Fault.of(shortfall, 1, 20, 40),
            Fault.of(order, 0, 30, 36),
            Fault.of(order, 0, 55, 75));

    assertThat(found.count(Landmark.HANDOVER_REFUSED)).isEqualTo(SEEDS);
    assertThat(found.count(Landmark.HANDOVER_DONE)).isEqualTo(SEEDS);
  }

  @ParameterizedTest
  @CsvSource({"SYNC_SLOW", "NO_ROOM"})
  void aReturningDirectorPreemptsOnlyWhenItHasCaughtUp(Kind shortfall) {
    Findings found =
        play(
            PAIR,
            Fault.of(Kind.POWER_CUT, 0, 0, 20),
            Fault.of(shortfall, 0, 10, 50),
            Fault.of(Kind.RELOAD, 1, 80, 81));

    assertThat(found.count(Landmark.PREEMPTION)).isEqualTo(SEEDS);
  }

  @Test
  void aStandbyDirectorDoesNotComeBackWithoutRoom() {
    var _ = play(PAIR, Fault.of(Kind.SWITCHOVER, 0, 15, 30), Fault.of(Kind.NO_ROOM, 0, 20, 40));
  }

  @Test
  void aMoveDespiteTheFaultIsAViolation() {
    var unaware =
        new Simulator(world ->
            world
                .cluster()
                .at(10 * Time.SECOND + 1, () -> world.machines().get(1).refuseCopies(false)));
    Story story =
        Story.of(1, PAIR, Fault.of(Kind.NO_ROOM, 1, 10, 40), Fault.of(Kind.SWITCHOVER, 0, 30, 50));

    assertThat(unaware.play(story, Simulator.Detail.NOTHING).violation())
        .hasMessageContaining("although it is not in sync");
  }
}
