package dev.sluice.vrrp.driver;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.process.ThreadDelays.Totals;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecentDelaysTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private Totals totals = new Totals(900, 70 * SECOND, 50 * SECOND);
  private final RecentDelays delays = new RecentDelays(() -> totals, 0);

  @ParameterizedTest
  @CsvSource({
    "551, 20, 30, page faults: it had to read 551 pages",
    "1, 900, 30, 'garbage collection, which took 900 ms'",
    "1, 100, 700, 'a wait for the CPU, which took 700 ms'",
    "0, 20, 30, probably paused"
  })
  void theCauseIsWhatGrewDuringTheDelay(int faults, long collecting, long waiting, String cause) {
    totals =
        new Totals(900 + faults, 70 * SECOND + collecting * MILLI, 50 * SECOND + waiting * MILLI);
    delays.sample(2 * SECOND);
    delays.add(SECOND, 2 * SECOND);
    assertThat(requireNonNull(delays.explained()).cause()).contains(cause);
  }

  @Test
  void theWorstDelayCountsForFiveMinutesAndStaysExplained() {
    delays.add(10 * MILLI, SECOND);
    assertThat(delays.explained()).isNull();
    delays.add(5 * SECOND, 10 * SECOND);
    delays.add(60 * MILLI, 20 * SECOND);
    delays.add(MILLI, 30 * SECOND);
    assertThat(delays.maxNanos(310 * SECOND)).isEqualTo(5 * SECOND);
    assertThat(delays.maxNanos(311 * SECOND)).isEqualTo(60 * MILLI);
    assertThat(delays.maxNanos(331 * SECOND)).isZero();
    assertThat(requireNonNull(delays.explained()).nanos()).isEqualTo(5 * SECOND);
    delays.add(80 * MILLI, 400 * SECOND);
    assertThat(requireNonNull(delays.explained()).nanos()).isEqualTo(80 * MILLI);
  }
}
