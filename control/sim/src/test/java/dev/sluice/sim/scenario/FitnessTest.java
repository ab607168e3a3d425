package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.MAIL;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.mail;
import static dev.sluice.sim.scenario.ScriptedPair.setup;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A returning director takes no clients that it would fail, and is kept from nothing else. */
class FitnessTest {
  private static final DirectorOrder DRAIN = new DirectorOrder(false, false, true, false);
  private static final String OLD = SYNC + SERVICE;
  private static final String NEW = OLD + SERVICE.replace(" 80 ", " 443 ");
  private static final String NAT = OLD.replace("DR", "NAT");

  /** b serves, and a has just been started. */
  private static ScriptedPair returning(String fileOfA, String fileOfB) {
    var pair = new ScriptedPair(1, fileOfA, fileOfB);
    pair.b.start();
    pair.pass(30);
    pair.a.start();
    return pair;
  }

  private static ScriptedPair withOldFile(String line) {
    ScriptedPair pair = returning(OLD + web(150, line), NEW + web(100, line));
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));
    return pair;
  }

  private static VrrpMachineEvent.PriorityTermSet tracker(int weight) {
    return new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.SCRIPT, "uplink", weight);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "version 3\nadvert_int 0.05"})
  void anOldFileDoesNotPreemptUntilItIsReloaded(String line) {
    ScriptedPair pair = withOldFile(line);
    var life = ProblemLifecycle.raised(ProblemCode.DIRECTOR_UNFIT, () -> pair.a.view().problems());
    assertThat(life.problem().summary())
        .isEqualTo(
            "web does not preempt b (10.98.0.2): this director has no service 10.98.0.100:443/tcp");
    pair.a.reload(setup(NEW + web(150, line)));
    pair.await("a to preempt", () -> pair.a.holds(WEB));
    life.assertEnded();
  }

  @Test
  void aMissingFirewallMarkServiceCountsToo() {
    String marked =
        OLD
            + SERVICE.replace(
                "10.98.0.100 80 {", "fwmark 7 {\nmatch destination 10.98.0.100 port 443");
    ScriptedPair pair = returning(OLD + web(150, ""), marked + web(100, ""));
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));
    pair.a.reload(setup(marked + web(150, "")));
    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @Test
  void aRemovalThatReachesTheMasterLaterEndsTheWait() {
    ScriptedPair pair = withOldFile("");
    pair.b.reload(setup(OLD + web(100, "")));
    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @Test
  void anOldFileDoesNotBringARetiredServerBack() {
    String retired =
        OLD.replace("protocol TCP", "protocol TCP\nreal_server 10.98.0.13 80 {\nTCP_CHECK {\n}\n}");
    ScriptedPair pair = returning(retired + web(150, ""), OLD + web(100, ""));
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));

    pair.a.reload(setup(OLD + web(150, "")));

    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @Test
  void aDifferenceThatBeginsDuringHoldUpKeepsTheRouteLow() {
    String file = NAT + "announce {\nhold_up 4\nvirtual_ipaddress {\n10.98.0.100\n}\n}\n";
    var pair = new ScriptedPair(1, file, file).start();
    pair.await(
        "both to announce",
        () ->
            pair.a.announced().get(WEB) == RouteClass.UP
                && pair.b.announced().get(WEB) == RouteClass.UP);
    pair.a.ipForwarding(false);
    pair.await("a to step back", () -> pair.a.announced().get(WEB) == RouteClass.DRAIN);
    pair.a.ipForwarding(true);
    pair.pass(2);

    pair.b.reload(setup(file + SERVICE.replace(" 80 ", " 443 ")));

    pair.stays("a attracts nobody", 20, () -> pair.a.announced().get(WEB) == RouteClass.DRAIN);
  }

  @Test
  void aDeadMasterIsReplacedWithoutDelay() {
    ScriptedPair pair = withOldFile("");
    pair.b.powerOff();
    pair.millis(3_500);
    assertThat(pair.holders(WEB)).containsExactly(pair.a);
  }

  @Test
  void aMasterThatIsReplacedInPlaceStaysProtected() {
    ScriptedPair pair = withOldFile("");
    pair.b.kill();
    pair.b.start();
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void aMasterThatATrackerLowersLosesTheAddress(int healthy) {
    ScriptedPair pair = withOldFile("");
    pair.b.setPriorityTerm("web", tracker(healthy));
    pair.stays("b keeps the address", 10, () -> !pair.a.holds(WEB));
    pair.b.setPriorityTerm("web", tracker(healthy - 10));
    pair.pass(5);
    assertThat(pair.holders(WEB)).containsExactly(pair.a);
  }

  @Test
  void theLastReportOfAMasterWithoutSyncExpires() {
    ScriptedPair pair = withOldFile("");
    pair.stays("b keeps the address", 150, () -> !pair.a.holds(WEB));
    pair.b.reload(setup(SERVICE + web(100, "")));
    pair.stays("b may be restarting", 90, () -> !pair.a.holds(WEB));
    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "nopreempt", "version 3\nadvert_int 0.05"})
  void anOldFileThatWinsASplitStepsDown(String line) {
    ScriptedPair pair = returning(OLD + web(150, line), NEW + web(100, line));
    pair.connected = false;
    pair.pass(40);
    pair.connected = true;
    pair.await("a to win", () -> !pair.b.holds(WEB));
    pair.pass(12);
    pair.stays("b has the address back", 40, () -> pair.b.holds(WEB) && !pair.a.holds(WEB));
  }

  @Test
  void aSplitDoesNotUndoARemovalOnTheMaster() {
    var pair = new ScriptedPair(1, NEW + web(150, ""), NEW + web(100, "")).start();
    pair.a.reload(setup(OLD + web(150, "")));
    pair.pass(30);
    pair.connected = false;
    pair.pass(20);
    pair.connected = true;
    pair.stays("a keeps the address", 40, () -> pair.a.holds(WEB));
  }

  @Test
  void aTrackerThatFailsOnBothIsNoReasonToPreempt() {
    ScriptedPair pair = withOldFile("");
    pair.a.setPriorityTerm("web", tracker(-10));
    pair.b.setPriorityTerm("web", tracker(-10));
    pair.stays("b keeps the address", 20, () -> !pair.a.holds(WEB));
  }

  @Test
  void aSettingThatAllLackLowersNoRoute() {
    String file = NAT + "announce {\nvirtual_ipaddress {\n10.98.0.100\n}\n}\n";
    var pair = new ScriptedPair(1, file, file).start();
    pair.a.ipForwarding(false);
    pair.await("a to step back", () -> pair.a.announced().get(WEB) == RouteClass.DRAIN);
    pair.b.ipForwarding(false);
    pair.await("a to announce", () -> pair.a.announced().get(WEB) == RouteClass.UP);
  }

  @Test
  void aPriorityThatAReloadLowersIsNoTracker() {
    var pair = new ScriptedPair(1, NEW + web(150, ""), OLD + web(100, "")).start();
    pair.a.reload(setup(NEW + web(50, "")));
    pair.stays("a keeps the address", 40, () -> !pair.b.holds(WEB));
  }

  @Test
  void forceOverrides() {
    ScriptedPair pair = withOldFile("");
    assertThat(pair.order(pair.b, DRAIN).result()).isEqualTo(MoveResult.REFUSED);
    assertThat(pair.order(pair.b, new DirectorOrder(false, true, true, false)).result())
        .isEqualTo(MoveResult.DONE);
    pair.stays("a keeps the address", 20, () -> pair.a.holds(WEB));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void forwardingOffDoesNotPreemptEvenADegradedMaster(boolean sync) {
    String services = sync ? NAT : NAT.replace(SYNC, "");
    ScriptedPair pair = returning(services + web(150, ""), services + web(100, ""));
    pair.a.ipForwarding(false);
    pair.b.setPriorityTerm("web", tracker(-10));
    pair.stays("b keeps the address", 40, () -> !pair.a.holds(WEB));
    pair.a.ipForwarding(true);
    pair.await("a to preempt", () -> pair.a.holds(WEB));
  }

  @Test
  void aSettingThatBothLackHoldsNobodyBack() {
    ScriptedPair pair = returning(NAT + web(150, ""), NAT + web(100, ""));
    pair.a.ipForwarding(false);
    pair.b.ipForwarding(false);
    pair.await("a to preempt", () -> pair.a.holds(WEB));
    pair.stays("a keeps the address", 30, () -> pair.a.holds(WEB));
    pair.b.ipForwarding(true);
    pair.await("a to give way", () -> !pair.a.holds(WEB));
  }

  @Test
  void anOldFileIsAnnouncedOnlyAsALastResort() {
    String announce = "announce {\nvirtual_ipaddress {\n10.98.0.100\n}\n}\n";
    ScriptedPair pair = returning(OLD + announce, NEW + announce);
    pair.stays("a attracts nobody", 40, () -> pair.a.announced().get(WEB) != RouteClass.UP);
    assertThat(pair.a.announced()).containsEntry(WEB, RouteClass.DRAIN);
    pair.b.kill();
    pair.pass(6);
    pair.b.start();
    pair.stays(
        "the peer's restart changes nothing",
        40,
        () -> pair.a.announced().get(WEB) == RouteClass.DRAIN);
    pair.b.powerOff();
    pair.await("a to announce", () -> pair.a.announced().get(WEB) == RouteClass.UP);
  }

  /** a has handed over, and its daemon is gone. */
  private static ScriptedPair upgrading(String line) {
    var pair =
        new ScriptedPair(1, OLD + web(150, line) + mail(150), OLD + web(100, line) + mail(100))
            .start();
    pair.connect(pair.a, 3);
    pair.a.submitCommand(
        new HandoverCommand.Switchover(new SwitchoverOrder("mail", null, false, false), false),
        _ -> {});
    pair.await("mail to move", () -> !pair.a.holds(MAIL) && !pair.a.view().isHandingOver());
    assertThat(pair.a.restartDrain().drain(_ -> {})).isTrue();
    pair.await("web to move", () -> !pair.a.holds(WEB));
    pair.pass(7);
    pair.a.kill();
    pair.pass(30);
    pair.connect(pair.b, 3);
    return pair;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "nopreempt"})
  void anUpgradedDirectorTakesBackWhatItHandedOver(String line) {
    ScriptedPair pair = upgrading(line);
    pair.a.start();
    pair.await("a to come back", () -> pair.a.holds(WEB));
    pair.assertConnectionsGoOn(pair.a);
    pair.stays("another standby lasts", 20, () -> !pair.a.holds(MAIL));
  }

  @Test
  void anIncapableUpgradedDirectorRelievesADegradedMaster() {
    ScriptedPair pair = upgrading("");
    pair.b.reload(setup(NEW + web(100, "") + mail(100)));
    pair.a.start();
    pair.stays("b keeps the address", 30, () -> !pair.a.holds(WEB));
    pair.b.setPriorityTerm("web", tracker(-10));
    pair.await("a to come back", () -> pair.a.holds(WEB));
  }

  @Test
  void anUpgradedDirectorWaitsUntilItIsFit() {
    ScriptedPair pair = upgrading("");
    pair.b.reload(setup(NEW + web(100, "") + mail(100)));
    pair.a.start();
    pair.stays("b keeps the address", 30, () -> !pair.a.holds(WEB));
    var life = ProblemLifecycle.raised(ProblemCode.DIRECTOR_UNFIT, () -> pair.a.view().problems());
    pair.a.reload(setup(NEW + web(150, "") + mail(150)));
    pair.await("a to come back", () -> pair.a.holds(WEB));
    life.assertEnded();
  }
}
