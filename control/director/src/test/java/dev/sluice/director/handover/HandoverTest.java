package dev.sluice.director.handover;

import static dev.sluice.director.testing.Blocks.ANNOUNCE_BLOCK;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.DataPlane;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The stages of a handover, the way back, and a master that gives way. */
class HandoverTest {
  private static final List<DataPlane.Attachment> NOWHERE = List.of(TestDirector.refused("eth0"));

  private final TestPair pair = new TestPair(instance(150) + service(), instance(100) + service());

  private static HandoverCommand switchover(boolean back, boolean force) {
    return new HandoverCommand.Switchover(new SwitchoverOrder("web", null, back, force), false);
  }

  private SwitchoverAnswer switchOver(boolean back, boolean force) {
    return ((HandoverCommand.Switched) pair.order(switchover(back, force))).response();
  }

  private static DirectorAnswer drain(TestPair of, boolean back, boolean force) {
    var order = new HandoverCommand.DrainDirector(new DirectorOrder(back, force, true, false));
    return ((HandoverCommand.Drained) of.order(order)).response();
  }

  @Test
  void aDryRunNamesTheSuccessor() {
    var order =
        new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), true);
    assertThat(((HandoverCommand.Switched) pair.order(order)).response().successor())
        .isEqualTo("192.0.2.2");
  }

  @Test
  void nothingMovesBeforeTheSuccessorHoldsItsResets() {
    pair.fromB = s -> SamplePeers.summary(s.name(), false, false, s.routers());
    SwitchoverAnswer answer = switchOver(false, false);
    assertThat(answer.result()).isEqualTo(MoveResult.REFUSED);
    assertThat(answer.reason()).contains("did not prepare");
    assertThat(pair.a.all(DirectorEffect.MoveInstances.class)).isEmpty();
    assertThat(pair.a.told().handingOver()).isFalse();
  }

  /** Else the peer's answer says "follows", and it stops following just as the addresses move. */
  @Test
  void theLastHandoverDoesNotEndWhileTheNextIsEvaluated() {
    assertThat(switchOver(false, false).result()).isEqualTo(MoveResult.DONE);
    pair.pass(6_000);
    var _ = pair.a.order(switchover(true, false));
    pair.a.forget();
    pair.a.pass(2_000);
    pair.pass(500);
    assertThat(pair.isAtA()).isTrue();
    assertThat(pair.a.all(DirectorEffect.PublishSummary.class))
        .allMatch(tell -> tell.summary().handingOver());
  }

  @Test
  void thereAndBackIsStoredForTheNextDaemon() {
    assertThat(switchOver(false, false).result()).isEqualTo(MoveResult.DONE);
    assertThat(pair.a.last(DirectorEffect.StoreDrain.class).drain().instances())
        .containsOnlyKeys("web");
    assertThat(switchOver(true, false).result()).isEqualTo(MoveResult.DONE);
    assertThat(pair.isAtA()).isTrue();
    assertThat(pair.a.last(DirectorEffect.StoreDrain.class).drain().instances()).isEmpty();
    assertThat(switchOver(true, false).reason()).contains("is not drained here");
  }

  @Test
  void theWayBackIsRefusedForTheSameReasons() {
    assertThat(switchOver(false, false).result()).isEqualTo(MoveResult.DONE);
    pair.b.busy = Set.of(ONE);
    pair.a.check(false, ONE);
    String loss =
        "this director would break connections of 192.0.2.10:80/tcp: 192.0.2.21:80 is down here";

    assertThat(switchOver(true, false).reason()).startsWith(loss);
    assertThat(drain(pair, true, false).reason()).startsWith(loss);
    assertThat(pair.isAtA()).isFalse();

    assertThat(switchOver(true, true).connections()).isEqualTo("clients will fail: " + loss);
    assertThat(pair.isAtA()).isTrue();
  }

  @Test
  void aForcedReturnThatMovesNothingBreaksNothing() {
    assertThat(switchOver(false, false).result()).isEqualTo(MoveResult.DONE);
    pair.a.interfaces = NOWHERE;
    SwitchoverAnswer answer = switchOver(true, true);
    assertThat(answer.result()).isEqualTo(MoveResult.STAYS);
    assertThat(answer.connections()).isNull();
  }

  @Test
  void aServiceWhoseLocalAddressStaysIsNamed() {
    String named =
        "connections of 192.0.2.10:80/tcp do not survive a takeover: their servers see 192.0.2.1,"
            + " which only this director has";
    seeLocalAddress(pair, "192.0.2.10");
    assertThat(switchOver(false, false).connections()).isNull();
    assertThat(switchOver(true, false).result()).isEqualTo(MoveResult.DONE);
    seeLocalAddress(pair, "192.0.2.1");
    assertThat(switchOver(false, false).connections()).isEqualTo(named);
    assertThat(switchOver(true, false).result()).isEqualTo(MoveResult.DONE);
    assertThat(drain(pair, false, false).connections()).isEqualTo(named);
  }

  @Test
  void aSwitchoverDoesNotWarnOfAnAnnouncedServiceBecauseItsClientsStay() {
    String rest = service() + Blocks.ANNOUNCE_BLOCK;
    var announced = new TestPair(instance(150) + rest, instance(100) + rest);
    seeLocalAddress(announced, "192.0.2.1");
    var answer = ((HandoverCommand.Switched) announced.order(switchover(false, false))).response();
    assertThat(answer.result()).isEqualTo(MoveResult.DONE);
    assertThat(answer.connections()).isNull();
  }

  private static void seeLocalAddress(TestPair of, String local) {
    var seen = Map.of(Blocks.WEB, List.of(Blocks.ip(local)));
    of.a.localPorts = List.of(new DataPlane.LocalPorts(ONE, Protocol.TCP, seen, 0, 1));
  }

  @Test
  void aStopRespondsToAllPendingCommands() {
    var first = pair.a.order(switchover(false, false));
    var second = pair.a.order(switchover(true, false));
    pair.a.give(new DirectorInput.Stopping());
    var third = pair.a.order(switchover(false, true));
    assertThat(Stream.of(first, second, third))
        .allMatch(a -> a.get() instanceof HandoverCommand.Failed);
    assertThat(pair.a.all(DirectorEffect.MoveInstances.class)).isEmpty();
  }

  @Test
  void aDrainThatTheRoutersIgnoreSaysSoAndStays() {
    var announcing = new TestPair(ANNOUNCE_BLOCK + service(), ANNOUNCE_BLOCK + service());
    announcing.a.traffic = true;
    DirectorAnswer answer = drain(announcing, false, false);
    assertThat(answer.result()).isEqualTo(MoveResult.NOBODY);
    assertThat(answer.reason()).startsWith("clients still come here after 15 s");
    assertThat(announcing.a.last(DirectorEffect.StoreDrain.class).drain().routesSince())
        .isNotNull();

    assertThat(drain(announcing, true, false).announced())
        .extracting(one -> one.state().wireName())
        .containsExactly("up");
    assertThat(announcing.a.last(DirectorEffect.StoreDrain.class).drain().routesSince()).isNull();
  }

  @Test
  void aMasterThatCannotForwardStepsDownWithoutEnteringStandby() {
    pair.a.interfaces = NOWHERE;
    pair.pass(2_500);
    assertThat(pair.isAtA()).as("the fault may pass").isTrue();
    pair.pass(1_500);
    assertThat(pair.a.all(DirectorEffect.MoveInstances.class))
        .extracting(DirectorEffect.MoveInstances::move)
        .containsExactly(DirectorEffect.MoveInstances.Move.STEP_DOWN);
    assertThat(pair.b.last(DirectorEffect.HoldResets.class).hold().held()).isTrue();
  }

  @Test
  void aBackupThatAnswersLateIsAskedAgainWithoutAPause() {
    pair.fromB = s -> TestPair.with(s, new DirectorHealthReport(Set.of(), 0, Set.of(), List.of()));
    pair.a.tableRefusal = "no memory";
    pair.a.check(false, ONE);
    pair.pass(7_000);
    assertThat(pair.isAtA()).as("its older table still serves").isTrue();
    pair.fromB = s -> s;
    pair.pass(1_000);
    assertThat(pair.isAtA()).isFalse();
  }

  @Test
  void aMasterThatForwardsNothingAsksOnlyOnce() {
    pair.fromB = s -> TestPair.with(s, new DirectorHealthReport(Set.of(), 0, Set.of(), List.of()));
    pair.a.interfaces = NOWHERE;
    pair.pass(4_500);
    assertThat(pair.isAtA()).isTrue();
    pair.pass(2_500);
    assertThat(pair.isAtA()).isFalse();
  }

  private static void assertStays(TestPair of) {
    of.a.interfaces = NOWHERE;
    of.pass(30_000);
    assertThat(of.a.all(DirectorEffect.MoveInstances.class)).isEmpty();
    assertThat(of.a.warnings(ProblemCode.CANNOT_FORWARD))
        .singleElement()
        .asString()
        .contains("no working backup");
  }

  @Test
  void itStaysUntilTheBackupCanForward() {
    pair.b.interfaces = NOWHERE;
    assertStays(pair);
    pair.b.interfaces = List.of(TestDirector.attached("eth0"));
    pair.pass(2_000);
    assertThat(pair.isAtA()).isFalse();
  }

  @Test
  void theMasterStaysIfTheBackupsCapabilityIsUnknown() {
    pair.fromB = summary -> TestPair.with(summary, null);
    assertStays(pair);
  }

  @Test
  void theAddressOwnerStays() {
    assertStays(new TestPair(instance(255) + service(), instance(100) + service()));
  }

  /** Earlier releases run no link with IPVS, so a silent peer must not block an upgrade. */
  @Test
  void besideTheKernelsSyncDaemonASilentPeerBlocksNoMove() {
    for (boolean linkCarries : List.of(true, false)) {
      var alone = new TestDirector();
      alone.environment =
          new DirectorEnvironment("lb1", alone.environment.predecessor(), linkCarries, Map.of());
      alone.configure(Blocks.SYNC + instance(150) + service()).become(VrrpState.MASTER);
      alone.give(new DirectorInput.SyncDaemonSends(true));
      var switched =
          alone.order(
              new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), true));
      alone.pass(15_000);
      MoveResult expected = linkCarries ? MoveResult.REFUSED : MoveResult.POSSIBLE;
      assertThat(switched.get())
          .isInstanceOfSatisfying(
              HandoverCommand.Switched.class,
              outcome -> assertThat(outcome.response().result()).isEqualTo(expected));
    }
  }

  @Test
  void aWorkingSyncDaemonReplacesForce() {
    TestDirector alone = TestDirector.of(instance(150) + service());
    alone.become(VrrpState.MASTER);
    for (boolean sending : List.of(false, true)) {
      alone.give(new DirectorInput.SyncDaemonSends(sending));
      var switched =
          alone.order(
              new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), true));
      alone.pass(4_000);
      var drained =
          alone.order(
              new HandoverCommand.DrainDirector(new DirectorOrder(false, false, true, true)));
      alone.pass(4_000);
      MoveResult expected = sending ? MoveResult.POSSIBLE : MoveResult.REFUSED;
      assertThat(switched.get())
          .isInstanceOfSatisfying(
              HandoverCommand.Switched.class,
              outcome -> assertThat(outcome.response().result()).isEqualTo(expected));
      assertThat(drained.get())
          .isInstanceOfSatisfying(
              HandoverCommand.Drained.class,
              outcome -> assertThat(outcome.response().result()).isEqualTo(expected));
    }
    var _ =
        alone.order(
            new HandoverCommand.DrainDirector(new DirectorOrder(false, false, true, false)));
    alone.pass(1_000);
    assertThat(alone.all(DirectorEffect.MoveInstances.class)).hasSize(1);
  }
}
