package dev.sluice.lab;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * A whole site with every forwarding method at once, a virtual address for each:
 *
 * <pre>
 * client ─ home ─ gateway ─ near ─┬─ director ─┬─ far ─┬─ web01
 *                                 └─ router ───┘       └─ web02
 * </pre>
 *
 * Answers to the client take the router; those of NAT, which leave from the servers' own addresses,
 * take the director.
 */
final class Site {
  static final List<String> WEBS = List.of("web01", "web02");

  /** A forwarding method with its virtual address. */
  enum Way {
    DR("10.93.1.100", "DR", false),
    NAT("10.93.1.101", "NAT", false),
    IPIP("10.93.1.102", "TUN", false),
    GUE("10.93.1.103", "TUN type gue port 6080", false),
    GRE("10.93.1.104", "TUN type gre", false),
    IPIP_OVER_IPV6("10.93.1.105", "TUN", true),
    DR_IPV6("fd00:93:1::100", "DR", true),
    NAT_IPV6("fd00:93:1::101", "NAT", true),
    IPIP_IPV6("fd00:93:1::102", "TUN", true),
    GUE_OVER_IPV4("fd00:93:1::103", "TUN type gue port 6080", false);

    final String vip;
    private final String kind;
    private final boolean ipv6Servers;

    Way(String vip, String kind, boolean ipv6Servers) {
      this.vip = vip;
      this.kind = kind;
      this.ipv6Servers = ipv6Servers;
    }

    /** The address in a URL. */
    String inUrl() {
      return vip.contains(":") ? "[" + vip + "]" : vip;
    }

    boolean nat() {
      return kind.equals("NAT");
    }

    /** The address at which a server is asked this way. */
    String askedAt(int web) {
      return nat() ? real(web) : vip;
    }

    /** The answer of a server's {@code /name} when it is asked this way. */
    String answerOf(int web) {
      return WEBS.get(web) + "/" + askedAt(web);
    }

    String real(int web) {
      return (ipv6Servers ? "fd00:93:2::1" : "10.93.2.1") + (web + 1);
    }
  }

  final Lab lab;
  final VirtualSwitch near;
  final VirtualSwitch far;
  final VirtualSwitch home;
  final LabHost client;
  final LabHost gateway;
  final LabHost router;
  final LabDirector director;
  final List<LabHost> webs = new ArrayList<>();

  private Site(Lab lab, boolean oneLeg) {
    this.lab = lab;
    home = lab.segment("home");
    near = lab.segment("near");
    far = oneLeg ? near : lab.segment("far");
    client = lab.host("client");
    gateway = lab.host("gateway");
    router = lab.host("router");
    LabHost host = lab.host("director");
    join(home, client, "eth0", "0", "9");
    join(home, gateway, "eth1", "0", "254");
    join(near, gateway, "eth0", "1", "254");
    join(near, host, "eth0", "1", "1");
    join(near, router, "eth0", "1", "253");
    if (oneLeg) {
      addresses(host, "eth0", "2", "1");
      addresses(router, "eth0", "2", "254");
    } else {
      join(far, host, "eth1", "2", "1");
      join(far, router, "eth1", "2", "254");
    }
    for (LabHost each : List.of(gateway, router, host)) {
      // The director, too, as with IPVS: masqueraded packets are forwarded ones.
      each.sysctl("net.ipv4.ip_forward", "1");
      each.sysctl("net.ipv6.conf.all.forwarding", "1");
    }
    byDefault(client, "0", "254");
    byDefault(host, "1", "254");
    byDefault(router, "1", "254");
    addVips(host, "eth0", all());
    for (String name : WEBS) {
      webs.add(web(name));
    }
    director = LabDirector.of(host, Requirements.sluice(), "");
  }

  /** The network; no daemon and no server runs yet. */
  static Site build(Lab lab) {
    return new Site(lab, false);
  }

  /**
   * The network with near and far on one segment, where director and router have one device each.
   */
  static Site onOneLeg(Lab lab) {
    return new Site(lab, true);
  }

  private static void join(
      VirtualSwitch segment, LabHost host, String device, String net, String last) {
    segment.join(host, device, "10.93.%s.%s/24".formatted(net, last));
    ipv6(host, device, net, last);
  }

  private static void addresses(LabHost host, String device, String net, String last) {
    host.address(device, "10.93.%s.%s/24".formatted(net, last));
    ipv6(host, device, net, last);
  }

  private static void ipv6(LabHost host, String device, String net, String last) {
    host.ip("-6", "addr", "add", "fd00:93:%s::%s/64".formatted(net, last), "dev", device, "nodad");
  }

  private static void byDefault(LabHost host, String net, String last) {
    host.ip("route", "add", "default", "via", "10.93.%s.%s".formatted(net, last));
    host.ip("-6", "route", "add", "default", "via", "fd00:93:%s::%s".formatted(net, last));
  }

  private static void addVips(LabHost host, String device, List<Way> ways) {
    ExternalCommand.ipBatch(
        host.namespace(), ways.stream().map(way -> addVip(way.vip, device)).toArray(String[]::new));
  }

  private static String addVip(String vip, String device) {
    if (vip.contains(":")) {
      return "addr add %s/128 dev %s nodad".formatted(vip, device);
    }
    return "addr add %s/32 dev %s scope %s"
        .formatted(vip, device, device.equals("lo") ? "host" : "global");
  }

  private LabHost web(String name) {
    LabHost web = lab.host(name);
    String last = "1" + name.substring(4);
    join(far, web, "eth0", "2", last);
    byDefault(web, "2", "254");
    natGoesBack(web, "-4", "10.93.2." + last, "10.93.2.1");
    natGoesBack(web, "-6", "fd00:93:2::" + last, "fd00:93:2::1");
    // Its ARP settings hide the other addresses, too.
    web.hideVip(Way.DR.vip);
    addVips(web, "lo", all().stream().filter(way -> !way.nat() && way != Way.DR).toList());
    unwrap(web);
    return web;
  }

  private static void natGoesBack(LabHost web, String family, String own, String director) {
    web.ip(family, "rule", "add", "from", own, "lookup", "100");
    web.ip(family, "route", "add", "default", "via", director, "table", "100");
  }

  /** Ends tunnels at the host's eth0, by a program, as not every kernel has devices for it. */
  static void unwrap(LabHost web) {
    web.exec("tc", "qdisc", "add", "dev", "eth0", "clsact");
    atIngress(web, "2", "tc");
  }

  /**
   * From now on the servers drop what comes out of a tunnel with a wrong checksum. Only for clients
   * who make their checksums themselves.
   */
  void checkTunnels() {
    webs.forEach(web -> atIngress(web, "1", "checked"));
  }

  private static void atIngress(LabHost web, String place, String section) {
    Path object = BpfSource.compile(web.lab(), "unwrap");
    web.exec(
        "tc",
        "filter",
        "add",
        "dev",
        "eth0",
        "ingress",
        "pref",
        place,
        "bpf",
        "direct-action",
        "object-file",
        object.toString(),
        "section",
        section);
  }

  /**
   * An nginx on each server: {@code /name} answers with who it is and at which address it was
   * asked, everything else is a file below {@code root}; PUT writes there.
   */
  List<LabNginx> nginx(Path root) {
    return webs.stream()
        .map(web ->
            LabNginx.start(
                web,
                "0.0.0.0",
                80,
                """
                server {
                  listen 80 backlog=1024;
                  listen [::]:80 backlog=1024;
                  root %s;
                  client_max_body_size 1g;
                  dav_methods PUT;
                  create_full_put_path on;
                  location /name { return 200 "%s/$server_addr $remote_addr\\n"; }
                }
                """
                    .formatted(root, web.name())))
        .toList();
  }

  /** Gives the director these services, and starts it where it does not run. */
  void serve(String configuration) {
    director.configure(configuration);
    if (starts++ == 0) {
      director.start();
    } else {
      director.reload();
    }
  }

  private int starts;

  /** Waits until both servers passed their checks. */
  void awaitServers() {
    for (int web = 0; web < WEBS.size(); web++) {
      awaitServer(web, "up");
    }
  }

  void awaitServer(int web, String state) {
    for (String real : List.of(Way.DR.real(web), Way.DR_IPV6.real(web))) {
      director.awaitRealEverywhere(real, state);
    }
  }

  /** A service on this port for each way. */
  static String services(
      List<Way> ways, String protocol, int port, String scheduler, int... weights) {
    var text = new StringBuilder();
    for (Way way : ways) {
      text.append(
          "virtual_server %s %d {\n  delay_loop 1\n  lb_algo %s\n  lb_kind %s\n  protocol %s\n"
              .formatted(way.vip, port, scheduler, way.kind, protocol));
      for (int web = 0; web < weights.length; web++) {
        text.append(
            """
              real_server %s %d {
                weight %d
                TCP_CHECK {
                  connect_port 80
                  connect_timeout 2
                  retry 1
                  delay_before_retry 1
                }
              }
            """
                .formatted(way.real(web), port, weights[web]));
      }
      text.append("}\n");
    }
    return text.toString();
  }

  static List<Way> all() {
    return Arrays.asList(Way.values());
  }

  /** A file of bytes that repeat nowhere near; returns its sha256. */
  static String bigFile(Path file, int bytes) {
    var random = new Random(1);
    byte[] piece = new byte[1_000_000];
    try (OutputStream out = Files.newOutputStream(file)) {
      for (int written = 0; written < bytes; written += piece.length) {
        random.nextBytes(piece);
        out.write(piece);
      }
    } catch (IOException e) {
      throw new LabException("cannot write %s: %s".formatted(file, e.getMessage()));
    }
    return sum(file);
  }

  static String sum(Path file) {
    return ExternalCommand.run(List.of("sha256sum", file.toString())).orThrow().split(" ", 2)[0];
  }
}
