package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Directors in front of a Kubernetes cluster, some of which lack the block or the API server. */
class KubernetesStoriesTest {

  private static Story story(long seed, Layout.Kind kind, int directors, Fault... faults) {
    return Story.of(
        seed,
        Layout.of(kind, directors, Layout.Option.CONNECTION_SYNC, Layout.Option.KUBERNETES),
        faults);
  }

  @ParameterizedTest
  @EnumSource(names = {"API_LOST", "BLOCK_REMOVED", "STOP"})
  void theNextNameAllocatesUntilTheFirstIsBack(Fault.Kind fault) {
    Fault lasting = Fault.of(Fault.Kind.DISK_FULL, 2, 1, 55); // keeps the story going
    assertThat(Stories.told(story(1, Layout.Kind.ANNOUNCE, 3, Fault.of(fault, 0, 12, 40), lasting)))
        .map(line -> line.replaceFirst(".* s +", ""))
        .filteredOn(line -> line.endsWith(" allocates") && !line.startsWith("a no"))
        .containsExactly("a allocates", "b allocates", "b no longer allocates", "a allocates");
  }

  @ParameterizedTest
  @EnumSource(names = {"API_LOST", "BLOCK_REMOVED"})
  void aDirectorThatReturnsWithoutTheServicesDoesNotPreempt(Fault.Kind lack) {
    Stories.assertHolds(
        story(
            1,
            Layout.Kind.VRRP,
            2,
            Fault.of(Fault.Kind.POWER_CUT, 0, 10, 22),
            Fault.of(lack, 0, 12, 45)));
  }

  @Test
  void neitherDoesOneThatHasMissedNewServices() {
    Stories.assertHolds(
        story(
            1,
            Layout.Kind.VRRP,
            2,
            Fault.of(Fault.Kind.API_LOST, 1, 10, 40),
            Fault.of(Fault.Kind.PRIORITY_RAISED, 1, 25, 45)));
  }

  @Test
  void aMasterThatLosesTheBlockGivesWay() {
    Findings findings =
        Stories.assertHolds(
            story(1, Layout.Kind.VRRP, 2, Fault.of(Fault.Kind.BLOCK_REMOVED, 0, 12, 40)));
    assertThat(findings.count(Findings.Landmark.GAVE_WAY)).isPositive();
  }

  @Test
  void anOutageOfTheApiServerMovesNothing() {
    Story outage =
        story(
            1,
            Layout.Kind.VRRP,
            2,
            Fault.of(Fault.Kind.API_LOST, 0, 10, 40),
            Fault.of(Fault.Kind.API_LOST, 1, 12, 30));
    assertThat(Stories.told(outage).stream().dropWhile(line -> !line.contains("loses the API")))
        .isNotEmpty()
        .noneMatch(line -> line.contains("web is"));
  }
}
