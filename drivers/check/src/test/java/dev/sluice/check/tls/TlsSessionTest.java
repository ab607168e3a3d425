package dev.sluice.check.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** When a handshake is made in full; CheckEngineTlsTest sees it done. */
class TlsSessionTest {
  @Test
  void afterAMinuteAndAfterAFailure() {
    var session = new TlsSession();
    long start = Long.MAX_VALUE - 5; // the clock may overflow
    int first = session.number(start);
    assertThat(first).isPositive();
    assertThat(session.number(start + TlsSession.FULL_AGAIN_NANOS - 1)).isEqualTo(first);
    int second = session.number(start + TlsSession.FULL_AGAIN_NANOS);
    assertThat(second).isPositive().isNotEqualTo(first);
    session.forget();
    int third = session.number(start + TlsSession.FULL_AGAIN_NANOS);
    assertThat(third).isPositive().isNotIn(first, second);
    assertThat(new TlsSession().number(start)).isNotEqualTo(third);
  }
}
