package dev.sluice.vrrp.machine;

import static dev.sluice.vrrp.VrrpState.BACKUP;
import static dev.sluice.vrrp.VrrpState.FAULT;
import static dev.sluice.vrrp.VrrpState.INIT;
import static dev.sluice.vrrp.VrrpState.MASTER;
import static dev.sluice.vrrp.machine.SampleInstances.HIGHER;
import static dev.sluice.vrrp.machine.SampleInstances.LOCAL;
import static dev.sluice.vrrp.machine.SampleInstances.LOWER;
import static dev.sluice.vrrp.machine.SampleInstances.SECOND;
import static dev.sluice.vrrp.machine.SampleInstances.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.SampleInstances.Bench;
import dev.sluice.vrrp.machine.VrrpRouter.Effect;
import dev.sluice.vrrp.machine.VrrpRouter.GroupSpec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A start where a killed predecessor was MASTER, and one whose forwarding plane is late. */
class MasterRestartTest {
  private static final FaultReason SCRIPT = new FaultReason(FaultReason.Kind.SCRIPT_PENDING, "chk");

  private static Bench resumed(SampleInstances.Builder builder) {
    return new Bench(builder).give(new VrrpMachineEvent.Resumed(0));
  }

  @Test
  void aResumingMasterAdvertisesAtOnceWithoutAStateChange() {
    Bench bench = resumed(settings());
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    assertThat(bench.actions).first().isEqualTo(new VrrpAction.SendAdvert(100));
    assertThat(bench.actions)
        .noneMatch(VrrpAction.StateChanged.class::isInstance)
        .noneMatch(VrrpAction.SendGarp.class::isInstance);
    // Nobody answered: a router that had the address for a moment has it no more.
    bench.runToDeadline();
    assertThat(bench.actions).contains(new VrrpAction.SendGarp(5));
  }

  @Test
  void theHigherPriorityWinsAndKeepsTheAddress() {
    Bench bench = resumed(settings()).advert(150, HIGHER);
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    assertThat(bench.actions).noneMatch(VrrpAction.SendGarp.class::isInstance);
  }

  @Test
  void aResumingMasterCountsAsEstablished() {
    Bench bench = resumed(settings().nopreemptStrict()).advert(50, LOWER).pass(SECOND);
    assertThat(bench.advert(50, LOWER).state.kind()).isEqualTo(MASTER);
  }

  @Test
  void aFaultAppliesAfterARestart() {
    Bench bench =
        new Bench(settings())
            .give(
                new VrrpMachineEvent.FaultRaised(
                    new FaultReason(FaultReason.Kind.INTERFACE_DOWN, "eth0")))
            .give(new VrrpMachineEvent.Resumed(0));
    assertThat(bench.state.kind()).isEqualTo(INIT);
    assertThat(bench.give(VrrpMachine.tick()).state.kind()).isEqualTo(FAULT);
  }

  /** The predecessor was MASTER with its script; the first result of ours decides. */
  @Test
  void aPendingScriptDoesNotDelayResuming() {
    Bench bench =
        new Bench(settings())
            .give(new VrrpMachineEvent.FaultRaised(SCRIPT))
            .give(new VrrpMachineEvent.Resumed(0));
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    bench.give(
        new VrrpMachineEvent.FaultRaised(new FaultReason(FaultReason.Kind.SCRIPT_FAILED, "chk")));
    assertThat(bench.state.kind()).isEqualTo(FAULT);
  }

  @Test
  void thePriorityIsThatOfBeforeUntilAllHasReported() {
    Bench bench = new Bench(settings()).give(new VrrpMachineEvent.Resumed(150));
    assertThat(bench.actions).first().isEqualTo(new VrrpAction.SendAdvert(150));
    bench.give(new VrrpMachineEvent.PriorityTermSet(Source.SCRIPT, "a", 20));
    assertThat(bench.state.priority().value()).isEqualTo(150);
    bench.give(
        new VrrpMachineEvent.PriorityTermSet(
            Source.PREDECESSOR, EffectivePriority.BEFORE_RESTART, 0));
    assertThat(bench.state.priority().value()).isEqualTo(120);
  }

  @Test
  void allGroupMembersResumeOrNone() {
    for (boolean all : new boolean[] {true, false}) {
      VrrpRouter router = new VrrpRouter();
      router.add(settings().name("A").group().build(), SECOND);
      router.add(settings().name("B").group().build(), SECOND);
      router.groups(List.of(new GroupSpec("G", List.of("A", "B"))), SECOND);
      router.on("A", new VrrpMachineEvent.SourceAddressChanged(LOCAL), SECOND);
      List<Effect> effects = router.resume(all ? Map.of("A", 0, "B", 0) : Map.of("A", 0), SECOND);
      if (all) {
        assertThat(effects).last().isEqualTo(new Effect.GroupResumed("G"));
        assertThat(effects).noneMatch(Effect.OfGroup.class::isInstance);
        assertThat(router.groupState("G")).isEqualTo(MASTER);
        assertThat(router.state("B").kind()).isEqualTo(MASTER);
      } else {
        assertThat(effects).isEmpty();
        assertThat(router.state("A").kind()).isEqualTo(INIT);
      }
    }
  }

  // --- the plane --------------------------------------------------------------------------------

  private static final TrackerSpec PLANE = TrackerSpec.plane(PlaneDependency.SOME_ADDRESSES);

  private static void tell(Bench bench, TrackerReading reading) {
    tell(bench, PLANE, reading);
  }

  private static void tell(Bench bench, TrackerSpec plane, TrackerReading reading) {
    for (VrrpMachineEvent event : TrackerRules.eventsFor(plane, reading, bench.state)) {
      bench.give(event);
    }
  }

  private static Bench waiting(SampleInstances.Builder builder) {
    Bench bench = new Bench(builder);
    tell(bench, new TrackerReading.Pending());
    return bench.give(VrrpMachine.tick());
  }

  @Test
  void processesAdvertsWhileWaitingForThePlane() {
    Bench bench = waiting(settings());
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    long down = bench.deadline();
    tell(bench, new TrackerReading.Up());
    assertThat(bench.deadline()).as("an early plane changes nothing").isEqualTo(down);
  }

  @Test
  void anExpiredTimerTakesEffectOnceThePlaneIsReady() {
    Bench bench = waiting(settings());
    bench.runToDeadline();
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    bench.pass(SECOND);
    tell(bench, new TrackerReading.Up());
    assertThat(bench.untilDeadline()).isZero();
    assertThat(bench.give(VrrpMachine.tick()).state.kind()).isEqualTo(MASTER);
    assertThat(bench.actions).first().isEqualTo(new VrrpAction.SendAdvert(100));
  }

  @Test
  void anOwnerWaitsToo() {
    Bench bench = waiting(settings().priority(255).startAsMaster());
    assertThat(bench.state.kind()).isEqualTo(BACKUP);
    tell(bench, new TrackerReading.Up());
    assertThat(bench.give(VrrpMachine.tick()).state.kind()).isEqualTo(MASTER);
  }

  /** It was about to replace a lower one; without a plane that one is the better. */
  @Test
  void withoutAPlaneAnyOtherIsBetter() {
    for (int priority : new int[] {200, 255}) {
      Bench bench = waiting(settings().priority(priority).startAsMaster());
      bench.advert(20, LOWER).runToDeadline();
      tell(bench, new TrackerReading.Down());
      assertThat(bench.state.priority().value()).isEqualTo(1);
      assertThat(bench.untilDeadline()).isGreaterThan(3 * SECOND);
      bench.pass(SECOND).advert(20, LOWER);
      assertThat(bench.untilDeadline()).isGreaterThan(3 * SECOND);
      // The other one dies.
      bench.runToDeadline();
      assertThat(bench.state.kind()).isEqualTo(MASTER);
      assertThat(bench.actions).first().isEqualTo(new VrrpAction.SendAdvert(1));
    }
  }

  /** Nobody else speaks, and it leaves the addresses alone all the same, until the plane comes. */
  @Test
  void withoutAPlaneNobodyTakesAddressesThatOnlyServicesHave() {
    TrackerSpec plane = TrackerSpec.plane(PlaneDependency.ALL_ADDRESSES);
    for (int priority : new int[] {100, 255}) {
      Bench bench = new Bench(settings().priority(priority).startAsMaster());
      tell(bench, plane, new TrackerReading.Pending());
      bench.give(VrrpMachine.tick()).runToDeadline();
      assertThat(bench.state.kind()).as("it waits").isEqualTo(BACKUP);
      tell(bench, plane, new TrackerReading.Down());
      assertThat(bench.state.kind()).isEqualTo(FAULT);
      assertThat(bench.state.priority().value()).isEqualTo(priority);
      tell(bench, plane, new TrackerReading.Up());
      assertThat(bench.state.kind()).isEqualTo(BACKUP);
      assertThat(bench.runToDeadline().state.kind()).isEqualTo(MASTER);
    }
  }

  /** It stayed MASTER while its plane was being loaded, which then fails. */
  @Test
  void aMasterGoesWithItsPlaneUnlessTheOldOneForwardsOn() {
    TrackerSpec plane = TrackerSpec.plane(PlaneDependency.ALL_ADDRESSES);
    Bench bench = new Bench(settings());
    tell(bench, plane, new TrackerReading.Pending());
    bench.give(new VrrpMachineEvent.Resumed(100));
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    tell(bench, plane, new TrackerReading.LeftBehind());
    assertThat(bench.state.kind()).isEqualTo(MASTER);
    assertThat(bench.state.priority().value()).isEqualTo(1);
    tell(bench, plane, new TrackerReading.Down());
    assertThat(bench.state.kind()).isEqualTo(FAULT);
  }
}
