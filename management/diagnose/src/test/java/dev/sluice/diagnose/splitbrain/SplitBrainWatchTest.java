package dev.sluice.diagnose.splitbrain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.diagnose.splitbrain.SplitBrainWatch.CheckResult;
import dev.sluice.diagnose.watch.ServiceDiagnostics;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SplitBrainWatchTest {
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.2");

  private final List<JournalEvent> journal = new ArrayList<>();
  private VrrpState state = VrrpState.MASTER;
  private final ServiceDiagnostics services =
      new ServiceDiagnostics(new TestDirector().view(), _ -> {}, _ -> {}, _ -> {}, _ -> {});
  private final SplitBrainWatch watch =
      new SplitBrainWatch(this::snapshot, _ -> {}, services, _ -> {}, journal::add);

  private VrrpSnapshot snapshot() {
    return new VrrpSnapshot(
        List.of(SplitBrainCauseTest.instance(state, false, 0)),
        List.of(),
        List.of(),
        false,
        Map.of());
  }

  private ProblemLifecycle splitAt(int second, VrrpCounter reason) {
    services.onVrrp(new VrrpEvent.PacketRejected("web", reason, true, PEER, reason.description()));
    updateAt(second);
    return ProblemLifecycle.raised(
        ProblemCode.SPLIT_BRAIN,
        () -> watch.splitBrains(snapshot()).stream().map(SplitBrain::problem).toList());
  }

  private void updateAt(int second) {
    watch.update(snapshot(), TimeUnit.SECONDS.toNanos(second));
  }

  @Test
  void aSplitBrainLastsFromOneCauseToTheNext() {
    var life = splitAt(0, VrrpCounter.VERSION);
    var accepted = new VrrpEvent.ConflictWon("web", PEER, 90, 100, false);
    services.onVrrp(accepted);
    updateAt(4);
    assertThat(life.source().get()).containsExactly(life.problem());
    assertThat(splitAt(5, VrrpCounter.AUTH_FAILURE).problem().key())
        .isEqualTo(life.problem().key());
    assertThat(journal).hasSize(2).hasOnlyElementsOfType(JournalEvent.SignSeen.class);

    services.onVrrp(accepted);
    updateAt(13);
    life.assertEnded();
    assertThat(journal.getLast()).isInstanceOf(JournalEvent.SignGone.class);
  }

  @Test
  void itEndsAtOnceWhenThisRouterYields() {
    var life = splitAt(0, VrrpCounter.VERSION);
    state = VrrpState.BACKUP;
    life.assertEnded();
  }

  @Test
  void twoChecksCountIfTheyBeganAfterThisTakeoverWhateverTheWallClockSays() {
    Instant takeover = snapshot().instances().getFirst().since();
    Map<String, SplitBrainCause> causes =
        Map.of("web", new SplitBrainCause.IgnoresOurAdverts(PEER));
    // The clock has stepped backwards, so the former takeover has the later time.
    watch.onCheckDone(new CheckResult(Map.of("web", takeover.plusSeconds(3600)), causes));
    watch.onCheckDone(new CheckResult(Map.of("web", takeover), causes));
    assertThat(watch.splitBrains(snapshot())).isEmpty();
    watch.onCheckDone(new CheckResult(Map.of("web", takeover), causes));
    assertThat(watch.splitBrains(snapshot())).hasSize(1);
  }

  @Test
  void oneAdvertWithALowerPriorityDoesNotCostSnapshotsForEver() {
    List<Object> requests = new ArrayList<>();
    var counted =
        new SplitBrainWatch(VrrpSnapshot::empty, requests::add, services, _ -> {}, _ -> {});
    counted.onVrrpEvent(new VrrpEvent.LowerPrioritySeen("web", PEER, 90, 100, false));
    counted.tick();
    assertThat(requests).hasSize(1);
    counted.update(snapshot(), System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
    counted.tick();
    assertThat(requests).hasSize(1);
  }

  @Test
  void aPeerThatSyncShowsAsMasterIsNamedWithoutAnyAdvert() {
    var pair =
        new TestPair(
            Blocks.instance(150) + Blocks.service(), Blocks.instance(100) + Blocks.service());
    var ofA = new ServiceDiagnostics(pair.a.view(), _ -> {}, _ -> {}, _ -> {}, _ -> {});
    var synced = new SplitBrainWatch(this::snapshot, _ -> {}, ofA, _ -> {}, _ -> {});
    pair.b.become(VrrpState.MASTER);
    var asMaster = pair.b.told();
    pair.fromB = _ -> asMaster;
    pair.pass(7_000);
    assertThat(synced.splitBrains(snapshot())).as("as long as a move may take").isEmpty();

    pair.pass(3_000);
    assertThat(synced.splitBrains(snapshot()))
        .singleElement()
        .satisfies(split ->
            assertThat(split.problem().summary()).contains("lb2 (192.0.2.2) is MASTER, too"));

    pair.fromB = summary -> summary;
    pair.pass(1_100);
    assertThat(synced.splitBrains(snapshot())).isEmpty();
  }
}
