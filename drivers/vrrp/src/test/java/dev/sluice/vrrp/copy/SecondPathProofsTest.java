package dev.sluice.vrrp.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** V-97a. */
class SecondPathProofsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final InetAddress PEER = InetAddress.ofLiteral("198.51.100.12");
  private static final MacAddress MAC = MacAddress.parse("02:00:00:00:00:02");

  private final List<Set<String>> stored = new ArrayList<>();
  private final SecondPathProofs proofs = new SecondPathProofs(stored::add);

  @Test
  void arpProvesNothingForIpv6OrForAnotherNetwork() {
    proofs.onArp("eth0", PEER, MAC, 0);
    assertThat(proofs.isProven("eth0", PEER, true)).isTrue();
    assertThat(proofs.isProven("eth0", PEER, false)).isFalse();
    assertThat(proofs.isProven("eth2", PEER, true)).isFalse();
  }

  @Test
  void arpCountsOnlyFromTheCardsOfAPeerThatSendsNoCopies() {
    proofs.onArp("eth0", PEER, MAC, 0);
    var next = new SecondPathProofs(stored::add);
    next.restore(stored.getLast(), 0);
    assertThat(next.trustsArp("eth0", PEER, MAC)).isTrue();
    assertThat(next.trustsArp("eth0", PEER, new MacAddress(3))).isFalse();
    next.onReply("eth0", PEER, 0);
    assertThat(next.trustsArp("eth0", PEER, MAC)).as("a switch's cache").isFalse();
    next.onArp("eth0", PEER, MAC, 6 * SECOND);
    next.onPeerRunning("eth0", PEER, 6 * SECOND);
    assertThat(next.trustsArp("eth0", PEER, MAC)).as("after a downgrade").isTrue();
  }

  @Test
  void aFloodOfArpAnswersIsNotStored() {
    for (int mac = 1; mac < 100; mac++) {
      proofs.onArp("eth0", PEER, new MacAddress(mac), 0);
    }
    assertThat(stored).hasSize(8);
  }

  @Test
  void aProofSurvivesThePeersDeathButNotItsSilenceWhileItRuns() {
    proofs.onReply("eth0", PEER, 0);
    proofs.onPeerRunning("eth0", PEER, 4 * SECOND);
    assertThat(proofs.isProven("eth0", PEER, false)).isTrue();
    assertThat(proofs.hasLapsed("eth0", PEER)).isFalse();
    proofs.onPeerRunning("eth0", PEER, 6 * SECOND);
    assertThat(proofs.hasLapsed("eth0", PEER)).isTrue();
    assertThat(proofs.isProven("eth0", PEER, true)).isFalse();
    assertThat(stored.getLast()).isEmpty();
  }

  @Test
  void aProofIsStoredOnceAndSurvivesARestart() {
    proofs.onReply("eth0", PEER, 0);
    proofs.onReply("eth0", PEER, SECOND);
    assertThat(stored).containsExactly(Set.of("eth0 198.51.100.12 REPLY"));
    var next = new SecondPathProofs(stored::add);
    next.restore(stored.getLast(), 0);
    assertThat(next.isProven("eth0", PEER, false)).isTrue();
  }
}
