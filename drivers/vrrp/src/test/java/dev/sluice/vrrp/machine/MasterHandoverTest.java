package dev.sluice.vrrp.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MasterHandoverTest {
  private static final long MILLI = 1_000_000L;

  private final MasterHandover handover = new MasterHandover();

  @Test
  void theAddressesGoWhenTheSuccessorHasAnnouncedThem() {
    handover.leaves("web", true, 0);
    handover.leaves("mail", true, 0);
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
  void withoutFastReleaseTheyGoAtOnce() {
    handover.leaves("web", false, MILLI);
    assertThat(handover.due(MILLI)).containsExactly("web");
  }
}
