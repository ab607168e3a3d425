package dev.sluice.bench.takeover;

import java.util.List;
import java.util.Locale;

/**
 * A kind of service that the takeover benchmark measures, such as direct routing or NAT with a SYN
 * proxy. Each is one column of the result table ({@link TakeoverMatrix}), and has its own port on
 * the VIP.
 */
enum MatrixColumn implements Target {
  DR("DR", "DR", ""),
  NAT("NAT", "NAT", ""),
  FULLNAT("full NAT", "FNAT", ""),
  TUNNEL("tunnel", "TUN", ""),
  MAGLEV("`maglev`", "DR", "lb_algo maglev"),
  PERSISTENCE("persistence", "DR", "persistence_timeout 600"),
  PROXY("PROXY protocol", "FNAT", "proxy_protocol v2"),
  SYN_PROXY_NAT("`syn_proxy`, NAT", "NAT", "syn_proxy on"),
  SYN_PROXY_FULLNAT("`syn_proxy`, full NAT", "FNAT", "syn_proxy on"),
  HAPROXY("keepalived with HAProxy", "", "");

  final String title;

  /** Its {@code lb_kind}, and another line of its {@code virtual_server}. */
  final String kind;

  final String line;

  MatrixColumn(String title, String kind, String line) {
    this.title = title;
    this.kind = kind;
    this.line = line;
  }

  /** Its name for {@code --only}. */
  String optionName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  int port() {
    return 80 + List.of(values()).indexOf(this);
  }

  /** The address of a server, numbered from 1. */
  String server(Family family, int number) {
    return serverNetwork(family) + (20 + number);
  }

  /** The address prefix of its servers. */
  String serverNetwork(Family family) {
    return kind.endsWith("NAT") ? family.back : family.front;
  }

  @Override
  public boolean showsClient() {
    return this == PROXY || !(this == HAPROXY || kind.equals("FNAT"));
  }

  @Override
  public boolean isPersistent() {
    return this == PERSISTENCE;
  }

  @Override
  public int proxyVersion() {
    return this == PROXY ? 2 : 0;
  }
}
