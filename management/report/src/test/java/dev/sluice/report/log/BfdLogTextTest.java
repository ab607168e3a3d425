package dev.sluice.report.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The log's sentences about BFD. */
class BfdLogTextTest {
  private static final InetAddress PEER = Inet4Address.ofLiteral("192.0.2.2");
  private static final BfdEvent.Party PARTY = new BfdEvent.Party("peer", PEER, false);

  @Test
  void silenceIsLoggedWithItsDuration() {
    assertThat(BfdLogText.sentence(new BfdEvent.TimedOut(PARTY, Duration.ofMillis(151), 0)))
        .isEqualTo("BFD session peer is down: no packet from 192.0.2.2 for 151 ms");
  }

  @Test
  void aOneWayFailureIsDistinguished() {
    assertThat(BfdLogText.sentence(new BfdEvent.PeerSaidDown(PARTY, BfdDiagnostic.TIMED_OUT)))
        .isEqualTo("BFD session peer is down: 192.0.2.2 no longer receives our packets");
  }

  @Test
  void theHolderOfThePortIsNamed() {
    assertThat(BfdLogText.sentence(new BfdEvent.PortHeld(3784, "bfdd (process 12)")))
        .startsWith("bfdd (process 12) has UDP port 3784, so no BFD session can run here");
  }

  @Test
  void aTooLowHopLimitHasARemedy() {
    assertThat(BfdLogText.sentence(new BfdEvent.PacketRejected(PARTY, BfdCounter.TTL, PEER)))
        .startsWith("BFD session peer: packets from 192.0.2.2 are dropped: TTL")
        .endsWith("'hoplimit 255' there, or allow them with max_hops here");
  }
}
