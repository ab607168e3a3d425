package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.NetworkNamespace;
import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.DirectorPair.Layout;
import dev.sluice.scenarios.DirectorPair.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** The README's file, unchanged on both directors, behind the manual's firewall rules. */
@Tag("netns")
@Tag("xdp")
@Isolated("a master that has no processor for 0.6 s may no longer be master")
@ExtendWith(LabExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("rest")
class ClusterPairTest {
  static final String FILE =
      """
      cluster {
        key /etc/sluice/sync.key
        director lb1 192.0.2.11
        director lb2 192.0.2.12
      }
      vrrp_instance web {
        virtual_router_id 51
        virtual_ipaddress {
          192.0.2.10/24
        }
      }
      virtual_server 192.0.2.10 80 {
        lb_kind DR
        real_server 192.0.2.21 80 { }
        real_server 192.0.2.22 80 { }
      }
      """;
  private static final String VIP = "192.0.2.10";
  private static final int CONNECTIONS = 200;
  private static final int PATIENT_MILLIS = 30_000;
  private static final int IMPATIENT_MILLIS = 20;

  /** The second director's host name is not in the file, so it must go by its address. */
  private static final Layout LAYOUT =
      new Layout(Layout.MANUAL.a(), new Member("second", "192.0.2.12"), "192.0.2.9", VIP);

  private Lab lab;
  private DirectorPair pair;
  private LabHost web2;
  private LabThreads secondServer;

  @BeforeAll
  void start(Lab shared) throws IOException {
    Requirements.tool("nft", "nftables");
    lab = shared;
    Path launcher = launcherWithKey(lab);
    pair = new DirectorPair(lab, new LabDirector.Program.Sluice(launcher), LAYOUT);
    HeldConnections.serve(pair.server("web1", "192.0.2.21"), 80, 1);
    web2 = pair.server("web2", "192.0.2.22");
    secondServer = HeldConnections.serve(web2, 80, 1);
    denyAllButThePeer(pair.a.host(), LAYOUT.b().address());
    denyAllButThePeer(pair.b.host(), LAYOUT.a().address());
    pair.configure(_ -> FILE);
    pair.start();
  }

  private void denyAllButThePeer(LabHost director, String peer) throws IOException {
    String page = Files.readString(Requirements.repository().resolve("docs/how-to/firewall.md"));
    String rules =
        """
        table inet filter {
          chain input {
            type filter hook input priority 0; policy drop;
        %s
            iifname lo accept
            ct state established,related accept
          }
        }
        """
            .formatted(
                page.split("```text\n", 2)[1].split("```", 2)[0].replace("192.0.2.12", peer));
    Path file = Files.writeString(lab.folder(director.name()).resolve("nftables.conf"), rules);
    director.exec("nft", "-f", file.toString());
  }

  @Test
  @Order(1)
  void initWritesTheFile() throws IOException {
    assertThat(Requirements.repository().resolve("README.md")).content().contains(FILE);
    Path file = lab.folder("work").resolve("sluice.conf");
    pair.a
        .runCommand(
            "init",
            file.toString(),
            "--director=lb1=192.0.2.11",
            "--director=lb2=192.0.2.12",
            "--vip=" + VIP,
            "--port=80",
            "--server=192.0.2.21",
            "--server=192.0.2.22")
        .orThrow();
    assertThat(
            Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank() && !line.strip().startsWith("#"))
                .collect(Collectors.joining("\n", "", "\n")))
        .isEqualTo(FILE);
  }

  /** Either way would carry the adverts alone, so a working pair does not prove both rules. */
  @Test
  @Order(2)
  void theFirewallPassesAdvertsAndTheirCopies() {
    long enough = advertsOfTheBackup() + 25;
    lab.await("more adverts", () -> advertsOfTheBackup() >= enough);
    for (LabDirector director : pair.both()) {
      assertThat(director.runCommand("why", "instance", "web").orThrow())
          .doesNotContain("only the copies arrive", "no answer from");
    }
  }

  private long advertsOfTheBackup() {
    return pair.b.vrrp("web").get("counters").get("advert_received").number();
  }

  @Test
  @Order(3)
  void theStatusNamesADeadServerAndTheOtherServerGetsAllClients() {
    secondServer.kill();
    try {
      // The status also lists the peer's problems, and the peer may notice the death first.
      pair.a.awaitReal("192.0.2.22", "down");
      pair.a.awaitOutput(
          "status",
          "warning servers_down",
          "192.0.2.10:80/tcp: 1 of 2 servers is down (192.0.2.22: connection refused)");
      for (int i = 0; i < 10; i++) {
        assertThat(failure(pair.client, PATIENT_MILLIS)).isEmpty();
      }
    } finally {
      secondServer = HeldConnections.serve(web2, 80, 1);
    }
  }

  /** The firewall has no rule for the service, so the host's stack could send no reset. */
  @Test
  @Order(4)
  void theClientsOfAServerWithoutPowerAreReset() {
    awaitPair();
    HeldConnections held = HeldConnections.hold(pair.client, VIP, 80, 1, 8);
    pair.lan.isolate(web2);
    try {
      assertThat(held.kept().get(80)).isBetween(1, 7);
      assertThat(held.log()).contains("reset").doesNotContain("timed out");
    } finally {
      pair.lan.readmit(web2);
    }
  }

  @Test
  @Order(5)
  void clientsSurviveAPowerCutTheReturnAndADrain() {
    VirtualSwitch lan = pair.lan;
    LabHost client = pair.client;
    LabDirector lb1 = pair.a;
    LabDirector lb2 = pair.b;
    awaitPair();
    lab.await(
        "lb1 to know its peer by name",
        () -> lb1.query("status").get("peers").toString().contains("lb2"));
    HeldConnections held = HeldConnections.hold(client, VIP, 80, 1, CONNECTIONS);
    lab.await("lb2 to know the connections", () -> lb2.connections() >= CONNECTIONS);

    lan.isolate(lb1.host());
    long cut = System.nanoTime();
    lab.await("a new connection", () -> failure(client, IMPATIENT_MILLIS).isEmpty());
    System.out.printf("no new connection for %d ms%n", (System.nanoTime() - cut) / 1_000_000);
    loseMemory(lb1);

    List<String> results = new CopyOnWriteArrayList<>();
    try (var arrivals = Executors.newSingleThreadScheduledExecutor()) {
      var _ =
          arrivals.scheduleWithFixedDelay(
              () -> results.add(failure(client, PATIENT_MILLIS)), 0, 20, TimeUnit.MILLISECONDS);
      lan.readmit(lb1.host());
      lb1.start();
      lab.await(
          "lb1 to wait",
          () -> lb1.query("status").toString().contains("none of the directors' addresses"));
      lb1.host().address("eth0", "192.0.2.11/24");
      awaitPair();

      lb1.runCommand("drain", "director").orThrow();
      lb2.awaitMaster("web", VIP);
      int enough = results.size() + 20;
      lab.await("requests after the drain", () -> results.size() >= enough);
    }
    assertThat(results).as("%s", lab.logs(60)).containsOnly("");
    assertThat(held.kept()).as("%s", lab.logs(60)).isEqualTo(Map.of(80, CONNECTIONS));
  }

  /** A cloud's network learns of a gratuitous ARP late, and the operator reboots at once. */
  @Test
  @Order(6)
  void aDrainWaitsForARouterThatFollowsAfterFiveSeconds() {
    undrain();
    List<String> results = new CopyOnWriteArrayList<>();
    try (var timers = Executors.newScheduledThreadPool(2)) {
      pinVip(pair.a);
      var _ =
          timers.scheduleWithFixedDelay(
              () -> results.add(failure(pair.client, PATIENT_MILLIS)),
              0,
              20,
              TimeUnit.MILLISECONDS);
      var _ =
          timers.submit(() -> {
            pair.b.awaitMaster("web", VIP);
            var _ = timers.schedule(() -> pinVip(pair.b), 5, TimeUnit.SECONDS);
          });
      pair.a.runCommand("drain", "director", "--wait").orThrow();
      assertThat(pair.client.exec("ip", "neighbor", "show", VIP)).contains(macOf(pair.b.host()));
      pair.lan.isolate(pair.a.host());
      int enough = results.size() + 20;
      lab.await("requests after the drain", () -> results.size() >= enough);
    } finally {
      pair.lan.readmit(pair.a.host());
      pair.client.ip("neighbor", "del", VIP, "dev", "eth0");
    }
    assertThat(results).as("%s", lab.logs(60)).containsOnly("");
  }

  @Test
  @Order(7)
  void aRouterThatMissesTheMoveIsNamedAndLaterCorrected() {
    undrain();
    LabHost router = pair.client;
    HeldConnections held = HeldConnections.hold(router, VIP, 80, 1, 4);
    pinVip(pair.a);
    ExternalCommand.Result late =
        pair.a.runCommand("drain", "director", "--wait", "--deadline", "5s");
    assertThat(late.status()).as(late.err()).isEqualTo(3);
    assertThat(late.err()).contains(macOf(router));
    pair.both().forEach(d -> d.awaitOutput("status", "clients_misdirected", macOf(router)));

    // An entry that is reachable for hours, but that a gratuitous ARP can change.
    router.sysctl("net.ipv4.neigh.eth0.base_reachable_time_ms", "14400000");
    router.ip(
        "neighbor",
        "change",
        VIP,
        "lladdr",
        macOf(pair.a.host()),
        "dev",
        "eth0",
        "nud",
        "reachable");
    pair.a.runCommand("drain", "director", "--wait").orThrow();
    assertThat(held.kept()).as(held.log()).isEqualTo(Map.of(80, 4));
  }

  private void undrain() {
    lab.await(
        "lb1 to be master",
        () -> pair.a.holds(VIP) || pair.a.runCommand("undrain", "director").status() == 0);
    awaitPair();
  }

  private void pinVip(LabDirector at) {
    pair.client.ip("neighbor", "replace", VIP, "lladdr", macOf(at.host()), "dev", "eth0");
  }

  private static String macOf(LabHost host) {
    return host.exec("ip", "link", "show", "eth0").replaceFirst("(?s).*ether (\\S+).*", "$1");
  }

  /** Runs sluice with a private /etc that has the key. */
  private static Path launcherWithKey(Lab lab) throws IOException {
    Path etc = lab.folder("etc");
    SyncKey.writeTo(Files.createDirectory(etc.resolve("sluice")).resolve("sync.key"));
    Path script = lab.folder("bin").resolve("sluice");
    Files.writeString(
        script,
        """
        #!/bin/sh
        exec unshare --mount sh -ec '
          mount -t overlay -o lowerdir=%s:/etc none /etc
          exec "$0" "$@"' '%s' "$@"
        """
            .formatted(etc, Requirements.launcher()));
    return Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  private void awaitPair() {
    pair.awaitReady();
    pair.b.awaitBackupOf("web", "192.0.2.11");
  }

  /** Leaves what a machine has early in its boot: no daemon, no tables and no address. */
  private static void loseMemory(LabDirector director) {
    director.process().kill();
    PinnedPlaneDirectories.remove(director.host().namespaceFile());
    director.host().ip("-4", "address", "flush", "dev", "eth0");
  }

  /** Why a new connection was not served; empty: it was. */
  private static String failure(LabHost client, int connectMillis) {
    try {
      return NetworkNamespace.in(
          client.namespaceFile(),
          () -> {
            try (var socket = new Socket()) {
              socket.connect(new InetSocketAddress(VIP, 80), connectMillis);
              socket.setSoTimeout(PATIENT_MILLIS);
              socket.getOutputStream().write('?');
              return socket.getInputStream().read() == '?' ? "" : "closed without an answer";
            }
          });
    } catch (Exception e) {
      return e.toString();
    }
  }
}
