package dev.sluice.bfd.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** B-29: when there are too many. */
class UnmatchedPacketRateTest {
  private final UnmatchedPacketRate rate = new UnmatchedPacketRate();

  private long tooMany(int number, long now) {
    return IntStream.range(0, number).filter(_ -> rate.countAndCheckFlood(now)).count();
  }

  @Test
  void theyAreCountedBySeconds() {
    assertThat(tooMany(200, 5_000_000_000L)).isZero();
    assertThat(tooMany(1, 5_999_999_999L)).isOne();
    assertThat(tooMany(200, 6_000_000_000L)).isZero();
    assertThat(tooMany(5, 6_000_000_000L)).isEqualTo(5);
  }
}
