package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static dev.sluice.vrrp.machine.Segment.MILLI;
import static dev.sluice.vrrp.machine.Segment.READY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.Segment.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the router counts for its status: contests, terms and recoveries. */
class DualMasterDetectionTest {
  private final Segment one = new Segment("A");
  private final Segment group = new Segment("A", "B");

  private static SampleInstances.Builder high() {
    return settings().priority(150).higherPrioSendAdvert();
  }

  private static SampleInstances.Builder low() {
    return settings().higherPrioSendAdvert();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void preemptingCountsOnceAndWithTheFirstAdvert(boolean grouped) {
    Segment net = grouped ? group : one;
    Node loser = net.master(low(), READY);
    Node winner = net.start(high(), READY);
    net.until(winner::isMaster);
    assertThat(winner.router.dualMasterCount()).isOne();
    net.run(60 * SECOND);
    assertThat(winner.router.dualMasterCount()).isOne();
    assertThat(loser.router.dualMasterCount()).isOne();
  }

  @Test
  void aSwitchoverIsNoDualMasterButPreemptingBackIs() {
    Node first = group.master(high(), READY);
    Node second = group.start(low().fastRelease(), READY);
    group.run(5 * SECOND);
    first.deaf = true; // so it repeats its offer
    first.perform(first.router.enterStandby("A", group.now));
    group.run(2_500 * MILLI);
    first.deaf = false;
    group.until(first::isBackup);
    group.run(5 * SECOND);
    assertThat(second.router.dualMasterCount()).isZero();
    first.perform(first.router.exitStandby("A", group.now));
    assertThat(first.router.dualMasterCount()).isOne();
  }

  @Test
  void takingOverFromAStoppedMasterIsNoDualMaster() {
    Node first = group.master(high(), READY);
    Node second = group.start(low().fastRelease(), READY);
    group.run(5_500 * MILLI);
    first.cut = List.of("B"); // its master seems to live
    first.stop();
    assertThat(group.until(second::isMaster)).isLessThan(10 * MILLI);
    assertThat(second.router.dualMasterCount()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFrozenMasterCountsOnlyAfterItResumes(boolean bfd) {
    Node frozen = one.master(high(), READY);
    Node backup = one.start(low(), READY);
    one.run(5_500 * MILLI);
    frozen.frozen = true;
    if (bfd) {
      backup.give("A", new VrrpMachineEvent.NeighborLost(frozen.address, 150 * MILLI));
    }
    one.run(10 * SECOND);
    assertThat(backup.isMaster()).isTrue();
    frozen.frozen = false;
    frozen.deaf = true;
    one.run(100 * MILLI);
    assertThat(frozen.router.dualMasterCount()).as("before it hears the other master").isOne();
    frozen.deaf = false;
    one.run(10 * SECOND);
    assertThat(backup.router.dualMasterCount()).as("when it yields").isOne();
    assertThat(frozen.router.dualMasterCount()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aResumedMasterSendsGarpOnlyIfItStaysMaster(boolean succeeded) {
    Node frozen = one.start(high().nopreempt(), READY);
    one.until(frozen::isMaster); // its second announcement is still to come
    frozen.frozen = true;
    if (succeeded) {
      one.start(low().nopreempt(), READY);
    }
    one.run(15 * SECOND);
    frozen.announcements = 0;
    frozen.frozen = false;
    one.run(5 * SECOND);
    assertThat(frozen.isMaster()).isEqualTo(!succeeded);
    assertThat(frozen.announcements).isEqualTo(succeeded ? 0 : 1);
  }

  @Test
  void everySplitCountsOnceHoweverLongItLasts() {
    Node winner = one.master(high(), READY);
    List<Node> losers = List.of(one.start(low(), READY), one.start(low(), READY));
    for (int split = 1; split <= 2; split++) {
      losers.forEach(loser -> loser.deaf = true);
      one.run(60 * SECOND);
      losers.forEach(loser -> loser.deaf = false);
      one.run(10 * SECOND);
      assertThat(winner.router.dualMasterCount()).isEqualTo((long) split * losers.size());
    }
  }

  @Test
  void priorityZeroOfAnotherMasterCounts() {
    Node master = one.master(high(), READY);
    master.give("A", new VrrpMachineEvent.AdvertReceived(0, SECOND, SampleInstances.HIGHER));
    master.give("A", new VrrpMachineEvent.AdvertReceived(0, SECOND, SampleInstances.HIGHER));
    assertThat(master.router.dualMasterCount()).isOne();
  }

  @Test
  void resistingABetterNewcomerCounts() {
    Node sitting = one.master(low().nopreemptStrict(), READY);
    sitting.give("A", new VrrpMachineEvent.AdvertReceived(200, SECOND, SampleInstances.HIGHER));
    assertThat(sitting.isMaster()).isTrue();
    assertThat(sitting.router.dualMasterCount()).isOne();
  }

  @Test
  void termsAndRecoveriesSurviveARename() {
    Node node = one.master(high(), READY);
    node.holds(Segment.holds(new TrackerReading.Down(), 0, Map.of()));
    node.holds(READY);
    one.until(node::isMaster);
    node.router.rename(Map.of("A", "Z"));
    assertThat(node.router.masterTerms("Z")).isEqualTo(2);
    assertThat(node.router.recoveries("Z")).isOne();
  }

  @Test
  void steadyAdvertsChangeNoStatus() {
    List<Node> nodes = List.of(one.master(high(), READY), one.start(low(), READY));
    one.run(5 * SECOND);
    List<String> changed = new ArrayList<>();
    nodes.forEach(node -> node.router.takeChanged(changed));
    assertThat(changed).containsExactly("A", "A");
    changed.clear();
    one.run(60 * SECOND);
    nodes.forEach(node -> node.router.takeChanged(changed));
    assertThat(changed).isEmpty();
  }
}
