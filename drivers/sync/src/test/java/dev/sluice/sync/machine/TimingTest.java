package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimingTest {
  private static final long MILLI = 1_000_000;

  @Test
  void looksTakeAtMostATenthOfAProcessorAsLongAsNewsComeInTime() {
    assertThat(Timing.betweenScans(0)).isEqualTo(100 * MILLI);
    assertThat(Timing.betweenScans(10 * MILLI)).isEqualTo(100 * MILLI);
    assertThat(Timing.betweenScans(20 * MILLI)).isEqualTo(200 * MILLI);
    assertThat(Timing.betweenScans(90 * MILLI)).isEqualTo(250 * MILLI);
  }

  @Test
  void attemptsComeAtOnceThenLessAndLessOften() {
    assertThat(Timing.beforeAttempt(0, 0)).isZero();
    assertThat(Timing.beforeAttempt(1, 0)).isEqualTo(200 * MILLI);
    assertThat(Timing.beforeAttempt(1, 1)).isEqualTo(150 * MILLI);
    assertThat(Timing.beforeAttempt(3, 0)).isEqualTo(800 * MILLI);
    assertThat(Timing.beforeAttempt(1_000_000, 0)).isEqualTo(2_000 * MILLI);
  }
}
