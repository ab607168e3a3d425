package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static dev.sluice.vrrp.machine.Segment.BARRED;
import static dev.sluice.vrrp.machine.Segment.LOADING;
import static dev.sluice.vrrp.machine.Segment.MILLI;
import static dev.sluice.vrrp.machine.Segment.READY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.machine.Segment.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A director that cannot forward an address of an instance. */
class IneligibleInstanceTest {
  private static final int SEEDS = Integer.getInteger("sluice.vrrp.seeds", 500);
  private final Segment one = new Segment("A");
  private final Segment group = new Segment("A", "B");

  private static SampleInstances.Builder high() {
    return settings().priority(150).higherPrioSendAdvert();
  }

  private static SampleInstances.Builder low() {
    return settings().priority(50).higherPrioSendAdvert();
  }

  private static void neverPreempts(Segment net, Node barred) {
    net.run(300 * SECOND);
    assertThat(barred.terms()).isZero();
  }

  @Test
  void followsALowerMasterUntilEligible() {
    Node master = one.master(low(), READY);
    Node barred = one.start(high(), BARRED);
    neverPreempts(one, barred);
    assertThat(barred.why("A"))
        .isEqualTo(
            "10.77.0.1 has the lower priority, and stays because this director cannot serve"
                + " 10.77.0.100 (table refused)");
    barred.holds(READY);
    assertThat(one.until(barred::isMaster)).isLessThan(3_500 * MILLI);
    one.until(master::isBackup);
  }

  @Test
  void anExcludedAddressAlsoMakesItIneligible() {
    var facts =
        new StaticInstanceStatus("A", null, 51, "", List.of(), List.of(Segment.VIP), Duration.ZERO);
    assertThat(
            TakeoverHoldTranslator.eventsFor(
                BARRED, null, facts, InstanceState.initial(high().build(), 0)))
        .containsExactly(new VrrpMachineEvent.AddressUnforwarded("10.77.0.100 (table refused)"));
  }

  @Test
  void theOwnerIsExempt() {
    one.master(low(), READY);
    Node owner = one.start(settings().priority(255), BARRED);
    one.until(owner::isMaster);
    assertThat(owner.router.stepDown("A", one.now)).isEmpty();
  }

  /** Before the first advert, while the timer runs, and after it has run out. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keepsFollowingIfIneligibleWhenThePlaneComesUp(boolean grouped) {
    for (long loading = 0; loading < 9 * SECOND; loading += 130 * MILLI) {
      Segment net = grouped ? new Segment("A", "B") : new Segment("A");
      net.master(low(), READY);
      Node barred = net.start(high().startAsMaster(), LOADING);
      net.run(loading);
      barred.holds(BARRED);
      neverPreempts(net, barred);
    }
  }

  @Test
  void theWaitForConnectionsStopsATimerThatRunsOrHasRunOut() {
    for (long loading = 1_100 * MILLI; loading < 9 * SECOND; loading += 130 * MILLI) {
      Segment net = new Segment("A");
      net.master(low(), READY);
      Node late = net.start(high(), LOADING);
      net.run(loading);
      late.holds(Segment.holds(new TrackerReading.Up(), 10, Map.of()));
      assertThat(net.until(late::isMaster)).isBetween(10 * SECOND, 14 * SECOND);
    }
  }

  @Test
  void neitherComeBackNorAReloadPreempts() {
    one.master(settings(), READY);
    Node barred = one.start(low(), BARRED);
    one.run(2 * SECOND);
    barred.perform(barred.router.replaceSettings(high().name("A").build(), one.now));
    barred.perform(barred.router.enterStandby("A", one.now));
    barred.perform(barred.router.exitStandby("A", one.now));
    neverPreempts(one, barred);
  }

  @Test
  void ineligibilityStopsAFastTakeover() {
    Node master = one.master(high(), READY);
    Node barred = one.start(settings().fastRelief(), READY);
    one.run(2_500 * MILLI);
    master.give(
        "A", new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.SCRIPT, "chk", -100));
    one.run(5 * MILLI);
    assertThat(barred.why("A")).contains("we take over");
    barred.holds(BARRED);
    neverPreempts(one, barred);
  }

  private enum End {
    SILENCE,
    PRIORITY_ZERO,
    BFD;

    void of(Node master, Node... backups) {
      master.frozen = this != PRIORITY_ZERO;
      if (this == PRIORITY_ZERO) {
        master.stop();
      }
      for (Node backup : this == BFD ? backups : new Node[0]) {
        backup.give("A", new VrrpMachineEvent.NeighborLost(master.address, 150 * MILLI));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupThatCanForwardComesFirstAndIsLeftAlone(boolean barredAfterTheEnd) {
    for (End end : End.values()) {
      Segment net = new Segment("A");
      Node master = net.master(settings().priority(200), READY);
      Node barred = net.start(high().fastRelease(), barredAfterTheEnd ? READY : BARRED);
      Node able = net.start(low(), READY);
      net.run(5_500 * MILLI);
      end.of(master, barred, able);
      barred.holds(BARRED);
      neverPreempts(net, barred);
      assertThat(able.isMaster()).as("after %s", end).isTrue();
    }
  }

  @Test
  void aloneItTakesOverAsPriorityOneWouldAndStays() {
    for (End end : End.values()) {
      List<Long> took = new ArrayList<>();
      for (boolean barred : List.of(false, true)) {
        Segment net = new Segment("A");
        Node master = net.master(settings().priority(200), READY);
        Node backup =
            barred
                ? net.start(high().fastRelease(), BARRED)
                : net.start(settings().priority(1), READY);
        net.run(5_500 * MILLI);
        end.of(master, backup);
        took.add(net.until(backup::isMaster));
        assertThat(backup.why("A").contains("although this director cannot")).isEqualTo(barred);
        net.run(60 * SECOND);
        assertThat(backup.isMaster()).isTrue();
      }
      assertThat(took.getLast()).as("after %s", end).isEqualTo(took.getFirst());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneIneligibleMemberHoldsItsGroupEvenWhenItsOwnLinkIsSilent(boolean fromTheStart) {
    Node master = group.master(low(), READY);
    Node barred = group.start(high().startAsMaster(), fromTheStart ? BARRED : LOADING);
    barred.holds(BARRED);
    barred.cut = List.of("A");
    neverPreempts(group, barred);
    assertThat(barred.why("B")).endsWith("cannot serve an address of the sync group");
    master.frozen = true;
    group.until(barred::isMaster);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whenASplitEndsTheMasterThatCanForwardKeepsTheAddresses(boolean grouped) {
    for (long split = 10 * SECOND; split < 11 * SECOND; split += 70 * MILLI) {
      Segment net = grouped ? new Segment("A", "B") : new Segment("A");
      Node able = net.master(low(), READY);
      Node barred = net.start(high(), BARRED);
      barred.cut = List.of("A", "B");
      net.run(split);
      assertThat(barred.isMaster()).isTrue();
      barred.cut = List.of();
      assertThat(net.until(barred::isBackup)).isLessThan(2 * SECOND);
      assertThat(able.isMaster()).isTrue();
      long terms = barred.terms();
      net.run(60 * SECOND);
      assertThat(barred.terms()).isEqualTo(terms);
      assertThat(barred.router.dualMasterCount()).isPositive();
      assertThat(able.router.dualMasterCount()).isPositive();
    }
  }

  @Test
  void ineligibleBackupsThatTakeOverTogetherSettleByPriority() {
    Node master = one.master(settings().priority(200), READY);
    List<Node> barred =
        List.of(one.start(high(), BARRED), one.start(settings(), BARRED), one.start(low(), BARRED));
    one.run(5 * SECOND);
    master.stop();
    one.run(60 * SECOND);
    assertThat(barred.getFirst().isMaster()).isTrue();
    assertThat(barred).allMatch(node -> node.terms() <= 1);
  }

  @Test
  void stepsDownWithItsGroupWithoutEnteringStandby() {
    Node barred = group.master(high(), READY);
    Node able = group.start(low(), READY);
    barred.holds(BARRED);
    group.run(10 * SECOND);
    barred.perform(barred.router.stepDown("B", group.now));
    assertThat(barred.status()).allMatch(row -> row.resigning() && row.standbySince() == null);
    group.until(able::isMaster);
    assertThat(barred.isMaster()).as("serves until the successor speaks").isTrue();
    group.until(barred::isBackup);
    assertThat(barred.why("A")).startsWith("10.77.0.2 took over because this director cannot");
    assertThat(barred.status()).noneMatch(row -> row.resigning() || row.standbySince() != null);
    group.run(60 * SECOND);
    assertThat(able.isMaster()).isTrue();
    barred.holds(READY);
    group.until(barred::isMaster);
  }

  @Test
  void withdrawsItsResignationWhenNoBackupTakesOver() {
    Node barred = one.master(high(), BARRED);
    barred.perform(barred.router.stepDown("A", one.now));
    assertThat(one.until(() -> !barred.status().getFirst().resigning()))
        .isBetween(3 * SECOND, 5 * SECOND);
    assertThat(barred.isMaster()).isTrue();
    assertThat(barred.why("A")).contains("cannot serve").doesNotContain("switchover");
  }

  @Test
  void steppingDownDoesNotCancelAnOperatorsCommand() {
    Node barred = one.master(high(), BARRED);
    one.start(low(), READY);
    barred.perform(barred.router.enterStandby("A", one.now));
    barred.perform(barred.router.stepDown("A", one.now));
    one.until(barred::isBackup);
    assertThat(barred.status().getFirst().standbySince()).isNotNull();
  }

  @Test
  void commandsForARemovedInstanceDoNothing() {
    var router = new VrrpRouter();
    assertThat(router.stepDown("A", 0)).isEmpty();
    assertThat(router.enterStandby("A", 0)).isEmpty();
    assertThat(router.exitStandby("A", 0)).isEmpty();
  }

  /** Bars, offers, splits and freezes at random: no group tears, and one master remains. */
  @Test
  void anyHistorySettlesOnOneMaster() {
    histories(0, SEEDS / 10);
  }

  @Test
  @Tag("rest")
  void anyHistorySettlesOnOneMasterInTheOtherRounds() {
    histories(SEEDS / 10, SEEDS);
  }

  private void histories(int from, int to) {
    for (int seed = from; seed < to; seed++) {
      Random random = new Random(seed);
      Segment net = random.nextBoolean() ? new Segment("A", "B") : new Segment("A");
      List<Node> nodes = new ArrayList<>();
      for (int i = 2 + random.nextInt(2); i > 0; i--) {
        SampleInstances.Builder settings = random.nextBoolean() ? high() : settings();
        nodes.add(net.start(settings.priority(1 + random.nextInt(254)), READY));
      }
      for (int step = 0; step < 30; step++) {
        Node node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(6)) {
          case 0, 1 -> node.holds(random.nextBoolean() ? BARRED : READY);
          case 2 -> node.perform(node.router.stepDown("A", net.now));
          case 3 -> node.cut = List.of("A", "B").subList(0, random.nextInt(3));
          case 4 -> node.frozen = random.nextBoolean();
          default -> node.perform(node.router.exitStandby("A", net.now));
        }
        net.run(random.nextLong(random.nextBoolean() ? 20 * MILLI : 5 * SECOND));
        assertThat(nodes).as("seed %d", seed).allMatch(n -> n.isMaster() || n.isBackup());
      }
      for (Node node : nodes) {
        node.cut = List.of();
        node.frozen = false;
      }
      net.run(20 * SECOND);
      List<List<VrrpStatus.Instance>> settled = nodes.stream().map(Node::status).toList();
      net.run(60 * SECOND);
      assertThat(nodes).as("seed %d", seed).filteredOn(Node::isMaster).hasSize(1);
      assertThat(nodes.stream().map(Node::status)).as("seed %d", seed).isEqualTo(settled);
    }
  }
}
