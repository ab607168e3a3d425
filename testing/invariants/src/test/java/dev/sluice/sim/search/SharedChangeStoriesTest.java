package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.SHARE_CHANGES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import org.junit.jupiter.api.Test;

/** {@code share_changes} under the faults that matter most for it. */
class SharedChangeStoriesTest {
  private static final Layout PAIR = Layout.of(Layout.Kind.VRRP, 2, CONNECTION_SYNC, SHARE_CHANGES);
  private static final double NEVER = Double.POSITIVE_INFINITY;

  @Test
  void aDirectorHasTheUndrainThatItMissedBeforeItPreempts() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.SHARED_DRAIN, 1, 0, 8, 14),
            Fault.of(Kind.CLOCK_STEP, 1, -3000, 10, NEVER),
            Fault.of(Kind.POWER_CUT, 0, 11, 20));
    Findings findings = Stories.assertHolds(story);
    assertThat(findings.count(Landmark.CAUGHT_UP_BEFORE_PREEMPTING)).isPositive();
    assertThat(findings.count(Landmark.CHANGE_LOST)).isZero();
  }

  @Test
  void eachSideOfAPartitionChangesAWeightAndOneLoses() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.SYNC_FILTERED, 0, 8, 16),
            Fault.of(Kind.WEIGHT_SET, 0, 0, 10, NEVER),
            Fault.of(Kind.WEIGHT_SET, 1, 0, 12, NEVER));
    assertThat(Stories.assertHolds(story).count(Landmark.CHANGE_LOST))
        .as("once a run")
        .isEqualTo(25);
  }

  @Test
  void aNewMachineEndsTheDrainOfItsPredecessor() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.CLOCK_STEP, 1, 3000, 7, 10),
            Fault.of(Kind.SHARED_DRAIN, 1, 0, 8, 22),
            Fault.of(Kind.POWER_CUT, 1, Fault.NEW_DISK, 11, 13));
    assertThat(Stories.assertHolds(story).count(Landmark.CHANGE_LOST)).isZero();
  }

  @Test
  void aChangeThatStaysOnOneDirectorViolatesTheInvariant() {
    var set =
        new ServiceChange(
            ServiceChange.Operation.SET, Layout.MANAGED.toString(), null, 9, null, null, null);
    var simulator =
        new Simulator(world ->
            world
                .cluster()
                .at(
                    10 * Time.SECOND,
                    () -> world.machines().getFirst().change(set, true, _ -> {})));
    Story story = Story.of(1, PAIR, Fault.of(Kind.DISK_FULL, 1, 8, 12));
    assertThat(simulator.play(story, Detail.NOTHING).violates(Invariant.CHANGES)).isTrue();
  }
}
