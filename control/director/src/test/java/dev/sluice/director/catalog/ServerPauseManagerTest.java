package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.ProbeReport;
import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which servers {@code redispatch} probes, pauses and has checked early. */
class ServerPauseManagerTest {
  private static final RealKey THREE = new RealKey(Blocks.ip("192.0.2.23"), 80);
  private static final String FILE = Blocks.service("192.0.2.10", "redispatch", ONE, TWO, THREE);

  private final TestDirector director = TestDirector.of(FILE);
  private boolean connected;
  private long began = ClockReading.SECOND;

  private void suspect(RealKey... servers) {
    List.of(servers)
        .forEach(server -> director.give(new DirectorInput.HandshakesFailed(WEB, server)));
  }

  private void report(Kind kind, RealKey... servers) {
    director.last(DirectorEffect.RunChecks.class).targets().stream()
        .filter(t -> List.of(servers).contains(new RealKey(t.id().address(), 80)))
        .forEach(t ->
            director.give(
                new DirectorInput.Probed(
                    new ProbeReport(t.id(), t.checker(), kind, "why", ++began, connected))));
  }

  private void refuse(RealKey... servers) {
    suspect(servers);
    report(Kind.FAILED, servers);
  }

  private List<RealKey> paused() {
    return director.view().activeTable().services().getFirst().reals().stream()
        .filter(real -> real.exclusion() == Exclusion.PAUSED)
        .map(ServiceTable.Real::key)
        .toList();
  }

  @Test
  void trafficAloneOnlyStartsOneProbe() {
    suspect(ONE, ONE, ONE);
    report(Kind.PASSED, ONE);
    director.pass(5_000);
    assertThat(director.all(DirectorEffect.ProbeChecks.class)).hasSize(1);
    assertThat(paused()).isEmpty();
  }

  @Test
  void aServerThatRefusesIsPausedAtOnceAndUntilItPasses() {
    refuse(ONE);
    assertThat(paused()).containsExactly(ONE);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).isEmpty();
    report(Kind.PASSED, TWO, THREE);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).hasSize(1);
    report(Kind.PASSED, ONE);
    assertThat(paused()).isEmpty();
  }

  @Test
  void aCheckResultEndsThePause() {
    refuse(ONE);
    director.check(false, ONE);
    director.check(true, ONE);
    assertThat(paused()).isEmpty();
  }

  @Test
  void aSilentServerIsPausedOnceAnotherHasAnsweredLater() {
    suspect(ONE, TWO);
    report(Kind.PASSED, TWO);
    report(Kind.OVERDUE, ONE);
    assertThat(paused()).isEmpty();
    report(Kind.PASSED, TWO);
    assertThat(paused()).containsExactly(ONE);
  }

  @Test
  void whenAllAreSlowNoneIsPausedOrCheckedEarly() {
    suspect(ONE, TWO, THREE);
    report(Kind.OVERDUE, ONE, TWO, THREE);
    report(Kind.FAILED_LATE, ONE, TWO);
    report(Kind.PASSED, THREE);
    assertThat(paused()).isEmpty();
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).isEmpty();
  }

  @Test
  void silentServersAreCheckedEarlyAfterThreeComparisonsEvenBeyondTheHalf() {
    suspect(ONE, TWO);
    report(Kind.OVERDUE, ONE, TWO);
    keepPassing(THREE, 2);
    assertThat(paused()).containsExactly(ONE);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).isEmpty();
    keepPassing(THREE, 1);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).hasSize(2);
  }

  @Test
  void aSecondServerThatRefusesIsCheckedAtOnce() {
    refuse(ONE, TWO);
    report(Kind.PASSED, THREE);
    assertThat(paused()).containsExactly(ONE);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).hasSize(2);
  }

  @Test
  void underOverloadALuckyPassNeitherPausesNorRemovesAnother() {
    suspect(ONE, TWO);
    report(Kind.OVERDUE, ONE, TWO);
    report(Kind.PASSED, TWO);
    suspect(TWO);
    report(Kind.PASSED, TWO);
    assertThat(paused()).isEmpty();
    keepPassing(THREE, 8);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).isEmpty();
    keepPassing(THREE, 3);
    assertThat(director.all(DirectorEffect.ExpediteChecks.class)).hasSize(1);
  }

  private void keepPassing(RealKey server, int seconds) {
    for (int i = 0; i < seconds; i++) {
      report(Kind.PASSED, server);
      director.pass(1_000);
    }
  }

  @Test
  void aDirectServerKeepsItsHandshakesWhileItMayStillAnswerThem() {
    connected = true;
    refuse(ONE);
    assertThat(first().exclusion()).isEqualTo(Exclusion.DRAINED_WITH_FLOWS);
    assertThat(first().weight()).isZero();

    connected = false;
    director.configure(FILE.replace("TCP_CHECK {", "TCP_CHECK {\nconnect_port 81"));
    refuse(ONE);
    assertThat(first().exclusion()).isEqualTo(Exclusion.DRAINED_WITH_FLOWS);
    report(Kind.OVERDUE, ONE);
    assertThat(first().exclusion()).isEqualTo(Exclusion.PAUSED);
  }

  private ServiceTable.Real first() {
    return director.view().activeTable().services().getFirst().reals().getFirst();
  }

  @Test
  void noMoreThanHalfArePausedEvenWhenOthersFailLater() {
    refuse(ONE, TWO, THREE);
    assertThat(paused()).containsExactly(ONE);
    director.check(false, TWO, THREE);
    assertThat(paused()).isEmpty();
  }

  @Test
  void aPauseByPassiveCheckCountsTowardsTheHalf() {
    director.configure(FILE.replace("redispatch", "redispatch\npassive_check 5"));
    refuse(ONE);
    for (int n = 0; n < 60; n += 10) {
      director.give(
          new DirectorInput.Handshakes(
              Map.of(
                  WEB,
                  List.of(
                      new DataPlane.Handshakes(TWO, n, 0, 0, n, 0, 0, 0, 0),
                      new DataPlane.Handshakes(THREE, n, n, 0, n, 0, 0, 0, 0)))));
      director.pass(1_000);
    }
    assertThat(director.view().isExcludedByPassiveCheck(WEB, TWO)).isTrue();
    assertThat(paused()).isEmpty();
  }

  @Test
  void aReloadEndsAPauseOnlyIfItTakesTheLineOrTheCheck() {
    for (String without : List.of("redispatch", "TCP_CHECK {\n}")) {
      director.configure(FILE);
      refuse(ONE);
      director.configure(FILE.replace("lb_algo rr", "lb_algo wlc"));
      assertThat(paused()).containsExactly(ONE);
      director.configure(FILE.replace(without, "")).forget();
      refuse(ONE);
      assertThat(paused()).isEmpty();
      assertThat(director.all(DirectorEffect.ProbeChecks.class)).isEmpty();
    }
  }

  @Test
  void aFloodOnManyServersTriggersALimitedNumberOfProbes() {
    RealKey[] many =
        IntStream.range(1, 250)
            .mapToObj(i -> new RealKey(Blocks.ip("198.51.100." + i), 80))
            .toArray(RealKey[]::new);
    director.configure(Blocks.service("192.0.2.10", "redispatch", many));
    suspect(many);
    assertThat(director.all(DirectorEffect.ProbeChecks.class)).hasSize(200);
  }

  @Test
  void fewEventsAddUpToAllMoves() {
    for (int second = 0; second < 100; second++) {
      director.give(new DirectorInput.Redispatched(WEB, ONE, 2));
      director.pass(1_000);
    }
    director.pass(60_000);
    List<Long> counts =
        director.all(DirectorEffect.Event.class).stream()
            .map(DirectorEffect.Event::event)
            .filter(JournalEvent.Redispatched.class::isInstance)
            .map(e -> ((JournalEvent.Redispatched) e).connections())
            .toList();
    assertThat(counts).hasSizeLessThan(10);
    assertThat(counts.stream().mapToLong(Long::longValue).sum())
        .isEqualTo(200)
        .isEqualTo(director.view().redispatchedCount(WEB, ONE));
  }
}
