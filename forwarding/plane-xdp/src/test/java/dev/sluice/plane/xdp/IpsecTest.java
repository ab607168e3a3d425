package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.ForwardNet.Received;
import dev.sluice.plane.xdp.options.XdpMode;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Packets that an IPsec policy of the director's is for. There are no keys here: what has to be
 * encrypted goes nowhere, and with {@code level use} the kernel lets it pass as it is.
 */
@Tag("netns")
@Tag("xdp")
@Lane.OnDevices
class IpsecTest {
  private static final int SYN = 0x02;
  private static final int SYN_ACK = 0x12;
  private static final int ACK = 0x10;

  @BeforeEach
  void needs() {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ip").isPresent(), "needs iproute2");
  }

  /** Everybody of one family. */
  private record Ends(String vip, String client, String server, String director, boolean ipv6) {
    static Ends of(boolean ipv6) {
      return ipv6
          ? new Ends("2001:db8:9::9", "2001:db8:c::9", "2001:db8:2::11", "2001:db8:1::254", true)
          : new Ends("10.9.9.9", "198.51.100.9", "10.2.0.11", "10.1.0.254", false);
    }

    byte[] tcp(String from, int port, String to, int toPort, int flags) {
      return ipv6
          ? Ip6.packet(from, to, 6, 64, Ip6.tcp(from, port, to, toPort, flags, 0))
          : Ip4.packet(from, to, 6, Ip4.tcp(from, port, to, toPort, flags, 0));
    }

    Predicate<byte[]> between(String from, String to) {
      byte[] source = Rig.ip(from).getAddress();
      byte[] destination = Rig.ip(to).getAddress();
      int at = ipv6 ? 8 : 12;
      return packet -> has(packet, at, source) && has(packet, at + source.length, destination);
    }

    private static boolean has(byte[] packet, int at, byte[] address) {
      return java.util.Arrays.equals(packet, at, at + address.length, address, 0, address.length);
    }

    VirtualServer.Key service() {
      return Rig.key(Protocol.TCP, vip, 80);
    }

    Real real(ForwardingMethod method) {
      int port = method == ForwardingMethod.NAT ? 8080 : 80;
      return new Real(new RealKey(Rig.ip(server), port), 1, method);
    }
  }

  /** A director with the plane on its devices, and one service. */
  private static final class Site implements AutoCloseable {
    final Ends ends;
    final ForwardNet net = new ForwardNet();
    final ForwardPlane plane;

    Site(XdpMode mode, Ends ends, ForwardingMethod method) {
      this.ends = ends;
      plane = net.inDirector(() -> ForwardPlane.open(mode));
      var _ =
          net.inDirector(() ->
              plane.plane().apply(Rig.table(ends.service(), "rr", List.of(ends.real(method)))));
    }

    /** For packets to this address; level: required, or use. */
    void policy(String to, String level) {
      String family = ends.ipv6 ? "::/0" : "0.0.0.0/0";
      net.director.exec(
          "ip",
          "xfrm",
          "policy",
          "update",
          "src",
          family,
          "dst",
          to,
          "dir",
          "out",
          "tmpl",
          "src",
          ends.director,
          "dst",
          to,
          "proto",
          "esp",
          "reqid",
          "1",
          "mode",
          "transport",
          "level",
          level);
      news();
    }

    void noPolicies() {
      net.director.exec("ip", "xfrm", "policy", "flush");
      news();
    }

    private void news() {
      boolean _ = net.inDirector(() -> plane.plane().onNetworkChange());
    }

    /** How many packets with these ends arrive of one that is sent. */
    long passed(boolean byServer, byte[] packet, String from, String to) {
      Received heard = new Received();
      net.send(byServer, packet);
      net.settle(heard);
      net.settle(heard);
      return (byServer ? heard.client : heard.server)
          .stream().filter(ends.between(from, to)).count();
    }

    long request(int flags) {
      byte[] packet = ends.tcp(ends.client, 4000, ends.vip, 80, flags);
      return passed(false, packet, ends.client, ends.server);
    }

    long answer(int flags) {
      byte[] packet = ends.tcp(ends.server, 8080, ends.client, 4000, flags);
      return passed(true, packet, ends.vip, ends.client);
    }

    long refused() {
      return net.inDirector(() -> plane.plane().status().verdicts().getOrDefault("ipsec", 0L));
    }

    @Override
    public void close() {
      try {
        Void _ =
            net.inDirector(() -> {
              plane.close();
              return null;
            });
      } finally {
        net.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"TC,false", "TC,true", "GENERIC,false", "GENERIC,true"})
  void answersLeaveAsTheKernelSays(XdpMode mode, boolean ipv6) {
    try (Site scene = new Site(mode, Ends.of(ipv6), ForwardingMethod.NAT)) {
      assertThat(scene.request(SYN)).isOne();
      assertThat(scene.answer(SYN_ACK)).as("without a policy").isOne();
      assertThat(scene.request(ACK)).isOne();

      scene.policy(scene.ends.client, "required");
      assertThat(scene.answer(ACK)).as("without a key").isZero();

      scene.policy(scene.ends.client, "use");
      assertThat(scene.answer(ACK)).as("where the kernel lets it pass").isOne();

      scene.noPolicies();
      assertThat(scene.answer(ACK)).as("without a policy again").isOne();
    }
  }

  @ParameterizedTest
  @CsvSource({"TC,false", "TC,true", "GENERIC,false", "GENERIC,true"})
  void requestsReachServersAsTheKernelSays(XdpMode mode, boolean ipv6) {
    try (Site scene = new Site(mode, Ends.of(ipv6), ForwardingMethod.NAT)) {
      scene.policy(scene.ends.server, "required");
      assertThat(scene.request(SYN)).as("without a key").isZero();

      scene.policy(scene.ends.server, "use");
      assertThat(scene.request(SYN)).as("where the kernel lets it pass").isOne();
      assertThat(scene.answer(SYN_ACK)).isOne();
      assertThat(scene.request(ACK)).isOne();
    }
  }

  @ParameterizedTest
  @CsvSource({"DR,false", "DR,true", "TUN,false", "TUN,true"})
  void withoutNatSuchPacketsAreRefusedAndTheReasonIsSaid(ForwardingMethod method, boolean ipv6) {
    try (Site scene = new Site(XdpMode.TC, Ends.of(ipv6), method)) {
      Received before = new Received();
      byte[] syn = scene.ends.tcp(scene.ends.client, 4000, scene.ends.vip, 80, SYN);
      scene.net.send(false, syn);
      scene.net.settle(before);
      assertThat(before.server).as("without a policy").hasSize(1);

      scene.policy(scene.ends.server, "required");
      Received after = new Received();
      scene.net.send(false, syn);
      scene.net.settle(after);
      assertThat(after.server).isEmpty();
      assertThat(scene.refused()).isOne();
      var unusable =
          scene.net.inDirector(() ->
              scene
                  .plane
                  .plane()
                  .unusableServers(scene.ends.service(), List.of(scene.ends.real(method))));
      assertThat(unusable.values()).singleElement().asString().contains("IPsec", "use NAT");
    }
  }

  /** An error about the client's packet quotes it. */
  @ParameterizedTest
  @CsvSource({"TC,false", "TC,true", "GENERIC,false", "GENERIC,true"})
  void errorsOfThePlaneAreNotSentInClear(XdpMode mode, boolean ipv6) {
    try (Site scene = new Site(mode, Ends.of(ipv6), ForwardingMethod.NAT)) {
      byte[] last = scene.ends.tcp(scene.ends.client, 4000, scene.ends.vip, 80, SYN);
      last[ipv6 ? 7 : 8] = 1; // hops left; nobody looks at the header's checksum before that
      if (!ipv6) {
        last[10] = 0;
        last[11] = 0;
        int sum = Ip4.sum(last, 0, 20, 0);
        last[10] = (byte) (sum >> 8);
        last[11] = (byte) sum;
      }
      Received before = new Received();
      scene.net.send(false, last);
      scene.net.settle(before);
      assertThat(before.client).as("time exceeded").hasSize(1);

      scene.policy(scene.ends.client, "required");
      Received after = new Received();
      scene.net.send(false, last);
      scene.net.settle(after);
      assertThat(after.client).isEmpty();
    }
  }
}
