package dev.sluice.plane.xdp;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.lvs.contract.SampleServices;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The part of {@link Fuzz} that is about rarer services: SCTP, calls, firewall marks, one packet at
 * a time, FTP, all ports; and tunnels to servers of IPv6.
 */
final class FuzzWildcards {
  private static final String CLIENT = "198.51.100.1";
  private static final String CLIENT6 = "2001:db8:c::1";
  private static final String VIP = "192.0.2.20";
  private static final String VIP6 = "2001:db8:9::20";
  private static final String ALL_PORTS = "192.0.2.21";
  private static final String MARKED = "203.0.113.5";
  private static final String MARKED6 = "2001:db8:f::5";

  /** Longer than what most frames are, shorter than what the kernel's test-run takes. */
  private static final int LONG = 1400;

  private static final List<Tunnel> TUNNELS =
      List.of(
          Tunnel.ipip(),
          new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.CSUM),
          new Tunnel(Tunnel.Type.GRE, 0, Tunnel.Checksum.CSUM));

  private FuzzWildcards() {}

  static List<byte[]> seeds() {
    byte[] call =
        ("INVITE sip:b SIP/2.0\r\nCall-ID: 1@h\r\n" + "v: x\r\n".repeat(5))
            .getBytes(StandardCharsets.US_ASCII);
    byte[] far = new byte[LONG];
    System.arraycopy(call, 0, far, LONG - call.length, call.length);
    List<byte[]> seeds = new ArrayList<>();
    for (int chunk : new int[] {0, 1, 10}) {
      seeds.add(Frame.sctp(chunk).at(VIP, 3868).payload(16).bytes());
      seeds.add(Frame.sctp(chunk).at(VIP, 3869).payload(LONG).bytes());
    }
    for (byte[] text : List.of(call, far)) {
      String said = new String(text, StandardCharsets.US_ASCII);
      seeds.add(Frame.udp().at(VIP, 5060).payload(said).bytes());
      byte[] datagram = Ip6.udp(CLIENT6, 5060, VIP6, 5060, text.length);
      System.arraycopy(text, 0, datagram, 8, text.length);
      seeds.add(frame6(VIP6, Ip6.UDP, datagram));
    }
    seeds.add(Frame.udp().at(VIP, 514).payload(LONG).bytes());
    seeds.add(Frame.tcp().at(VIP, 21).bytes());
    seeds.add(Frame.tcp().at(VIP, 2000).bytes());
    seeds.add(Frame.tcp().at(ALL_PORTS, 443).payload(LONG).bytes());
    seeds.add(Frame.udp().at(MARKED, 53).bytes());
    seeds.add(Frame.tcp().at(MARKED, 80).bytes());
    seeds.add(frame6(MARKED6, Ip6.TCP, Ip6.tcp(CLIENT6, 4000, MARKED6, 80, Frame.SYN, 30)));
    seeds.add(frame6(VIP6, Ip6.TCP, Ip6.tcp(CLIENT6, 4000, VIP6, 21, Frame.SYN, 30)));
    seeds.add(frame6(VIP6, Ip6.TCP, Ip6.tcp(CLIENT6, 4001, VIP6, 2000, Frame.SYN, LONG)));
    return seeds;
  }

  /** For servers of IPv6 behind tunnels, and for clients of IPv6 whose servers are of IPv4. */
  static List<byte[]> mixed() {
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < TUNNELS.size(); i++) {
      String vip = "192.0.2.3" + i;
      String vip6 = "2001:db8:9::3" + i;
      String over4 = "2001:db8:9::4" + i;
      byte[] syn = Ip4.tcp(CLIENT, 40000, vip, 80, Frame.SYN, 30);
      seeds.add(Ip4.frame(Ip4.packet(CLIENT, vip, Ip4.TCP, syn)));
      seeds.add(Ip4.frame(Ip4.packet(CLIENT, vip, Ip4.TCP, Ip4.MORE, 8, syn)));
      for (String to : List.of(vip6, over4)) {
        byte[] segment = Ip6.tcp(CLIENT6, 40000, to, 80, Frame.SYN, i == 0 ? LONG - 100 : 30);
        seeds.add(frame6(to, Ip6.TCP, segment));
        seeds.add(frame6(to, Ip6.FRAGMENT, Ip6.fragment(Ip6.TCP, 0, true, 9, segment)));
      }
    }
    return seeds;
  }

  private static byte[] frame6(String to, int next, byte[] payload) {
    return Ip6.frame(Ip6.packet(CLIENT6, to, next, 64, payload));
  }

  /** The services that the seeds are sent to. */
  static ServiceTable services() {
    ForwardingMethod dr = ForwardingMethod.DR;
    ForwardingMethod nat = ForwardingMethod.NAT;
    Persistence held = new Persistence(300, 24);
    Persistence held6 = new Persistence(300, 64);
    Features calls = Features.of(false, "sip");
    List<ServiceTable.Service> all = new ArrayList<>();
    all.add(service(Rig.key(Protocol.SCTP, VIP, 3868), dr, 3868, Persistence.NONE, Features.NONE));
    all.add(service(Rig.key(Protocol.SCTP, VIP, 3869), nat, 3000, Persistence.NONE, Features.NONE));
    all.add(service(Rig.key(Protocol.UDP, VIP, 5060), nat, 5070, held, calls));
    all.add(service(Rig.key(Protocol.UDP, VIP6, 5060), dr, 5060, held6, calls));
    all.add(
        service(
            Rig.key(Protocol.UDP, VIP, 514), dr, 514, Persistence.NONE, Features.of(true, null)));
    all.add(service(Rig.key(Protocol.TCP, VIP, 21), nat, 21, held, Features.NONE));
    all.add(service(Rig.key(Protocol.TCP, VIP6, 21), nat, 21, held6, Features.NONE));
    all.add(service(Rig.key(Protocol.TCP, ALL_PORTS, 0), nat, 0, held, Features.NONE));
    all.add(service(VirtualServer.Key.ofMark(7, 4), dr, 0, Persistence.NONE, Features.NONE));
    all.add(service(VirtualServer.Key.ofMark(7, 6), dr, 0, Persistence.NONE, Features.NONE));
    for (int i = 0; i < TUNNELS.size(); i++) {
      all.add(tunnel("192.0.2.3" + i, "2001:db8:2::2" + i, TUNNELS.get(i)));
      all.add(tunnel("2001:db8:9::3" + i, "2001:db8:2::2" + i, TUNNELS.get(i)));
      all.add(tunnel("2001:db8:9::4" + i, "10.2.0.2" + i, TUNNELS.get(i)));
    }
    return new ServiceTable(all, List.of(marked(4, MARKED, 32), marked(6, MARKED6, 128)));
  }

  private static MarkRule marked(int version, String address, int bits) {
    Prefix destination = new Prefix(Rig.ip(address), bits);
    return new MarkRule(7, version, "", null, destination, null, Ports.ALL, Ports.ALL);
  }

  private static ServiceTable.Service service(
      VirtualServer.Key key,
      ForwardingMethod method,
      int port,
      Persistence persistence,
      Features features) {
    String server = key.ipv6() ? "2001:db8:2::11" : "10.2.0.11";
    Real real = new Real(new RealKey(Rig.ip(server), port), 1, method);
    return new ServiceTable.Service(key, Scheduling.of("rr"), persistence, features, List.of(real));
  }

  private static ServiceTable.Service tunnel(String vip, String server, Tunnel tunnel) {
    Real real =
        SampleServers.of(new RealKey(Rig.ip(server), 80), 1, ForwardingMethod.TUN, 0, 0, tunnel);
    return SampleServices.of(Rig.key(Protocol.TCP, vip, 80), "rr", List.of(real));
  }
}
