package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth.Status;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrackerRulesTest {
  private static final InstanceState FRESH =
      InstanceState.initial(SampleInstances.settings().priority(100).build(), VrrpTimers.NONE);

  private static FaultReason reason(FaultReason.Kind kind, String subject) {
    return new FaultReason(kind, subject);
  }

  /**
   * V-63; the reversed rows as keepalived 2.2.7 was seen to count: 9 reverse on 100 is 91 or 100.
   */
  @ParameterizedTest
  @CsvSource({
    "20, false, true, 20",
    "20, false, false, 0",
    "-20, false, true, 0",
    "-20, false, false, -20",
    "9, true, true, -9",
    "9, true, false, 0",
    "-7, true, true, 0",
    "-7, true, false, 7",
    "0, false, true, 0",
    "0, false, false, 0",
  })
  void weights(int weight, boolean reverse, boolean up, int contribution) {
    assertThat(TrackerRules.contribution(weight, reverse, up)).isEqualTo(contribution);
  }

  @ParameterizedTest
  @CsvSource({
    "2, false, 3, 6, false", // seen with keepalived: 90 becomes 96
    "-3, false, 3, -9, false",
    "-3, false, -200, 254, false", // seen with keepalived 2.2.7
    "2, false, -200, 0, true",
    "2, false, -126, -252, false",
    "2, false, -127, 0, true",
    "1, true, 254, 0, true",
    "1, true, -5, 5, false",
    "1, false, 9223372036854775807, 254, false",
    "254, false, -9223372036854775808, 0, true",
    "0, false, 0, 0, false",
    "0, false, 1, 0, true",
    "0, false, -1, 0, true",
    "0, true, 0, 0, true",
    "0, true, 7, 0, false",
  })
  void numbersInFiles(int weight, boolean reverse, long value, int term, boolean fault) {
    TrackerRules.Result verdict =
        TrackerRules.evaluate(
            new TrackerSpec(Source.FILE, "f", weight, reverse),
            new TrackerReading.FileValue(value));
    assertThat(verdict.term()).isEqualTo(term);
    assertThat(verdict.fault())
        .isEqualTo(fault ? reason(FaultReason.Kind.TRACKED_FILE, "f") : null);
  }

  @Test
  void withoutWeightBadIsAFaultAndReversedGoodIs() {
    for (Source source : EnumSet.range(Source.SCRIPT, Source.BFD)) {
      TrackerSpec plain = new TrackerSpec(source, "x", 0, false);
      TrackerSpec reversed = new TrackerSpec(source, "x", 0, true);
      assertThat(TrackerRules.evaluate(plain, new TrackerReading.Up()).fault()).isNull();
      assertThat(TrackerRules.evaluate(plain, new TrackerReading.Down()).fault()).isNotNull();
      assertThat(TrackerRules.evaluate(reversed, new TrackerReading.Up()).fault()).isNotNull();
      assertThat(TrackerRules.evaluate(reversed, new TrackerReading.Down()).fault()).isNull();
      assertThat(TrackerRules.evaluate(plain, new TrackerReading.Unknown()).fault()).isNull();
    }
  }

  @Test
  void onlyChangesAreReportedAndANewFaultPrecedesClearingTheOld() {
    TrackerSpec chk = new TrackerSpec(Source.SCRIPT, "chk", 0, false);
    assertThat(TrackerRules.eventsFor(chk, new TrackerReading.Up(), FRESH)).isEmpty();
    assertThat(TrackerRules.eventsFor(chk, new TrackerReading.Pending(), FRESH))
        .containsExactly(
            new VrrpMachineEvent.FaultRaised(reason(FaultReason.Kind.SCRIPT_PENDING, "chk")));
    InstanceState pending = FRESH.with(reason(FaultReason.Kind.SCRIPT_PENDING, "chk"));
    assertThat(TrackerRules.eventsFor(chk, new TrackerReading.Down(), pending))
        .containsExactly(
            new VrrpMachineEvent.FaultRaised(reason(FaultReason.Kind.SCRIPT_FAILED, "chk")),
            new VrrpMachineEvent.FaultCleared(reason(FaultReason.Kind.SCRIPT_PENDING, "chk")));
    assertThat(TrackerRules.eventsForRemoval(chk, pending))
        .containsExactly(
            new VrrpMachineEvent.FaultCleared(reason(FaultReason.Kind.SCRIPT_PENDING, "chk")));
  }

  /** A line that got a weight at reload no longer makes a fault, and the reverse. */
  @Test
  void aWeightThatCameOrWentLeavesNothingBehind() {
    InstanceState failed = FRESH.with(reason(FaultReason.Kind.SCRIPT_FAILED, "chk"));
    assertThat(
            TrackerRules.eventsFor(
                new TrackerSpec(Source.SCRIPT, "chk", -20, false),
                new TrackerReading.Down(),
                failed))
        .containsExactly(
            new VrrpMachineEvent.PriorityTermSet(Source.SCRIPT, "chk", -20),
            new VrrpMachineEvent.FaultCleared(reason(FaultReason.Kind.SCRIPT_FAILED, "chk")));
    InstanceState weighted = FRESH.with(FRESH.priority().with(Source.SCRIPT, "chk", -20));
    assertThat(
            TrackerRules.eventsFor(
                new TrackerSpec(Source.SCRIPT, "chk", 0, false),
                new TrackerReading.Down(),
                weighted))
        .containsExactly(
            new VrrpMachineEvent.FaultRaised(reason(FaultReason.Kind.SCRIPT_FAILED, "chk")),
            new VrrpMachineEvent.PriorityTermSet(Source.SCRIPT, "chk", 0));
  }

  @Test
  void riseAndFallCountConsecutiveResultsAndTheFirstDecides() {
    ScriptHealth health = ScriptHealth.initial(2, 3, false);
    assertThat(health.status()).isEqualTo(Status.UNKNOWN);
    health = health.withResult(true);
    assertThat(health.status()).isEqualTo(Status.UP);
    health =
        health
            .withResult(false)
            .withResult(false)
            .withResult(true)
            .withResult(false)
            .withResult(false);
    assertThat(health.status()).isEqualTo(Status.UP);
    health = health.withResult(false);
    assertThat(health.status()).isEqualTo(Status.DOWN);
    health = health.withResult(true);
    assertThat(health.status()).isEqualTo(Status.DOWN);
    assertThat(health.withResult(true).status()).isEqualTo(Status.UP);
    assertThat(ScriptHealth.initial(2, 3, false).withResult(false).status()).isEqualTo(Status.DOWN);
  }

  @Test
  void initFailCountsAsFailedUntilTheFirstSuccess() {
    ScriptHealth health = ScriptHealth.initial(5, 1, true);
    assertThat(health.status()).isEqualTo(Status.DOWN);
    assertThat(health.withResult(true).status()).isEqualTo(Status.UP);
  }

  /** As at a reload of keepalived's, a script's state is kept with its command and user only. */
  @Test
  void aChangedCommandKeepsTheStateUntilItsFirstResult() {
    ScriptHealth health = ScriptHealth.initial(3, 3, false).withResult(true).undecided();
    assertThat(health.status()).isEqualTo(Status.UP);
    assertThat(health.withResult(false).status()).isEqualTo(Status.DOWN);
  }

  @Test
  void termsAreListedInAnOrderOfTheirOwn() {
    EffectivePriority priority =
        EffectivePriority.of(100)
            .with(Source.FILE, "f", 6)
            .with(Source.SCRIPT, "b", -20)
            .with(Source.SCRIPT, "a", 5);
    assertThat(priority.describe()).isEqualTo("base 100 +5 a −20 b +6 f");
    assertThat(priority.terms())
        .isEqualTo(
            List.of(
                new EffectivePriority.Term(Source.SCRIPT, "a", 5),
                new EffectivePriority.Term(Source.SCRIPT, "b", -20),
                new EffectivePriority.Term(Source.FILE, "f", 6)));
  }
}
