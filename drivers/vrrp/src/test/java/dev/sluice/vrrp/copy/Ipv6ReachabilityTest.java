package dev.sluice.vrrp.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

/** V-96: what counts as evidence that IPv6 has worked and has failed. */
class Ipv6ReachabilityTest {
  private static final long INTERVAL = 250_000_000L;

  private final Ipv6Reachability peer = new Ipv6Reachability(InetAddress.ofLiteral("fe80::1"));
  private long now;

  /** Delivers copies for some seconds, and returns the number of probes. */
  private int copies(int seconds, boolean alone, boolean answered) {
    int probes = 0;
    for (int i = 0; i < 4 * seconds; i++) {
      now += INTERVAL;
      if (peer.onCopy(alone, INTERVAL, now)) {
        probes++;
        if (answered) {
          peer.onAnswer();
        }
      }
    }
    return probes;
  }

  @Test
  void aHealthyPeerIsProbedOnceAndFailsAfterThreeSecondsWithoutAnAnswer() {
    assertThat(copies(60, false, true)).isOne();
    copies(3, true, false);
    assertThat(peer.hasFailed()).isFalse();
    copies(1, true, false);
    assertThat(peer.hasFailed()).isTrue();

    assertThat(peer.pollRecoveryProbe(now + 4 * INTERVAL)).isTrue();
    peer.onAnswer();
    assertThat(peer.hasFailed()).isFalse();
  }

  @Test
  void aFilterForVrrpIsNoFailure() {
    copies(5, false, true);
    copies(60, true, true);
    assertThat(peer.hasFailed()).isFalse();
  }

  @Test
  void probesThatWereNeverAnsweredProveNothing() {
    copies(5, false, false);
    copies(60, true, false);
    assertThat(peer.hasFailed()).isFalse();
  }

  @Test
  void probesFromBeforeAPauseInTheCopiesDoNotCount() {
    copies(5, true, true);
    copies(2, true, false);
    now += 100 * INTERVAL;
    copies(2, true, false);
    assertThat(peer.hasFailed()).isFalse();
  }
}
