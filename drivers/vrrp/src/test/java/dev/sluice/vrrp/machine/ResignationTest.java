package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.VrrpState.BACKUP;
import static dev.sluice.vrrp.VrrpState.MASTER;
import static dev.sluice.vrrp.machine.SampleInstances.LOCAL;
import static dev.sluice.vrrp.machine.SampleInstances.LOWER;
import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.SampleInstances.Bench;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An operator wants another router to be MASTER. */
class ResignationTest {
  private static final VrrpMachineEvent LEAVE = new VrrpMachineEvent.StandbyRequested();

  private static Bench leaving() {
    return Bench.master(settings().priority(150)).give(LEAVE);
  }

  private static Bench left() {
    return leaving().pass(SECOND / 2).advert(100, LOWER).runToDeadline();
  }

  @Test
  void servesUntilItsSuccessorHasTheAddresses() {
    Bench bench = leaving();
    assertThat(bench.actions)
        .containsExactly(new VrrpAction.SendAdvert(0), new VrrpAction.CancelGarp());
    bench.pass(SECOND / 2).advert(100, LOWER);
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    assertThat(bench.actions).isEmpty();
    assertThat(bench.untilDeadline()).isEqualTo(SECOND / 100);
    bench.runToDeadline();
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    assertThat(bench.actions)
        .contains(new VrrpAction.RemoveAddresses())
        .doesNotContain(new VrrpAction.SendAdvert(0));
  }

  @Test
  void repeatsAResignationThatWasLost() {
    assertThat(leaving().runToDeadline().actions).containsExactly(new VrrpAction.SendAdvert(0));
  }

  @Test
  void staysWhereNobodyTakesOver() {
    Bench bench = leaving();
    long began = bench.now;
    while (bench.state.isStandby()) {
      bench.runToDeadline();
      assertThat(bench.state.kind()).isEqualTo(MASTER);
      assertThat(bench.actions).doesNotContain(new VrrpAction.RemoveAddresses());
    }
    assertThat(bench.now - began).isBetween(3 * SECOND, 5 * SECOND);
    assertThat(bench.actions).contains(new VrrpAction.SendAdvert(150));
    assertThat(bench.runToDeadline().actions).contains(new VrrpAction.SendAdvert(150));
  }

  @Test
  void leavesALowerMasterInPlaceUntilThatIsGone() {
    Bench bench = left();
    for (int i = 0; i < 20; i++) {
      bench.pass(SECOND).advert(100, LOWER).give(VrrpMachine.tick());
      assertThat(bench.state.kind()).isEqualTo(BACKUP);
    }
    bench.runToDeadline();
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    assertThat(bench.state.isStandby()).isFalse();
  }

  /** A predecessor was told, and a new daemon knows it from its first moment on. */
  @Test
  void anOwnerThatStartsLikeThatWaits() {
    Bench bench = new Bench(settings().priority(255).startAsMaster());
    bench.give(LEAVE).give(VrrpMachine.tick());
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    assertThat(bench.pass(SECOND).advert(100, LOWER).give(VrrpMachine.tick()).state.kind())
        .isEqualTo(BACKUP);
  }

  @Test
  void aGroupGoesAndComesBackAsAWhole() {
    var router = new VrrpRouter();
    long now = 1_000 * SECOND;
    for (String name : List.of("A", "B")) {
      router.add(settings().name(name).priority(150).nopreempt().group().build(), now);
    }
    router.groups(List.of(new GroupSpec("G", List.of("A", "B"))), now);
    for (String name : List.of("A", "B")) {
      router.on(name, new VrrpMachineEvent.SourceAddressChanged(LOCAL), now);
      router.tick(name, now);
    }
    now += 10 * SECOND;
    router.tick("A", now);
    router.tick("B", now);
    assertThat(router.groupState("G")).isEqualTo(MASTER);

    router.enterStandby("B", now);
    for (String name : List.of("A", "B")) {
      router.on(name, new VrrpMachineEvent.AdvertReceived(100, SECOND, LOWER), now);
    }
    now += SECOND / 100;
    router.tick("A", now);
    assertThat(router.groupState("G")).isEqualTo(BACKUP);
    router.on("B", new VrrpMachineEvent.AdvertReceived(100, SECOND, LOWER), now);

    router.exitStandby("A", now);
    assertThat(router.groupState("G")).isEqualTo(MASTER);
    assertThat(router.state("B").isStandby()).isFalse();
  }

  @Test
  void aHigherPriorityMasterStaysWhenStandbyEnds() {
    var router = new VrrpRouter();
    long now = 1_000 * SECOND;
    router.add(settings().build(), now);
    router.tick("VI_1", now);
    router.enterStandby("VI_1", now);
    router.on("VI_1", new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    router.exitStandby("VI_1", now);
    assertThat(router.state("VI_1").kind()).isEqualTo(BACKUP);
    assertThat(router.state("VI_1").isStandby()).isFalse();
  }
}
