package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.DirectorPair.Layout;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A pair with a cluster block keeps its connections on a kernel that refuses the eBPF programs. */
@Tag("netns")
@Tag("ipvs")
@ExtendWith(InKernelWithIpvs.class)
@Tag("rest")
class IpvsClusterTest {
  private static final String VIP = Layout.MANUAL.vip();
  private static final String VIP6 = "2001:db8::10";
  private static final String NAT = "192.0.2.101";
  private static final String TUNNEL = "192.0.2.102";
  private static final String MARKED = "192.0.2.103";
  private static final String ALL_PORTS = "192.0.2.104";
  private static final String SYNC_GROUP = "224.0.0.81";
  private static final String GATEWAY = "198.51.100.1";

  /** The guest has one processor for all hosts, which a starting daemon keeps busy. */
  private static final String SLOW_ADVERTS = "virtual_router_id 51\n  advert_int 1";

  private static final String DENY_BY_DEFAULT =
      """
      iptables-legacy -t mangle -A PREROUTING -d 192.0.2.103 -j MARK --set-mark 7
      for tables in iptables-legacy ip6tables-legacy; do
        for rule in '-i lo' '-m conntrack --ctstate ESTABLISHED,RELATED' '-p 112' '-p 58' \\
          '-p tcp --dport 80' '-p tcp --dport 8849' '-p udp --dport 53' '-p udp --dport 8849'; do
          $tables -A INPUT $rule -j ACCEPT
        done
        $tables -P INPUT DROP
      done
      """;

  /** An idle connection or flow, and the server that has answered first. */
  private record Idle(String what, Supplier<String> ask, String server) {}

  private final List<Idle> idle = new ArrayList<>();
  private final List<String> results = new CopyOnWriteArrayList<>();
  private final AtomicLong longestPauseNanos = new AtomicLong();
  private boolean arrive;

  @Test
  void theReadmesPairSurvivesADrainAStopAPowerCutAndTheFailbacks(Lab lab) throws IOException {
    DirectorPair pair = pairWithServers(lab, Requirements.launcher());
    // A stalled guest drops its sync link. A move then fails unless its copy may wait for a new
    // one.
    String file = slowReadmeFile(pair) + "connection_sync {\n sync_wait 90\n}\n";
    pair.configure(_ -> file);
    pair.start();
    Files.writeString(pair.a.configurationFile(), file.replace("lb_kind", "lb_algo twos\nlb_kind"));
    assertThat(pair.a.runCommand("reload").err()).contains("cannot load the module ip_vs_twos");
    pair.configure(_ -> file);
    acceptsNoEntryFromTheNetwork(pair);
    survivesEveryMove(pair);

    Files.writeString(
        pair.a.configurationFile(), file + "global_defs {\n lvs_sync_daemon eth0 inst web\n}\n");
    pair.a.reload();
    pair.a.awaitOutput("status", "only one director has lvs_sync_daemon");
    assertThat(pair.a.runCommand("drain", "director").err()).contains("lvs_sync_daemon");
  }

  @Test
  @Tag("long")
  void aServerWithoutTheVipStaysPausedThroughATakeover(Lab lab) {
    DirectorPair pair = pair(lab, Requirements.launcher());
    var _ = NamedServer.start(pair.server("web1", "192.0.2.21"));
    LabHost rebuilt = pair.server("web2", "192.0.2.22");
    var _ = NamedServer.start(rebuilt);
    pair.configure(_ -> slowReadmeFile(pair));
    pair.start();
    rebuilt.exec(
        "iptables-legacy -w -A INPUT -s 192.0.2.11 -d %s -p tcp --tcp-flags RST RST"
            .formatted(VIP)
            .split(" "));
    // A director resets the connection that its probe has opened.
    lab.await(
        "an accepted probe",
        () -> !rebuilt.exec("iptables-legacy", "-w", "-vS", "INPUT").contains("RST -c 0 0"));
    rebuilt.ip("address", "del", VIP + "/32", "dev", "lo");
    pair.both()
        .forEach(each -> each.awaitOutput("status", "It is paused until it accepts a probe"));

    pair.a.process().terminate(Lab.AWAIT_TIMEOUT);
    pair.b.awaitMaster("web", VIP);
    for (int i = 0; i < 10; i++) {
      assertThat(serverOfNewClient(pair)).isEqualTo("web1");
    }
    assertThat(pair.b.runCommand("why", "server", "192.0.2.22").out())
        .contains("it does not answer for the VIP");

    rebuilt.ip("address", "add", VIP + "/32", "dev", "lo");
    lab.await("a client at web2", () -> serverOfNewClient(pair).equals("web2"));
  }

  /** The kernel's receiver changes no template's server. */
  @Test
  @Tag("long")
  void aPersistentClientThatHasLeftADrainedServerStaysAwayThroughATakeover(Lab lab) {
    DirectorPair pair = pairWithServers(lab, Requirements.launcher());
    pair.configure(
        _ -> slowReadmeFile(pair).replace("lb_kind", "persistence_timeout 600\nlb_kind"));
    pair.start();
    String first = serverOfNewClient(pair);
    String drained = first.equals("web1") ? "192.0.2.21" : "192.0.2.22";
    String other = first.equals("web1") ? "192.0.2.22" : "192.0.2.21";
    awaitTemplate(pair.b, drained);

    pair.a.runCommand("drain", "real", drained).orThrow();
    String second = serverOfNewClient(pair);
    pair.a.runCommand("undrain", "real", drained).orThrow();
    awaitTemplate(pair.b, other);
    pair.a.process().terminate(Lab.AWAIT_TIMEOUT);
    pair.b.awaitMaster("web", VIP);

    assertThat(serverOfNewClient(pair)).isEqualTo(second).isNotEqualTo(first);
  }

  private static void awaitTemplate(LabDirector director, String server) {
    director
        .host()
        .lab()
        .await(
            "a template for " + server,
            () ->
                table(director)
                    .lines()
                    .anyMatch(line -> line.matches(".*:0 +" + VIP + ":80 +" + server + ":80 *")));
  }

  private String serverOfNewClient(DirectorPair pair) {
    try (var call = NamedServer.Call.open(pair.client, VIP)) {
      return askTimed(call);
    }
  }

  private static void acceptsNoEntryFromTheNetwork(DirectorPair pair) throws IOException {
    String backup = Layout.MANUAL.b().address();
    // Another program's membership makes the host accept the group's packets on this device.
    pair.b.host().ip("address", "add", SYNC_GROUP + "/32", "dev", "eth0", "autojoin");
    KernelEntries.send(pair.client, "eth0", SYNC_GROUP, 1, 1);
    KernelEntries.send(pair.client, "eth0", backup, 2, 1);
    KernelEntries.send(pair.b.host(), "lo", SYNC_GROUP, 3, 1);

    pair.lab.await("the local entry", () -> table(pair.b).contains(KernelEntries.client(3)));
    assertThat(table(pair.b)).doesNotContain(KernelEntries.client(1), KernelEntries.client(2));
    pair.b.host().ip("address", "del", SYNC_GROUP + "/32", "dev", "eth0");
  }

  private static String table(LabDirector director) {
    return director.host().exec("ipvsadm", "-Lnc");
  }

  /** Runs under qemu, as the part pair of packaging/trial/kernel. */
  void theReadmesPairIsUpgradedAndSurvivesEveryMove(Lab lab) throws IOException {
    Path launcher = lab.folder("bin").resolve("sluice");
    install(launcher, Path.of(System.getProperty("sluice.older")));
    DirectorPair pair = pairWithServers(lab, launcher);
    SyncKey.writeTo(Path.of("/etc/sluice/sync.key"));
    pair.configure(_ -> ClusterPairTest.FILE);
    pair.both().forEach(LabDirector::start);
    pair.awaitOnlyMaster();
    for (LabDirector each : pair.both()) {
      each.awaitTable();
      each.awaitRealEverywhere("192.0.2.21", "up");
    }
    open(pair, VIP);
    LabThreads arrivals = startArrivals(pair, List.of(VIP));

    install(launcher, Requirements.launcher());
    replaceDaemon(pair.b);
    pair.awaitReady();
    assertAllLive(pair, "the backup's upgrade");

    replaceDaemon(pair.a);
    pair.awaitReady();
    assertAllLive(pair, "the master's upgrade");
    stop(arrivals);

    survivesEveryMove(pair);
  }

  /** Does what a package does if it cannot hand the VIPs over. */
  private static void replaceDaemon(LabDirector director) {
    LabProcess older = director.process();
    director.host().run("sh", "-c", "kill -s RTMIN+3 " + older.pid()).orThrow();
    director.host().lab().await("the older daemon to end", () -> !older.alive());
    director.start().awaitTable();
  }

  private static void install(Path launcher, Path version) throws IOException {
    Files.writeString(launcher, "#!/bin/sh\nexec '%s' \"$@\"\n".formatted(version));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
  }

  private static DirectorPair pairWithServers(Lab lab, Path launcher) {
    DirectorPair pair = pair(lab, launcher);
    var _ = NamedServer.start(pair.server("web1", "192.0.2.21"));
    var _ = NamedServer.start(pair.server("web2", "192.0.2.22"));
    return pair;
  }

  private void survivesEveryMove(DirectorPair pair) {
    open(pair, VIP);
    LabThreads arrivals = startArrivals(pair, List.of(VIP));
    pair.a.runCommand("drain", "director").orThrow();
    pair.b.awaitMaster("web", VIP);
    assertAllLive(pair, "a drain");
    open(pair, VIP);
    pair.a.runCommand("undrain", "director").orThrow();
    pair.awaitReady();
    assertAllLive(pair, "its end");

    pair.a.awaitSuccessor();
    open(pair, VIP);
    pair.a.process().terminate(Lab.AWAIT_TIMEOUT);
    pair.b.awaitMaster("web", VIP);
    assertThat(pair.a.host().exec("ipvsadm", "-L", "--daemon")).isEmpty();
    assertAllLive(pair, "a stop");
    open(pair, VIP); // Only a full copy can tell lb1 of these.
    pair.a.start();
    pair.awaitReady();
    assertAllLive(pair, "a failback");
    stop(arrivals);

    open(pair, VIP);
    awaitCopies(pair, pair.b);
    pair.lan.isolate(pair.a.host());
    pair.b.awaitMaster("web", VIP);
    assertAllLive(pair, "a power cut");

    open(pair, VIP);
    pair.lan.readmit(pair.a.host());
    pair.awaitReady();
    assertAllLive(pair, "the end of a split brain");
  }

  /**
   * Prints the limits that docs/concepts/ipvs.md states. Runs under qemu, as the part limits of
   * packaging/trial/kernel.
   */
  void measureAPowerCut(Lab lab) throws InterruptedException {
    DirectorPair pair = pairWithServers(lab, Requirements.launcher());
    pair.configure(_ -> slowReadmeFile(pair));
    pair.start();
    // The counts put the cut at different points of the kernel's cycle.
    for (int count : List.of(50, 55, 60, 65, 70, 75)) {
      System.out.printf(
          "  power cut: the oldest broken connection had %d ms%n", oldestBroken(pair, count));
    }
  }

  /** The longest pause of a connection shows how much of sync_wait the final copy needs. */
  void measureLargeTables(Lab lab) throws IOException {
    DirectorPair pair = pairWithServers(lab, Requirements.launcher());
    pair.configure(_ -> slowReadmeFile(pair) + "connection_sync {\n sync_wait 120\n}\n");
    pair.start();
    int entries = 0;
    for (int size : List.of(25_000, 100_000)) {
      pair.b.process().terminate(Lab.AWAIT_TIMEOUT);
      KernelEntries.send(pair.a.host(), "lo", SYNC_GROUP, entries, size - entries);
      entries = size;
      long start = System.nanoTime();
      String lines = pair.a.host().exec("wc", "-l", "/proc/net/ip_vs_conn").strip();
      System.out.printf("  %s in %d ms%n", lines, (System.nanoTime() - start) / 1_000_000);
      pair.b.start();
      for (String verb : List.of("drain", "undrain")) {
        awaitCalm(pair);
        results.clear();
        longestPauseNanos.set(0);
        LabThreads arrivals = startArrivals(pair, List.of(VIP));
        lab.await("connections before the move", () -> results.size() >= 4);
        pair.a.runCommand(verb, "director").orThrow();
        int enough = results.size() + 12;
        lab.await("connections after the move", () -> results.size() >= enough);
        List<String> broken = results.stream().filter(result -> !result.isEmpty()).toList();
        stop(arrivals);
        System.out.printf(
            "  %,d entries, %s: the longest pause was %d ms%n",
            size, verb, longestPauseNanos.get() / 1_000_000);
        assertThat(broken).isEmpty();
      }
    }
  }

  /** Opens ten connections a second until a power cut, and returns an age in milliseconds. */
  private static long oldestBroken(DirectorPair pair, int count) throws InterruptedException {
    awaitCalm(pair);
    Map<NamedServer.Call, Long> opened = new HashMap<>();
    for (int i = 0; i < count; i++) {
      var call = NamedServer.Call.open(pair.client, VIP);
      assertThat(call.ask()).startsWith("web");
      opened.put(call, System.nanoTime());
      LabThreads.pauseUntil(System.nanoTime() + 100_000_000);
    }
    pair.lan.isolate(pair.a.host());
    long cut = System.nanoTime();
    pair.b.awaitMaster("web", VIP);
    long oldest = 0;
    for (var each : opened.entrySet()) {
      try (var call = each.getKey()) {
        oldest = call.ask().startsWith("web") ? oldest : Math.max(oldest, cut - each.getValue());
      }
    }
    pair.lan.readmit(pair.a.host());
    pair.awaitReady();
    return oldest / 1_000_000;
  }

  @Test
  @Tag("long")
  void everyKindOfServiceMovesBehindAFirewall(Lab lab) throws IOException {
    Requirements.tool("iptables-legacy", "iptables");
    DirectorPair pair = pair(lab, Requirements.launcher());
    VirtualSwitch back = lab.segment("back");
    pair.client.address("eth0", "2001:db8::9/64");
    for (int i = 1; i <= 2; i++) {
      LabHost director = pair.both().get(i - 1).host();
      back.join(director, "eth1", "198.51.100.1" + i + "/24");
      director.address("eth0", "2001:db8::1" + i + "/64").sysctl("net.ipv4.ip_forward", "1");
      director.exec("sh", "-ec", DENY_BY_DEFAULT);
      LabHost web = pair.server("web" + i, "192.0.2.2" + i).hideVip(MARKED).hideVip(ALL_PORTS);
      web.address("eth0", "2001:db8::2" + i + "/64").address("lo", VIP6 + "/128");
      web.ip("link", "add", "tunnel", "up", "type", "ipip", "local", "192.0.2.2" + i);
      web.address("tunnel", TUNNEL + "/32");
      LabHost behind = back.join(lab.host("nat" + i), "198.51.100.2" + i + "/24");
      behind.ip("route", "add", "default", "via", GATEWAY);
      List.of(web, behind).forEach(NamedServer::start);
      serveDatagrams(behind);
    }
    pair.client.ip("route", "add", "198.51.100.0/24", "via", VIP);
    pair.configure(_ -> allKinds(pair));
    pair.both().forEach(LabDirector::start);
    pair.awaitInSync();
    pair.a.awaitSuccessor();
    List<String> vips = List.of(VIP, VIP6, NAT, TUNNEL, MARKED, ALL_PORTS);

    Runnable openAll =
        () -> {
          vips.forEach(vip -> open(pair, vip));
          openFlows(pair);
        };
    LabThreads arrivals = startArrivals(pair, vips);
    openAll.run();
    pair.a.process().terminate(Lab.AWAIT_TIMEOUT);
    pair.b.awaitMaster("web", VIP);
    assertAllLive(pair, "a stop");
    openAll.run();
    pair.a.start();
    pair.awaitInSync();
    assertAllLive(pair, "a failback");
    stop(arrivals);

    openAll.run();
    awaitCopies(pair, pair.b);
    pair.lan.isolate(pair.a.host());
    back.isolate(pair.a.host(), "eth1");
    pair.b.awaitMaster("web", VIP);
    assertAllLive(pair, "a power cut");
  }

  @Test
  @Tag("long")
  void directorsThatAlsoServeForwardOnlyAsMaster(Lab lab) {
    DirectorPair pair = pair(lab, Requirements.launcher());
    pair.both().forEach(director -> NamedServer.start(director.host().hideVip(VIP)));
    pair.configure(_ ->
        slowReadmeFile(pair).replace("192.0.2.2", "192.0.2.1")
            + "lvs_settings {\n backup_only 1\n}\n");
    // Both have the VIP on lo, so only the daemons can say who is master.
    pair.both().forEach(LabDirector::start);
    awaitRoles(pair.a, pair.b);
    pair.a.awaitSuccessor();
    open(pair, VIP);
    assertThat(idle).extracting(Idle::server).contains("lb1", "lb2");

    LabThreads arrivals = startArrivals(pair, List.of(VIP));
    pair.a.runCommand("drain", "director").orThrow();
    awaitRoles(pair.b, pair.a);
    assertAllLive(pair, "a drain");
    open(pair, VIP);
    pair.a.runCommand("undrain", "director").orThrow();
    awaitRoles(pair.a, pair.b);
    assertAllLive(pair, "its end");
    stop(arrivals);
  }

  /** Waits until both are in sync, and neither holds resets back after an earlier move. */
  private static void awaitCalm(DirectorPair pair) {
    Await.until(
        "a calm pair",
        Duration.ofMinutes(10),
        () ->
            pair.both().stream()
                .allMatch(each ->
                    each.isInSync()
                        && !each.host().exec("nft", "list", "tables").contains("sluice_resets")));
  }

  private static void awaitRoles(LabDirector master, LabDirector backup) {
    master.awaitMaster("web", VIP);
    master.host().lab().await("one master", () -> backup.vrrpState("web").equals("BACKUP"));
  }

  private static DirectorPair pair(Lab lab, Path launcher) {
    Requirements.tool("ipvsadm", "ipvsadm");
    var pair = new DirectorPair(lab, new LabDirector.Program.Sluice(launcher), Layout.MANUAL);
    if (!Boolean.getBoolean("sluice.refusesEbpf")) {
      pair.both().forEach(director -> director.options("--plane", "ipvs"));
    }
    SyncKey.writeTo(pair.key);
    return pair;
  }

  private static String slowReadmeFile(DirectorPair pair) {
    return ClusterPairTest.FILE
        .replace("/etc/sluice/sync.key", pair.key.toString())
        .replace("virtual_router_id 51", SLOW_ADVERTS);
  }

  private static String allKinds(DirectorPair pair) {
    String vips = String.join("\n", VIP, NAT, TUNNEL, MARKED, ALL_PORTS, GATEWAY + "/24 dev eth1");
    String addresses = vips + "\n}\nvirtual_ipaddress_excluded {\n" + VIP6 + "/64";
    return slowReadmeFile(pair).replace(VIP + "/24", addresses)
        + service(VIP6 + " 80", "lb_kind DR", "2001:db8::2%d 80")
        + service(NAT + " 80", "lb_kind NAT", "198.51.100.2%d 80")
        + service(NAT + " 53", "lb_kind NAT\nprotocol UDP", "198.51.100.2%d 53")
        + service(TUNNEL + " 80", "lb_kind TUN", "192.0.2.2%d 80")
        + service("fwmark 7", "lb_kind DR", "192.0.2.2%d 80")
        + service(ALL_PORTS + " 0", "lb_kind DR\npersistence_timeout 300", "192.0.2.2%d 0")
        // The kernel's own sync refuses to run beside such a tunnel.
        + service(TUNNEL + " 81", "lb_kind TUN", "2001:db8::2%d 81");
  }

  private static String service(String key, String lines, String server) {
    return """
    virtual_server %s {
      lb_algo rr
      %s
      real_server %s { }
      real_server %s { }
    }
    """
        .formatted(key, lines, server.formatted(1), server.formatted(2));
  }

  private static void serveDatagrams(LabHost host) throws IOException {
    DatagramSocket socket = LabSockets.open(host, () -> new DatagramSocket(53));
    host.lab().onClose("the UDP server of " + host, socket::close);
    byte[] name = host.name().getBytes(StandardCharsets.US_ASCII);
    var _ =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                while (true) {
                  var question = new DatagramPacket(new byte[1], 1);
                  socket.receive(question);
                  socket.send(new DatagramPacket(name, name.length, question.getSocketAddress()));
                }
              } catch (IOException _) {
                // It was closed.
              }
            });
  }

  /** Opens an odd number, so that scheduling them again in turn cannot give the same servers. */
  private void open(DirectorPair pair, String vip) {
    for (int i = 0; i < 3; i++) {
      var call = NamedServer.Call.open(pair.client, vip);
      pair.lab.onClose("a connection", call::close);
      keep(vip + " from port " + call.socket().getLocalPort(), call::ask);
    }
  }

  private void openFlows(DirectorPair pair) {
    for (int i = 0; i < 3; i++) {
      try {
        DatagramSocket socket = LabSockets.open(pair.client, DatagramSocket::new);
        pair.lab.onClose("a flow", socket::close);
        socket.setSoTimeout(20_000);
        keep("UDP from port " + socket.getLocalPort(), () -> ask(socket));
      } catch (IOException e) {
        throw new LabException("no UDP socket: " + e);
      }
    }
  }

  private static String ask(DatagramSocket socket) {
    try {
      socket.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(NAT, 53)));
      var answer = new DatagramPacket(new byte[16], 16);
      socket.receive(answer);
      return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.US_ASCII);
    } catch (IOException e) {
      return e.toString();
    }
  }

  private void keep(String what, Supplier<String> ask) {
    String server = ask.get();
    assertThat(server).as(what).matches("(web|nat|lb)[12]");
    idle.add(new Idle(what, ask, server));
  }

  /**
   * Opens connections that last for a few requests, so that every move meets young ones. These need
   * the filter for resets, and user-mode Linux has no nftables for it.
   */
  private LabThreads startArrivals(DirectorPair pair, List<String> vips) {
    LabThreads arrivals = pair.client.threads("arrivals");
    arrive = pair.client.run("nft", "add", "table", "inet", "probe").status() == 0;
    // An emulated processor cannot keep up with several clients at the faster pace.
    long pauseNanos = vips.size() > 1 ? 400_000_000 : 50_000_000;
    for (String vip : arrive ? vips : List.<String>of()) {
      arrivals.start(() -> {
        while (!Thread.currentThread().isInterrupted()) {
          results.add(converse(pair.client, vip, pauseNanos));
        }
      });
    }
    return arrivals;
  }

  private void stop(LabThreads arrivals) {
    arrivals.kill();
    arrive = false;
  }

  private String converse(LabHost client, String vip, long pauseNanos) throws InterruptedException {
    try (var call = NamedServer.Call.open(client, vip)) {
      call.socket().setSoTimeout(120_000);
      String server = askTimed(call);
      for (int i = 0; i < 4; i++) {
        LabThreads.pauseUntil(System.nanoTime() + pauseNanos);
        String answer = askTimed(call);
        if (!answer.equals(server) || !answer.matches("(web|nat|lb)[12]")) {
          return "%s from port %d: %s, then %s"
              .formatted(vip, call.socket().getLocalPort(), server, answer);
        }
      }
      return "";
    } catch (LabException | SocketException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return String.valueOf(e.getMessage());
    }
  }

  private String askTimed(NamedServer.Call call) {
    long start = System.nanoTime();
    String answer = call.ask();
    longestPauseNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
    return answer;
  }

  private void awaitCopies(DirectorPair pair, LabDirector at) {
    List<String> ports =
        idle.stream().map(each -> ":" + each.what.replaceAll(".* ", "") + " ").toList();
    pair.lab.await(
        at + " to know the idle connections", () -> ports.stream().allMatch(table(at)::contains));
  }

  private void assertAllLive(DirectorPair pair, String event) {
    if (!arrive) {
      // Without the filter, a packet must not overtake the final copy.
      awaitCopies(pair, pair.b.vrrpState("web").equals("MASTER") ? pair.b : pair.a);
    }
    for (Idle each : idle) {
      assertThat(each.ask.get()).as("%s after %s", each.what, event).isEqualTo(each.server);
    }
    if (arrive) {
      int enough = results.size() + 12;
      pair.lab.await("further connections", () -> results.size() >= enough);
      assertThat(results).as("new connections around %s", event).containsOnly("");
    }
  }
}
