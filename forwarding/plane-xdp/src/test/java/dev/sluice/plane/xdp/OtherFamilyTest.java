package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests to servers of the other family (RFC 7915). */
@Tag("xdp")
class OtherFamilyTest {
  private static final String CLIENT = "198.51.100.1";
  private static final String CLIENT6 = "2001:db8::9";
  private static final String VIP = "192.0.2.10";
  private static final String VIP6 = "2001:db8::10";

  private static Rig open(String vip, String server, String local) {
    Rig rig = Rig.open(Rig.options().withFullNat(true));
    rig.apply(
        Rig.table(
            Rig.key(Protocol.TCP, vip, 80),
            "rr",
            List.of(FullNatTest.real(Rig.ip(server), 8080, local))));
    return rig;
  }

  @ParameterizedTest
  @EnumSource
  void anIpv4ClientOfAnIpv6Server(Hook hook) {
    try (Rig rig = open(VIP, "fd00::11", "fd00::254")) {
      for (int data : new int[] {0, 1, 999}) {
        byte[] segment = Ip4.tcp(CLIENT, 1000, VIP, 80, data == 0 ? Frame.SYN : Frame.ACK, data);
        byte[] sent = Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.TCP, segment));
        Outcome out = rig.send(hook, sent);
        assertThat(out.forwarded(hook)).as("%s", rig.plane.status().verdicts()).isTrue();
        assertThat(out.server()).isEqualTo(0x11);
        byte[] packet = Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
        assertThat(packet).hasSize(40 + segment.length);
        assertThat(Ip4.u16(out.bytes(), 12)).isEqualTo(0x86dd);
        assertThat(packet[7]).as("hop limit").isEqualTo((byte) (sent[22] - 1));
        assertThat(Arrays.copyOfRange(packet, 8, 24)).isEqualTo(Frame.address("fd00::254"));
        assertThat(Arrays.copyOfRange(packet, 24, 40)).isEqualTo(Frame.address("fd00::11"));
        assertThat(Ip4.u16(packet, 42)).isEqualTo(8080);
        assertThat(Ip6.valid(packet)).isTrue();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void anIpv6ClientOfAnIpv4Server(Hook hook) {
    try (Rig rig = open(VIP6, "10.2.0.11", "10.2.0.254")) {
      for (int data : new int[] {0, 1, 999, 1400}) {
        int flags = data == 0 ? Frame.SYN : Frame.ACK;
        byte[] segment = Ip6.tcp(CLIENT6, 1000, VIP6, 80, flags, data);
        Outcome out = rig.send(hook, Ip6.frame(Ip6.packet(CLIENT6, VIP6, Ip6.TCP, 64, segment)));
        assertThat(out.forwarded(hook)).as("%s", rig.plane.status().verdicts()).isTrue();
        byte[] f = out.bytes();
        assertThat(f).hasSize(34 + segment.length);
        assertThat(Ip4.u16(f, 12)).isEqualTo(0x0800);
        assertThat(Ip4.u16(f, 16)).isEqualTo(f.length - 14);
        assertThat(Ip4.u16(f, 20)).as("DF").isEqualTo(f.length - 14 > 1260 ? 0x4000 : 0);
        assertThat(f[22]).as("time to live").isEqualTo((byte) 63);
        assertThat(Ip4.address(f, 26)).isEqualTo("10.2.0.254");
        assertThat(Ip4.address(f, 30)).isEqualTo("10.2.0.11");
        assertThat(Ip4.u16(f, 36)).isEqualTo(8080);
        assertThat(Ip4.sum(f, 14, 20, 0)).isEqualTo(0xffff);
        int pseudo = Ip4.pseudo("10.2.0.254", "10.2.0.11", Ip4.TCP, segment.length);
        assertThat(Ip4.sum(f, 34, segment.length, pseudo)).isEqualTo(0xffff);
      }
    }
  }
}
