package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GracefulStopTimersTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final GracefulStopTimers handover = new GracefulStopTimers(0);

  @Test
  void addressesAreRemovedAfterTheSuccessorsGarp() {
    handover.onResigned("web", true, SECOND, 0);
    handover.onResigned("mail", true, SECOND, 0);
    handover.onAdvert("web", 0, 10 * MILLI); // another that leaves is no successor
    assertThat(handover.pollReleases(50 * MILLI)).isEmpty();
    handover.onAdvert("web", 1, 50 * MILLI);
    handover.onAdvert("web", 1, 55 * MILLI); // does not put it off
    assertThat(handover.deadlineNanos()).isEqualTo(60 * MILLI);
    assertThat(handover.pollReleases(59 * MILLI)).isEmpty();
    assertThat(handover.pollReleases(60 * MILLI)).containsExactly("web");
    assertThat(handover.pollReleases(60 * MILLI)).isEmpty();
    assertThat(handover.deadlineNanos()).isEqualTo(100 * MILLI);
    assertThat(handover.pollReleases(100 * MILLI)).containsExactly("mail");
    assertThat(handover.deadlineNanos()).isEqualTo(VrrpTimers.NONE);
  }

  @Test
  void priorityZeroIsRepeatedOnceWhenEverySkewHasPassed() {
    var patient = new GracefulStopTimers(3 * SECOND);
    patient.onResigned("fast", false, SECOND / 10, 0);
    patient.onResigned("slow", false, 2 * SECOND, 0);
    patient.onResigned("taken", false, SECOND, 0);
    patient.onAdvert("taken", 100, SECOND);

    assertThat(patient.pollRepeats(SECOND)).isEmpty();
    assertThat(patient.pollRepeats(2 * SECOND)).containsExactly("fast");
    assertThat(patient.pollRepeats(3 * SECOND - 1)).containsExactly("slow");
  }

  @Test
  void withoutFastReleaseTheyGoAtOnce() {
    handover.onResigned("web", false, SECOND, MILLI);
    assertThat(handover.pollReleases(MILLI)).containsExactly("web");
  }
}
