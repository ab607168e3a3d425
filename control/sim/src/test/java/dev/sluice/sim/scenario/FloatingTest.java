package dev.sluice.sim.scenario;

import static dev.sluice.announce.provider.FloatingIpOperation.CHECK;
import static dev.sluice.announce.provider.FloatingIpOperation.READ;
import static dev.sluice.announce.provider.FloatingIpOperation.TAKE;
import static dev.sluice.announce.provider.FloatingIpResponse.Reason.DENIED;
import static dev.sluice.announce.provider.FloatingIpResponse.Reason.UNAVAILABLE;
import static dev.sluice.sim.scenario.ScriptedPair.MAIL;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pair whose clients follow the provider, to a program that needs the address in the kernel. */
class FloatingTest {
  private static final String BLOCK = "floating_address 10.98.0.100 {\nprovider aws_private\n}\n";

  private ScriptedPair pair;

  /** Only b runs, and has the address. */
  private void startB(String rest) {
    pair = new ScriptedPair(1, web(150, "") + rest, web(100, "") + rest);
    pair.b.start();
    pair.pass(30);
    assertAt(pair.b);
  }

  private void startBoth(String rest) {
    startB(rest);
    pair.a.start();
    servedFor(30);
    assertAt(pair.a);
  }

  private void servedFor(int seconds) {
    pair.stays(
        "the provider's holder has the address",
        seconds,
        () -> pair.provider().holder().holds(WEB));
  }

  private void assertAt(SimulatedHost master) {
    assertThat(master.vrrp(WEB).kind()).isEqualTo(VrrpState.MASTER);
    assertThat(pair.provider().holder()).isEqualTo(master);
    assertThat(pair.holders(WEB)).containsExactly(master);
  }

  @Test
  void aPeerWithoutTheBlockIsReportedAndNoSuccessorUntilItHasIt() {
    pair = new ScriptedPair(1, web(150, "") + SYNC + BLOCK, web(100, "") + SYNC).start();
    var life =
        ProblemLifecycle.raised(
            ProblemCode.PEER_LACKS_FLOATING_ADDRESS,
            Objects.requireNonNull(pair.a.view())::problems);
    assertThat(life.problem().summary())
        .isEqualTo("b (10.98.0.2) has no floating_address block for 10.98.0.100");
    var drain = new DirectorOrder(false, false, true, false);
    assertThat(pair.order(pair.a, drain).moves().getFirst().reason())
        .contains("has no floating_address block");
    assertAt(pair.a);

    pair.b.reload(ScriptedPair.setup(web(100, "") + SYNC + BLOCK));
    pair.pass(3);
    life.assertEnded();
    pair.pass(30);
    assertThat(pair.order(pair.a, drain).result()).isEqualTo(MoveResult.DONE);
    assertThat(pair.provider().holder()).isEqualTo(pair.b);
  }

  private long termsOfA() {
    return pair.changes.stream().filter(change -> change.startsWith("a web MASTER")).count();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void aStopServesUntilTheAddressHasMoved(String rest) {
    startBoth(BLOCK + rest);
    pair.a.stop();
    servedFor(12);
    assertThat(pair.a.runs()).isFalse();
    assertAt(pair.b);

    pair.a.start();
    servedFor(30);
    assertAt(pair.a);
    pair.b.stop();
    pair.pass(1);
    assertThat(pair.b.runs()).as("a backup stops at once").isFalse();
    pair.a.stop();
    pair.pass(8);
    assertThat(pair.a.runs()).as("a lone master waits only for a successor").isFalse();
  }

  @Test
  void theAddressOwnerWaitsTooAndIsNotOnStandbyAfterwards() {
    pair = new ScriptedPair(1, web(255, "") + BLOCK, web(100, "") + BLOCK).start();
    pair.a.stop();
    servedFor(12);
    assertAt(pair.b);
    pair.a.start();
    servedFor(20);
    assertAt(pair.a);
  }

  @Test
  void aStopEndsBeforeSystemdsLimit() {
    startBoth(BLOCK.replace("}", "switchover_wait 240\n}"));
    pair.provider().refuse(pair.a, UNAVAILABLE, READ);
    pair.a.stop();
    servedFor(40);
    assertThat(pair.a.holds(WEB)).isTrue();
    pair.pass(7);
    assertThat(pair.a.runs()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void aDirectorThatCannotMoveTheAddressDoesNotPreempt(String rest) {
    startB(BLOCK + rest);
    pair.provider().refuse(pair.a, UNAVAILABLE, READ, CHECK, TAKE);
    pair.a.start();
    servedFor(60);
    pair.provider().refuse(pair.a, DENIED, READ, CHECK, TAKE);
    servedFor(60);
    pair.provider().refuse(pair.a, DENIED, CHECK, TAKE);
    servedFor(60);
    assertThat(termsOfA()).isZero();
    assertThat(pair.a.view().problems())
        .extracting(Problem::summary)
        .anyMatch(text -> text.startsWith("web does not preempt: this director cannot move"));

    pair.provider().refuse(pair.a, DENIED);
    servedFor(60);
    assertAt(pair.a);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void oneThatFindsOutByTryingStepsDownUntilAReload(String rest) {
    startB(BLOCK + rest);
    pair.provider().refuse(pair.a, DENIED, TAKE);
    pair.a.start();
    servedFor(700);
    assertAt(pair.b);
    assertThat(termsOfA()).isOne();

    pair.provider().refuse(pair.a, DENIED);
    pair.a.reload(pair.a.setup());
    servedFor(30);
    assertAt(pair.a);
  }

  @Test
  void afterAnOutageAProbeIsEnough() {
    startB(BLOCK);
    pair.provider().refuse(pair.a, UNAVAILABLE, TAKE);
    pair.a.start();
    servedFor(30);
    assertAt(pair.b);
    pair.provider().refuse(pair.a, UNAVAILABLE);
    servedFor(70);
    assertAt(pair.a);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void aloneItKeepsTrying(String rest) {
    startBoth(BLOCK + rest);
    pair.provider().refuse(pair.b, UNAVAILABLE, READ, CHECK, TAKE);
    pair.a.powerOff();
    pair.pass(5);
    pair.stays("b is MASTER", 100, () -> pair.b.vrrp(WEB).kind() == VrrpState.MASTER);
    pair.provider().refuse(pair.b, UNAVAILABLE);
    pair.pass(10);
    assertAt(pair.b);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void aRestartDuringAnOutageOfTheApiEndsWhereTheAddressIs(String rest) {
    startBoth(BLOCK + rest);
    List.of(pair.a, pair.b)
        .forEach(one -> pair.provider().refuse(one, UNAVAILABLE, READ, CHECK, TAKE));
    pair.a.kill();
    pair.pass(20);
    pair.a.start();
    pair.pass(35);
    servedFor(600);
    assertAt(pair.a);
  }

  @Test
  void anUndrainIsRefusedWithoutThePermission() {
    startBoth(BLOCK + SYNC + SERVICE);
    assertThat(pair.order(pair.a, new DirectorOrder(false, false, true, false, "me")).result())
        .isEqualTo(MoveResult.DONE);
    pair.provider().refuse(pair.a, DENIED, READ, CHECK, TAKE);
    servedFor(40);
    assertThat(pair.order(pair.a, new DirectorOrder(true, false, true, false, "me")).reason())
        .contains("cannot move floating_address 10.98.0.100");
  }

  @Test
  void anOrdinaryAddressOfTheInstanceLeavesAtOnce() {
    String both = "10.98.0.100/24\n10.98.0.101/24";
    pair =
        new ScriptedPair(
                1,
                web(150, "").replace("10.98.0.100/24", both) + BLOCK,
                web(100, "").replace("10.98.0.100/24", both) + BLOCK)
            .start();
    pair.a.stop();
    pair.await("a to leave", () -> pair.a.vrrp(WEB).kind() == VrrpState.BACKUP);
    assertThat(pair.holders(MAIL)).containsExactly(pair.b);
    assertThat(pair.holders(WEB)).contains(pair.a);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void aFormerHolderWithARevokedTokenStepsDownAfterEachRestartOfItsPeer(String rest) {
    startBoth(BLOCK + rest);
    pair.provider().refuse(pair.a, DENIED, READ, CHECK, TAKE);
    pair.order(pair.a, new DirectorOrder(false, true, true, false, "me"));
    for (int i = 0; i < 2; i++) {
      pair.b.stop();
      pair.await("b to stop", () -> !pair.b.runs());
      pair.pass(5);
      pair.b.start();
      pair.pass(25);
      servedFor(620);
      assertThat(pair.b.vrrp(WEB).kind()).isEqualTo(VrrpState.MASTER);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", SYNC + SERVICE})
  void withTheSharedTokenRevokedARestartedHolderServesAgain(String rest) {
    startBoth(BLOCK + rest);
    List.of(pair.a, pair.b).forEach(one -> pair.provider().refuse(one, DENIED, READ, CHECK, TAKE));
    pair.a.stop();
    pair.await("a to stop", () -> !pair.a.runs());
    pair.pass(3);
    pair.a.start();
    pair.pass(12);
    servedFor(400);
    assertAt(pair.a);
  }
}
