package dev.sluice.linux.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LoopRateLimiterTest {
  /** Near the clock's end, as System.nanoTime may begin anywhere. */
  private static final long BEGIN = Math.subtractExact(Long.MAX_VALUE, 500L);

  private final LoopRateLimiter pace = new LoopRateLimiter(3, 100, BEGIN);

  @Test
  void aBurstNeedsNoRestAndAStormGetsOneTurnAnInterval() {
    long now = BEGIN;
    assertThat(pace.delayNanos(now)).isZero();
    assertThat(pace.delayNanos(now)).isZero();
    assertThat(pace.delayNanos(now)).isZero();
    for (int i = 0; i < 20; i++) {
      assertThat(pace.delayNanos(now)).isEqualTo(100);
      now += 100;
    }
  }

  @Test
  void aQuietTimeGivesTheBurstBack() {
    for (int i = 0; i < 5; i++) {
      long _ = pace.delayNanos(BEGIN);
    }
    assertThat(pace.delayNanos(BEGIN)).isEqualTo(300);
    assertThat(pace.delayNanos(BEGIN + 1000)).isZero();
    assertThat(pace.delayNanos(BEGIN + 1000)).isZero();
    assertThat(pace.delayNanos(BEGIN + 1000)).isZero();
    assertThat(pace.delayNanos(BEGIN + 1000)).isEqualTo(100);
  }

  @Test
  void aSlowLoopIsNeverThrottled() {
    for (int i = 0; i < 50; i++) {
      assertThat(pace.delayNanos(BEGIN + i * 100L)).isZero();
    }
  }
}
