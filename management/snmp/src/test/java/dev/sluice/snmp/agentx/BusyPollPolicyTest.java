package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The subagent takes processor time only during a walk, and only where that is free. */
class BusyPollPolicyTest {
  private static final long MILLI = 1_000_000;

  private final BusyPollPolicy pace = new BusyPollPolicy(0);

  @Test
  void itIsAwakeOnlyJustAfterAnAnswer() {
    assertThat(pace.shouldBusyPoll(0)).isFalse();
    pace.onResponseSent(MILLI);
    pace.onYielded(MILLI, MILLI + 50_000);
    assertThat(pace.shouldBusyPoll(MILLI + 50_000)).isTrue();
    assertThat(pace.shouldBusyPoll(2 * MILLI)).isFalse();
  }

  @Test
  void itSleepsForAWhileWhenOthersNeedTheProcessor() {
    pace.onYielded(0, 3 * MILLI);
    pace.onResponseSent(4 * MILLI);
    assertThat(pace.shouldBusyPoll(4 * MILLI)).isFalse();
    pace.onResponseSent(1000 * MILLI);
    assertThat(pace.shouldBusyPoll(1000 * MILLI)).isTrue();
  }
}
