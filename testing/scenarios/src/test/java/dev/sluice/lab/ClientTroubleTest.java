package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Clients are not served although every check passes: the director says so, what it probably comes
 * from, and the command that mends it; and the command does.
 */
@Tag("netns")
@Tag("xdp")
@Tag("nginx")
@ExtendWith(LabExtension.class)
@Order(1)
@Tag("rest")
class ClientTroubleTest {
  /** Gratuitous ARP packets of {@code garp_master_repeat}, once at a takeover and once after it. */
  private static final int BURST = 5;

  private static final String VIP = DirectRouting.VIP;
  private static final String SERVICE = VIP + ":80/tcp";

  private static HttpTrafficProbe impatient(LabHost client) {
    return HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 300, 1000, 0));
  }

  /** The kinds of the signs that stand, in any order. */
  private static List<String> signs(LabDirector director) {
    return director.query("status").get("signs").items().stream()
        .map(sign -> sign.get("kind").text())
        .sorted()
        .collect(Collectors.toList());
  }

  /** A symptom may be listed before the probe that finds its cause has ended. */
  private static void awaitSigns(Lab lab, LabDirector director, String... kinds) {
    Await.until(
        "the signs " + List.of(kinds),
        Lab.AWAIT_TIMEOUT,
        () -> signs(director).equals(List.of(kinds)),
        () -> director.runCommand("status").out() + "\n" + lab.logs(30));
  }

  private static void awaitServed(Lab lab, HttpTrafficProbe probe) {
    long now = System.nanoTime();
    lab.await(
        "clients to be served",
        () -> probe.samples(now).stream().anyMatch(HttpTrafficProbe.Sample::ok));
  }

  private static String configuration(String kind, String server) {
    return DirectRouting.VRRP + ConfigBlocks.service(VIP, kind, "TCP_CHECK {\n}", server);
  }

  private static LabDirector start(Lab lab, LabHost host, String configuration) {
    LabDirector director = LabDirector.of(host, Requirements.sluice(), configuration).start();
    lab.await(
        "the director to be MASTER, and a server up",
        () ->
            director.isMaster("web", VIP)
                && director.query("status").get("services").items().stream()
                    .flatMap(s -> s.get("reals").items().stream())
                    .allMatch(r -> r.get("state").text().equals("up")));
    return director;
  }

  @Test
  void answersOfNatThatTakeAnotherWay(Lab lab) {
    Requirements.nginx();
    var net = new NatNetwork(lab, "10.91.0", "10.92.0");
    LabHost web = net.web(1);
    web.ip("route", "del", "default");
    LabNginx.web(web, 80);
    LabDirector director = start(lab, net.director, configuration("NAT", "10.92.0.11"));
    HttpTrafficProbe probe = impatient(net.client);

    awaitSigns(lab, director, "unanswered");
    director.awaitOutput(
        "status",
        "UP 1/1, clients not served",
        "no answer came back through this director",
        "so that it moves with the VIP; then on 10.92.0.11: ip route replace default via GATEWAY");
    director.awaitOutput(
        "why real 10.92.0.11",
        "is up, weight 1 of 1, but clients are affected",
        "ip route get 10.91.0.9");
    assertThat(director.runCommand("why", "vip", VIP).out()).contains("never completed");
    assertThat(director.runCommand("doctor").out()).contains("fail  clients");
    assertThat(director.runCommand("metrics").out())
        .contains("sluice_client_trouble{kind=\"unanswered\",service=\"" + SERVICE + "\"");
    director.process().awaitLog("never completed", Lab.AWAIT_TIMEOUT);
    assertThat(director.process().log().lines().filter(l -> l.contains("never completed")))
        .hasSize(1);

    web.ip("route", "replace", "default", "via", "10.92.0.1");
    awaitServed(lab, probe);
    awaitSigns(lab, director);
  }

  /**
   * The state after a change from NAT to direct routing: the kernel drops packets from its own
   * address.
   */
  @Test
  @Tag("long")
  void answersOfDirectRoutingThatComeThroughTheDirector(Lab lab) {
    Requirements.nginx();
    var net = new NatNetwork(lab, "10.91.0", "10.92.0");
    LabNginx.web(net.web(1).hideVip(VIP), 80);
    LabDirector director = start(lab, net.director, configuration("DR", "10.92.0.11"));
    HttpTrafficProbe probe = impatient(net.client);

    awaitSigns(lab, director, "unanswered");
    director.awaitOutput(
        "status",
        "10.92.0.11 answers clients through this director",
        "sysctl -w net.ipv4.conf.all.accept_local=1");
    assertThat(director.process().log()).doesNotContain("sluice realserver add");

    net.director.sysctl("net.ipv4.conf.all.accept_local", "1");
    awaitServed(lab, probe);
    awaitSigns(lab, director);
  }

  @Test
  @Tag("long")
  void serversWithoutTheVip(Lab lab) {
    Requirements.nginx();
    var net = DirectRouting.build(lab);
    net.webs.forEach(web -> LabNginx.web(web, 80));
    net.startDirector();
    HttpTrafficProbe probe = impatient(net.client);
    awaitServed(lab, probe);
    assertThat(signs(net.director)).isEmpty();

    net.webs.forEach(web -> web.ip("addr", "del", VIP + "/32", "dev", "lo"));
    awaitSigns(lab, net.director, "unanswered");
    net.director.awaitOutput(
        "why service " + VIP, "clients not served", "sluice realserver add " + VIP);

    // One that forwards sends everything back, and is left alone.
    LabHost second = net.webs.get(1);
    second.sysctl("net.ipv4.ip_forward", "1");
    net.webs.get(0).hideVip(VIP);
    awaitServed(lab, probe);
    awaitSigns(lab, net.director, "returning", "unanswered");
    second.hideVip(VIP);
    net.webs.get(2).hideVip(VIP);
    awaitSigns(lab, net.director);
  }

  /** As a Kubernetes node does; then it loses the rule, and wlc soon avoids it. */
  @Test
  @Tag("long")
  void aServerThatTakesTheVipByARuleIsEvaluatedByItsService(Lab lab) {
    Requirements.nginx();
    Requirements.tool("nft", "nftables");
    var net = DirectRouting.build(lab);
    net.webs.forEach(web -> LabNginx.web(web, 80));
    LabHost node = net.webs.get(1);
    node.ip("addr", "del", VIP + "/32", "dev", "lo");
    node.sysctl("net.ipv4.ip_forward", "1");
    node.exec(
        "nft",
        """
        add table ip t; add chain ip t pre { type nat hook prerouting priority dstnat; }
        add rule ip t pre ip daddr %s tcp dport 80 counter redirect
        """
            .formatted(VIP));
    String file =
        ConfigBlocks.service(
            VIP, "DR", "TCP_CHECK {\n}", DirectRouting.REALS.toArray(String[]::new));
    LabDirector director =
        start(
            lab,
            net.director.host(),
            DirectRouting.VRRP + file.replace("lb_algo rr", "lb_algo wlc"));
    lab.await(
        "the SYN that follows a returned ICMP probe",
        () -> !node.exec("nft", "list", "table", "ip", "t").contains("packets 0 "));
    long probed = System.nanoTime();
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(net.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 100, 1000, 0));
    lab.await("web02 to serve", () -> probe.summary(probed).perServer().containsKey("web02"));
    assertThat(signs(director)).isEmpty();

    node.sysctl("net.ipv4.ip_forward", "0");
    node.exec("nft", "delete", "table", "ip", "t");
    awaitSigns(lab, director, "unanswered");
    director.awaitOutput(
        "status", "on " + DirectRouting.REALS.get(1) + ": sluice realserver add " + VIP);
    assertThat(director.process().log()).doesNotContain("loop back to this director");
  }

  @Test
  @Tag("long")
  void aServerThatAnswersForTheVipAndThenClientsThatRepeatTheirSyn(Lab lab) {
    Requirements.nginx();
    var net = DirectRouting.build(lab);
    net.webs.forEach(web -> LabNginx.web(web, 80));
    LabHost thief = net.webs.get(1);
    thief.sysctl("net.ipv4.conf.all.arp_ignore", "0");
    net.startDirector();

    awaitSigns(lab, net.director, "address_taken");
    net.director.awaitOutput(
        "status", "clients go elsewhere", DirectRouting.REALS.get(1), "arp_ignore");
    assertThat(net.director.runCommand("why", "vip", VIP).out().lines().findFirst().orElse(""))
        .contains(
            "is MASTER",
            "("
                + DirectRouting.REALS.get(1)
                + ") answers ARP requests on eth0 for the virtual address "
                + VIP);

    // After the announcements of the takeover, a client that believes the server keeps its word.
    lab.await(
        "the second burst",
        () -> net.director.vrrp("web").get("counters").get("arp_sent").number() >= 2 * BURST);
    String stolen = thief.ip("-br", "link", "show", "dev", "eth0").split("\\s+", -1)[2];
    net.client.ip("neigh", "replace", VIP, "lladdr", stolen, "dev", "eth0", "nud", "reachable");
    thief.sysctl("net.ipv4.conf.all.arp_ignore", "1");
    awaitSigns(lab, net.director);
    lab.await(
        "the client to learn the address",
        () -> !net.client.ip("neigh", "show", VIP).contains(stolen));

    clientsThatRepeatTheirSynAreReported(lab, net);
  }

  private static void clientsThatRepeatTheirSynAreReported(Lab lab, DirectRouting net) {
    // The servers answer the director, and their answers do not reach the client.
    net.webs.forEach(web -> web.ip("route", "add", "blackhole", "10.91.0.9"));
    for (int i = 0; i < 3; i++) {
      HttpTrafficProbe _ =
          HttpTrafficProbe.start(net.client, new HttpTrafficProbe.Plan(VIP, 80, "/", 300, 2500, 0));
    }
    awaitSigns(lab, net.director, "unanswered");
    net.director.awaitOutput("status", "answers this director but not");
  }

  @Test
  void aServerForDirectRoutingBehindARouter(Lab lab) {
    Requirements.nginx();
    String server = "192.0.2.11";
    VirtualSwitch front = lab.segment("front");
    LabHost client = front.join(lab.host("client"), "10.91.0.9/24");
    LabHost host = front.join(lab.host("director"), "10.91.0.1/24");
    LabHost router = front.join(lab.host("router"), "10.91.0.60/24");
    router.ip("addr", "add", server + "/32", "dev", "lo");
    router.sysctl("net.ipv4.ip_forward", "0");
    host.ip("route", "add", "192.0.2.0/24", "via", "10.91.0.60");
    LabNginx.web(router, 80);
    LabDirector director = start(lab, host, configuration("DR", server));

    awaitSigns(lab, director, "behind_router");
    ExternalCommand.Result check =
        director.runCommand("check", director.configurationFile().toString());
    assertThat(check.out()).has(phrases("behind the router 10.91.0.60", "[server-behind-router]"));
    assertThat(check.status()).isEqualTo(0);

    // Once the router forwards, that is seen before a client comes.
    router.sysctl("net.ipv4.ip_forward", "1");
    awaitSigns(lab, director, "returning");
    director.awaitOutput(
        "status",
        "clients not served",
        "sends packets back to the director",
        "lb_kind TUN",
        "weight 0 of 1");

    // It works after all where the router is the server and has the address.
    router.hideVip(VIP);
    HttpTrafficProbe probe = impatient(client);
    awaitServed(lab, probe);
    awaitSigns(lab, director);
  }
}
