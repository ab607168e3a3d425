package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MasterHandoverTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  private final MasterHandover handover = new MasterHandover(0);

  @Test
  void theAddressesGoWhenTheSuccessorHasAnnouncedThem() {
    handover.leaves("web", true, SECOND, 0);
    handover.leaves("mail", true, SECOND, 0);
    handover.heard("web", 0, 10 * MILLI); // another that leaves is no successor
    assertThat(handover.due(50 * MILLI)).isEmpty();
    handover.heard("web", 1, 50 * MILLI);
    handover.heard("web", 1, 55 * MILLI); // does not put it off
    assertThat(handover.deadlineNanos()).isEqualTo(60 * MILLI);
    assertThat(handover.due(59 * MILLI)).isEmpty();
    assertThat(handover.due(60 * MILLI)).containsExactly("web");
    assertThat(handover.due(60 * MILLI)).isEmpty();
    assertThat(handover.deadlineNanos()).isEqualTo(100 * MILLI);
    assertThat(handover.due(100 * MILLI)).containsExactly("mail");
    assertThat(handover.deadlineNanos()).isEqualTo(VrrpTimers.NONE);
  }

  @Test
  void priorityZeroIsRepeatedOnceWhenEverySkewHasPassed() {
    var patient = new MasterHandover(3 * SECOND);
    patient.leaves("fast", false, SECOND / 10, 0);
    patient.leaves("slow", false, 2 * SECOND, 0);
    patient.leaves("taken", false, SECOND, 0);
    patient.heard("taken", 100, SECOND);

    assertThat(patient.unanswered(SECOND)).isEmpty();
    assertThat(patient.unanswered(2 * SECOND)).containsExactly("fast");
    assertThat(patient.unanswered(3 * SECOND - 1)).containsExactly("slow");
  }

  @Test
  void withoutFastReleaseTheyGoAtOnce() {
    handover.leaves("web", false, SECOND, MILLI);
    assertThat(handover.due(MILLI)).containsExactly("web");
  }
}
