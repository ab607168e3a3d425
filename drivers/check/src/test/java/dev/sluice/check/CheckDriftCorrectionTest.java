package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The time of the next try, in milliseconds. */
class CheckDriftCorrectionTest {
  private static final long WAIT = 2000;

  private static long next(long due, long started, long now) {
    long at =
        CheckDriftCorrection.next(
            due * 1_000_000, started * 1_000_000, now * 1_000_000, (now + WAIT) * 1_000_000);
    return at / 1_000_000;
  }

  @Test
  void aQuickAnswerDoesNotMoveTheNextTry() {
    assertThat(next(100, 100, 105)).isEqualTo(2100);
    assertThat(next(100, 130, 135)).as("begun 30 ms late").isEqualTo(2100);
  }

  @Test
  void aSlowServerGetsTheWholeWaitAfterItsAnswer() {
    assertThat(next(100, 100, 1000)).isEqualTo(3000);
    assertThat(next(100, 130, 1030)).as("but not our delay on top").isEqualTo(3000);
  }

  @Test
  void checksBunchedByAStallSpreadOutAgain() {
    // The machine stood still for five seconds; all begin at 5000 and answer within 3 ms.
    long[] places =
        LongStream.range(0, WAIT).map(due -> next(due, 5000, 5000 + due % 4) % WAIT).toArray();
    assertThat(places).doesNotHaveDuplicates();
    assertThat(LongStream.range(0, WAIT).map(due -> next(due, 5000, 5003)))
        .allSatisfy(at -> assertThat(at).isBetween(5003L, 5003 + WAIT));
  }
}
