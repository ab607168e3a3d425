package dev.sluice.plane.xdp;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.options.XdpMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Two networks that are alike but for their director: one has the plane, the other Linux's routing
 * and nftables' NAT. There a route to the VIP stands for direct routing, and one with a lower MTU
 * for a tunnel.
 */
final class ComparedDirectors implements AutoCloseable {
  static final int PORT = 80;
  static final int GUE_PORT = 6080;
  static final int NARROW = 1400;
  private static final List<Boolean> FAMILIES = List.of(false, true);

  /** Each has a VIP and a server of its own. */
  enum Method {
    DR(ForwardingMethod.DR, 1),
    IPIP(ForwardingMethod.TUN, 2),
    GUE(ForwardingMethod.TUN, 3),
    NAT(ForwardingMethod.NAT, 4),
    FULL_NAT(ForwardingMethod.FULLNAT, 5);

    private final ForwardingMethod kind;
    private final int number;

    Method(ForwardingMethod kind, int number) {
      this.kind = kind;
      this.number = number;
    }

    String vip(boolean ipv6) {
      return (ipv6 ? "2001:db8:9::" : "10.9.9.") + number;
    }

    String server(boolean ipv6) {
      return (ipv6 ? "2001:db8:2::1" : "10.2.0.1") + number;
    }

    boolean translates() {
      return kind.translates();
    }

    int serverPort() {
      return translates() ? 8080 : PORT;
    }

    /** Bytes of the tunnel's headers. */
    int overhead(boolean ipv6) {
      return kind == ForwardingMethod.TUN ? (ipv6 ? 40 : 20) + (this == GUE ? 12 : 0) : 0;
    }

    private Real real(boolean ipv6) {
      return new Real(
          new RealKey(Rig.ip(server(ipv6)), serverPort()),
          1,
          kind,
          0,
          0,
          this == GUE ? new Tunnel(Tunnel.Type.GUE, GUE_PORT, Tunnel.Checksum.CSUM) : Tunnel.ipip(),
          this == FULL_NAT
              ? new FullNat(List.of(Rig.ip(local(ipv6))), FullNat.ClientAddress.HIDDEN)
              : FullNat.PLAIN,
          Exclusion.NONE);
    }
  }

  final ForwardNet linux = new ForwardNet();
  final ForwardNet sluice = new ForwardNet();
  private @Nullable ForwardPlane plane;

  /** The address from which full NAT sends. */
  static String local(boolean ipv6) {
    return ipv6 ? "2001:db8:2::254" : "10.2.0.254";
  }

  /** Gives both directors all services. */
  void serve(XdpMode mode) {
    List<ServiceTable.Service> services = new ArrayList<>();
    var rules =
        new StringBuilder(
            """
            add table inet n
            add chain inet n pre { type nat hook prerouting priority -100 ; }
            add chain inet n post { type nat hook postrouting priority 100 ; }
            """);
    for (boolean ipv6 : FAMILIES) {
      var addresses = new StringBuilder();
      for (Method method : Method.values()) {
        for (Protocol protocol : List.of(Protocol.TCP, Protocol.UDP)) {
          var key = Rig.key(protocol, method.vip(ipv6), PORT);
          services.add(SampleServices.of(key, "rr", List.of(method.real(ipv6))));
        }
        addresses.append("addr add %s dev lo\n".formatted(method.vip(ipv6)));
        rules.append(natRules(method, ipv6));
      }
      ip(sluice, ipv6, addresses.toString());
    }
    run(linux, rules.toString(), "nft", "-f", "-");
    linux.director.sysctl("net.netfilter.nf_conntrack_tcp_be_liberal", "1");
    linux.director.sysctl("net.ipv4.icmp_ratemask", "0");
    linux.director.sysctl("net.ipv6.icmp.ratemask", "128");
    ForwardPlane opened =
        sluice.inDirector(() -> ForwardPlane.open(Rig.options(mode).withFullNat(true)));
    plane = opened;
    var _ = sluice.inDirector(() -> opened.plane().apply(new ServiceTable(services)));
  }

  private static String natRules(Method method, boolean ipv6) {
    String ip = ipv6 ? "ip6" : "ip";
    String server = ipv6 ? "[" + method.server(true) + "]" : method.server(false);
    String destination =
        "add rule inet n pre %s daddr %s meta l4proto { tcp, udp } dnat %s to %s:%d\n"
            .formatted(ip, method.vip(ipv6), ip, server, method.serverPort());
    String source =
        "add rule inet n post %s daddr %s snat %s to %s\n"
            .formatted(ip, method.server(ipv6), ip, local(ipv6));
    return (method.translates() ? destination : "") + (method == Method.FULL_NAT ? source : "");
  }

  List<ForwardNet> both() {
    return List.of(linux, sluice);
  }

  /** Runs commands of {@code ip} on both directors. */
  void ip(boolean ipv6, String commands) {
    both().forEach(net -> ip(net, ipv6, commands));
  }

  static void ip(ForwardNet net, boolean ipv6, String commands) {
    run(net, commands + "\n", "ip", ipv6 ? "-6" : "-4", "-batch", "-");
  }

  private static void run(ForwardNet net, String input, String... command) {
    List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", net.director.namespace()));
    all.addAll(List.of(command));
    String _ = ExternalCommand.run(all, input, Duration.ofSeconds(60)).orThrow();
  }

  /**
   * Narrows one way to {@link #NARROW} bytes, and widens the other. Where Linux's forwarding and
   * the plane differ about routes, theirs is locked: docs/reference/differences.md#linuxs-routing.
   *
   * @param link by the device's MTU, and not by the route's
   */
  void narrow(boolean toClients, boolean link) {
    ip(
        false,
        "link set d0 mtu %d\nlink set d1 mtu %d"
            .formatted(link && toClients ? NARROW : 1500, link && !toClients ? NARROW : 1500));
    for (boolean ipv6 : FAMILIES) {
      String back = !link && toClients ? " mtu lock " + NARROW : "";
      String forth = !link && !toClients ? (ipv6 ? " mtu lock " : " mtu ") + NARROW : "";
      String clients = ipv6 ? "2001:db8:c::/64 via 2001:db8:1::1" : "198.51.100.0/24 via 10.1.0.1";
      String servers = ipv6 ? "2001:db8:2::10/125" : "10.2.0.8/29";
      String routes =
          "route replace %s%s\nroute replace %s dev d1%s\n"
              .formatted(clients, back, servers, forth);
      var vips = new StringBuilder();
      for (Method method : List.of(Method.DR, Method.IPIP, Method.GUE)) {
        String mtu = method == Method.DR ? forth : " mtu lock " + (NARROW - method.overhead(ipv6));
        vips.append(
            "route replace %s via %s%s\n".formatted(method.vip(ipv6), method.server(ipv6), mtu));
      }
      ip(linux, ipv6, routes + vips);
      ip(sluice, ipv6, routes);
    }
    catchUp();
  }

  /**
   * Sets how frames with offloads reach the directors. What leaves them is finished, as on a wire.
   *
   * @param whole as they are, as from a virtual machine; else finished, and merged again by GRO
   */
  void arrive(boolean whole) {
    String sender = whole ? "on" : "off";
    String merging = whole ? "off" : "on";
    for (ForwardNet net : both()) {
      net.clients.exec("ethtool", "-K", "c0", "tx", sender, "gro", "off");
      net.servers.exec("ethtool", "-K", "s0", "tx", sender, "gro", "off");
      for (String device : List.of("d0", "d1")) {
        net.director.exec(
            "ethtool", "-K", device, "gro", merging, "rx-udp-gro-forwarding", merging);
      }
    }
  }

  /** Lets the plane do what a daemon's does by itself. */
  void catchUp() {
    boolean _ =
        sluice.inDirector(() -> {
          boolean changed = plane.plane().onNetworkChange();
          plane.plane().tick();
          return changed;
        });
  }

  @Override
  public void close() {
    try (linux;
        sluice) {
      boolean _ =
          sluice.inDirector(() -> {
            if (plane != null) {
              plane.close();
            }
            return true;
          });
    }
  }
}
