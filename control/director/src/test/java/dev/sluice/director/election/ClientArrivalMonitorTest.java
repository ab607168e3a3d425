package dev.sluice.director.election;

import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.Seniority;
import dev.sluice.vrrp.VrrpState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Director a is master, and b is its backup. */
class ClientArrivalMonitorTest {
  private static final String ROUTER = "02:00:00:00:00:fe";

  private final TestPair pair = new TestPair(instance(150) + service(), instance(100) + service());

  private static List<String> problems(TestDirector director) {
    return director.warnings(ProblemCode.CLIENTS_MISDIRECTED);
  }

  /** Returns the seconds of a period in which the master announces its address. */
  private List<Integer> announcements(int seconds) {
    List<Integer> times = new ArrayList<>();
    for (int second = 1; second <= seconds; second++) {
      pair.a.forget();
      pair.pass(1_000);
      if (!pair.a.all(DirectorEffect.SendGratuitousArp.class).isEmpty()) {
        times.add(second);
      }
    }
    return times;
  }

  @Test
  void theMasterAnnouncesAgainLessAndLessOftenAndBothReportTheSender() {
    pair.pass(5_000);
    pair.b.arrivals = Map.of(VIP, ROUTER);

    assertThat(announcements(40)).containsExactly(2, 3, 5, 9, 17, 27, 37);
    assertThat(problems(pair.b)).singleElement().asString().contains("this director", ROUTER);
    assertThat(problems(pair.a)).singleElement().asString().contains("lb2", ROUTER);
    assertThat(pair.a.all(DirectorEffect.MoveInstances.class)).isEmpty();

    var onMaster =
        ProblemLifecycle.raised(ProblemCode.CLIENTS_MISDIRECTED, () -> pair.a.view().problems());
    var onBackup =
        ProblemLifecycle.raised(ProblemCode.CLIENTS_MISDIRECTED, () -> pair.b.view().problems());
    pair.b.arrivals = Map.of();
    pair.pass(6_000);
    onMaster.assertEnded();
    onBackup.assertEnded();
    assertThat(announcements(20)).isEmpty();
  }

  @Test
  void theMasterGoesOnWhenThePeerIsDownUntilTheRouterHasFollowed() {
    pair.b.arrivals = Map.of(VIP, ROUTER);
    pair.pass(30_000);
    pair.a.hear(TestDirector.peer(Stage.APART, null));
    pair.a.forget();
    pair.a.arrivals = Map.of(VIP, "another router");
    pair.a.pass(60_000);
    assertThat(pair.a.all(DirectorEffect.SendGratuitousArp.class)).hasSize(6);
    assertThat(problems(pair.a)).singleElement().asString().contains("unreachable", ROUTER);

    pair.a.arrivals = Map.of(VIP, ROUTER);
    pair.a.pass(1_000);
    assertThat(problems(pair.a)).isEmpty();
  }

  @Test
  void rareClientsAddUp() {
    pair.pass(5_000);
    for (int i = 0; i < 2; i++) {
      pair.b.arrivals = Map.of();
      pair.pass(20_000);
      pair.b.arrivals = Map.of(VIP, ROUTER);
      pair.pass(1_000);
    }
    pair.b.arrivals = Map.of();
    pair.pass(20_000);
    assertThat(problems(pair.b)).hasSize(1);
    assertThat(pair.b.view().directorWaitStatus().done()).isFalse();
  }

  @Test
  void aRouterThatFollowsSecondsLateRaisesNothingButDelaysTheEndOfTheMove() {
    pair.a.arrivals = Map.of(VIP, ROUTER);
    pair.a.become(VrrpState.BACKUP);
    for (int second = 0; second < 8; second++) {
      assertThat(pair.a.view().directorWaitStatus().done()).isFalse();
      pair.pass(1_000);
      assertThat(problems(pair.a)).isEmpty();
    }
    assertThat(pair.a.view().directorWaitStatus().waitingFor().getFirst()).contains(ROUTER);

    pair.a.arrivals = Map.of();
    pair.pass(1_000);
    assertThat(pair.a.view().directorWaitStatus().done()).isFalse();
    pair.pass(1_000);
    assertThat(pair.a.view().directorWaitStatus().done()).isTrue();
  }

  @Test
  void aDrainWaitsForNatServersThatStillReplyHere() {
    String nat = service().replace("lb_kind DR", "lb_kind NAT");
    var natPair = new TestPair(instance(150) + nat, instance(100) + nat);
    natPair.a.arrivals = Map.of(Blocks.ONE.address(), "");
    natPair.order(
        new HandoverCommand.DrainDirector(new DirectorOrder(false, false, true, false, "ann")));
    natPair.pass(10_000);
    assertThat(natPair.a.view().directorWaitStatus().waitingFor())
        .singleElement()
        .asString()
        .contains("replies to this director (192.0.2.21)");
    assertThat(natPair.b.last(DirectorEffect.ReadArrivals.class).natServers()).isEmpty();

    natPair.a.arrivals = Map.of();
    natPair.pass(3_000);
    assertThat(natPair.a.view().directorWaitStatus().done()).isTrue();
  }

  @Test
  void aWaitDoesNotSucceedInDoubt() {
    pair.pass(5_000);
    pair.b.give(new DirectorInput.Arrivals(Map.of(), Map.of(VIP, "no packet socket")));
    assertThat(pair.b.view().directorWaitStatus().waitingFor().getFirst())
        .contains("no packet socket");
    assertThat(pair.a.view().directorWaitStatus().futile()).as("on the master").isTrue();
  }

  @Test
  void anAddressThatTheFormerMasterStillHasRaisesNothing() {
    pair.b.addresses = new HostAddresses(Set.of(VIP), Set.of(VIP), Set.of());
    pair.b.arrivals = Map.of(VIP, ROUTER);
    pair.pass(30_000);
    assertThat(problems(pair.b)).isEmpty();
    assertThat(pair.b.view().directorWaitStatus().done()).isFalse();
  }

  @Test
  void theMastersFramesAreIgnoredOnlyForAServerOnThisHost() {
    pair.pass(2_000);
    assertThat(pair.b.last(DirectorEffect.ReadArrivals.class).servedHere()).isEmpty();
    pair.b.addresses = new HostAddresses(Set.of(), Set.of(VIP), Set.of());
    pair.pass(2_000);
    assertThat(pair.b.last(DirectorEffect.ReadArrivals.class).servedHere()).containsExactly(VIP);
  }

  @Test
  void withIpvsEachMoveIsAnnouncedAgainForAMinute() {
    pair.a.give(new DirectorInput.PlaneOpened(true));
    pair.a.become(VrrpState.BACKUP);
    pair.pass(2_000);
    pair.a.become(VrrpState.MASTER);
    pair.b.become(VrrpState.BACKUP);
    assertThat(announcements(90)).contains(2, 4, 8, 16, 26, 36, 46, 56).allMatch(s -> s <= 60);
  }

  @Test
  void onlyTheDirectorThatHasServedClientsIsEstablished() {
    pair.a.arrivals = Map.of(VIP, ROUTER);
    pair.pass(6_000);
    assertThat(seniority(pair.a)).isEqualTo(Seniority.ESTABLISHED);
    assertThat(seniority(pair.b)).isEqualTo(Seniority.MEMBER);
    assertThat(pair.a.last(DirectorEffect.ReadArrivals.class))
        .as("a master then watches nothing")
        .isEqualTo(DirectorEffect.ReadArrivals.NONE);
  }

  private static Seniority seniority(TestDirector director) {
    return director.last(DirectorEffect.SetVrrpHolds.class).holds().seniority();
  }
}
