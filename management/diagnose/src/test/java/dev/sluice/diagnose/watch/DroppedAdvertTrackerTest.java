package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DroppedAdvertTrackerTest {
  private static final long SECOND = 1_000_000_000L;
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.11");
  private static final InetAddress OTHER = InetAddress.ofLiteral("192.0.2.12");

  private final DroppedAdvertTracker adverts = new DroppedAdvertTracker();

  private static VrrpEvent.PacketRejected dropped(InetAddress sender, VrrpCounter reason) {
    return new VrrpEvent.PacketRejected("VI_1", reason, true, sender, reason.description());
  }

  private @Nullable DroppedAdvert of(InetAddress sender) {
    return adverts.all().stream()
        .filter(a -> a.instance().equals("VI_1") && a.sender().equals(sender))
        .findFirst()
        .orElse(null);
  }

  private static VrrpSnapshot counted(String instance, VrrpCounter reason, long count) {
    return counted(instance, reason, count, PEER);
  }

  private static VrrpSnapshot counted(
      String instance, VrrpCounter reason, long count, InetAddress sender) {
    var one =
        new VrrpSnapshot.Instance(
            instance,
            VrrpState.MASTER,
            51,
            2,
            "eth0",
            null,
            100,
            100,
            "",
            List.of(),
            List.of(),
            null,
            0,
            Duration.ofSeconds(1),
            Duration.ofSeconds(1),
            true,
            null,
            Instant.EPOCH,
            null,
            Map.of(reason, count),
            List.of(),
            List.of(),
            VrrpSnapshot.Election.none(),
            new VrrpSnapshot.Lease(0, false),
            new VrrpSnapshot.Adverts(
                false, 0, 0, VrrpSnapshot.Copies.NONE, Map.of(reason, dropped(sender, reason))));
    return new VrrpSnapshot(List.of(one), List.of(), List.of(), false, Map.of());
  }

  @Test
  void aSendersFaultEndsOnceItsAdvertIsAccepted() {
    adverts.onVrrpEvent(dropped(PEER, VrrpCounter.AUTH_FAILURE), 0);
    adverts.onVrrpEvent(dropped(OTHER, VrrpCounter.AUTH_FAILURE), 0);
    assertThat(of(PEER)).isNotNull();
    adverts.onVrrpEvent(new VrrpEvent.ConflictWon("VI_1", PEER, 90, 100, false), 0);
    assertThat(of(PEER)).isNull();
    assertThat(of(OTHER)).isNotNull();
  }

  /** VRRP reports a fault once; it is over when the router has stopped sending. */
  @Test
  void aFaultStandsAsLongAsAdvertsComeWithIt() {
    VrrpCounter reason = VrrpCounter.AUTH_FAILURE;
    assertThat(adverts.tryStartPoll(100 * SECOND)).isFalse();
    adverts.onVrrpEvent(dropped(PEER, reason), 0);
    for (int second = 5; second <= 60; second += 5) {
      adverts.onSnapshot(counted("VI_1", reason, second), second * SECOND);
      assertThat(of(PEER)).as("after %d s", second).isNotNull();
    }
    adverts.onSnapshot(counted("VI_1", reason, 60), 65 * SECOND);
    assertThat(of(PEER)).isNotNull();
    adverts.onSnapshot(counted("VI_1", reason, 60), 70 * SECOND);
    assertThat(of(PEER)).isNull();
  }

  @Test
  void aFaultThatReturnsFromAnotherRouterNamesThatRouter() {
    VrrpCounter reason = VrrpCounter.AUTH_FAILURE;
    adverts.onVrrpEvent(dropped(PEER, reason), 0);
    adverts.onVrrpEvent(new VrrpEvent.MasterSeen("VI_1", PEER, 100), 0);
    adverts.onSnapshot(counted("VI_1", reason, 1), 5 * SECOND);
    adverts.onSnapshot(counted("VI_1", reason, 6, OTHER), 10 * SECOND);
    assertThat(adverts.senders()).containsExactly(OTHER);
  }

  @Test
  void anInstanceMayGetAnotherName() {
    adverts.onVrrpEvent(
        new VrrpEvent.PacketRejected("old", VrrpCounter.VERSION, true, PEER, "version 2"), 0);
    assertThat(of(PEER)).isNull();
    adverts.onVrrpEvent(new VrrpEvent.InstancesRenamed(Map.of("old", "VI_1")), 0);
    assertThat(of(PEER)).isNotNull();
  }

  @Test
  void aFaultReturnsWithItsSenderAlthoughVrrpReportsItOnce() {
    VrrpCounter reason = VrrpCounter.AUTH_FAILURE;
    adverts.onVrrpEvent(dropped(PEER, reason), 0);
    var life =
        ProblemLifecycle.raised(
            ProblemCode.ADVERT_DROPPED, () -> DroppedAdvert.problems(adverts.all()));
    adverts.onSnapshot(counted("VI_1", reason, 1), 5 * SECOND);
    adverts.onSnapshot(counted("VI_1", reason, 1), 10 * SECOND);
    life.assertEnded();
    assertThat(adverts.tryStartPoll(900 * SECOND)).isTrue();
    adverts.onSnapshot(counted("VI_1", reason, 4), 900 * SECOND);
    assertThat(of(PEER)).isNotNull();
  }

  @Test
  void theLongerIntervalOfASenderIsLearned() {
    VrrpCounter reason = VrrpCounter.ADVERT_INTERVAL;
    adverts.onVrrpEvent(dropped(PEER, reason), 0);
    adverts.onSnapshot(counted("VI_1", reason, 1), 5 * SECOND);
    for (int second = 30; second < 200; second += 5) {
      adverts.onSnapshot(counted("VI_1", reason, 1 + second / 30), second * SECOND);
      assertThat(of(PEER)).as("after %d s", second).isNotNull();
    }
  }

  @Test
  void aFaultThatWasFixedIsNamedAgainWhenItReturns() {
    VrrpCounter reason = VrrpCounter.AUTH_FAILURE;
    adverts.onVrrpEvent(dropped(PEER, reason), 0);
    adverts.onSnapshot(counted("VI_1", reason, 1), SECOND);
    adverts.onVrrpEvent(new VrrpEvent.LowerPrioritySeen("VI_1", PEER, 90, 100, false), 3 * SECOND);
    adverts.onSnapshot(counted("VI_1", reason, 3), 6 * SECOND);
    assertThat(of(PEER)).as("these adverts were dropped before the fix").isNull();
    adverts.onSnapshot(counted("VI_1", reason, 4), 11 * SECOND);
    assertThat(of(PEER)).isNotNull();
  }
}
