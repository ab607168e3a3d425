package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.TunnelRecords;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A router on the way to a real server complains about the tunnel's header. With IPv4 in IPv4 the
 * client hears of it ({@link ForwardGoldenTest} has the recording). IPVS leaves all other tunnels'
 * errors to the director's stack, and so does the plane.
 */
@Tag("xdp")
class TunnelErrorTest {
  private static final String CLIENT = "2001:db8:c::1";
  private static final String VIP = "2001:db8:9::9";
  private static final String ROUTER = "2001:db8:f::1";
  private static final String DIRECTOR = "2001:db8:2::fe";
  private static final int PACKET_TOO_BIG = 2;

  private static final List<Tunnel> TUNNELS =
      List.of(
          Tunnel.ipip(),
          new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.NONE),
          new Tunnel(Tunnel.Type.GRE, 0, Tunnel.Checksum.NONE));

  /** A new connection's first packet as it leaves for the only server. */
  private static byte[] wrapped(
      Rig rig, Hook hook, boolean inner6, String server, String director, Tunnel tunnel) {
    RealKey key = new RealKey(Rig.ip(server), 80);
    rig.apply(
        Rig.table(
            inner6 ? Rig.key(Rig.WEB.protocol(), VIP, 80) : Rig.WEB,
            "rr",
            List.of(SampleServers.of(key, 1, ForwardingMethod.TUN, 0, 0, tunnel))));
    new TunnelRecords(rig.plane.maps().tunnels).source(1, Rig.ip(director));
    byte[] segment = Ip6.tcp(CLIENT, 1000, VIP, 80, Frame.SYN, 400);
    byte[] sent =
        inner6
            ? Ip6.frame(Ip6.packet(CLIENT, VIP, Ip6.TCP, 64, segment))
            : Frame.tcp().payload(400).bytes();
    Outcome out = rig.send(hook, sent);
    assertThat(out.forwarded(hook)).isTrue();
    return Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
  }

  private static void isLeftToTheStack(Rig rig, Hook hook, byte[] error) {
    Outcome out = rig.send(hook, error);
    assertThat(out.passed(hook)).isTrue();
    assertThat(out.bytes()).isEqualTo(error);
    assertThat(rig.verdict(Verdict.ICMP)).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  void packetTooBigAboutATunnelOfIpv6(Hook hook) {
    for (boolean inner6 : new boolean[] {true, false}) {
      for (Tunnel tunnel : TUNNELS) {
        try (Rig rig = Rig.open()) {
          byte[] quoted = wrapped(rig, hook, inner6, "2001:db8:2::11", DIRECTOR, tunnel);
          byte[] error = Ip6.icmp(ROUTER, DIRECTOR, PACKET_TOO_BIG, 1400, quoted);
          isLeftToTheStack(rig, hook, Ip6.frame(Ip6.packet(ROUTER, DIRECTOR, Ip6.ICMP, 64, error)));
        }
      }
    }
  }

  /** The outer header never has DF, so that only other errors come. */
  @ParameterizedTest
  @EnumSource
  void timeExceededAboutIpv6InIpv4(Hook hook) {
    for (Tunnel tunnel : TUNNELS) {
      try (Rig rig = Rig.open()) {
        byte[] quoted = wrapped(rig, hook, true, "10.2.0.17", "10.2.0.254", tunnel);
        assertThat(quoted[6] & 0x40).as("DF").isZero();
        byte[] error = Ip4.icmp(11, 0, 0, quoted);
        isLeftToTheStack(
            rig, hook, Ip4.frame(Ip4.packet("203.0.113.9", "10.2.0.254", Ip4.ICMP, error)));
      }
    }
  }
}
