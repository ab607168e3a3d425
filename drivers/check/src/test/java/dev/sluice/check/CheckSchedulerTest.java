package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.CheckOutcome.Failure;
import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Which tries count, and which results the director hears of. */
class CheckSchedulerTest implements CheckScheduler.Driver, CheckListener {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Checker.Pace NO_RETRY = Checks.pace(HOUR, 0, HOUR, false);

  private final List<CheckResult> reported = new ArrayList<>();
  private CheckScheduler cycle = passing(Checks.tcp(80, NO_RETRY));
  private long now;
  private long due;
  private boolean trying;
  private final List<Kind> probed = new ArrayList<>();
  private long alarm;
  private boolean connected;
  private int started;

  @Override
  public long nowNanos() {
    return now;
  }

  @Override
  public void setAttemptTimer(long nanos) {
    due = nanos;
  }

  @Override
  public void run(int url) {
    assertThat(trying).as("two tries at once").isFalse();
    started++;
    trying = true;
    cycle.onAttemptStarted();
  }

  @Override
  public void setProbeTimer(long nanos) {
    alarm = nanos;
  }

  @Override
  public void probed(ProbeReport report) {
    probed.add(report.kind());
  }

  @Override
  public boolean isConnected() {
    return connected;
  }

  @Override
  public void abort() {
    trying = false;
  }

  @Override
  public void result(CheckResult result) {
    reported.add(result);
  }

  @Override
  public void routine(CheckResult result) {}

  private CheckScheduler passing(Checker checker) {
    cycle = new CheckScheduler(checker, null, this, this, new RecheckTracker());
    cycle.subscribers(List.of(Checks.id(80, 0)));
    cycle.start(new Random(1));
    tries(true, true, true);
    reported.clear();
    started = 0;
    return cycle;
  }

  private void begin() {
    now = Math.max(now, due);
    cycle.onDue();
    now++;
  }

  private void end(boolean passed) {
    trying = false;
    cycle.onEnded(new CheckOutcome(passed, null, "", 0, 0, 0));
  }

  private void tries(boolean... passed) {
    for (boolean one : passed) {
      begin();
      end(one);
    }
  }

  @Test
  void aReportIsAskedForAtOnceAndThenAtItsPlaceInTheWarmup() {
    var pace = new Checker.Pace(HOUR, 0, HOUR, HOUR, false);
    Checker.Connection to = Checks.to(80, HOUR);
    List<Checker.Url> urls = List.of(Checks.url("/", null), Checks.url("/weight", null));
    var header =
        new Checker.Http(to, pace, null, null, Checker.HttpVersion.HTTP_1_0, false, urls, "W");
    for (Checker checker : List.of(new Checker.Agent(to, null, pace), header)) {
      long began = now;
      cycle = new CheckScheduler(checker, null, this, this, new RecheckTracker());
      cycle.start(new Random(1));
      tries(true);
      if (!checker.isAgent()) {
        tries(true);
      }
      assertThat(now - began).isLessThan(1_000);
      long slot = began + new Random(1).nextLong(HOUR.toNanos() + 1);
      assertThat(due).isEqualTo(slot);
      tries(true);
      assertThat(due - slot).isBetween(HOUR.toNanos(), HOUR.plusSeconds(1).toNanos());
    }
  }

  @Test
  void aTryFromBeforeAReturnIsReplacedAtOnce() {
    begin();
    cycle.onRejoin();
    assertThat(trying).isFalse();
    assertThat(due).isEqualTo(now);
  }

  @Test
  void furtherSignsOfAReturnDoNotDelayAServerThatHasAccepted() {
    tries(false);
    begin();
    cycle.retry();
    begin();
    connected = true;
    cycle.retry();
    cycle.onRejoin();
    assertThat(trying).isTrue();
    end(true);
    assertThat(reported).map(CheckResult::up).containsExactly(false, true);
  }

  @Test
  void aScriptRunsOnAfterAReturnButItsFailureIsIgnored() {
    passing(Checks.misc(NO_RETRY, false, HOUR, "/check"));
    begin();
    cycle.onRejoin();
    assertThat(trying).isTrue();
    end(false);
    assertThat(reported).isEmpty();
    assertThat(due).isEqualTo(now);
    tries(false);
    assertThat(reported).map(CheckResult::up).containsExactly(false);
  }

  @Test
  void aFlappingLinkDoesNotHideADeadServer() {
    for (int i = 0; i < 10 && !trying; i++) {
      begin();
      cycle.onRejoin();
    }
    assertThat(trying).isTrue();
    end(false);
    assertThat(reported).map(CheckResult::up).containsExactly(false);
    assertThat(reported.getLast().verifiedNanos()).isEqualTo(now);
  }

  @Test
  void anUnchangedVerdictIsReportedOnceAfterAReturn() {
    long planned = due;
    cycle.onRejoin();
    tries(true, true);
    assertThat(reported).map(CheckResult::verifiedNanos).containsExactly(planned);
  }

  @Test
  void aFailureWithRetriesLeftVerifiesNothing() {
    passing(Checks.tcp(80, Checks.pace(HOUR, 1, HOUR, false)));
    long asked = now;
    cycle.verify();
    tries(false, false);
    assertThat(reported).map(r -> r.verifiedNanos() >= asked).containsExactly(false, true);
  }

  @Test
  void everyUrlHasToPassAgainWithoutPauses() {
    passing(
        Checks.http(Checks.to(80, HOUR), NO_RETRY, Checks.url("/a", null), Checks.url("/b", null)));
    long asked = now;
    cycle.verify();
    tries(true, true, true);
    assertThat(reported).map(r -> r.verifiedNanos() >= asked).containsExactly(false, false, true);
    assertThat(now).isEqualTo(asked + 3);
    assertThat(due - now).isGreaterThan(HOUR.toNanos() / 2);
  }

  private void ring() {
    now = Math.max(now, alarm);
    cycle.onProbeTimer();
  }

  @Test
  void aProbeChangesNeitherTheVerdictNorTheSchedule() {
    long planned = due;
    cycle.probe();
    end(false);
    assertThat(probed).containsExactly(Kind.FAILED);
    assertThat(reported).isEmpty();
    assertThat(due).isEqualTo(planned);
  }

  @Test
  void probesAreLimitedToOneASecondAfterABurst() {
    long first = now;
    while (started < 13) {
      cycle.probe();
      if (!trying) {
        ring();
      }
      end(true);
    }
    assertThat(Duration.ofNanos(now - first)).hasSeconds(10);
  }

  @Test
  void itTakesTwoSilentTriesToBeOverdue() {
    long first = now;
    cycle.probe();
    ring();
    assertThat(started).isEqualTo(2);
    assertThat(probed).isEmpty();
    ring();
    assertThat(Duration.ofNanos(now - first)).hasMillis(100);
    end(false);
    assertThat(probed).containsExactly(Kind.OVERDUE, Kind.FAILED_LATE);
  }

  @Test
  void aSilentRegularTryIsReplacedToo() {
    begin();
    cycle.probe();
    ring();
    tries(true);
    assertThat(probed).containsExactly(Kind.PASSED);
  }

  @Test
  void aServerThatHasAcceptedTheConnectionIsNotOverdue() {
    cycle.probe();
    connected = true;
    ring();
    ring();
    assertThat(started).isOne();
    assertThat(probed).isEmpty();
  }

  @Test
  void aSilentProbeDoesNotDelayTheRegularTry() {
    cycle.probe();
    tries(false);
    assertThat(reported).map(CheckResult::up).containsExactly(false);
  }

  @Test
  void aScriptIsNeitherKilledNorRunTwiceForAProbe() {
    passing(Checks.misc(NO_RETRY, false, HOUR, "/check"));
    cycle.probe();
    ring();
    begin();
    assertThat(started).isOne();
    end(false);
    assertThat(reported).isEmpty();
    assertThat(due).isEqualTo(now);
  }

  @Test
  void aScriptHasTimeToRepeatALostSyn() {
    passing(Checks.misc(NO_RETRY, false, HOUR, "/check"));
    long began = now;
    cycle.probe();
    ring();
    ring();
    assertThat(probed).containsExactly(Kind.OVERDUE);
    assertThat(Duration.ofNanos(now - began)).isGreaterThan(Duration.ofMillis(1100));
  }

  @Test
  void aServerThatWasRemovedEarlyIsTriedSoonUntilItsRegularTry() {
    long planned = due;
    cycle.expedite();
    assertThat(due).isEqualTo(now);
    tries(false);
    assertThat(Duration.ofNanos(due - now)).hasSeconds(2);
    now = planned;
    tries(false);
    assertThat(due - now).isGreaterThanOrEqualTo(HOUR.toNanos());
  }

  @Test
  void retriesAreNotExpedited() {
    passing(Checks.tcp(80, Checks.pace(HOUR, 1, HOUR, false)));
    tries(false);
    long planned = due;
    cycle.expedite();
    assertThat(due).isEqualTo(planned);
  }

  private boolean refusesAfter(Failure failure) {
    begin();
    trying = false;
    cycle.onEnded(new CheckOutcome(false, null, "", -1, -1, 0, failure));
    return reported.getLast().refusing();
  }

  @Test
  void aRefusingServerHasItsRetriesBeforeItCountsAsSilent() {
    passing(Checks.tcp(80, Checks.pace(HOUR, 1, HOUR, false)));
    assertThat(refusesAfter(Failure.REFUSED)).as("it is still up").isFalse();
    assertThat(refusesAfter(Failure.REFUSED)).isTrue();
    assertThat(refusesAfter(Failure.OTHER)).isTrue();
    assertThat(refusesAfter(Failure.OTHER)).isFalse();
  }

  @Test
  void anAdvisoryCheckTakesOnlyAServerDownThatHasPassed() {
    var check =
        new Checker.Udp(
            Checks.to(53, HOUR), null, false, null, 0, 0, Checker.Advisory.ON, NO_RETRY);
    cycle = new CheckScheduler(check, null, this, this, new RecheckTracker());
    cycle.start(new Random(1));
    cycle.subscribers(List.of(Checks.id(53, 0)));
    tries(false, false);
    assertThat(cycle.isDown()).isFalse();
    cycle.probe();
    end(false);
    assertThat(probed).containsExactly(Kind.PASSED);
    tries(true, true, false);
    assertThat(cycle.isDown()).isTrue();
  }

  @Test
  void attemptsThatCannotRunLeaveTheResultOverdueAndTheServerUp() {
    long overdueAt = cycle.overdueNanos();
    assertThat(overdueAt).isGreaterThan(due + cycle.checker().timeout().toNanos());
    begin();
    trying = false;
    cycle.onInconclusive();
    assertThat(due).as("one such attempt is repeated in time").isLessThan(cycle.overdueNanos());
    while (now < cycle.overdueNanos() && now < 10 * HOUR.toNanos()) {
      begin();
      trying = false;
      cycle.onInconclusive();
    }
    CheckSnapshot stale = cycle.snapshot(Checks.id(80, 0));
    assertThat(stale.overdue()).isTrue();
    assertThat(stale.last().up()).isTrue();

    tries(true);
    assertThat(cycle.snapshot(Checks.id(80, 0)).overdue()).isFalse();
  }

  @Test
  void anAttemptThatNeverEndsIsStartedAgainOnceItIsOverdue() {
    begin();
    now = cycle.overdueNanos() - 1;
    cycle.restartIfOverdue();
    assertThat(trying).isTrue();

    now++;
    cycle.restartIfOverdue();
    assertThat(trying).isFalse();
    begin();
    assertThat(cycle.snapshot(Checks.id(80, 0)).overdue()).as("until there is a result").isTrue();
    end(true);
    assertThat(cycle.snapshot(Checks.id(80, 0)).overdue()).isFalse();
  }
}
