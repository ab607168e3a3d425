package dev.sluice.diagnose.firewall;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * The service for which a rule set is generated, and the addresses of its network.
 *
 * @param nat whether IPVS forwards by NAT, and not by direct routing
 * @param tracked the value of {@code net.ipv4.vs.conntrack}
 * @param control whether this is a second service, whose addresses and ports no rule names
 */
record ProbedService(boolean ipv6, boolean tcp, boolean nat, boolean tracked, boolean control) {
  /** A host, or an address of the director, with the interface on whose side it is. */
  enum Host {
    VIP("wan", "192.0.2.10", "2001:db8:1::10"),
    DIRECTOR("wan", "192.0.2.11", "2001:db8:1::11"),
    NEIGHBOR("wan", "192.0.2.50", "2001:db8:1::50"),
    REMOTE("wan", "203.0.113.6", "2001:db8:7::6"),
    STRANGER("wan", "198.51.100.8", "2001:db8:8::8"),
    GATEWAY("lan", "10.0.0.254", "2001:db8:2::254"),
    SERVER("lan", "10.0.0.2", "2001:db8:2::2"),
    INSIDER("lan", "10.0.0.76", "2001:db8:2::76"),
    CONTROL_VIP("wan", "100.64.0.1", "fd00:1::1"),
    CONTROL_SERVER("lan", "100.65.0.1", "fd00:2::1");

    final String device;
    private final String ipv4;
    private final String ipv6;

    Host(String device, String ipv4, String ipv6) {
      this.device = device;
      this.ipv4 = ipv4;
      this.ipv6 = ipv6;
    }

    String text(boolean six) {
      return six ? ipv6 : ipv4;
    }
  }

  ProbedService asControl() {
    return new ProbedService(ipv6, tcp, nat, tracked, true);
  }

  String protocol() {
    return tcp ? "tcp" : "udp";
  }

  InetSocketAddress at(Host host, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(host.text(ipv6)), port);
  }

  InetSocketAddress vip() {
    return control ? at(Host.CONTROL_VIP, nat ? 7 : 9) : at(Host.VIP, nat ? 80 : 443);
  }

  InetSocketAddress server() {
    return control ? at(Host.CONTROL_SERVER, nat ? 8 : 9) : at(Host.SERVER, nat ? 8080 : 443);
  }

  /** Returns the destination of the packets that IPVS sends to the server. */
  InetSocketAddress forwarded() {
    return nat ? server() : vip();
  }

  String configuration() {
    return "virtual_server %s %d {\n lb_kind %s\n protocol %s\n real_server %s %d {\n }\n}\n"
        .formatted(
            vip().getHostString(),
            vip().getPort(),
            nat ? "NAT" : "DR",
            tcp ? "TCP" : "UDP",
            server().getHostString(),
            server().getPort());
  }
}
