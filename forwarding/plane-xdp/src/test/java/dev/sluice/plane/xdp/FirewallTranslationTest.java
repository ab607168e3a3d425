package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.KernelVersion;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.options.XdpMode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The director's own firewall changes addresses of packets that a service has to do with. */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class FirewallTranslationTest {
  private static final int SYN = 0x02;
  private static final int SYN_ACK = 0x12;
  private static final int SIP = 5060;
  private static final int CALLS = 6;

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("nft").isPresent(), "needs nftables");
  }

  /** Addresses of {@link ForwardNet}. */
  private record Net(boolean ipv6) {
    String vip() {
      return ipv6 ? "2001:db8:9::9" : "10.9.9.9";
    }

    String server(int number) {
      return (ipv6 ? "2001:db8:2::" : "10.2.0.") + number;
    }

    String client(int number) {
      return (ipv6 ? "2001:db8:c::" : "198.51.100.") + number;
    }

    /** With the place of a packet's sender or receiver. */
    InetAddress address(byte[] packet, boolean receiver) {
      int bytes = ipv6 ? 16 : 4;
      int from = (ipv6 ? 8 : 12) + (receiver ? bytes : 0);
      return Addresses.of(Arrays.copyOfRange(packet, from, from + bytes));
    }

    byte[] tcp(String from, int port, String to, int toPort, int flags) {
      return ipv6
          ? Ip6.packet(from, to, 6, 64, Ip6.tcp(from, port, to, toPort, flags, 0))
          : Ip4.packet(from, to, 6, Ip4.tcp(from, port, to, toPort, flags, 0));
    }

    byte[] call(String from, String to) {
      return ipv6
          ? Ip6.packet(from, to, 17, 64, Ip6.udp(from, SIP, to, SIP, 4))
          : Ip4.packet(from, to, 17, Ip4.udp(from, SIP, to, SIP, 4, true));
    }
  }

  /** A director whose firewall has one rule; {@code packets} come and go. */
  private static void with(
      XdpMode mode,
      ServiceTable table,
      FirewallNat translation,
      String chain,
      String rule,
      Consumer<ForwardNet> packets) {
    try (ForwardNet net = new ForwardNet()) {
      net.director.exec("nft", "add table inet n");
      net.director.exec("nft", "add chain inet n c { type nat hook " + chain + " ; }");
      net.director.exec("nft", "add rule inet n c " + rule);
      ForwardPlane plane = net.inDirector(() -> ForwardPlane.open(mode));
      try {
        var _ =
            net.inDirector(() -> {
              plane.plane().firewall(translation);
              return plane.plane().apply(table);
            });
        packets.accept(net);
      } finally {
        Void _ =
            net.inDirector(() -> {
              plane.close();
              return null;
            });
      }
    }
  }

  /**
   * The real server is a port of the director's that its firewall sends on to a container, as
   * Docker does: the container's answers get the virtual address, too.
   */
  @ParameterizedTest
  @CsvSource({"TC,false", "TC,true", "GENERIC,false", "GENERIC,true"})
  void answersOfAContainerComeFromTheVirtualAddress(XdpMode mode, boolean ipv6) {
    Net at = new Net(ipv6);
    String client = at.client(9);
    String container = at.server(11);
    Real published = new Real(new RealKey(Rig.ip(at.server(254)), 8080), 1, ForwardingMethod.NAT);
    with(
        mode,
        Rig.table(Rig.key(Protocol.TCP, at.vip(), 80), "rr", List.of(published)),
        new FirewallNat(false, true),
        "prerouting priority -100",
        "fib daddr type local tcp dport 8080 dnat %s to %s"
            .formatted(ipv6 ? "ip6" : "ip", ipv6 ? "[" + container + "]:80" : container + ":80"),
        net -> {
          Received heard = new Received();
          net.send(false, at.tcp(client, 4000, at.vip(), 80, SYN));
          net.settle(heard);
          assertThat(heard.server).as("what the container gets").hasSize(1);
          net.send(true, at.tcp(container, 80, client, 4000, SYN_ACK));
          net.settle(heard);
          assertThat(heard.client).as("what the client gets").hasSize(1);
          byte[] answer = heard.client.getFirst();
          assertThat(at.address(answer, false)).isEqualTo(Rig.ip(at.vip()));
          int ports = ipv6 ? 40 : 20;
          assertThat(answer[ports] << 8 | answer[ports + 1]).isEqualTo(80);
        });
  }

  /**
   * Real servers call others from the service's port, and get the virtual address as source: the
   * answers are for who called.
   */
  @ParameterizedTest
  @CsvSource({"TC,false", "TC,true", "GENERIC,false", "GENERIC,true"})
  void answersGoToTheServerThatCalled(XdpMode mode, boolean ipv6) {
    Assumptions.assumeTrue(KernelVersion.current().atLeast(5, 18), "needs Linux 5.18");
    Net at = new Net(ipv6);
    List<Real> reals =
        List.of(
            new Real(new RealKey(Rig.ip(at.server(11)), SIP), 1, ForwardingMethod.NAT),
            new Real(new RealKey(Rig.ip(at.server(12)), SIP), 1, ForwardingMethod.NAT));
    String family = ipv6 ? "ip6" : "ip";
    with(
        mode,
        Rig.table(Rig.key(Protocol.UDP, at.vip(), SIP), "rr", reals),
        new FirewallNat(true, false),
        "postrouting priority 100",
        "%s saddr %s oifname d0 snat %s to %s"
            .formatted(family, ipv6 ? "2001:db8:2::/64" : "10.2.0.0/24", family, at.vip()),
        net -> {
          List<InetAddress> answered = new ArrayList<>();
          for (int i = 0; i < CALLS; i++) {
            Received heard = new Received();
            net.send(true, at.call(at.server(11), at.client(50 + i)));
            net.settle(heard);
            net.send(false, at.call(at.client(50 + i), at.vip()));
            net.settle(heard);
            net.settle(heard);
            heard.server.forEach(packet -> answered.add(at.address(packet, true)));
          }
          assertThat(answered).hasSize(CALLS).containsOnly(Rig.ip(at.server(11)));

          // A client's own datagram is balanced as ever.
          Received heard = new Received();
          for (int i = 0; i < 2; i++) {
            net.send(false, at.call(at.client(80 + i), at.vip()));
            net.settle(heard);
          }
          assertThat(heard.server.stream().map(packet -> at.address(packet, true)))
              .containsExactlyInAnyOrder(Rig.ip(at.server(11)), Rig.ip(at.server(12)));
        });
  }
}
