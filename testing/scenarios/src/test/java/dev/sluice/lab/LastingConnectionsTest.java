package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DenyingFirewall;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Connections outlive their director: its power fails, it comes back, and nobody notices. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Order(1)
class LastingConnectionsTest {
  private static final String VIP = "10.95.1.100";
  private static final String VIP6 = "fd00:95:1::100";
  private static final int FIRST_PORT = 8000;
  private static final int CONNECTIONS = 8;

  /** So many connections send two packets a millisecond. */
  private static final int BUSY = 400;

  private static final int DOWNLOAD_BYTES = 100_000_000;

  private static final List<String> SCHEDULERS =
      List.of(
          "rr", "wrr", "lc", "wlc", "sed", "nq", "ovf", "fo", "sh", "dh", "mh", "maglev", "lblc",
          "lblcr", "twos");

  /** A service on a port of its own for each. */
  private static final List<String> SERVICES =
      Stream.of("DR", "NAT", "TUN")
          .flatMap(kind -> SCHEDULERS.stream().map(scheduler -> kind + " " + scheduler))
          .toList();

  private static final List<String> SERVICES6 = List.of("DR rr", "NAT rr", "TUN rr");

  @Test
  void allGoOnWhileDirectorsComeAndGo(Lab lab) {
    VirtualSwitch near = lab.segment("near");
    VirtualSwitch far = lab.segment("far");
    LabHost client = near.join(lab.host("client"), "10.95.1.9/24");
    ipv6(client, "eth0", "fd00:95:1::9/64");
    for (int i = 1; i <= 3; i++) {
      web(lab, near, far, i);
    }
    Path key = lab.folder("key").resolve("sync.key");
    LabHost power = director(lab, near, far, "a", 1);
    LabHost spare = director(lab, near, far, "b", 2);
    LabDirector a =
        LabDirector.of(DenyingFirewall.on(power), Requirements.sluice(), configuration(150, key));
    LabDirector b =
        LabDirector.of(DenyingFirewall.on(spare), Requirements.sluice(), configuration(100, key));
    SyncKey.writeTo(key);
    a.start();
    b.start();
    a.awaitMaster("web", VIP);
    awaitServers(a);
    awaitServers(b);
    b.awaitInSync();

    List<HeldConnections> holders =
        List.of(
            HeldConnections.hold(client, VIP, FIRST_PORT, SERVICES.size(), CONNECTIONS),
            HeldConnections.hold(client, VIP6, FIRST_PORT, SERVICES6.size(), CONNECTIONS));
    awaitConnections(lab, b, (SERVICES.size() + SERVICES6.size()) * CONNECTIONS);
    near.isolate(power);
    far.isolate(power, "eth1");
    b.awaitMaster("web", VIP);

    // It knows nothing of what happened meanwhile, and waits until it does.
    a.process().terminate(Lab.AWAIT_TIMEOUT);
    near.readmit(power);
    far.readmit(power, "eth1");
    a.start();
    a.awaitMaster("web", VIP);

    b.awaitInSync();
    a.process().kill();
    b.awaitMaster("web", VIP);
    a.start();
    a.awaitMaster("web", VIP);
    holders.forEach(holder -> assertKept(lab, holder, CONNECTIONS));
  }

  /** Packets come with the first advert. One director has ip_forward on, the other off. */
  @Test
  @Tag("rest")
  void allGoOnWhenAVirtualMacMoves(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.95.1.9/24");
    for (int i = 1; i <= 2; i++) {
      LabHost web = lan.join(lab.host("web0" + i), "10.95.1.1" + i + "/24").hideVip(VIP);
      HeldConnections.serve(web, FIRST_PORT, 1);
    }
    Path key = lab.folder("key").resolve("sync.key");
    List<LabDirector> pair = new ArrayList<>();
    for (int i = 1; i <= 2; i++) {
      LabHost host = lan.join(lab.host("lb" + i), "10.95.1." + i + "/24");
      host.sysctl("net.ipv4.ip_forward", i == 1 ? "1" : "0");
      String text =
          ConfigBlocks.connectionSync(key, "10.95.1.1", "10.95.1.2")
              + ConfigBlocks.instance(200 - 50 * i, "0.2", VIP + "/24", "use_vmac")
              + patientService(FIRST_PORT);
      pair.add(LabDirector.of(host, Requirements.sluice(), text));
    }
    LabDirector a = pair.getFirst();
    LabDirector b = pair.getLast();
    SyncKey.writeTo(key);
    pair.forEach(LabDirector::start);
    a.awaitMaster("web", VIP);
    b.awaitInSync();
    HeldConnections holder = HeldConnections.hold(client, VIP, FIRST_PORT, 1, BUSY);
    awaitConnections(lab, b, BUSY);

    a.awaitSuccessor();
    assertThat(a.runCommand("switchover", "web").status()).isZero();
    b.awaitMaster("web", VIP);
    b.process().terminate(Lab.AWAIT_TIMEOUT);
    a.awaitMaster("web", VIP);
    assertKept(lab, holder, BUSY);
  }

  private static void assertKept(Lab lab, HeldConnections holder, int connections) {
    Map<Integer, Integer> kept = holder.kept();
    assertThat(kept.values()).as("by port: %s%n%s", kept, lab.logs(30)).containsOnly(connections);
  }

  /**
   * Without its cable the director took all servers for dead; it asks them again before clients
   * come.
   */
  @Test
  @Tag("long")
  void aDirectorWhoseCableIsBackHarmsNobody(Lab lab) {
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    Requirements.tool("nft", "nftables");
    Path files = lab.folder("files");
    String sum = Site.bigFile(files.resolve("big"), DOWNLOAD_BYTES);
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.95.1.9/24");
    List<LabHost> webs = new ArrayList<>();
    for (int i = 1; i <= 2; i++) {
      LabHost web = lan.join(lab.host("web0" + i), "10.95.1.1" + i + "/24").hideVip(VIP);
      webs.add(web);
      HeldConnections.serve(web, FIRST_PORT, 1);
      LabNginx _ =
          LabNginx.start(web, "0.0.0.0", 80, "server { listen 80; root %s; }".formatted(files));
    }
    Path key = lab.folder("key").resolve("sync.key");
    LabDirector a =
        LabDirector.of(
            lan.join(lab.host("a"), "10.95.1.1/24"),
            Requirements.sluice(),
            smallConfiguration(150, key));
    LabDirector b =
        LabDirector.of(
            lan.join(lab.host("b"), "10.95.1.2/24"),
            Requirements.sluice(),
            smallConfiguration(100, key));
    SyncKey.writeTo(key);
    a.start();
    b.start();
    a.awaitMaster("web", VIP);
    for (LabDirector director : List.of(a, b)) {
      director.awaitReal("10.95.1.11", "up");
      director.awaitReal("10.95.1.12", "up");
    }
    b.awaitInSync();
    HeldConnections holder = HeldConnections.hold(client, VIP, FIRST_PORT, 1, CONNECTIONS);
    LabProcess download =
        client.start(
            "download",
            List.of(
                "sh", "-c", "curl -sS --limit-rate 5M http://%s/big | sha256sum".formatted(VIP)));
    awaitConnections(lab, b, CONNECTIONS + 1);

    lan.cut(a.host());
    b.awaitMaster("web", VIP);
    a.awaitReal("10.95.1.11", "down");
    a.awaitReal("10.95.1.12", "down");
    loseFirstTries(webs.getFirst());
    lan.reconnect(a.host());
    a.awaitMaster("web", VIP);
    assertKept(lab, holder, CONNECTIONS);
    lab.await("the download to end", () -> !download.alive());
    assertThat(download.log()).startsWith(sum);
  }

  /** The check of each service passes only three seconds after the cable is back. */
  private static void loseFirstTries(LabHost web) {
    for (int port : List.of(FIRST_PORT, 80)) {
      String chain = "in" + port;
      web.exec("nft", "add table inet lossy");
      web.exec("nft", "add chain inet lossy " + chain + " { type filter hook input priority 0; }");
      web.exec(
          "nft",
          "add rule inet lossy "
              + chain
              + " ip saddr 10.95.1.1 tcp dport "
              + port
              + " tcp flags syn limit rate 1/hour burst 2 packets drop");
    }
  }

  private static String smallConfiguration(int priority, Path key) {
    return ConfigBlocks.connectionSync(key, "10.95.1.1", "10.95.1.2")
        + ConfigBlocks.instance(priority, "0.2", VIP + "/24")
        + patientService(FIRST_PORT)
        + patientService(80);
  }

  /** Asks its servers seldom. */
  private static String patientService(int port) {
    var text =
        new StringBuilder(
            """
            virtual_server %s %d {
              delay_loop 8
              lb_kind DR
              lb_algo rr
              protocol TCP
            """
                .formatted(VIP, port));
    for (int real = 1; real <= 2; real++) {
      text.append(
          """
            real_server 10.95.1.1%d %d {
              TCP_CHECK {
                connect_timeout 5
                retry 0
              }
            }
          """
              .formatted(real, port));
    }
    return text.append("}\n").toString();
  }

  private static void web(Lab lab, VirtualSwitch near, VirtualSwitch far, int number) {
    LabHost web = far.join(lab.host("web0" + number), "10.95.2.1" + number + "/24");
    near.join(web, "eth1", "10.95.1.1" + number + "/24");
    web.hideVip(VIP);
    ipv6(web, "eth0", "fd00:95:2::1" + number + "/64");
    ipv6(web, "eth1", "fd00:95:1::1" + number + "/64");
    ipv6(web, "lo", VIP6 + "/128");
    // Answers of NAT leave from the server's own address, by the director.
    goesBack(web, "-4", "10.95.2.1" + number, "10.95.2.0/24", "10.95.2.100");
    goesBack(web, "-6", "fd00:95:2::1" + number, "fd00:95:2::/64", "fd00:95:2::100");
    Site.unwrap(web);
    HeldConnections.serve(web, FIRST_PORT, SERVICES.size());
  }

  private static void ipv6(LabHost host, String device, String address) {
    host.ip("-6", "addr", "add", address, "dev", device, "nodad");
  }

  /** The network's own route comes first, so that health checks get their answers directly. */
  private static void goesBack(
      LabHost web, String family, String own, String network, String director) {
    web.ip(family, "rule", "add", "from", own, "lookup", "100");
    web.ip(family, "route", "add", network, "dev", "eth0", "table", "100");
    web.ip(family, "route", "add", "default", "via", director, "table", "100");
  }

  private static LabHost director(
      Lab lab, VirtualSwitch near, VirtualSwitch far, String name, int number) {
    LabHost host = near.join(lab.host(name), "10.95.1." + number + "/24");
    far.join(host, "eth1", "10.95.2." + number + "/24");
    ipv6(host, "eth0", "fd00:95:1::" + number + "/64");
    ipv6(host, "eth1", "fd00:95:2::" + number + "/64");
    host.sysctl("net.ipv4.ip_forward", "1");
    host.sysctl("net.ipv6.conf.all.forwarding", "1");
    return host;
  }

  private static void awaitServers(LabDirector director) {
    for (int i = 1; i <= 3; i++) {
      for (String real : List.of("10.95.2.1" + i, "fd00:95:2::1" + i)) {
        director.awaitReal(real, "up");
      }
    }
  }

  private static void awaitConnections(Lab lab, LabDirector director, int all) {
    lab.await(director + " to know " + all + " connections", () -> director.connections() == all);
  }

  private static String configuration(int priority, Path key) {
    String excluded = "%s/64\nfd00:95:2::100/64 dev eth1".formatted(VIP6);
    String text =
        ConfigBlocks.connectionSync(key, "10.95.2.1", "10.95.2.2")
            + ConfigBlocks.instance(
                priority,
                "0.2",
                VIP + "/24\n10.95.2.100/24 dev eth1",
                "virtual_ipaddress_excluded {\n" + excluded + "\n}");
    List<String> services = new ArrayList<>();
    for (int i = 0; i < SERVICES.size(); i++) {
      services.add(service(VIP, "10.95.2.1", i, SERVICES.get(i)));
    }
    for (int i = 0; i < SERVICES6.size(); i++) {
      services.add(service(VIP6, "fd00:95:2::1", i, SERVICES6.get(i)));
    }
    return text + String.join("", services);
  }

  private static String service(String vip, String net, int number, String kind) {
    int port = FIRST_PORT + number;
    var text =
        new StringBuilder(
            """
            virtual_server %s %d {
              delay_loop 1
              lb_kind %s
              lb_algo %s
              protocol TCP
            """
                .formatted(vip, port, kind.split(" ", 2)[0], kind.split(" ", 2)[1]));
    for (int real = 1; real <= 3; real++) {
      text.append(
          """
            real_server %s%d %d {
              weight 100
              TCP_CHECK {
                connect_port 8000
              }
            }
          """
              .formatted(net, real, port));
    }
    return text.append("}\n").toString();
  }
}
