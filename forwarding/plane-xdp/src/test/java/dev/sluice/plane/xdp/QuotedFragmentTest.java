package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A name server's long answer leaves in fragments, and a link on the way takes only smaller ones:
 * "packet too big" has to reach the server, which sends smaller fragments then.
 */
@Tag("xdp")
class QuotedFragmentTest {
  private static final String VIP = "2001:db8:9:0:0:0:0:9";
  private static final String CLIENT = "2001:db8:c:0:0:0:0:1";
  private static final String ROUTER = "2001:db8:1:0:0:0:0:1";
  private static final VirtualServer.Key DNS = Rig.key(Protocol.UDP, VIP, 53);

  private static List<Real> reals(ForwardingMethod method, String... addresses) {
    int port = method == ForwardingMethod.NAT ? 5353 : 53;
    return Arrays.stream(addresses)
        .map(a -> new Real(new RealKey(Rig.ip(a), port), 1, method))
        .toList();
  }

  /** A first fragment, as far as a router quotes it; what it carries begins behind `before`. */
  private static byte[] first(String from, int port, int client, int next, byte[] before) {
    byte[] datagram = Arrays.copyOf(Ip6.udp(from, port, CLIENT, client, 2992), 1000);
    byte[] fragment = Ip6.fragment(Ip6.UDP, 0, true, 77, datagram);
    byte[] all = Arrays.copyOf(before, before.length + fragment.length);
    System.arraycopy(fragment, 0, all, before.length, fragment.length);
    return Ip6.packet(from, CLIENT, next, 60, all);
  }

  private static byte[] tooBig(byte[] quoted) {
    byte[] error = Ip6.icmp(ROUTER, VIP, 2, 1280, quoted);
    return Ip6.frame(Ip6.packet(ROUTER, VIP, Ip6.ICMP, 64, error));
  }

  @ParameterizedTest
  @EnumSource
  void theServerIsNotifiedThatItsFragmentsAreTooBig(Hook hook) {
    byte[] none = {};
    byte[] options = {Ip6.FRAGMENT, 1, 1, 12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
    for (ForwardingMethod method : List.of(ForwardingMethod.DR, ForwardingMethod.NAT)) {
      try (Rig rig = Rig.open()) {
        rig.apply(Rig.table(DNS, "rr", reals(method, "2001:db8:2::11", "2001:db8:2::12")));
        for (int port = 1000; port < 1004; port++) {
          byte[] question = Ip6.udp(CLIENT, port, VIP, 53, 20);
          int server =
              rig.send(hook, Ip6.frame(Ip6.packet(CLIENT, VIP, Ip6.UDP, 64, question))).server();
          String sender =
              method == ForwardingMethod.NAT ? "2001:db8:2:0:0:0:0:" + hex(server) : VIP;
          int from = method == ForwardingMethod.NAT ? 5353 : 53;
          for (byte[] before : List.of(none, options)) {
            int next = before.length == 0 ? Ip6.FRAGMENT : 60; // destination options
            Outcome out = rig.send(hook, tooBig(first(VIP, 53, port, next, before)));
            assertThat(out.forwarded(hook)).as("%s", method).isTrue();
            assertThat(out.server()).isEqualTo(server);
            byte[] there = Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
            assertThat(Ip6.valid(there)).isTrue();
            // It quotes the server's own packet, checksum included.
            assertThat(Arrays.copyOfRange(there, 48, there.length))
                .isEqualTo(first(sender, from, port, next, before));
          }
        }
      }
    }
  }

  private static String hex(int number) {
    return Integer.toHexString(number);
  }

  /** They have no ports; the first one's error says the same. */
  @ParameterizedTest
  @EnumSource
  void errorsAboutLaterFragmentsAndOtherHeadersAreTheStacks(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(DNS, "rr", reals(ForwardingMethod.DR, "2001:db8:2::11")));
      byte[] question = Ip6.udp(CLIENT, 1000, VIP, 53, 20);
      var _ = rig.send(hook, Ip6.frame(Ip6.packet(CLIENT, VIP, Ip6.UDP, 64, question)));
      byte[] good = first(VIP, 53, 1000, Ip6.FRAGMENT, new byte[0]);
      assertThat(rig.send(hook, tooBig(good)).forwarded(hook)).isTrue();
      byte[] later = good.clone();
      later[43] = 8; // the offset's lowest bit
      passes(rig, hook, later);
      byte[] unknown = good.clone();
      unknown[40] = 59; // no next header
      passes(rig, hook, unknown);
      byte[] endless = Ip6.packet(VIP, CLIENT, 60, 60, new byte[400]);
      for (int at = 40; at < endless.length; at += 8) {
        endless[at] = 60;
      }
      passes(rig, hook, endless);
      for (int bytes = 0; bytes < 56; bytes++) {
        passes(rig, hook, Arrays.copyOf(good, bytes));
      }
    }
  }

  private static void passes(Rig rig, Hook hook, byte[] quoted) {
    Outcome out = rig.send(hook, tooBig(quoted));
    assertThat(out.passed(hook)).isTrue();
    assertThat(out.bytes()).isEqualTo(tooBig(quoted));
  }

  /** "Fragmentation needed", also about the first part of a datagram. */
  @ParameterizedTest
  @EnumSource
  void theSameWithIpv4(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.DNS, "rr", reals(ForwardingMethod.NAT, "10.2.0.11")));
      var _ = rig.send(hook, Frame.udp().from("198.51.100.1", 1000).at("192.0.2.10", 53));
      byte[] datagram = Ip4.udp("192.0.2.10", 53, "198.51.100.1", 1000, 2992, true);
      byte[] quoted =
          Ip4.packet(
              "192.0.2.10",
              "198.51.100.1",
              Ip4.UDP,
              0x4000 | Ip4.MORE,
              0,
              Arrays.copyOf(datagram, 500));
      byte[] error =
          Ip4.packet("203.0.113.1", "192.0.2.10", Ip4.ICMP, Ip4.icmp(3, 4, 1300, quoted));
      Outcome out = rig.send(hook, Ip4.frame(error));
      assertThat(out.forwarded(hook)).isTrue();
      assertThat(Ip4.address(out.bytes(), 42 + 12)).isEqualTo("10.2.0.11");
      assertThat(Ip4.u16(out.bytes(), 62)).isEqualTo(5353);
    }
  }
}
