package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SyncTimingTest {
  private static final long MILLI = 1_000_000;

  @Test
  void scansUseNoMoreThanATenthOfACpuWhileUpdatesArriveInTime() {
    assertThat(SyncTiming.scanInterval(0, true)).isEqualTo(250 * MILLI);
    assertThat(SyncTiming.scanInterval(0, false)).isEqualTo(100 * MILLI);
    assertThat(SyncTiming.scanInterval(10 * MILLI, false)).isEqualTo(100 * MILLI);
    assertThat(SyncTiming.scanInterval(20 * MILLI, false)).isEqualTo(200 * MILLI);
    assertThat(SyncTiming.scanInterval(90 * MILLI, false)).isEqualTo(250 * MILLI);
  }

  @Test
  void attemptsComeAtOnceThenLessAndLessOften() {
    assertThat(SyncTiming.reconnectBackoff(0, 0)).isZero();
    assertThat(SyncTiming.reconnectBackoff(1, 0)).isEqualTo(200 * MILLI);
    assertThat(SyncTiming.reconnectBackoff(1, 1)).isEqualTo(150 * MILLI);
    assertThat(SyncTiming.reconnectBackoff(3, 0)).isEqualTo(800 * MILLI);
    assertThat(SyncTiming.reconnectBackoff(1_000_000, 0)).isEqualTo(2_000 * MILLI);
  }
}
