package dev.sluice.bench.takeover;

import java.net.InetAddress;
import java.util.Locale;

/** IPv4 or IPv6, with the addresses that the benchmark's {@link Network} uses in that family. */
enum Family {
  IPV4("192.0.2.", "198.51.100.", "203.0.113.", "198.18.0.0/16", 24),
  IPV6("2001:db8::", "2001:db8:b::", "2001:db8:a::", "2001:db8:c::/112", 64);

  /**
   * The address prefix of the VIP's network. {@code back} is the prefix of the servers behind NAT,
   * and {@code uplink} that of the link between the clients and the router.
   */
  final String front;

  final String back;
  final String uplink;

  final String clients;
  final int prefixLength;

  Family(String front, String back, String uplink, String clients, int prefixLength) {
    this.front = front;
    this.back = back;
    this.uplink = uplink;
    this.clients = clients;
    this.prefixLength = prefixLength;
  }

  /** Its name for {@code --only}, and that of its VRRP instance. */
  String optionName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Its option of ip(8). */
  String option() {
    return this == IPV4 ? "-4" : "-6";
  }

  String vip() {
    return front + 10;
  }

  /** The servers' gateway with NAT, which moves with the VIP. */
  String gateway() {
    return back + 1;
  }

  String withLength(String address) {
    return address + "/" + prefixLength;
  }

  /** The address of a client, by any number that is not negative. */
  InetAddress client(int number) {
    int host = 1 + number % 65_000;
    return InetAddress.ofLiteral(
        this == IPV4
            ? "198.18." + host / 256 + "." + host % 256
            : "2001:db8:c::" + Integer.toHexString(host));
  }
}
