package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.firewall.ClosedChain;
import dev.sluice.diagnose.firewall.FirewallRule;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.lvs.symptom.Symptom.Scope;
import dev.sluice.lvs.symptom.Symptom.Tried;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SymptomTextTest {
  private static final Tried TRIED = new Tried(8, 20, 9_000_000_000L, true, true);

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  private static Scope scope(String vip, ForwardingMethod method, boolean all, String... servers) {
    return new Scope(
        new VirtualServer.Key(ip(vip), 80, Protocol.TCP),
        method,
        List.of(servers).stream().map(s -> new RealKey(ip(s), 80)).toList(),
        all);
  }

  @Test
  void natNamesTheGatewayThatTheServersNeed() {
    var sign =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11"), TRIED, true);
    var scene = new NetworkContext(ip("10.0.0.1"), null, ip("198.51.100.7"), false, null);
    assertThat(explain(sign, scene))
        .isEqualTo(
            new Explanation(
                SymptomKind.UNANSWERED,
                "192.0.2.1:80/tcp",
                "8 of 8 connections in the last 9 s were never completed, and no answer came back"
                    + " through this director",
                "10.0.0.11 does not route its replies through this director: with NAT its gateway must be 10.0.0.1. If it is, the server's firewall or a hypervisor's source address filter (port security) drops the packets",
                "on 10.0.0.11: ip route get 198.51.100.7  (must say: via 10.0.0.1)",
                "on 10.0.0.11: ip route replace default via 10.0.0.1 # and in the saved network configuration",
                "if the route is right and 'tcpdump -ni any port 80' on the server shows no client, turn off the hypervisor's filter for the directors"));
    // A client on the server's link does not use its gateway.
    var neighbours = new NetworkContext(ip("10.0.0.1"), null, ip("10.0.0.9"), true, null);
    assertThat(explain(sign, neighbours).remedy())
        .startsWith("on 10.0.0.11: ip route replace 10.0.0.9 via 10.0.0.1");
  }

  @Test
  void aServerIsBlamedOnlyIfOthersDoBetter() {
    var scene = new NetworkContext(ip("10.0.0.1"), null, null, false, null);
    Scope all = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11", "10.0.0.12");
    Explanation shared = explain(new Symptom.Unanswered(all, TRIED, false), scene);
    assertThat(shared.sentence()).doesNotContain("10.0.0.11", "restart");
    Scope one = scope("192.0.2.1", ForwardingMethod.NAT, false, "10.0.0.11");
    assertThat(explain(new Symptom.Unanswered(one, TRIED, false), scene).remedy())
        .startsWith("on 10.0.0.11: if Recv-Q");
  }

  /** No route on the server helps: packets to itself never leave it. */
  @Test
  void aServerThatAsksItsOwnServiceIsToldThatNatCannot() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11");
    var scene = new NetworkContext(ip("10.0.0.1"), null, ip("10.0.0.11"), true, null);
    Explanation explanation = explain(new Symptom.Unanswered(scope, TRIED, true), scene);
    assertThat(explanation.remedy()).contains("lb_kind DR").doesNotContain("ip route");
  }

  /** The remedy is not to restart servers. */
  @Test
  void aDirectorThatForwardsNothingIsNamedBeforeAllElse() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11");
    var scene = new NetworkContext(ip("10.0.0.1"), null, null, false, "net.ipv4.ip_forward");
    for (Symptom sign :
        List.of(
            new Symptom.Unanswered(scope, TRIED, false),
            new Symptom.Unanswered(scope, TRIED, true),
            new Symptom.Unfinished(scope, TRIED))) {
      assertThat(explain(sign, scene).remedy())
          .isEqualTo("sysctl -w net.ipv4.ip_forward=1 >> /etc/sysctl.d/zz-sluice.conf");
    }
  }

  /** Routes on the servers do not matter. */
  @Test
  void theKernelsOwnWordIsNamedBeforeTheServersRoutes() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.1");
    Symptom unanswered = new Symptom.Unanswered(scope, TRIED, true);
    var closed = new ClosedChain("nft insert rule inet fw in ", false);
    assertThat(explain(unanswered, here(true, List.of(closed), null)).remedy())
        .isEqualTo(
            "nft insert rule inet fw in tcp dport 80 accept # and in the saved firewall rules");
    assertThat(explain(unanswered, here(false, List.of(closed), null)).likely())
        .endsWith("no program listens on its port 80");
    assertThat(explain(unanswered, here(true, List.of(), null)).toString())
        .as("no firewall, no rule")
        .doesNotContain("nft", "ip route", "realserver");
    var published =
        new FirewallRule(
            "table ip nat, chain pre", "tcp dport 80 dnat to 172.17.0.2:8080", List.of());
    assertThat(explain(unanswered, here(true, List.of(closed), published)).remedy())
        .isEqualTo(
            "nft insert rule inet fw in tcp dport 8080 accept # and in the saved firewall rules");
    assertThat(explain(unanswered, here(true, List.of(), published)).remedy())
        .isEqualTo("enable and start the service at 172.17.0.2:8080");
    InetAddress client = ip("198.51.100.7");
    var encrypted =
        new NetworkContext(
            ip("10.0.0.1"),
            null,
            client,
            false,
            null,
            false,
            client,
            null,
            null,
            ServerFacts.UNKNOWN);
    assertThat(explain(new Symptom.Unfinished(scope, TRIED), encrypted))
        .satisfies(e -> {
          assertThat(e.likely()).contains("IPsec policy", "198.51.100.7");
          assertThat(e.proof()).contains("ip xfrm state");
        });
  }

  private static NetworkContext here(
      boolean listens, List<ClosedChain> closed, @Nullable FirewallRule nat) {
    return new NetworkContext(
            null, null, null, false, null, true, null, null, null, ServerFacts.UNKNOWN)
        .with(new ProbeResult.Here(listens, closed, nat));
  }

  /** The remedy concerns neither an existing address nor an unrelated route. */
  @Test
  void aConnectionOfOurOwnTellsTheCausesOfDirectRoutingApart() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11");
    Symptom sign = new Symptom.Unanswered(scope, TRIED, false);
    var scene =
        new NetworkContext(
            ip("10.0.0.1"),
            null,
            ip("8.8.8.8"),
            false,
            null,
            false,
            null,
            ip("10.0.0.254"),
            null,
            ServerFacts.UNKNOWN);
    assertThat(explain(sign, scene.with(ProbeResult.Direct.SILENT)).remedy())
        .isEqualTo(
            "sluice realserver script 192.0.2.1 | ssh root@10.0.0.11 sh; or, with sluice on 10.0.0.11: sluice realserver add 192.0.2.1 --persist");
    assertThat(explain(sign, scene.with(ProbeResult.Direct.OWN_ADDRESS_ONLY)).remedy())
        .contains("listen on all addresses");
    assertThat(explain(sign, scene.with(ProbeResult.Direct.ANSWERS)).remedy())
        .startsWith(
            "if 'tcpdump -ni any host 8.8.8.8' on the server shows no client, turn off port security")
        .contains("if 'ip route get 8.8.8.8' there shows no route")
        .endsWith(
            "on 10.0.0.11: ip route replace default via 10.0.0.254 # and in the saved network configuration");
    assertThat(explain(sign, scene.with(ProbeResult.Direct.THROUGH_HERE)))
        .satisfies(e -> {
          assertThat(e.likely()).contains("answers clients through this director");
          assertThat(e.remedy())
              .isEqualTo(
                  "on 10.0.0.11: ip route replace default via 10.0.0.254 # and in the saved network configuration");
        });
    var alone = new NetworkContext(ip("10.0.0.1"), null, ip("8.8.8.8"), false, null);
    assertThat(explain(sign, alone.with(ProbeResult.Direct.THROUGH_HERE)).remedy())
        .contains("sysctl -w net.ipv4.conf.all.accept_local=1 ");
  }

  /** The own address of a master would be a gateway that does not fail over. */
  @Test
  void theGatewayIsAnAddressThatMoves() {
    InterfaceAddress own = new InterfaceAddress(2, ip("10.0.0.2"), 24, null, null, 0, 0, 0);
    InterfaceAddress front = InterfaceAddress.virtual(3, ip("192.0.2.1"), 24);
    InterfaceAddress back =
        new InterfaceAddress(
            7, ip("10.0.0.1"), 32, null, null, 0, 0, InterfaceAddress.PROTOCOL_SLUICE);
    assertThat(NetworkContext.lasting(own.address(), ip("10.0.0.11"), List.of(own, front, back)))
        .isEqualTo(back.address());
    assertThat(NetworkContext.lasting(own.address(), ip("10.0.0.11"), List.of(own, front)))
        .isEqualTo(own.address());
  }

  @Test
  void oneServerIsToldFromTheOthers() {
    var sign =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12"), TRIED, false);
    assertThat(explain(sign, NetworkContext.UNKNOWN))
        .satisfies(e ->
            assertThat(e.fact())
                .isEqualTo(
                    "8 of 8 connections to 10.0.0.12:80 in the last 9 s were never completed,"
                        + " unlike those to other servers"))
        .satisfies(e ->
            assertThat(e.remedy())
                .isEqualTo(
                    "sluice realserver script 192.0.2.1 | ssh root@10.0.0.12 sh; or, with sluice on 10.0.0.12: sluice realserver add 192.0.2.1 --persist"));
  }

  /**
   * Two directors that are each other's servers: packets come back although the address is there.
   */
  @Test
  void packetsComeBackFromAnotherDirectorToo() {
    var sign =
        new Symptom.Returning(scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12"), TRIED);
    Explanation e = explain(sign, NetworkContext.UNKNOWN);
    assertThat(e.likely()).contains("10.0.0.12 does not have 192.0.2.1", "is a director itself");
    assertThat(e.remedy()).endsWith("sluice realserver add 192.0.2.1 --persist");
    assertThat(e.otherwise()).contains("vrrp_instance");
  }

  /** Every symptom with every method and family has a proof, a remedy, and complete sentences. */
  @Test
  void everySignHasAProofAndARemedy() {
    List<Symptom> signs = new ArrayList<>();
    for (String vip : List.of("192.0.2.1", "2001:db8::1")) {
      String server = vip.contains(":") ? "fd00::11" : "10.0.0.11";
      for (ForwardingMethod method : ForwardingMethod.values()) {
        for (boolean all : new boolean[] {true, false}) {
          Scope scope = scope(vip, method, all, server);
          signs.add(new Symptom.Unanswered(scope, TRIED, true));
          signs.add(new Symptom.Unanswered(scope, TRIED, false));
          signs.add(new Symptom.Unfinished(scope, TRIED));
          signs.add(new Symptom.Refused(scope, TRIED));
          signs.add(new Symptom.Returning(scope, TRIED));
          signs.add(new Symptom.BehindRouter(scope, ip(server)));
        }
      }
      for (String mac : List.of("00:00:5e:00:01:33", "02:00:00:00:00:07")) {
        signs.add(new Symptom.AddressTaken(ip(vip), 24, "eth0", mac, null, false));
        signs.add(new Symptom.AddressTaken(ip(vip), 24, "eth0", mac, ip(server), true));
      }
    }
    for (Symptom sign : signs) {
      for (NetworkContext scene :
          List.of(
              NetworkContext.UNKNOWN,
              NetworkContext.UNKNOWN.with(ProbeResult.Direct.ANSWERS),
              NetworkContext.UNKNOWN.with(ProbeResult.Direct.THROUGH_HERE),
              new NetworkContext(
                  ip("10.0.0.1"), ip("10.0.0.2"), null, false, "net.ipv4.ip_forward"))) {
        Explanation e = explain(sign, scene);
        assertThat(e.remedy()).as("read at night").hasSizeLessThan(300);
        assertThat(
                List.of(e.kind().word(), e.subject(), e.fact(), e.likely(), e.proof(), e.remedy()))
            .as(sign.toString())
            .allSatisfy(
                part -> assertThat(part).isNotBlank().doesNotContain("null", "/10.", ": ;"));
      }
    }
  }

  @Test
  void aDirectorWithTheVipIsNotPreparedLikeARealServer() {
    var claim =
        new Symptom.AddressTaken(
            ip("192.0.2.1"), 24, "eth0", "02:00:00:00:00:07", ip("10.0.0.11"), true);
    Explanation e = explain(claim.byDirector(), NetworkContext.UNKNOWN);
    assertThat(e.remedy()).contains("on 10.0.0.11: start sluice").doesNotContain("realserver");
  }

  /** A dead program refuses at the virtual address just as one that listens elsewhere. */
  @Test
  void aRefusalAloneDoesNotShowThatTheServiceRuns() {
    Symptom sign =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11"), TRIED, false);
    Explanation e = explain(sign, NetworkContext.UNKNOWN.with(ProbeResult.Direct.REFUSES));
    assertThat(e.likely()).startsWith("nothing listens on port 80 of 10.0.0.11");
    assertThat(e.remedy()).isEqualTo("on 10.0.0.11: enable and start the service");
  }

  /** With fail_open, a machine without power lacks neither an address nor a route. */
  @Test
  void serversThatFailTheirChecksAreNotTakenForAlive() {
    NetworkContext down =
        NetworkContext.UNKNOWN.withServers(new ServerFacts(true, false, false, List.of()));
    for (ForwardingMethod method : ForwardingMethod.values()) {
      Scope scope = scope("192.0.2.1", method, true, "10.0.0.11");
      for (Symptom sign :
          List.of(new Symptom.Unanswered(scope, TRIED, true), new Symptom.Refused(scope, TRIED))) {
        for (NetworkContext scene : List.of(down, down.with(ProbeResult.Direct.SILENT))) {
          assertThat(explain(sign, scene).likely())
              .as(sign.toString())
              .isEqualTo(
                  "10.0.0.11 is down according to its checks, and gets clients only because of"
                      + " fail_open");
        }
      }
    }
    Symptom direct =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11"), TRIED, false);
    assertThat(explain(direct, down.with(ProbeResult.Direct.ANSWERS)).likely())
        .as("the checks are wrong")
        .contains("answers this director");
  }

  @Test
  void aServerThatPassesItsCheckIsNotSaidToHaveNoListener() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.FULLNAT, true, "10.0.0.11");
    NetworkContext checked =
        NetworkContext.UNKNOWN.withServers(
            new ServerFacts(false, true, false, List.of(ip("10.0.0.9"))));
    for (Symptom symptom :
        List.of(new Symptom.Refused(scope, TRIED), new Symptom.Unanswered(scope, TRIED, true))) {
      Explanation e = explain(symptom, checked);
      assertThat(e.likely())
          .contains("local address 10.0.0.9", "firewall")
          .doesNotContain("nothing listens");
      assertThat(e.remedy())
          .contains("allow 10.0.0.9 in the firewall", "'fail2ban-client unban 10.0.0.9'");
    }
    assertThat(explain(new Symptom.Refused(scope, TRIED), NetworkContext.UNKNOWN).likely())
        .startsWith("nothing listens on port 80");
  }

  @Test
  void aHypervisorsFilterIsAPossibleCauseWithEveryMethod() {
    for (ForwardingMethod method : ForwardingMethod.values()) {
      var symptom =
          new Symptom.Unanswered(scope("192.0.2.1", method, true, "10.0.0.11"), TRIED, true);
      for (ProbeResult probe : List.of(ProbeResult.Direct.ANSWERS, ProbeResult.Direct.SILENT)) {
        assertThat(explain(symptom, NetworkContext.UNKNOWN.with(probe)).likely())
            .as("%s, %s", method, probe)
            .contains("hypervisor's source address filter");
      }
    }
  }

  @Test
  void aServerThatIsADirectorIsNotToldToAddTheVip() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12");
    NetworkContext director =
        NetworkContext.UNKNOWN.withServers(new ServerFacts(false, true, true, List.of()));
    for (Symptom symptom :
        List.of(new Symptom.Unanswered(scope, TRIED, true), new Symptom.Returning(scope, TRIED))) {
      assertThat(explain(symptom, director).remedy())
          .startsWith("on 10.0.0.12: start sluice")
          .doesNotContain("realserver");
    }
  }

  @Test
  void portExhaustionNamesThePorts() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.FULLNAT, true, "10.0.0.11");
    assertThat(explain(new Symptom.NoPort(scope, TRIED, 16), NetworkContext.UNKNOWN).sentence())
        .contains("dropped 16 packets", "out of local ports to 10.0.0.11", "ip_local_port_range")
        .doesNotContain("route back");
  }

  private static Explanation explain(Symptom sign, NetworkContext scene) {
    return SymptomText.of(sign, scene, NameLookup.of(EmptyConfiguration.get()));
  }
}
