package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.VrrpState.BACKUP;
import static dev.sluice.vrrp.VrrpState.FAULT;
import static dev.sluice.vrrp.VrrpState.INIT;
import static dev.sluice.vrrp.VrrpState.MASTER;
import static dev.sluice.vrrp.machine.SampleInstances.LOCAL;
import static dev.sluice.vrrp.machine.SampleInstances.LOWER;
import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.SyncGroupMachine.Member;
import dev.sluice.vrrp.machine.SyncGroupMachine.Trigger;
import dev.sluice.vrrp.machine.VrrpRouter.Effect;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** V-73: instances that move together. */
@DisplayName("V-73 sync groups")
class SyncGroupTest {
  private static final FaultReason DOWN = new FaultReason(FaultReason.Kind.INTERFACE_DOWN, "eth1");
  private final VrrpRouter router = new VrrpRouter();
  private long now = 1000 * SECOND;

  @BeforeEach
  void startBoth() {
    router.add(settings().name("A").group().build(), now);
    router.add(settings().name("B").group().build(), now);
    assertThat(router.groups(List.of(new GroupSpec("G", List.of("A", "B"))), now)).isEmpty();
    for (String name : List.of("A", "B")) {
      router.on(name, new VrrpMachineEvent.SourceAddressChanged(LOCAL), now);
      router.tick(name, now);
    }
    assertThat(router.groupState("G")).isEqualTo(BACKUP);
  }

  private List<Effect> expire(String name) {
    now = Math.max(now, router.state(name).phase().deadlineNanos());
    return router.tick(name, now);
  }

  private void bothMaster() {
    expire("A");
    expire("B");
    assertThat(router.state("A").kind()).isEqualTo(MASTER);
    assertThat(router.state("B").kind()).isEqualTo(MASTER);
  }

  @Test
  void oneAloneWaitsAndTheLastTakesAllAlong() {
    expire("A");
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(router.state("A").wantsMaster()).isTrue();
    List<Effect> effects = expire("B");
    assertThat(router.state("A").kind()).isEqualTo(MASTER);
    assertThat(router.state("B").kind()).isEqualTo(MASTER);
    assertThat(effects.getLast()).isEqualTo(new Effect.OfGroup("G", BACKUP, MASTER));
  }

  @Test
  @DisplayName("priority 0 on one link takes the others along within the skew, not a down interval")
  void releaseOnOneLinkIsReleaseOnAll() {
    for (String name : List.of("A", "B")) {
      router.on(name, new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    }
    now += SECOND / 2;
    router.on("A", new VrrpMachineEvent.AdvertReceived(0, SECOND, LOWER), now);
    long released = now;
    expire("A");
    expire("B");
    assertThat(router.state("A").kind()).isEqualTo(MASTER);
    assertThat(router.state("B").kind()).isEqualTo(MASTER);
    assertThat(now - released).isEqualTo(VrrpTimers.skewNanos(3, 100, SECOND));
  }

  @Test
  @DisplayName("an advert after priority 0 on the other link takes the shortened timer back")
  void aLinkWhoseMasterStillAdvertisesIsNotTakenOver() {
    for (String name : List.of("A", "B")) {
      router.on(name, new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    }
    router.on("A", new VrrpMachineEvent.AdvertReceived(0, SECOND, LOWER), now);
    router.on("B", new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    expire("A");
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(router.state("B").wantsMaster()).isFalse();
  }

  @Test
  @DisplayName("a member's fault says priority 0 on every link")
  void aFaultIsAdvertisedOnEveryLink() {
    bothMaster();
    List<Effect> effects = router.on("A", new VrrpMachineEvent.FaultRaised(DOWN), now);
    assertThat(effects)
        .contains(
            new Effect.OfInstance("A", new VrrpAction.SendAdvert(0)),
            new Effect.OfInstance("B", new VrrpAction.SendAdvert(0)));
  }

  @Test
  void anAcceptedAdvertCancelsAPendingTakeover() {
    expire("A");
    router.on("A", new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    assertThat(router.state("A").wantsMaster()).isFalse();
    expire("B");
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
  }

  @Test
  void oneLosesAllLoseWithoutPriorityZero() {
    bothMaster();
    List<Effect> effects =
        router.on("A", new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
    assertThat(effects)
        .doesNotContain(new Effect.OfInstance("B", new VrrpAction.SendAdvert(0)))
        .contains(new Effect.OfInstance("B", new VrrpAction.RemoveAddresses()));
    assertThat(effects.getLast()).isEqualTo(new Effect.OfGroup("G", MASTER, BACKUP));
  }

  @Test
  void oneFaultAllFaultWithPriorityZeroAndAllComeBack() {
    bothMaster();
    List<Effect> effects = router.on("A", new VrrpMachineEvent.FaultRaised(DOWN), now);
    assertThat(effects)
        .contains(new Effect.OfInstance("A", new VrrpAction.SendAdvert(0)))
        .contains(new Effect.OfInstance("B", new VrrpAction.SendAdvert(0)));
    assertThat(router.state("B").kind()).isEqualTo(FAULT);
    assertThat(router.state("B").faults().first().description())
        .isEqualTo("sync group member A is in FAULT");
    router.on("A", new VrrpMachineEvent.FaultCleared(DOWN), now);
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
    assertThat(router.groupState("G")).isEqualTo(BACKUP);
  }

  @Test
  void bothFaultyAndOneRecoversNoneGoesOn() {
    router.on("A", new VrrpMachineEvent.FaultRaised(DOWN), now);
    router.on("B", new VrrpMachineEvent.FaultRaised(DOWN), now);
    router.on("A", new VrrpMachineEvent.FaultCleared(DOWN), now);
    assertThat(router.state("A").kind()).isEqualTo(FAULT);
    router.on("B", new VrrpMachineEvent.FaultCleared(DOWN), now);
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
  }

  @Test
  void aLowerAdvertMakesTheOtherMembersResendGarp() {
    bothMaster();
    List<Effect> effects =
        router.on("A", new VrrpMachineEvent.AdvertReceived(1, SECOND, LOWER), now);
    assertThat(effects).contains(new Effect.OfInstance("B", new VrrpAction.SendGarp(5)));
  }

  /** The end of a split network: each link's other master is heard once more, all in a moment. */
  @Test
  void simultaneousLowerAdvertsCauseNoMoreThanTwoGarpBursts() {
    List<String> names = IntStream.range(0, 100).mapToObj(i -> "M" + i).toList();
    names.forEach(name -> router.add(settings().name(name).group().build(), now));
    router.groups(List.of(new GroupSpec("G", names)), now);
    for (String name : names) {
      router.on(name, new VrrpMachineEvent.SourceAddressChanged(LOCAL), now);
      router.tick(name, now);
    }
    names.forEach(this::expire);
    assertThat(router.groupState("G")).isEqualTo(MASTER);

    List<Effect> effects = new ArrayList<>();
    for (String name : names) {
      effects.addAll(router.on(name, new VrrpMachineEvent.AdvertReceived(1, SECOND, LOWER), now));
    }
    for (String name : names) {
      assertThat(effects)
          .filteredOn(new Effect.OfInstance(name, new VrrpAction.SendGarp(5))::equals)
          .hasSizeBetween(1, 2);
    }
    now += SECOND;
    assertThat(router.on("M0", new VrrpMachineEvent.AdvertReceived(1, SECOND, LOWER), now))
        .contains(new Effect.OfInstance("M1", new VrrpAction.SendGarp(5)));
  }

  /** When a link returns, so many recover one after the other. */
  @Test
  void theFaultyMemberIsFoundQuicklyInALargeGroup() {
    int size = 1000;
    int[] reads = {0};
    List<Member> members =
        new AbstractList<>() {
          @Override
          public Member get(int i) {
            reads[0]++;
            return new Member("M" + i, FAULT, false, i == size - 1, List.of());
          }

          @Override
          public int size() {
            return size;
          }
        };
    assertThat(SyncGroupMachine.on(members, new Trigger.FaultsChanged("M0"))).hasSize(size - 1);
    assertThat(reads[0]).isLessThanOrEqualTo(3 * size);
  }

  private List<Effect> join(String name, String... members) {
    router.add(settings().name(name).group().build(), now);
    List<Effect> effects =
        new ArrayList<>(router.groups(List.of(new GroupSpec("G", List.of(members))), now));
    effects.addAll(router.on(name, new VrrpMachineEvent.SourceAddressChanged(LOCAL), now));
    effects.addAll(router.tick(name, now));
    return effects;
  }

  @Test
  void aNewMemberWaitsForItsTimerAndTheGroupKeepsItsState() {
    bothMaster();
    assertThat(join("C", "A", "B", "C")).noneMatch(Effect.OfGroup.class::isInstance);
    assertThat(router.state("C").kind()).isEqualTo(BACKUP);
    assertThat(expire("C")).noneMatch(Effect.OfGroup.class::isInstance);
    assertThat(router.state("C").kind()).isEqualTo(MASTER);
    assertThat(router.groupState("G")).isEqualTo(MASTER);
  }

  @Test
  void aNewMemberThatFollowsAnotherMasterTakesTheOthersAlong() {
    bothMaster();
    join("C", "A", "B", "C");
    List<Effect> effects =
        router.on("C", new VrrpMachineEvent.AdvertReceived(200, SECOND, LOWER), now);
    assertThat(effects)
        .contains(
            new Effect.OfInstance("A", new VrrpAction.SendAdvert(0)),
            new Effect.OfInstance("B", new VrrpAction.SendAdvert(0)));
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(effects.getLast()).isEqualTo(new Effect.OfGroup("G", MASTER, BACKUP));
  }

  @Test
  void aNewMemberPreemptsALowerMasterWithoutMovingTheOthers() {
    bothMaster();
    join("C", "A", "B", "C");
    router.on("C", new VrrpMachineEvent.AdvertReceived(50, SECOND, LOWER), now);
    assertThat(router.state("A").kind()).isEqualTo(MASTER);
    expire("C");
    assertThat(router.state("C").kind()).isEqualTo(MASTER);
  }

  @Test
  void aNewGroupAroundMastersBeginsAsMaster() {
    bothMaster();
    assertThat(router.groups(List.of(new GroupSpec("H", List.of("A", "B"))), now))
        .containsExactly(new Effect.OfGroup("H", INIT, MASTER));
  }

  @Test
  void theFaultOfAMemberThatLeavesGoesWithIt() {
    router.on("B", new VrrpMachineEvent.FaultRaised(DOWN), now);
    assertThat(router.state("A").kind()).isEqualTo(FAULT);
    join("C", "A", "C");
    assertThat(router.state("A").kind()).isEqualTo(BACKUP);
    assertThat(router.state("B").kind()).isEqualTo(FAULT);
    assertThat(router.groupState("G")).isEqualTo(BACKUP);
  }

  @Test
  void aFaultNamesARenamedMemberByItsNewName() {
    router.on("B", new VrrpMachineEvent.FaultRaised(DOWN), now);
    router.rename(Map.of("A", "B", "B", "A"));
    router.renameGroups(Map.of("G", "H"));
    assertThat(router.state("B").faults().first().description())
        .isEqualTo("sync group member A is in FAULT");
    assertThat(router.groupState("H")).isEqualTo(FAULT);
    router.on("A", new VrrpMachineEvent.FaultCleared(DOWN), now);
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
    assertThat(router.groupState("H")).isEqualTo(BACKUP);
  }

  @Test
  void dissolvingTheGroupFreesItsMembers() {
    router.on("A", new VrrpMachineEvent.FaultRaised(DOWN), now);
    router.groups(List.of(), now);
    assertThat(router.state("B").kind()).isEqualTo(BACKUP);
    assertThat(router.state("A").kind()).isEqualTo(FAULT);
  }

  @Test
  void ownersThatAllWantMasterStartAtOnce() {
    VrrpRouter owners = new VrrpRouter();
    owners.add(settings().name("A").priority(255).startAsMaster().group().build(), now);
    owners.add(settings().name("B").priority(255).startAsMaster().group().build(), now);
    owners.groups(List.of(new GroupSpec("G", List.of("A", "B"))), now);
    owners.tick("A", now);
    owners.tick("B", now);
    assertThat(owners.groupState("G")).isEqualTo(MASTER);
  }
}
