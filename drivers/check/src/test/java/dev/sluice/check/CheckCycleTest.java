package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Which tries count, and which results the director hears of. */
class CheckCycleTest implements CheckCycle.Driver, CheckListener {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Checker.Pace NO_RETRY = Checks.pace(HOUR, 0, HOUR, false);

  private final List<CheckResult> reported = new ArrayList<>();
  private CheckCycle cycle = passing(Checks.tcp(80, NO_RETRY));
  private long now;
  private long due;
  private boolean trying;

  @Override
  public long nowNanos() {
    return now;
  }

  @Override
  public void wakeAt(long nanos) {
    due = nanos;
  }

  @Override
  public void run(int url) {
    trying = true;
    cycle.onBegun();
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

  private CheckCycle passing(Checker checker) {
    cycle = new CheckCycle(checker, null, this, this, new Doubts());
    cycle.readers(List.of(Checks.id(80, 0)));
    cycle.start(new Random(1));
    tries(true, true, true);
    reported.clear();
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
  void aTryFromBeforeAReturnIsReplacedAtOnce() {
    begin();
    cycle.onReturn();
    assertThat(trying).isFalse();
    assertThat(due).isEqualTo(now);
  }

  @Test
  void aScriptRunsOnAfterAReturnButItsFailureIsIgnored() {
    passing(Checks.misc(NO_RETRY, false, HOUR, "/check"));
    begin();
    cycle.onReturn();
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
      cycle.onReturn();
    }
    assertThat(trying).isTrue();
    end(false);
    assertThat(reported).map(CheckResult::up).containsExactly(false);
    assertThat(reported.getLast().verifiedNanos()).isEqualTo(now);
  }

  @Test
  void anUnchangedVerdictIsReportedOnceAfterAReturn() {
    long planned = due;
    cycle.onReturn();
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
}
