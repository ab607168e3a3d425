package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.PoolPolicy.FailOpen;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Servers that fail and return, their weights and states. */
class ServicePoolTest extends PoolFixture {
  private static final PoolPolicy POLICY =
      new PoolPolicy(
          Duration.ofSeconds(2),
          new FailOpen(new Share(2, false), new Share(3, false)),
          0,
          List.of(),
          null,
          null);

  @Test
  void alphaOffAddsEveryServerAtOnceWithoutNotification() {
    assertThat(start()).isEqualTo("start+3/1");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
    assertThat(states()).isEqualTo("up unchecked unchecked unchecked");
    assertThat(up(1)).isEmpty();
    assertThat(states()).isEqualTo("up up unchecked unchecked");
  }

  /** {@code rs_init_notifies}. */
  @Test
  void theInitialStateIsNotifiedIfConfigured() {
    pool = ServicePool.of(setup.service(), now);
    assertThat(feed(new PoolInput.Started(true))).isEqualTo("up1 up2 up3 start+3/1");
    assertThat(feed(new PoolInput.Started(true))).isEmpty();
    setup.weights = new int[] {1, 1, 1, 1};
    assertThat(feed(new PoolInput.Reconfigured(setup.service(), true, true, Set.of(), false)))
        .isEqualTo("up4");
    setup.alpha = true;
    pool = ServicePool.of(setup.service(), now);
    assertThat(feed(new PoolInput.Started(true))).isEmpty();
    assertThat(up(1)).isEqualTo("up1 quorum+1/1");
  }

  @Test
  void aServerThatFailsLeavesAndComesBack() {
    start();
    assertThat(verdict(2, 0, true, true, null)).isEmpty();
    assertThat(states()).isEqualTo("up unchecked going_down unchecked");
    assertThat(down(2)).isEqualTo("down2");
    assertThat(table()).isEqualTo("1:1 3:1");
    assertThat(states()).isEqualTo("degraded unchecked down unchecked");
    assertThat(down(2)).isEmpty();
    assertThat(verdict(2, 0, false, true, null)).isEmpty();
    assertThat(states()).isEqualTo("degraded unchecked going_up unchecked");
    assertThat(up(2)).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  /** Perhaps our own cable is out, and all of them come back in a moment. */
  @Test
  void noConnectionIsResetWhileNoServerIsAvailable() {
    start();
    assertThat(down(1)).isEqualTo("down1");
    assertThat(down(2)).isEqualTo("down2");
    assertThat(pool.desiredService().features().lostServer())
        .isEqualTo(ServiceTable.LostServer.PLANE);
    assertThat(down(3)).startsWith("down3");
    assertThat(pool.desiredService().features().lostServer())
        .isEqualTo(ServiceTable.LostServer.DROP);
    assertThat(up(2)).startsWith("up2");
    assertThat(pool.desiredService().features().lostServer())
        .isEqualTo(ServiceTable.LostServer.PLANE);
  }

  /** A hundred thousand servers are asked again and again. */
  @Test
  void aRepeatedResultChangesNothing() {
    start();
    assertThat(down(2)).isEqualTo("down2");
    ServicePool before = pool;
    assertThat(down(2)).isEmpty();
    assertThat(pool).isSameAs(before);
  }

  /** The table of ten thousand services is compared after each verdict. */
  @Test
  void aResultThatDoesNotAffectClientsKeepsTheTable() {
    start();
    ServiceTable.Service before = pool.desiredService();
    assertThat(up(2)).isEmpty();
    assertThat(verdict(1, 0, true, true, null)).isEmpty();
    assertThat(pool.desiredService()).isSameAs(before);
  }

  /**
   * {@link ServicePool#desiredService} remembers its answer: one pool is asked always, the other
   * once.
   */
  @Test
  void theTableIsTheSameWhetherItWasAskedForBeforeOrNot() {
    var random = new Random(7);
    for (int round = 0; round < 2000; round++) {
      setup.inhibit = random.nextBoolean();
      setup.sorry = random.nextBoolean();
      setup.alpha = random.nextBoolean();
      setup.quorum = 1 + random.nextInt(4);
      setup.checkers = 1 + random.nextInt(2);
      setup.policy = random.nextBoolean() ? null : POLICY;
      ServicePool asked = ServicePool.of(setup.service(), now);
      ServicePool silent = asked.on(new PoolInput.Started(false), now).pool();
      asked = silent.on(new PoolInput.Tick(), now).pool();
      for (int step = random.nextInt(12); step >= 0; step--) {
        now += 400_000_000L;
        PoolInput input = any(random);
        silent = silent.on(input, now).pool();
        asked = asked.on(input, now).pool();
        assertThat(asked.desiredService().key()).isEqualTo(setup.service().key());
      }
      assertThat(asked.desiredService()).isEqualTo(silent.desiredService());
    }
  }

  private PoolInput any(Random random) {
    RealKey real = new RealKey(ip("10.0.0." + (1 + random.nextInt(3))), 80);
    int index = random.nextInt(setup.checkers);
    return switch (random.nextInt(8)) {
      case 0 -> new PoolInput.Tick();
      case 1 ->
          new PoolInput.Unusable(
              random.nextBoolean() ? Map.of() : Map.of(real, Diagnosis.of("far")));
      default ->
          SampleInputs.verdict(
              real,
              index,
              checker(index, setup.alpha),
              random.nextInt(4) > 0,
              random.nextBoolean(),
              random.nextBoolean(),
              random.nextBoolean() ? null : random.nextInt(3),
              "");
    };
  }

  @Test
  void inhibitKeepsTheServerWithWeightZero() {
    setup.inhibit = true;
    start();
    assertThat(down(2)).isEqualTo("down2");
    assertThat(table()).isEqualTo("1:1 2:0 3:1");
    PoolStatus.Real real = pool.status().reals().get(1);
    assertThat(real.inTable()).isTrue();
    assertThat(real.weight()).isZero();
    assertThat(real.evidence()).isEqualTo("refused");
  }

  /** Servers that the operator drains have weight 0, too, and keep their clients. */
  @Test
  void onlyAServerThatFailedIsLost() {
    setup.inhibit = true;
    setup.weights = new int[] {1, 1, 0};
    start();
    down(2);
    assertThat(lost()).containsExactly(false, true, false);
    up(2);
    assertThat(lost()).containsExactly(false, false, false);
    setup.alpha = true;
    start();
    assertThat(lost()).containsExactly(false, false, false);
  }

  /** The server's checks may well succeed. */
  @Test
  void aServerThatPacketsCannotReachIsDown() {
    start();
    RealKey second = new RealKey(ip("10.0.0.2"), 80);
    var unusable = new PoolInput.Unusable(Map.of(second, Diagnosis.of("it is this machine")));
    assertThat(feed(unusable)).isEqualTo("down2");
    assertThat(feed(unusable)).isEmpty();
    assertThat(up(2)).isEmpty();
    assertThat(table()).isEqualTo("1:1 3:1");
    assertThat(pool.status().reals().get(1).evidence()).isEqualTo("it is this machine");
    assertThat(feed(new PoolInput.Unusable(Map.of()))).isEqualTo("up2");
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void alphaWaitsForTheFirstSuccess() {
    setup.alpha = true;
    assertThat(start()).isEmpty();
    assertThat(table()).isEmpty();
    assertThat(states()).isEqualTo("down unchecked unchecked unchecked");
    assertThat(up(1)).isEqualTo("up1 quorum+1/1");
    assertThat(down(2)).isEqualTo("down2");
    assertThat(down(2)).isEmpty();
    assertThat(table()).isEqualTo("1:1");
    assertThat(states()).isEqualTo("degraded up down unchecked");
  }

  @Test
  void alphaWithInhibitIsInTheTableFromTheStart() {
    setup.alpha = true;
    setup.inhibit = true;
    start();
    assertThat(table()).isEqualTo("1:0 2:0 3:0");
  }

  @Test
  void aServerIsAliveOnlyWhenNoCheckerIsDown() {
    setup.checkers = 2;
    start();
    assertThat(down(1)).isEqualTo("down1");
    assertThat(verdict(1, 1, false, false, null)).isEmpty();
    assertThat(up(1)).isEmpty();
    assertThat(verdict(1, 1, true, false, null)).isEqualTo("up1");
  }

  @Test
  void aScriptSetsTheWeight() {
    setup.weights = new int[] {5, 5};
    setup.quorum = 10;
    start();
    assertThat(verdict(1, 0, true, false, 8)).isEqualTo("w1=8");
    assertThat(table()).isEqualTo("1:8 2:5");
    assertThat(verdict(1, 0, true, false, 0)).isEqualTo("w1=0 quorum-5/10");
    assertThat(table()).isEqualTo("1:0 2:5");
    assertThat(verdict(1, 0, true, false, null)).isEqualTo("w1=5 quorum+10/10");
    verdict(1, 0, true, false, 7);
    assertThat(down(1)).isEqualTo("down1 w1=5 quorum-5/10");
  }

  @Test
  void twoScriptsAddTheirDifferencesAndStopAtZero() {
    setup.weights = new int[] {10};
    setup.checkers = 2;
    start();
    verdict(1, 0, true, false, 4);
    assertThat(verdict(1, 1, true, false, 8)).isEqualTo("w1=2");
    assertThat(verdict(1, 1, true, false, 0)).isEqualTo("w1=0 quorum-0/1");
  }

  @Test
  void stateChangesAreDated() {
    start();
    long started = now;
    up(1);
    assertThat(pool.status().reals().getFirst().sinceNanos()).isEqualTo(now);
    assertThat(pool.status().sinceNanos()).isEqualTo(started);
    long up = now;
    up(1);
    assertThat(pool.status().reals().getFirst().sinceNanos()).isEqualTo(up);
    down(1);
    assertThat(pool.status().sinceNanos()).isEqualTo(now);
  }

  @Test
  void unknownServersAndCheckersAreIgnored() {
    start();
    assertThat(down(7)).isEmpty();
    assertThat(verdict(1, 5, false, false, null)).isEmpty();
    assertThat(Arrays.asList(table().split(" ", -1))).hasSize(3);
  }

  /** Whatever scripts ask for: weights stay within bounds, and are the configured ones again. */
  @Test
  void weightsAreBoundedAndReversible() {
    var random = new java.util.Random(7);
    for (int round = 0; round < 300; round++) {
      setup.checkers = 1 + random.nextInt(4);
      int max = Integer.MAX_VALUE;
      int configured = random.nextBoolean() ? random.nextInt(max) : random.nextInt(10);
      setup.weights = new int[] {configured};
      start();
      long asked = configured;
      for (int c = 0; c < setup.checkers; c++) {
        int weight = random.nextBoolean() ? random.nextInt(254) : random.nextInt(max);
        verdict(1, c, true, false, weight);
        asked += (long) weight - configured;
      }
      PoolStatus.Real real = pool.status().reals().getFirst();
      assertThat(real.effectiveWeight()).isEqualTo((int) Math.clamp(asked, 0L, (long) max));
      verdict(1, 0, false, false, null);
      assertThat(pool.status().reals().getFirst().inTable()).isFalse();
      for (int c = 0; c < setup.checkers; c++) {
        verdict(1, c, true, false, null);
      }
      assertThat(pool.status().reals().getFirst().effectiveWeight()).isEqualTo(configured);
      assertThat(table()).isEqualTo("1:" + configured);
    }
  }
}
