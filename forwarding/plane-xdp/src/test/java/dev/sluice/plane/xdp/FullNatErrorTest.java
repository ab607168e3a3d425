package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** ICMP errors and fragments on their way to a server that sees a local address. */
@Tag("xdp")
class FullNatErrorTest {
  private static final String CLIENT = "198.51.100.1";
  private static final String VIP = "192.0.2.10";
  private static final String ROUTER = "203.0.113.9";
  private static final String LOCAL = "10.2.0.254";
  private static final String SERVER = "10.2.0.11";

  private static Rig open(VirtualServer.Key service) {
    Rig rig = Rig.open(Rig.options().withFullNat(true));
    rig.apply(Rig.table(service, "rr", List.of(FullNatTest.real(11, LOCAL))));
    return rig;
  }

  @ParameterizedTest
  @EnumSource
  void theErrorQuotesTheServersOwnPacket(Hook hook) {
    try (Rig rig = open(Rig.WEB)) {
      for (int client = 1000; client < 1050; client++) {
        Outcome syn = rig.send(hook, Frame.tcp().from(CLIENT, client));
        int local = Ip4.u16(syn.bytes(), 34);
        byte[] answer =
            Ip4.packet(VIP, CLIENT, Ip4.TCP, Ip4.tcp(VIP, 80, CLIENT, client, Frame.ACK, 100));
        for (String sender : List.of(ROUTER, CLIENT)) {
          byte[] error = Ip4.packet(sender, VIP, Ip4.ICMP, Ip4.icmp(3, 4, 1300, answer));
          Outcome out = rig.send(hook, Ip4.frame(error));
          assertThat(out.forwarded(hook)).isTrue();
          byte[] f = out.bytes();
          assertThat(Ip4.address(f, 26)).isEqualTo(sender.equals(CLIENT) ? LOCAL : ROUTER);
          assertThat(Ip4.address(f, 30)).isEqualTo(SERVER);
          assertThat(Ip4.address(f, 54)).isEqualTo(SERVER);
          assertThat(Ip4.address(f, 58)).isEqualTo(LOCAL);
          assertThat(Ip4.u16(f, 62)).isEqualTo(8080);
          assertThat(Ip4.u16(f, 64)).isEqualTo(local);
          assertThat(Ip4.sum(f, 14, 20, 0)).as("IP").isEqualTo(0xffff);
          assertThat(Ip4.sum(f, 34, f.length - 34, 0)).as("ICMP").isEqualTo(0xffff);
          assertThat(Ip4.sum(f, 42, 20, 0)).as("quoted IP").isEqualTo(0xffff);
          int pseudo = Ip4.pseudo(SERVER, LOCAL, Ip4.TCP, f.length - 62);
          assertThat(Ip4.sum(f, 62, f.length - 62, pseudo)).as("quoted TCP").isEqualTo(0xffff);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void allFragmentsComeFromTheSameAddress(Hook hook) {
    try (Rig rig = open(Rig.DNS)) {
      byte[] sent = Ip4.udp(CLIENT, 5000, VIP, 53, 1200, true);
      byte[] arrived = new byte[sent.length];
      for (int at = 0; at < sent.length; at += 480) {
        int end = Math.min(sent.length, at + 480);
        int place = (end < sent.length ? Ip4.MORE : 0) | at / 8;
        byte[] part = Arrays.copyOfRange(sent, at, end);
        Outcome out = rig.send(hook, Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, place, 0, part)));
        assertThat(out.forwarded(hook)).as("%s", rig.plane.status().verdicts()).isTrue();
        assertThat(Ip4.address(out.bytes(), 26)).isEqualTo(LOCAL);
        assertThat(Ip4.address(out.bytes(), 30)).isEqualTo(SERVER);
        assertThat(Ip4.sum(out.bytes(), 14, 20, 0)).isEqualTo(0xffff);
        System.arraycopy(out.bytes(), 34, arrived, at, end - at);
      }
      int pseudo = Ip4.pseudo(SERVER, LOCAL, Ip4.UDP, arrived.length);
      assertThat(Ip4.sum(arrived, 0, arrived.length, pseudo)).isEqualTo(0xffff);
      assertThat(Arrays.copyOfRange(arrived, 8, arrived.length))
          .isEqualTo(Arrays.copyOfRange(sent, 8, sent.length));
    }
  }

  @ParameterizedTest
  @EnumSource
  void allFragmentsOfIpv6ComeFromTheSameAddress(Hook hook) {
    String client = "2001:db8::9";
    String vip = "2001:db8::10";
    String server = "fd00::11";
    String local = "fd00::254";
    try (Rig rig = Rig.open(Rig.options().withFullNat(true))) {
      Real real = FullNatTest.real(Rig.ip(server), 5353, local);
      rig.apply(Rig.table(Rig.key(Protocol.UDP, vip, 53), "rr", List.of(real)));
      byte[] sent = Ip6.udp(client, 5000, vip, 53, 1200);
      byte[] arrived = new byte[sent.length];
      for (int at = 0; at < sent.length; at += 480) {
        int end = Math.min(sent.length, at + 480);
        byte[] part = Arrays.copyOfRange(sent, at, end);
        byte[] fragment = Ip6.fragment(Ip6.UDP, at, end < sent.length, 77, part);
        Outcome out =
            rig.send(hook, Ip6.frame(Ip6.packet(client, vip, Ip6.FRAGMENT, 64, fragment)));
        assertThat(out.forwarded(hook)).as("%s", rig.plane.status().verdicts()).isTrue();
        byte[] f = out.bytes();
        assertThat(Arrays.copyOfRange(f, 22, 38)).isEqualTo(Frame.address(local));
        assertThat(Arrays.copyOfRange(f, 38, 54)).isEqualTo(Frame.address(server));
        System.arraycopy(f, 62, arrived, at, end - at);
      }
      assertThat(Ip6.valid(Ip6.packet(local, server, Ip6.UDP, 64, arrived))).isTrue();
    }
  }
}
