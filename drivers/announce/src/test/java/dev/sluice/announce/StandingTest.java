package dev.sluice.announce;

import static dev.sluice.announce.Condition.Effect.EXHAUSTS;
import static dev.sluice.announce.Condition.Effect.FAILS;
import static dev.sluice.announce.Condition.Effect.HOLDS;
import static dev.sluice.announce.Condition.Effect.WAITS;
import static dev.sluice.announce.Condition.Effect.WEAKENS;
import static dev.sluice.announce.RouteClass.BACKUP;
import static dev.sluice.announce.RouteClass.DRAIN;
import static dev.sluice.announce.RouteClass.LAST;
import static dev.sluice.announce.RouteClass.UP;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The class of an address over time, with a {@code hold_up} of three seconds. */
class StandingTest {
  /** The clock overflows during each test. */
  private static final long START = Long.MAX_VALUE - 1_000_000_000L;

  private Standing standing = Standing.WITHDRAWN;
  private RouteClass own = UP;
  private boolean drained;

  private @Nullable RouteClass at(double seconds, Condition.Effect effect) {
    standing =
        standing.next(
            List.of(new Condition("plane", HOLDS, ""), new Condition("quorum", effect, "")),
            own,
            drained,
            Duration.ofSeconds(3),
            START + (long) (seconds * 1e9));
    return standing.announced();
  }

  @Test
  void itComesAfterHoldUpAndGoesAtOnce() {
    assertThat(at(0, HOLDS)).isNull();
    assertThat(at(2.9, HOLDS)).isNull();
    assertThat(at(3, HOLDS)).isEqualTo(UP);
    assertThat(at(3.1, FAILS)).isNull();
  }

  @Test
  void oneThatFlapsIsNeverAnnounced() {
    for (int second = 0; second < 30; second++) {
      assertThat(at(second, second % 3 == 2 ? FAILS : HOLDS)).isNull();
    }
  }

  @Test
  void whatIsAwaitedBeginsNothingAndEndsNothing() {
    assertThat(at(0, WAITS)).isNull();
    assertThat(at(10, WAITS)).isNull();
    assertThat(at(11, HOLDS)).isNull();
    assertThat(at(14, HOLDS)).isEqualTo(UP);
    assertThat(at(15, WAITS)).isEqualTo(UP);
  }

  @Test
  void aWeakDirectorIsTheLastResort() {
    own = BACKUP;
    assertThat(at(0, WEAKENS)).isNull();
    assertThat(at(2, HOLDS)).isNull();
    assertThat(at(3, HOLDS)).isEqualTo(DRAIN);
    assertThat(at(5, HOLDS)).isEqualTo(BACKUP);
    assertThat(at(6, WEAKENS)).isEqualTo(DRAIN);
  }

  @Test
  void oneWithoutLivingServersComesAfterThat() {
    standing = Standing.adopted(UP, START);
    assertThat(at(0, EXHAUSTS)).isEqualTo(LAST);
    assertThat(at(1, HOLDS)).isEqualTo(DRAIN);
    assertThat(at(4, HOLDS)).isEqualTo(UP);
  }

  @Test
  void aRestartMendsNothingBeforeTheChecksDo() {
    for (RouteClass found : List.of(DRAIN, LAST)) {
      standing = Standing.adopted(found, START);
      assertThat(at(0, WAITS)).isEqualTo(found);
      assertThat(at(10, WAITS)).isEqualTo(found);
      assertThat(at(11, HOLDS)).isEqualTo(DRAIN);
      assertThat(at(14, HOLDS)).isEqualTo(UP);
    }
  }

  @Test
  void anOperatorDoesNotWait() {
    drained = true;
    assertThat(at(0, HOLDS)).isNull();
    assertThat(at(3, HOLDS)).isEqualTo(DRAIN);
    drained = false;
    assertThat(at(3, HOLDS)).isEqualTo(UP);
  }

  @Test
  void aRestartChangesNothingUnlessAConditionFails() {
    standing = Standing.adopted(UP, START);
    assertThat(at(0, WAITS)).isEqualTo(UP);
    assertThat(at(1, HOLDS)).isEqualTo(UP);
    assertThat(at(2, FAILS)).isNull();
  }
}
