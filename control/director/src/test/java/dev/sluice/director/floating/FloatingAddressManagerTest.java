package dev.sluice.director.floating;

import static dev.sluice.announce.provider.FloatingIpOperation.CHECK;
import static dev.sluice.announce.provider.FloatingIpOperation.READ;
import static dev.sluice.announce.provider.FloatingIpOperation.TAKE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.FloatingState;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.vrrp.VrrpState;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** One director, and a provider that answers every tenth of a second. */
class FloatingAddressManagerTest {
  private static final String FILE =
      Blocks.instance(100)
          + "floating_address 192.0.2.10 {\nprovider aws_elastic\npeer_id lb2\n}\n";

  private final TestDirector director = TestDirector.of(FILE);
  private final Map<FloatingIpOperation, Refused> refusals =
      new EnumMap<>(FloatingIpOperation.class);
  private @Nullable String holder = "lb2";
  private boolean rivalTakesBack;
  private boolean leavesOneCallASecond;
  private boolean scarce;
  private String unassigned = "";
  private int tenths;
  private int servedAt;
  private int answered;

  private void run(int seconds) {
    for (int i = 0; i < seconds * 10; i++) {
      while (answered < calls().size()) {
        DirectorEffect.CallProvider call =
            director.all(DirectorEffect.CallProvider.class).get(answered++);
        boolean lost =
            call.call() == READ && call.settings().address().getHostAddress().equals(unassigned);
        director.give(
            new DirectorInput.ProviderResponded(
                call.callId(),
                lost ? new FloatingIpResponse.Holder("lb1", null, false) : answer(call.call())));
      }
      holder = rivalTakesBack ? "lb2" : holder;
      director.pass(100);
      tenths++;
    }
  }

  private FloatingIpResponse answer(FloatingIpOperation call) {
    if (refusals.containsKey(call)) {
      return refusals.get(call);
    }
    if (leavesOneCallASecond && tenths - servedAt < 10) {
      return new Refused(Reason.RATE_LIMITED, "rate_limit_exceeded");
    }
    servedAt = tenths;
    holder = call == TAKE ? "lb1" : holder;
    return call == READ
        ? new FloatingIpResponse.Holder("lb1", holder, scarce)
        : new FloatingIpResponse.Done();
  }

  private List<FloatingIpOperation> calls() {
    return director.all(DirectorEffect.CallProvider.class).stream()
        .map(DirectorEffect.CallProvider::call)
        .toList();
  }

  private List<FloatingIpOperation> callsDuring(int seconds) {
    int before = answered;
    run(seconds);
    return calls().subList(before, answered);
  }

  private void becomeMaster() {
    run(1);
    director.become(VrrpState.MASTER);
    run(200);
  }

  private String trouble() {
    return String.join("\n", director.warnings());
  }

  @Test
  void aBackupChecksItsPermissionAndNeverTakesOrReleases() {
    assertThat(callsDuring(1)).containsOnly(READ, CHECK);
    becomeMaster();
    director.become(VrrpState.BACKUP);
    assertThat(callsDuring(100)).doesNotContain(TAKE);
    assertThat(trouble()).contains("has not confirmed its move to the new master");
    holder = "lb2";
    run(30);
    assertThat(trouble()).isEmpty();
  }

  @Test
  void aNewMasterAsksAtOnceAndThenSeldom() {
    run(200);
    director.become(VrrpState.MASTER);
    assertThat(calls()).hasSize(answered + 1);
    assertThat(callsDuring(1)).containsExactly(READ, TAKE, READ);
    assertThat(director.view().floating().getFirst().state()).isEqualTo(FloatingState.HERE);
    run(200);
    assertThat(callsDuring(150)).hasSize(5).containsOnly(READ);
  }

  @Test
  void aMoveDoesNotEndTheTroubleOfAFailedCheck() {
    refusals.put(CHECK, new Refused(Reason.DENIED, "would drop the packets"));
    run(1);
    director.become(VrrpState.MASTER);
    assertThat(callsDuring(1)).containsExactly(READ, TAKE, READ, CHECK);
    assertThat(trouble()).contains("would drop the packets");
  }

  @Test
  void theLosersLateCallIsUndoneWithinASecondOrTwoAndIsNoTrouble() {
    becomeMaster();
    director.win();
    run(3);
    holder = "lb2";
    run(2);
    assertThat(holder).isEqualTo("lb1");
    assertThat(trouble()).isEmpty();
  }

  @Test
  void aCorrectedServerIdIsNoLoss() {
    becomeMaster();
    director.configure(FILE.replace("peer_id lb2", "server_id lb1"));
    holder = "the-wrong-id";
    run(2);
    assertThat(holder).isEqualTo("lb1");
    assertThat(trouble()).isEmpty();
  }

  @Test
  void twoMastersBackOffIncreasinglyUntilTheyMeet() {
    becomeMaster();
    rivalTakesBack = true;
    assertThat(callsDuring(360)).filteredOn(TAKE::equals).hasSizeBetween(4, 6);
    assertThat(trouble()).contains("lb2 took it from this master", "both are MASTER");
    var life = ProblemLifecycle.raised(ProblemCode.FLOATING_CONTESTED, director.view()::problems);
    rivalTakesBack = false;
    director.win();
    run(1);
    life.assertEnded();
    assertThat(holder).isEqualTo("lb1");
    assertThat(trouble()).isEmpty();
  }

  @Test
  void anOutageIsRetriedSoonAndABadTokenOnlyAtTheIntervalOrAReload() {
    holder = null; // so there is nobody to give way to
    refusals.put(TAKE, new Refused(Reason.UNAVAILABLE, "HTTP 502"));
    becomeMaster();
    assertThat(callsDuring(40)).filteredOn(TAKE::equals).hasSize(10);
    assertThat(trouble()).contains("cannot take it: HTTP 502", "last seen unassigned");
    refusals.put(TAKE, new Refused(Reason.DENIED, "token_readonly"));
    run(5);
    assertThat(callsDuring(60)).filteredOn(TAKE::equals).hasSize(2);
    var life = ProblemLifecycle.raised(ProblemCode.FLOATING_NOT_MOVED, director.view()::problems);
    assertThat(life.problem().severity()).isEqualTo(Severity.CRITICAL);
    var api = ProblemLifecycle.raised(ProblemCode.FLOATING_API_FAILED, director.view()::problems);
    refusals.clear();
    director.configure(FILE);
    run(1);
    life.assertEnded();
    api.assertEnded();
    assertThat(holder).isEqualTo("lb1");
    assertThat(trouble()).isEmpty();
  }

  @Test
  void notEvenATakeoverCallsDuringThePauseThatTheProviderAsksFor() {
    refusals.put(READ, new Refused(Reason.RATE_LIMITED, "slow down", Duration.ofSeconds(20)));
    run(1);
    assertThat(trouble()).contains("slow down");
    refusals.clear();
    director.become(VrrpState.MASTER);
    assertThat(callsDuring(18)).isEmpty();
    assertThat(callsDuring(2)).contains(TAKE);
  }

  @Test
  void aBackupReportsAMissingPermissionAStrangerAndAnAddressThatNobodyTakes() {
    refusals.put(CHECK, new Refused(Reason.DENIED, "token_readonly"));
    holder = "build7";
    run(100);
    assertThat(trouble())
        .contains("could not take it in a failover: token_readonly", "build7 holds it");
    refusals.clear();
    holder = null;
    run(100);
    assertThat(director.warnings()).singleElement().asString().contains("unassigned");
  }

  @Test
  void aSwitchoverThatTheProviderDoesNotFollowFailsAfterItsWait() {
    becomeMaster();
    Supplier<HandoverCommand.@Nullable Outcome> outcome =
        director.order(
            new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, true), false));
    run(28);
    assertThat(outcome.get()).isNull();
    assertThat(director.view().isHandingOver()).isTrue();
    run(4);
    assertThat(outcome.get())
        .isInstanceOfSatisfying(
            HandoverCommand.Switched.class,
            switched -> {
              assertThat(switched.response().result()).isEqualTo(MoveResult.NOBODY);
              assertThat(switched.response().reason()).contains("VRRP has moved", "after 30 s");
            });
  }

  @Test
  void aNewMasterTakesTheAddressIfOnlyReadsAreThrottled() {
    run(200);
    refusals.put(READ, new Refused(Reason.RATE_LIMITED, "Request limit exceeded."));
    director.become(VrrpState.MASTER);
    run(2);
    assertThat(holder).isEqualTo("lb1");
    assertThat(callsDuring(100)).doesNotContain(TAKE);
    assertThat(trouble()).contains("cannot ask the provider which machine holds it");
    refusals.clear();
    run(5);
    assertThat(trouble()).isEmpty();
  }

  @Test
  void readsDoNotExhaustTheRateLimit() {
    run(200);
    leavesOneCallASecond = true;
    director.become(VrrpState.MASTER);
    run(4);
    assertThat(holder).isEqualTo("lb1");
  }

  @Test
  void aMasterThatHoldsItTakesNothingWhileItCannotAsk() {
    becomeMaster();
    refusals.put(READ, new Refused(Reason.UNAVAILABLE, "HTTP 502"));
    assertThat(callsDuring(200)).containsOnly(READ);
  }

  @Test
  void aSplitBrainEndsAtTheMasterAlsoIfItCannotAsk() {
    becomeMaster();
    refusals.put(READ, new Refused(Reason.DENIED, "rtb-1 has no route"));
    holder = "lb2";
    director.win();
    assertThat(callsDuring(100)).containsOnlyOnce(TAKE);
    assertThat(holder).isEqualTo("lb1");
  }

  @Test
  void aBadTokenIsRetriedRarelyAndByABackupOnlyWithReads() {
    refusals.put(READ, new Refused(Reason.DENIED, "unauthorized"));
    refusals.put(TAKE, new Refused(Reason.DENIED, "unauthorized"));
    assertThat(callsDuring(100)).containsOnly(READ);
    director.become(VrrpState.MASTER);
    assertThat(callsDuring(300)).hasSizeLessThan(35);
  }

  private static final String SECOND =
      "floating_address 192.0.2.11 {\nprovider aws_elastic\ninterval 47\n}\n";

  @Test
  void theAddressesOfAnAccountAreReadTogether() {
    run(7);
    director.configure(FILE + SECOND);
    run(200);
    List<Integer> rounds = Stream.generate(() -> callsDuring(1).size()).limit(150).toList();
    assertThat(rounds).containsOnly(0, 2);
  }

  @Test
  void theReserveOfARateLimitIsSpentOnMoves() {
    scarce = true;
    assertThat(callsDuring(900)).containsOnlyOnce(CHECK).hasSizeLessThan(16);
    director.become(VrrpState.MASTER);
    assertThat(callsDuring(1)).contains(TAKE);
  }

  @Test
  void nothingIsReadWhileAMoveWaitsForTheRateLimit() {
    director.configure(FILE + SECOND);
    becomeMaster();
    refusals.put(TAKE, new Refused(Reason.RATE_LIMITED, "slow down"));
    unassigned = "192.0.2.11";
    run(35);
    assertThat(callsDuring(100)).containsOnly(TAKE);
  }
}
