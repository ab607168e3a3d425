package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The subagent takes processor time only during a walk, and only where that is free. */
class WalkPaceTest {
  private static final long MILLI = 1_000_000;

  private final WalkPace pace = new WalkPace(0);

  @Test
  void itIsAwakeOnlyJustAfterAnAnswer() {
    assertThat(pace.staysAwake(0)).isFalse();
    pace.answered(MILLI);
    pace.gaveWay(MILLI, MILLI + 50_000);
    assertThat(pace.staysAwake(MILLI + 50_000)).isTrue();
    assertThat(pace.staysAwake(2 * MILLI)).isFalse();
  }

  @Test
  void itSleepsForAWhileWhenOthersNeedTheProcessor() {
    pace.gaveWay(0, 3 * MILLI);
    pace.answered(4 * MILLI);
    assertThat(pace.staysAwake(4 * MILLI)).isFalse();
    pace.answered(1000 * MILLI);
    assertThat(pace.staysAwake(1000 * MILLI)).isTrue();
  }
}
