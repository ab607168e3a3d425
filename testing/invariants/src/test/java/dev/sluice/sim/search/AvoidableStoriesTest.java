package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Kind.VRRP;
import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No client fails or stalls that another director could have served. */
class AvoidableStoriesTest {
  private static final int A = 0;
  private static final int B = 1;
  private static final double FOR_GOOD = Double.POSITIVE_INFINITY;
  private static final Layout PAIR = Layout.of(VRRP, 2, CONNECTION_SYNC);
  private static final Layout WITHOUT_SYNC = Layout.of(VRRP, 2, Option.NAT);

  private static Findings play(Layout layout, Fault... faults) {
    return Stories.assertHolds(Story.of(1, layout, faults));
  }

  /** Both reach two servers, so only their sets differ. */
  @ParameterizedTest
  @EnumSource(names = {"SWITCHOVER", "DRAIN"})
  void noOrderMovesClientsToADirectorThatMissesAnotherServer(Kind order) {
    play(
        PAIR,
        Fault.of(Kind.BLIND, A, 0, 8, 40),
        Fault.of(Kind.BLIND, B, 1, 8, 40),
        Fault.of(order, A, 22, FOR_GOOD));
  }

  @ParameterizedTest
  @EnumSource(names = {"UNICAST", "INHIBIT_ON_FAILURE"})
  void norDoesSuchADirectorPreempt(Option option) {
    play(
        Layout.of(VRRP, 2, CONNECTION_SYNC, option),
        Fault.of(Kind.BLIND, A, 0, 8, 45),
        Fault.of(Kind.BLIND, B, 1, 8, 45),
        Fault.of(Kind.PRIORITY_RAISED, B, 22, FOR_GOOD));
  }

  @Test
  void aSwitchoverLeavesADrainedBackupAlone() {
    play(
        PAIR,
        Fault.of(Kind.DRAIN, B, 10, FOR_GOOD),
        Fault.of(Kind.SWITCHOVER, A, 15, FOR_GOOD),
        Fault.of(Kind.POWER_CUT, B, 20, 30));
  }

  @ParameterizedTest
  @EnumSource(names = {"DRAIN", "SWITCHOVER"})
  void norDoesItGoBackToAMasterThatHasBeenDrainedSince(Kind first) {
    Fault[] faults = {
      Fault.of(first, A, 10, FOR_GOOD),
      Fault.of(Kind.DRAIN, A, 13, FOR_GOOD),
      Fault.of(Kind.SWITCHOVER, B, 18, FOR_GOOD)
    };
    play(PAIR, faults);
    assertThat(Stories.told(Story.of(1, PAIR, faults)))
        .anyMatch(line -> line.contains("refused: a (10.1.0.1) is drained: run 'sluice undrain"));
  }

  @Test
  void aDrainIsRefusedBesideAStandbyAndDoesNotCallItDrained() {
    Fault[] faults = {
      Fault.of(Kind.SWITCHOVER, A, 10, FOR_GOOD), Fault.of(Kind.DRAIN, B, 18, FOR_GOOD)
    };
    assertThat(Stories.told(Story.of(1, PAIR, faults)))
        .anyMatch(line -> line.contains("refused: a (10.1.0.1) is drained after a switchover"));
  }

  @Test
  void anUndrainInFaultSaysWhatToFix() {
    Fault[] faults = {Fault.of(Kind.DRAIN, A, 10, 20), Fault.of(Kind.TRACKED_LINK, A, 15, 30)};
    assertThat(Stories.told(Story.of(1, PAIR, faults)))
        .anyMatch(line -> line.contains("it is FAULT: fix the interface or the tracker"));
  }

  @ParameterizedTest
  @EnumSource(names = {"UNICAST", "SYNC_GROUP"})
  void switchoversGoThereAndBack(Option option) {
    Findings findings =
        play(
            Layout.of(VRRP, 2, CONNECTION_SYNC, option),
            Fault.of(Kind.SWITCHOVER, A, 10, FOR_GOOD),
            Fault.of(Kind.SWITCHOVER, B, 13, FOR_GOOD),
            Fault.of(Kind.SWITCHOVER, A, 25, FOR_GOOD));
    assertThat(findings.count(Landmark.HANDOVER_REFUSED)).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"HOOKS_REFUSED", "FORWARDING_OFF"})
  void withoutSyncAMasterThatForwardsNothingGivesWay(Kind fault) {
    Findings findings = play(WITHOUT_SYNC, Fault.of(fault, A, 10, FOR_GOOD));
    assertThat(findings.count(Excuse.NO_FAILOVER_CONFIGURED)).isZero();
  }

  @Test
  void itRepeatsItsOfferForABackupThatComesLater() {
    play(WITHOUT_SYNC, Fault.of(Kind.POWER_CUT, B, 8, 20), Fault.of(Kind.HOOKS_REFUSED, A, 10, 90));
  }

  @Test
  void twoThatForwardNothingTakeTurnsEverMoreRarely() {
    Fault[] both = {
      Fault.of(Kind.HOOKS_REFUSED, A, 10, 310), Fault.of(Kind.HOOKS_REFUSED, B, 10, 310)
    };
    List<String> lines = Stories.told(Story.of(1, WITHOUT_SYNC, both));
    // Each offers after 0, 5, 15, 35 and 75 s, and then once a minute.
    assertThat(lines).filteredOn(line -> line.contains("GIVE_WAY")).hasSizeBetween(2, 2 * 8);
  }

  /** The plane forgets its connections, and drops their segments as if a peer had them. */
  @Test
  void aStallWithoutAFaultIsAViolation() {
    var simulator =
        new Simulator(world ->
            world.after(
                20 * Time.SECOND,
                () -> {
                  var plane = Objects.requireNonNull(world.machines().get(A).plane());
                  var table = plane.table();
                  plane.remove();
                  var _ = plane.apply(table);
                  plane.awaitConnections(true);
                }));
    Story story = Story.of(1, PAIR, Fault.of(Kind.DISK_FULL, B, 8, 30));
    assertThat(simulator.play(story, Detail.NOTHING).violation())
        .hasMessageContaining("the director drops it, for more than 2 s");
  }
}
