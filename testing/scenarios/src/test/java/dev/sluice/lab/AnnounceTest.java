package dev.sluice.lab;

import static dev.sluice.lab.EcmpTestNetwork.VIP;
import static dev.sluice.lab.EcmpTestNetwork.VIP6;
import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.Frr;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Announced addresses, as a router with BIRD sees them: docs/how-to/active-active.md. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
class AnnounceTest {
  /** A busy machine must not look like a dead director. */
  private static final int BFD_MILLIS = 2000;

  private static final String SLOPPY = "lvs_settings {\n sloppy_tcp 1\n}\n";
  private static final String CHECK = "TCP_CHECK {\n connect_timeout 10\n retry 0\n}";

  @BeforeEach
  void needsBird() {
    Requirements.tool("bird", "bird2");
  }

  private static EcmpTestNetwork fabric(Lab lab) {
    return new EcmpTestNetwork(lab, Requirements.launcher(), BFD_MILLIS);
  }

  private static String announce(Path socket, String lines, String... addresses) {
    return "announce {\n virtual_ipaddress {\n %s\n}\n control_socket %s\n hold_up 0.5\n %s\n}\n"
        .formatted(String.join("\n", addresses), socket, lines);
  }

  private static String maglev(String check, String... servers) {
    return ConfigBlocks.service(VIP, "DR", check, servers)
        .replace("lb_algo rr", "lb_algo maglev\n  mh-port");
  }

  private static String bothFamilies() {
    return SLOPPY
        + maglev(CHECK, "192.0.2.21")
        + ConfigBlocks.service(VIP6, "DR", "", "2001:db8::21");
  }

  private static void awaitWarning(Lab lab, LabDirector of, String text) {
    lab.await("the warning '" + text + "'", () -> warnings(of).contains(text));
  }

  private static void awaitCalm(LabDirector of) {
    Await.until(
        "the address to be exported, without a warning",
        Lab.AWAIT_TIMEOUT,
        () ->
            warnings(of).isEmpty()
                && of.runCommand("why", "vip", VIP).out().contains(" exports it to "),
        () -> of.runCommand("status").out());
  }

  private static String warnings(LabDirector of) {
    return String.join(
        "\n", of.query("status").get("warnings").items().stream().map(LenientJson::text).toList());
  }

  /** The router may have a peer's route before that peer has reported it. */
  private static void succeeds(LabDirector on, String... words) {
    ExternalCommand.Result result = on.runCommand(words);
    assertThat(result.status()).as(result.err()).isZero();
  }

  /** Records the router's routes from the moment when it returns. */
  private static LabProcess watchRoutes(Lab lab, EcmpTestNetwork fabric) {
    LabProcess monitor = fabric.router().start("monitor", List.of("ip", "monitor", "route"));
    lab.await(
        "the monitor",
        () -> {
          fabric.router().ip("route", "add", "blackhole", "192.0.2.255");
          fabric.router().ip("route", "del", "blackhole", "192.0.2.255");
          return monitor.log().contains("blackhole");
        });
    return monitor;
  }

  /** Drains the only director and ends that; returns what the router's kernel has seen of it. */
  private static String changeClasses(Lab lab, EcmpTestNetwork fabric, LabDirector only) {
    LabProcess routes = watchRoutes(lab, fabric);
    var router = new LabBirdDaemon(fabric.router());
    for (String order : List.of("drain", "undrain", "drain", "undrain")) {
      succeeds(only, order, "director", "--force");
      String metric = order.equals("drain") ? "BGP.med: 200" : "BGP.med: 0";
      for (String address : List.of(VIP + "/32", VIP6 + "/128")) {
        lab.await(metric, () -> router.runCommand("show route all " + address).contains(metric));
        assertThat(router.runCommand("show route all " + address).contains("(65535,0)"))
            .isEqualTo(order.equals("drain"));
      }
    }
    return routes.log();
  }

  @Test
  @Tag("rest")
  void anAddressIsAnnouncedWhileItsClientsCanBeServed(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    LabHost server = fabric.join("server", 21).hideVip(VIP);
    LabHost host = fabric.join("a", 11);
    var bird = new LabBirdDaemon(host);
    String file = announce(bird.socket(), "", VIP, VIP6) + bothFamilies();
    LabDirector a = LabDirector.of(host, Requirements.sluice(), file).start();
    awaitWarning(lab, a, "BIRD does not answer at " + bird.socket());
    awaitWarning(lab, a, VIP + " is withdrawn: no quorum in " + VIP + ":80/tcp");
    a.awaitHook("eth0", "tcx");
    assertThat(a.runCommand("why", "vip", VIP).out())
        .contains(VIP + " is withdrawn for", "> quorum", "remedy: systemctl enable --now bird");

    LabProcess _ = bird.start(fabric.birdConfiguration(host, 11));
    fabric.awaitNextHops(VIP6, 11);
    assertThat(fabric.nextHops(VIP)).isEmpty();
    LabThreads web = HeldConnections.serve(server, 80, 1);
    fabric.awaitNextHops(VIP, 11);
    assertThat(HeldConnections.hold(fabric.client(), VIP, 80, 1, 1).kept())
        .isEqualTo(Map.of(80, 1));
    awaitCalm(a);
    a.awaitOutput(
        "metrics",
        "sluice_announce_state{address=\"" + VIP + "\",state=\"up\"} 1",
        "sluice_announce_exports{address=\"" + VIP6 + "\"} 1");

    // As with BGP unnumbered, the way to a server has no address of its own.
    host.ip("link", "add", "uplink", "up", "type", "bridge");
    host.ip("route", "add", "2001:db8:100::/64", "dev", "uplink");
    assertThat(host.ip("route", "get", "2001:db8:100::21")).has(phrases("src 2001:db8::11"));

    assertThat(changeClasses(lab, fabric, a)).doesNotContain("Deleted " + VIP, "Deleted " + VIP6);

    web.kill();
    fabric.awaitNextHops(VIP);
    a.process().awaitLog(VIP + " up -> withdrawn: no quorum", Lab.AWAIT_TIMEOUT);
    assertThat(a.process().log()).doesNotContain("announced again");
    succeeds(a, "stop");
    fabric.awaitNextHops(VIP6);
    assertThat(host.ip("link")).doesNotContain("sluice-");
  }

  @Test
  @Tag("rest")
  void frrExportsTheClassesToo(Lab lab) {
    Requirements.frr("bgpd");
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("server", 21).hideVip(VIP), 80, 1);
    LabHost host = fabric.join("a", 11);
    var frr = new Frr(host, fabric.frrConfiguration(host, 11));
    LabProcess _ = frr.start("bgpd");
    String file =
        announce(frr.folder().resolve("bgpd.vty"), "routing_daemon frr", VIP, VIP6)
            + bothFamilies();
    LabDirector a = LabDirector.of(host, Requirements.sluice(), file).start();
    fabric.awaitNextHops(VIP, 11);
    fabric.awaitNextHops(VIP6, 11);
    awaitCalm(a);
    a.awaitOutput("status", "frr session 192.0.2.1", "to 2001:db8::1");

    assertThat(changeClasses(lab, fabric, a)).doesNotContain("Deleted " + VIP, "Deleted " + VIP6);

    frr.kill();
    awaitWarning(lab, a, "remedy: systemctl enable --now frr");
    fabric.awaitNextHops(VIP);
    LabProcess _ = frr.start("bgpd");
    fabric.awaitNextHops(VIP, 11);
  }

  @Test
  @Tag("long")
  void frrExportsAnAddressThatVrrpHasToo(Lab lab) {
    Requirements.frr("bgpd");
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("server", 21).hideVip(VIP), 80, 1);
    LabHost host = fabric.join("a", 11);
    var frr = new Frr(host, fabric.frrConfiguration(host, 11));
    LabProcess _ = frr.start("bgpd");
    String pair =
        """
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          version 3
          advert_int 0.2
          virtual_ipaddress {
            %s
          }
          virtual_ipaddress_excluded {
            %s
          }
        }
        """
                .formatted(VIP, VIP6)
            + bothFamilies();
    LabDirector a = LabDirector.of(host, Requirements.sluice(), pair).start();
    lab.await("the master", () -> a.isMaster("web", VIP));
    a.configure(pair + announce(frr.folder().resolve("bgpd.vty"), "routing_daemon frr", VIP, VIP6));
    succeeds(a, "reload");
    fabric.awaitNextHops(VIP, 11);
    fabric.awaitNextHops(VIP6, 11);
    assertThat(host.ip("address", "show", "dev", "eth0")).has(phrases(VIP, VIP6));

    // A new zebra reads eth0 first.
    frr.kill();
    fabric.awaitNextHops(VIP);
    fabric.awaitNextHops(VIP6);
    LabProcess _ = frr.start("bgpd");
    fabric.awaitNextHops(VIP, 11);
    fabric.awaitNextHops(VIP6, 11);

    // When eth0 loses the addresses, zebra deletes the newer routes, which are the announced ones.
    String better = pair.replace("version 3", "version 3\n priority 200");
    LabDirector b = LabDirector.of(fabric.join("b", 12), Requirements.sluice(), better).start();
    b.awaitMaster("web", VIP);
    lab.await(
        "the release of both addresses",
        () -> !host.hasAddress("eth0", VIP) && !host.hasAddress("eth0", VIP6));
    for (String show : List.of("show ip route " + VIP, "show ipv6 route " + VIP6)) {
      lab.await(
          "the announced route alone in '" + show + "'",
          () -> {
            String routes =
                host.run(
                        "vtysh", "--vty_socket", frr.folder().toString(), "-d", "zebra", "-c", show)
                    .out();
            return routes.contains("sluice-up") && !routes.contains("eth0");
          });
    }
    fabric.awaitNextHops(VIP, 11);
    fabric.awaitNextHops(VIP6, 11);
    assertThat(a.process().log()).doesNotContain("announced again");
  }

  @Test
  @Tag("long")
  void aRoutingDaemonThatFailsIsNamed(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    LabHost host = fabric.join("a", 11);
    var bird = new LabBirdDaemon(host);
    String good = fabric.birdConfiguration(host, 11);
    LabProcess process = bird.start("router id 192.0.2.11;\nprotocol device {}\n");
    String file = announce(bird.socket(), "", VIP) + SLOPPY + maglev("", "192.0.2.21");
    LabDirector a = LabDirector.of(host, Requirements.sluice(), file).start();
    awaitWarning(lab, a, "BIRD has no BGP session");
    bird.configure(good.replace("192.0.2.1 as 65000", "192.0.2.1 as 65001"));
    awaitWarning(lab, a, "BIRD's session router1 is not established");
    bird.configure(good.replace("export filter sluice_export", "export none"));
    awaitWarning(lab, a, "BIRD exports " + VIP + " to no router");
    bird.configure(good);
    awaitCalm(a);

    process.signal("STOP");
    awaitWarning(lab, a, "no answer within 5 s");
    process.kill();
    fabric.awaitNextHops(VIP);
    LabProcess _ = bird.start(good);
    fabric.awaitNextHops(VIP, 11);
    awaitCalm(a);
    a.process().awaitLog("BIRD answers again", Lab.AWAIT_TIMEOUT);
    assertThat(a.process().log()).doesNotContain("-> withdrawn");
  }

  @Test
  @Tag("long")
  void theLeaseOutlastsARestartAndNotADeath(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("server", 21).hideVip(VIP), 80, 1);
    LabHost host = fabric.join("a", 11);
    var bird = new LabBirdDaemon(host);
    LabProcess _ = bird.start(fabric.birdConfiguration(host, 11));
    String file = announce(bird.socket(), "vip_lease 120", VIP, VIP6) + bothFamilies();
    LabDirector a = LabDirector.of(host, Requirements.sluice(), file).start();
    awaitCalm(a);
    succeeds(a, "drain", "director", "--force");

    LabProcess routes = watchRoutes(lab, fabric);
    a.process().kill();
    a.start();
    lab.await("the plane", () -> a.runCommand("why", "vip", VIP).out().contains("xdp forwards on"));
    assertThat(a.runCommand("why", "vip", VIP).out()).contains("is announced as drain", "> drain");
    assertThat(a.process().log()).doesNotContain("forwarding on sluice-");
    succeeds(a, "undrain", "director");
    lab.await("the class up", () -> host.hasAddress("sluice-up", VIP));
    assertThat(routes.log()).doesNotContain("Deleted " + VIP);

    assertThat(a.process().log()).doesNotContain("announced again");
    host.ip("link", "delete", "sluice-up");
    a.process().awaitLog("announced again; routers had lost the route", Lab.AWAIT_TIMEOUT);
    lab.await("the repair", () -> PhraseMatcher.isIn(host.ip("-4", "address"), VIP));
    fabric.awaitNextHops(VIP, 11);
    fabric.awaitNextHops(VIP6, 11);

    a.configure(file.replace("vip_lease 120", "vip_lease 3"));
    succeeds(a, "reload");
    a.process().kill();
    fabric.awaitNextHops(VIP);
    fabric.awaitNextHops(VIP6);
  }

  @Test
  @Tag("rest")
  void clientsGoOnWhenDirectorsAreDrainedAndDie(Lab lab) {
    Requirements.frr("bgpd");
    EcmpTestNetwork fabric = fabric(lab);
    for (int number = 21; number <= 22; number++) {
      HeldConnections.serve(fabric.join("s" + number, number).hideVip(VIP), 80, 1);
    }
    Path key = lab.folder("key").resolve("sync.key");
    // In turn, and without sloppy_tcp: only shared connections survive.
    String rest =
        ConfigBlocks.connectionSync(key, "192.0.2.11", "192.0.2.12", "192.0.2.13")
            + ConfigBlocks.service(VIP, "DR", "", "192.0.2.21", "192.0.2.22");
    LabDirector a = withBird(fabric, 11, VIP, rest);
    LabDirector c = withBird(fabric, 13, VIP + " backup", rest);
    LabHost hostB = fabric.join("d12", 12);
    var frr = new Frr(hostB, fabric.frrConfiguration(hostB, 12));
    LabProcess _ = frr.start("bgpd");
    String ofB = announce(frr.folder().resolve("bgpd.vty"), "routing_daemon frr", VIP) + rest;
    LabDirector b = LabDirector.of(hostB, Requirements.sluice(), ofB);
    SyncKey.writeTo(key);

    a.start();
    fabric.awaitNextHops(VIP, 11);
    ExternalCommand.Result alone = a.runCommand("drain", "director");
    assertThat(alone.status()).isEqualTo(3);
    assertThat(alone.err()).contains(VIP + " cannot go: no other director announces it");
    b.start();
    c.start();
    fabric.awaitNextHops(VIP, 11, 12);
    lab.await("c to announce", () -> c.runCommand("get", "vips").out().contains("BACKUP"));

    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 40);
    a.awaitSuccessor();
    ExternalCommand.Result drained =
        a.runCommand("drain", "director", "--wait", "--deadline", "60s");
    assertThat(drained.out())
        .as(drained.err())
        .has(phrases(VIP + " is announced as drain; its clients go to 192.0.2.12"));
    assertThat(fabric.nextHops(VIP)).containsExactly(12);
    succeeds(a, "undrain", "director");
    fabric.awaitNextHops(VIP, 11, 12);

    fabric.inside().isolate(a.host());
    fabric.awaitNextHops(VIP, 12);
    succeeds(b, "stop");
    fabric.awaitNextHops(VIP, 13);
    assertThat(clients.kept()).isEqualTo(Map.of(80, 40));
  }

  @Test
  void connectionsAreSharedOnceTheTableDoesNotFindThem(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    for (int number = 21; number <= 22; number++) {
      HeldConnections.serve(fabric.join("s" + number, number).hideVip(VIP), 80, 2);
    }
    List<LabDirector> both = alike(lab, fabric);
    LabDirector a = both.getFirst();
    LabDirector b = both.getLast();
    awaitWithholding(lab, fabric, b);
    long shared = entries(b, 80);

    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 40);
    awaitYoungerOnes(lab, fabric, b);
    assertThat(entries(b, 80)).isEqualTo(shared);

    succeeds(b, "add", "real", "192.0.2.22:80", "--service", VIP + ":80");
    lab.await("all connections", () -> entries(b, 80) == entries(a, 80));
    fabric.inside().isolate(a.host());
    fabric.awaitNextHops(VIP, 12);
    assertThat(clients.kept()).isEqualTo(Map.of(80, 40));
  }

  @Test
  @Tag("long")
  void aStoppingDirectorSendsAllItsConnections(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("s21", 21).hideVip(VIP), 80, 2);
    List<LabDirector> both = alike(lab, fabric);
    awaitWithholding(lab, fabric, both.getLast());
    long shared = entries(both.getLast(), 80);
    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 40);
    clients.pause(); // without packets, the other director can only have been told
    assertThat(entries(both.getLast(), 80)).isEqualTo(shared);
    long all = entries(both.getFirst(), 80);
    succeeds(both.getFirst(), "stop");
    lab.await("all connections", () -> entries(both.getLast(), 80) == all);
  }

  @Test
  @Tag("long")
  void aDirectorWithoutAPeerLineIsNamed(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    LabDirector a = alike(lab, fabric).getFirst();
    assertThat(warnings(a)).doesNotContain("peer line");
    Path key = lab.folder("key").resolve("sync.key");
    String rest = ConfigBlocks.connectionSync(key, "192.0.2.11") + maglev("", "192.0.2.21");
    withBird(fabric, 13, VIP, rest).start();
    awaitWarning(lab, a, "remedy: add 'peer 192.0.2.13' to the block");
    a.process().awaitLog("shared again: 192.0.2.13 has no peer line", Lab.AWAIT_TIMEOUT);
  }

  /** Two directors that have found their tables to be the same; the first gets the clients. */
  private static List<LabDirector> alike(Lab lab, EcmpTestNetwork fabric) {
    Path key = lab.folder("key").resolve("sync.key");
    String rest =
        "lvs_settings {\n sloppy_tcp 1\n schedule_icmp 1\n}\n"
            + ConfigBlocks.connectionSync(key, "192.0.2.11", "192.0.2.12")
            + maglev("", "192.0.2.21")
            + maglev("inhibit_on_failure", "192.0.2.21").replace(" 80", " 81");
    LabDirector a = withBird(fabric, 11, VIP, rest);
    LabDirector b = withBird(fabric, 12, VIP + " backup", rest);
    SyncKey.writeTo(key);
    a.start();
    b.start();
    fabric.awaitNextHops(VIP, 11);
    lab.await("the tables", () -> a.process().log().contains("are not shared"));
    return List.of(a, b);
  }

  /** For a moment after an announcement has begun, all connections are shared. */
  private static void awaitWithholding(Lab lab, EcmpTestNetwork fabric, LabDirector backup) {
    backup.process().awaitLog("-> backup", Lab.AWAIT_TIMEOUT);
    lab.await(
        "a connection that is not shared",
        () -> {
          long before = entries(backup, 80);
          HeldConnections.hold(fabric.client(), VIP, 80, 1, 1);
          awaitYoungerOnes(lab, fabric, backup);
          return entries(backup, 80) == before;
        });
  }

  /** Those of port 81 are to outlast a failed check, and so are always shared. */
  private static void awaitYoungerOnes(Lab lab, EcmpTestNetwork fabric, LabDirector backup) {
    long before = established(backup, 81);
    HeldConnections.hold(fabric.client(), VIP, 81, 1, 5);
    lab.await("the younger ones", () -> established(backup, 81) == before + 5);
  }

  /** Only a scan brings these; a record, which overtakes it, is half open. */
  private static long established(LabDirector of, int port) {
    return listed(of, port).filter(line -> line.contains("ESTABLISHED")).count();
  }

  private static long entries(LabDirector of, int port) {
    return listed(of, port).count();
  }

  private static Stream<String> listed(LabDirector of, int port) {
    return of.runCommand("ipvsadm", "-Lnc")
        .orThrow()
        .lines()
        .filter(l -> PhraseMatcher.isIn(l, VIP + ":" + port));
  }

  @Test
  @Tag("long")
  void aDrainThatRoutersDoNotFollowIsNoSuccess(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("server", 21).hideVip(VIP), 80, 1);
    LabDirector a = withBird(fabric, 11, VIP, SLOPPY + maglev("", "192.0.2.21")).start();
    fabric.awaitNextHops(VIP, 11);
    HeldConnections.hold(fabric.client(), VIP, 80, 1, 20);
    ExternalCommand.Result drained = a.runCommand("drain", "director", "--wait", "--force");
    assertThat(drained.status()).isEqualTo(1);
    assertThat(drained.err()).contains("clients still come here after 15 s, and are served");
  }

  @Test
  @Tag("long")
  void aPairBecomesAFabricWithoutLosingConnections(Lab lab) throws IOException {
    EcmpTestNetwork fabric = fabric(lab);
    // The router reaches the pair's address by ARP.
    fabric.router().ip("route", "add", "198.51.100.0/24", "dev", "eth0");
    for (int number = 21; number <= 22; number++) {
      HeldConnections.serve(fabric.join("s" + number, number).hideVip(VIP), 80, 1);
    }
    String services = SLOPPY + maglev("", "192.0.2.21", "192.0.2.22");
    List<LabDirector> pair =
        List.of(withBird(fabric, 11, VIP, services), withBird(fabric, 12, VIP, services));
    List<String> announcing =
        List.of(
            Files.readString(pair.get(0).configurationFile()),
            Files.readString(pair.get(1).configurationFile()));
    List<String> instances =
        List.of(
            ConfigBlocks.instance(150, "1", VIP + "/32"),
            ConfigBlocks.instance(100, "1", VIP + "/32"));
    for (int i = 0; i < 2; i++) {
      pair.get(i).configure(instances.get(i) + services);
      pair.get(i).start();
    }
    pair.getFirst().awaitMaster("web", VIP);
    lab.await("the backup", () -> pair.getLast().vrrpState("web").equals("BACKUP"));
    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 40);

    for (int i = 0; i < 2; i++) {
      pair.get(i).configure(instances.get(i) + announcing.get(i));
      succeeds(pair.get(i), "reload");
    }
    fabric.awaitNextHops(VIP, 11, 12);
    for (int i = 1; i >= 0; i--) {
      awaitCalm(pair.get(i));
      pair.get(i).configure(announcing.get(i));
      succeeds(pair.get(i), "reload");
    }
    pair.forEach(director -> awaitCalm(director));
    assertThat(fabric.nextHops(VIP)).containsExactly(11, 12);
    assertThat(clients.kept()).isEqualTo(Map.of(80, 40));
  }

  @Test
  @Tag("long")
  void aPeerThatNoRouterLearnsOfIsNoSuccessor(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    Path key = lab.folder("key").resolve("sync.key");
    String rest =
        ConfigBlocks.connectionSync(key, "192.0.2.11", "192.0.2.12") + maglev("", "192.0.2.21");
    LabDirector a = withBird(fabric, 11, VIP, rest);
    LabHost host = fabric.join("d12", 12);
    var bird = new LabBirdDaemon(host);
    LabDirector b =
        LabDirector.of(host, Requirements.sluice(), announce(bird.socket(), "", VIP) + rest);
    SyncKey.writeTo(key);
    a.start();
    b.start();
    fabric.awaitNextHops(VIP, 11);
    lab.await(
        "b's address", () -> b.runCommand("why", "vip", VIP).out().contains("announced as up"));
    lab.await("both to meet", () -> TwoSiteNetwork.isInSync(a, 1));
    awaitWarning(lab, b, "BIRD does not answer");
    lab.await("a to hear of that", () -> !a.runCommand("status").out().contains("also by"));
    assertThat(a.runCommand("drain", "director").err()).contains("no other director announces it");

    // Many files have a protocol for all devices, whose route may be the one that BIRD prefers.
    LabProcess process =
        bird.start(
            "protocol direct { ipv4 { preference 250; }; }\n" + fabric.birdConfiguration(host, 12));
    fabric.awaitNextHops(VIP, 11, 12);
    a.awaitSuccessor();
    process.kill();
    lab.await("a to miss b", () -> !a.runCommand("status").out().contains("also by"));
  }

  @Test
  @Tag("long")
  void aSorryServerComesAfterADrainedDirector(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    LabThreads web = HeldConnections.serve(fabric.join("s21", 21).hideVip(VIP), 80, 1);
    HeldConnections.serve(fabric.join("s22", 22).hideVip(VIP), 80, 1);
    LabHost _ = fabric.join("sorry", 23);
    String sorry =
        maglev(CHECK, "192.0.2.21").replace("mh-port", "mh-port\n sorry_server 192.0.2.23 80");
    LabDirector a = withBird(fabric, 11, VIP, SLOPPY + sorry).start();
    LabDirector b = withBird(fabric, 12, VIP, SLOPPY + maglev(CHECK, "192.0.2.22")).start();
    fabric.awaitNextHops(VIP, 11, 12);
    succeeds(b, "drain", "director", "--force");
    fabric.awaitNextHops(VIP, 11);
    web.kill();
    fabric.awaitNextHops(VIP, 12);
    awaitWarning(lab, a, VIP + " has the class last: no quorum");
    succeeds(a, "reload");
    succeeds(b, "reload");
    succeeds(b, "stop");
    fabric.awaitNextHops(VIP, 11);
    assertThat(a.process().log()).doesNotContain("last -> ");
    assertThat(b.process().log()).doesNotContain("drain -> up");
  }

  @Test
  @Tag("long")
  void aDrainKeepsConnectionsWithFullNatAndSaysThatAStopWillNot(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    HeldConnections.serve(fabric.join("server", 21), 80, 1);
    Path key = lab.folder("key").resolve("sync.key");
    String rest =
        ConfigBlocks.connectionSync(key, "192.0.2.11", "192.0.2.12")
            + ConfigBlocks.service(VIP, "FNAT", "", "192.0.2.21");
    LabDirector a = withBird(fabric, 11, VIP, rest);
    LabDirector b = withBird(fabric, 12, VIP, rest);
    List.of(a, b).forEach(one -> one.host().sysctl("net.ipv4.ip_forward", "1"));
    SyncKey.writeTo(key);
    a.start();
    fabric.awaitNextHops(VIP, 11);
    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 10);
    b.start();
    fabric.awaitNextHops(VIP, 11, 12);
    a.awaitSuccessor();
    ExternalCommand.Result drained =
        a.runCommand("drain", "director", "--wait", "--deadline", "60s");
    assertThat(drained.out()).as(drained.err()).contains("end when this director stops");
    assertThat(fabric.nextHops(VIP)).containsExactly(12);
    assertThat(clients.kept()).isEqualTo(Map.of(80, 10));
  }

  @Test
  @Tag("long")
  void aVrrpBackupServesTheFullNatClientsOfAnAnnouncedVip(Lab lab) {
    EcmpTestNetwork fabric = fabric(lab);
    LabHost server = fabric.join("server", 21);
    // Whoever sends to the VIP on this segment reaches the VRRP master.
    server.ip("route", "add", VIP, "dev", "eth0");
    HeldConnections.serve(server, 80, 1);
    String service = ConfigBlocks.service(VIP, "FNAT", "", "192.0.2.21");
    LabDirector master =
        withBird(fabric, 11, VIP, ConfigBlocks.instance(150, "1", VIP + "/32") + service);
    LabDirector backup =
        withBird(fabric, 12, VIP, ConfigBlocks.instance(100, "1", VIP + "/32") + service);
    List.of(master, backup).forEach(one -> one.host().sysctl("net.ipv4.ip_forward", "1"));
    master.start();
    master.awaitMaster("web", VIP);
    backup.start();
    fabric.awaitNextHops(VIP, 11, 12);

    // The router spreads these clients over both directors.
    HeldConnections clients = HeldConnections.hold(fabric.client(), VIP, 80, 1, 40);
    assertThat(clients.kept()).isEqualTo(Map.of(80, 40));
    assertThat(backup.vrrpState("web")).isEqualTo("BACKUP");
  }

  private static LabDirector withBird(
      EcmpTestNetwork fabric, int number, String address, String rest) {
    LabHost host = fabric.join("d" + number, number);
    var bird = new LabBirdDaemon(host);
    LabProcess _ = bird.start(fabric.birdConfiguration(host, number));
    return LabDirector.of(host, Requirements.sluice(), announce(bird.socket(), "", address) + rest);
  }
}
