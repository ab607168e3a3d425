package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WallClockOffsetTest {
  private static final long SECOND = 1_000_000_000;
  private static final long NOW = 1_800_000_000_000L;

  private final WallClockOffset offset = new WallClockOffset();

  @Test
  void aReadingThatWasDelayedForAMinuteIsNoWrongClock() {
    offset.onRequest(0);
    assertThat(offset.onReading(NOW, NOW + 60_000, 60 * SECOND)).isFalse();
    assertThat(offset.aheadMillis()).isZero();
  }

  @Test
  void theEstimateFollowsAStepAndItsCorrectionButNoJitter() {
    offset.onRequest(0);
    assertThat(offset.onReading(NOW + 3_600_000, NOW, SECOND)).isTrue();
    assertThat(offset.onReading(NOW + 3_600_300, NOW, SECOND)).isFalse();
    assertThat(offset.aheadMillis()).isEqualTo(3_600_000);
    assertThat(offset.onReading(NOW + 300, NOW, SECOND)).isTrue();
    assertThat(offset.aheadMillis()).isZero();
  }
}
