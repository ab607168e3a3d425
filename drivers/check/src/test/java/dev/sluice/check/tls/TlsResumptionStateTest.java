package dev.sluice.check.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** When a handshake is made in full; CheckEngineTlsTest sees it done. */
class TlsResumptionStateTest {
  @Test
  void afterAMinuteAndAfterAFailure() {
    var session = new TlsResumptionState();
    long start = Long.MAX_VALUE - 5; // the clock may overflow
    int first = session.cacheKey(start);
    assertThat(first).isPositive();
    assertThat(session.cacheKey(start + TlsResumptionState.FULL_HANDSHAKE_INTERVAL_NANOS - 1))
        .isEqualTo(first);
    int second = session.cacheKey(start + TlsResumptionState.FULL_HANDSHAKE_INTERVAL_NANOS);
    assertThat(second).isPositive().isNotEqualTo(first);
    session.forceFullHandshake();
    int third = session.cacheKey(start + TlsResumptionState.FULL_HANDSHAKE_INTERVAL_NANOS);
    assertThat(third).isPositive().isNotIn(first, second);
    assertThat(new TlsResumptionState().cacheKey(start)).isNotEqualTo(third);
  }
}
