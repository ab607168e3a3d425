package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * XDP writes its bytes itself, tc has the kernel's helpers do it, and a known connection's packet
 * takes a shorter way than its first ones: the same must come out. What tc makes is compared with
 * the kernel's IPVS in {@link ForwardGoldenTest}.
 */
@Tag("xdp")
class HooksAgreeTest {
  private static final String CLIENT = "198.51.100.7";
  private static final String CLIENT6 = "2001:db8:c::7";

  private static final List<Tunnel> TUNNELS =
      List.of(
          Tunnel.ipip(),
          new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.NONE),
          new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.CSUM),
          new Tunnel(Tunnel.Type.GRE, 0, Tunnel.Checksum.NONE),
          new Tunnel(Tunnel.Type.GRE, 0, Tunnel.Checksum.CSUM));

  /** A service of each protocol, of one server. */
  private record Kind(String vip, String server, ForwardingMethod method, Tunnel tunnel) {
    boolean ipv6() {
      return vip.contains(":");
    }

    ServiceTable.Service service(Protocol protocol) {
      int port = method == ForwardingMethod.NAT ? 8080 : 80;
      RealKey key = new RealKey(Rig.ip(server), port);
      return SampleServices.of(
          Rig.key(protocol, vip, 80),
          "rr",
          List.of(SampleServers.of(key, 1, method, 0, 0, tunnel)));
    }

    byte[] tcp(int port, int flags, int data) {
      return ipv6()
          ? Ip6.frame(
              Ip6.packet(CLIENT6, vip, Ip6.TCP, 64, Ip6.tcp(CLIENT6, port, vip, 80, flags, data)))
          : Ip4.frame(
              Ip4.packet(CLIENT, vip, Ip4.TCP, Ip4.tcp(CLIENT, port, vip, 80, flags, data)));
    }

    byte[] udp(int port, int data, boolean checked) {
      return ipv6()
          ? Ip6.frame(Ip6.packet(CLIENT6, vip, Ip6.UDP, 64, Ip6.udp(CLIENT6, port, vip, 80, data)))
          : Ip4.frame(
              Ip4.packet(CLIENT, vip, Ip4.UDP, Ip4.udp(CLIENT, port, vip, 80, data, checked)));
    }
  }

  private static List<Kind> kinds() {
    List<Kind> kinds = new ArrayList<>();
    kinds.add(new Kind("192.0.2.10", "10.2.0.11", ForwardingMethod.DR, Tunnel.ipip()));
    kinds.add(new Kind("192.0.2.11", "10.2.0.12", ForwardingMethod.NAT, Tunnel.ipip()));
    kinds.add(new Kind("2001:db8:9::9", "2001:db8:2::13", ForwardingMethod.DR, Tunnel.ipip()));
    kinds.add(new Kind("2001:db8:9::a", "2001:db8:2::14", ForwardingMethod.NAT, Tunnel.ipip()));
    for (int i = 0; i < TUNNELS.size(); i++) {
      String server = "10.2.0." + (20 + i);
      kinds.add(new Kind("192.0.2." + (20 + i), server, ForwardingMethod.TUN, TUNNELS.get(i)));
      server = "2001:db8:2::" + (20 + i);
      kinds.add(new Kind("192.0.2." + (30 + i), server, ForwardingMethod.TUN, TUNNELS.get(i)));
      String vip = "2001:db8:9::" + (20 + i);
      kinds.add(new Kind(vip, server, ForwardingMethod.TUN, TUNNELS.get(i)));
    }
    return kinds;
  }

  @Test
  void bothHooksAndBothWaysMakeTheSamePacket() {
    try (Rig rig = Rig.open()) {
      List<Kind> kinds = kinds();
      List<ServiceTable.Service> services = new ArrayList<>();
      for (Kind kind : kinds) {
        services.add(kind.service(Protocol.TCP));
        services.add(kind.service(Protocol.UDP));
      }
      rig.apply(new ServiceTable(services));
      for (Kind kind : kinds) {
        var _ = agree(rig, kind, kind.tcp(1000, Frame.SYN, 0));
        var _ = agree(rig, kind, kind.tcp(1000, Frame.ACK, 0));
        byte[] firstData = agree(rig, kind, kind.tcp(1000, Frame.ACK | Frame.PSH, 99));
        byte[] firstDatagram = agree(rig, kind, kind.udp(1000, 99, true));
        byte[] firstUnsummed = agree(rig, kind, kind.udp(1000, 99, false));
        // Half a second later it counts as established, and the fast path is open.
        rig.plane.setClock(1001);
        var _ = agree(rig, kind, kind.tcp(1000, Frame.ACK, 0));
        var _ = agree(rig, kind, kind.udp(1000, 99, true));
        assertThat(agree(rig, kind, kind.tcp(1000, Frame.ACK | Frame.PSH, 99)))
            .as("%s, TCP", kind)
            .isEqualTo(firstData);
        assertThat(agree(rig, kind, kind.udp(1000, 99, true)))
            .as("%s, UDP", kind)
            .isEqualTo(firstDatagram);
        assertThat(agree(rig, kind, kind.udp(1000, 99, false)))
            .as("%s, UDP without a checksum", kind)
            .isEqualTo(firstUnsummed);
        rig.plane.setClock(1000);
      }
    }
  }

  /** As a packet has it whose checksum the device is to complete: the sum of the pseudo header. */
  @Test
  void aValidChecksumMayResembleAPartialOne() {
    Kind nat = new Kind("192.0.2.11", "10.2.0.12", ForwardingMethod.NAT, Tunnel.ipip());
    Kind tunnel = new Kind("192.0.2.20", "10.2.0.20", ForwardingMethod.TUN, Tunnel.ipip());
    try (Rig rig = Rig.open()) {
      rig.apply(new ServiceTable(List.of(nat.service(Protocol.TCP), tunnel.service(Protocol.TCP))));
      for (Kind kind : List.of(nat, tunnel)) {
        var _ = agree(rig, kind, kind.tcp(1000, Frame.SYN, 0));
        var _ = agree(rig, kind, kind.tcp(1000, Frame.ACK, 0));
        rig.plane.setClock(1001);
        byte[] segment = Ip4.tcp(CLIENT, 1000, kind.vip, 80, Frame.ACK, 2);
        int pseudo = Ip4.pseudo(CLIENT, kind.vip, Ip4.TCP, segment.length);
        segment[16] = (byte) (pseudo >> 8);
        segment[17] = (byte) pseudo;
        segment[20] = 0;
        segment[21] = 0;
        int rest = ~Ip4.sum(segment, 0, segment.length, pseudo);
        segment[20] = (byte) (rest >> 8);
        segment[21] = (byte) rest;
        byte[] sent = agree(rig, kind, Ip4.frame(Ip4.packet(CLIENT, kind.vip, Ip4.TCP, segment)));
        if (kind.method == ForwardingMethod.NAT) {
          byte[] arrived = Arrays.copyOfRange(sent, 34, sent.length);
          int sum = Ip4.pseudo(CLIENT, "10.2.0.12", Ip4.TCP, arrived.length);
          assertThat(Ip4.sum(arrived, 0, arrived.length, sum)).isEqualTo(0xffff);
        }
        rig.plane.setClock(1000);
      }
    }
  }

  /** The frame after both hooks, which must agree. */
  private static byte[] agree(Rig rig, Kind kind, byte[] frame) {
    Outcome tc = rig.send(Hook.TC, frame);
    Outcome xdp = rig.send(Hook.XDP, frame);
    assertThat(tc.forwarded(Hook.TC)).as("%s at tc: %s", kind, tc.action()).isTrue();
    assertThat(xdp.forwarded(Hook.XDP)).as("%s at XDP: %s", kind, xdp.action()).isTrue();
    assertThat(xdp.bytes()).as("%s", kind).isEqualTo(tc.bytes());
    return Arrays.copyOf(xdp.bytes(), xdp.bytes().length);
  }
}
