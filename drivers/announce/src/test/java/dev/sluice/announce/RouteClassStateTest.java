package dev.sluice.announce;

import static dev.sluice.announce.AnnounceCondition.Effect.DEGRADED;
import static dev.sluice.announce.AnnounceCondition.Effect.EXHAUSTED;
import static dev.sluice.announce.AnnounceCondition.Effect.FAILED;
import static dev.sluice.announce.AnnounceCondition.Effect.MET;
import static dev.sluice.announce.AnnounceCondition.Effect.PENDING;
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
class RouteClassStateTest {
  /** The clock overflows during each test. */
  private static final long START = Long.MAX_VALUE - 1_000_000_000L;

  private RouteClassState standing = RouteClassState.WITHDRAWN;
  private RouteClass own = UP;
  private boolean drained;

  private @Nullable RouteClass at(double seconds, AnnounceCondition.Effect effect) {
    standing =
        standing.next(
            List.of(
                new AnnounceCondition("plane", MET, ""),
                new AnnounceCondition("quorum", effect, "")),
            own,
            drained,
            Duration.ofSeconds(3),
            START + (long) (seconds * 1e9));
    return standing.announced();
  }

  @Test
  void itComesAfterHoldUpAndGoesAtOnce() {
    assertThat(at(0, MET)).isNull();
    assertThat(at(2.9, MET)).isNull();
    assertThat(at(3, MET)).isEqualTo(UP);
    assertThat(at(3.1, FAILED)).isNull();
  }

  @Test
  void oneThatFlapsIsNeverAnnounced() {
    for (int second = 0; second < 30; second++) {
      assertThat(at(second, second % 3 == 2 ? FAILED : MET)).isNull();
    }
  }

  @Test
  void whatIsAwaitedBeginsNothingAndEndsNothing() {
    assertThat(at(0, PENDING)).isNull();
    assertThat(at(10, PENDING)).isNull();
    assertThat(at(11, MET)).isNull();
    assertThat(at(14, MET)).isEqualTo(UP);
    assertThat(at(15, PENDING)).isEqualTo(UP);
  }

  @Test
  void aWeakDirectorIsTheLastResort() {
    own = BACKUP;
    assertThat(at(0, DEGRADED)).isNull();
    assertThat(at(2, MET)).isNull();
    assertThat(at(3, MET)).isEqualTo(DRAIN);
    assertThat(at(5, MET)).isEqualTo(BACKUP);
    assertThat(at(6, DEGRADED)).isEqualTo(DRAIN);
  }

  @Test
  void oneWithoutLivingServersComesAfterThat() {
    standing = RouteClassState.adopted(UP, own, START);
    assertThat(at(0, EXHAUSTED)).isEqualTo(LAST);
    assertThat(at(1, MET)).isEqualTo(DRAIN);
    assertThat(at(4, MET)).isEqualTo(UP);
  }

  @Test
  void aRestartClearsNoFailureBeforeTheChecksPass() {
    for (RouteClass found : List.of(DRAIN, LAST)) {
      standing = RouteClassState.adopted(found, own, START);
      assertThat(at(0, PENDING)).isEqualTo(found);
      assertThat(at(10, PENDING)).isEqualTo(found);
      assertThat(at(11, MET)).isEqualTo(DRAIN);
      assertThat(at(14, MET)).isEqualTo(UP);
    }
  }

  @Test
  void aLimitEndsAfterHoldUpAndSurvivesARestart() {
    standing = RouteClassState.adopted(BACKUP, own, START);
    assertThat(at(0, PENDING)).isEqualTo(BACKUP);
    assertThat(at(10, PENDING)).isEqualTo(BACKUP);
    assertThat(at(11, MET)).isEqualTo(BACKUP);
    assertThat(at(14, MET)).isEqualTo(UP);
    assertThat(at(15, AnnounceCondition.Effect.LIMITED)).isEqualTo(BACKUP);
    assertThat(at(16, MET)).isEqualTo(BACKUP);
    assertThat(at(19, MET)).isEqualTo(UP);
  }

  @Test
  void aShortSiteTakesTheClientsOfADrainedOneAtOnce() {
    standing = RouteClassState.adopted(UP, own, START);
    assertThat(at(0, AnnounceCondition.Effect.DEGRADED)).isEqualTo(DRAIN);
    assertThat(at(1, AnnounceCondition.Effect.LIMITED)).isEqualTo(BACKUP);
    assertThat(at(2, MET)).isEqualTo(BACKUP);
    assertThat(at(5, MET)).isEqualTo(UP);
  }

  @Test
  void anOperatorDoesNotWait() {
    drained = true;
    assertThat(at(0, MET)).isNull();
    assertThat(at(3, MET)).isEqualTo(DRAIN);
    drained = false;
    assertThat(at(3, MET)).isEqualTo(UP);
  }

  @Test
  void aRestartChangesNothingUnlessAConditionFails() {
    standing = RouteClassState.adopted(UP, own, START);
    assertThat(at(0, PENDING)).isEqualTo(UP);
    assertThat(at(1, MET)).isEqualTo(UP);
    assertThat(at(2, FAILED)).isNull();
  }
}
