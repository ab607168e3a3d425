package dev.sluice.diagnose.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.Firewall.Diversion;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.lvs.symptom.Symptom.FailedAttempts;
import dev.sluice.lvs.symptom.Symptom.Scope;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SymptomExplainerTest {
  private static final FailedAttempts TRIED = new FailedAttempts(8, 20, 9_000_000_000L, true, true);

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
    var symptom =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11"), TRIED, true);
    var context = new SymptomNetworkContext(ip("10.0.0.1"), null, ip("198.51.100.7"), false, null);
    assertThat(explain(symptom, context))
        .isEqualTo(
            new SymptomExplanation(
                SymptomKind.UNANSWERED,
                "192.0.2.1:80/tcp",
                "8 of 8 connections in the last 9 s were never completed, and no answer came back"
                    + " through this director",
                "10.0.0.11 does not route its replies through this director: with NAT its gateway must be 10.0.0.1. If it is, the server's firewall or a hypervisor's source address filter (port security) drops the packets",
                "on 10.0.0.11: ip route get 198.51.100.7  (must say: via 10.0.0.1)",
                "on 10.0.0.11: ip route replace default via 10.0.0.1 # and in the saved network configuration",
                "if the route is right and 'tcpdump -ni any port 80' on the server shows no client, turn off the hypervisor's filter for the directors"));
    // A client on the server's link does not use its gateway.
    var neighbours = new SymptomNetworkContext(ip("10.0.0.1"), null, ip("10.0.0.9"), true, null);
    assertThat(explain(symptom, neighbours).remedy())
        .startsWith("on 10.0.0.11: ip route replace 10.0.0.9 via 10.0.0.1");
  }

  /** Explains silent NAT servers while the instance "web" is MASTER, and has the VIP. */
  private static SymptomExplanation withInnerInstance(String address, VrrpState state) {
    TestDirector director =
        TestDirector.of(Blocks.instance(100) + Blocks.instance("inner", 52, "", address));
    director.become(VrrpState.MASTER);
    VrrpStatus.Instance web = director.view().instances().getFirst();
    director.become(state);
    ServerGateway gateway =
        ServerGateway.of(
            new NatGateways(director.view().configuration(), List.of(new Net(ip("10.0.0.0"), 24))),
            List.of(web, director.view().instances().getLast()),
            Blocks.VIP,
            ip("10.0.0.11"));
    return explain(
        new Symptom.Unanswered(
            scope("192.0.2.10", ForwardingMethod.NAT, true, "10.0.0.11"), TRIED, true),
        new SymptomNetworkContext(ip("10.0.0.2"), null, null, false, null)
            .withServers(new SymptomServerFacts(false, false, false, false, List.of(), gateway)));
  }

  @Test
  void aGatewayOnTheOtherDirectorIsNotTheFaultOfTheServers() {
    SymptomExplanation apart = withInnerInstance("10.0.0.1", VrrpState.BACKUP);
    assertThat(apart.likely()).contains("10.0.0.1, which is on the other director 192.0.2.2");
    assertThat(apart.remedy()).contains("vrrp_sync_group").doesNotContain("ip route");
    assertThat(withInnerInstance("10.0.0.1", VrrpState.FAULT).likely())
        .contains("not on this director: instance inner is FAULT");
    assertThat(withInnerInstance("10.0.0.1", VrrpState.MASTER).remedy())
        .contains("default via 10.0.0.1 ");
  }

  @Test
  void aGatewayThatCanFailOverAloneNeedsASyncGroupToo() {
    assertThat(withInnerInstance("10.0.0.1", VrrpState.MASTER).remedy())
        .contains("list web and inner in one vrrp_sync_group");
  }

  @Test
  void aNatServerBehindARouterIsNotAdvisedARouteToThisDirector() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.9.0.11");
    var context = new SymptomNetworkContext(ip("10.0.0.2"), ip("10.0.0.254"), null, false, null);
    SymptomExplanation e = explain(new Symptom.Unanswered(scope, TRIED, true), context);
    assertThat(e.remedy()).contains("router 10.0.0.254", "moves with the VIP");
    assertThat(e.toString()).doesNotContain("via 10.0.0.2");
  }

  @Test
  void theDirectorsOwnAddressIsNoGatewayForAVipThatMoves() {
    SymptomExplanation missing = withInnerInstance("10.9.0.1", VrrpState.MASTER);
    assertThat(missing.remedy()).contains("virtual_ipaddress of vrrp_instance web");
    assertThat(missing.toString()).doesNotContain("10.0.0.2");
  }

  @Test
  void aServerIsBlamedOnlyIfOthersDoBetter() {
    var context = new SymptomNetworkContext(ip("10.0.0.1"), null, null, false, null);
    Scope all = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11", "10.0.0.12");
    SymptomExplanation shared = explain(new Symptom.Unanswered(all, TRIED, false), context);
    assertThat(shared.sentence()).doesNotContain("10.0.0.11", "restart");
    Scope one = scope("192.0.2.1", ForwardingMethod.NAT, false, "10.0.0.11");
    assertThat(explain(new Symptom.Unanswered(one, TRIED, false), context).remedy())
        .startsWith("on 10.0.0.11: if Recv-Q");
  }

  /** No route on the server helps: packets to itself never leave it. */
  @Test
  void aServerCallingItsOwnServiceIsReportedAsUnsupportedByNat() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11");
    var context = new SymptomNetworkContext(ip("10.0.0.1"), null, ip("10.0.0.11"), true, null);
    SymptomExplanation explanation = explain(new Symptom.Unanswered(scope, TRIED, true), context);
    assertThat(explanation.remedy())
        .contains("lb_kind DR", "on every director")
        .doesNotContain("ip route");
  }

  /** The remedy is not to restart servers. */
  @Test
  void aDirectorThatForwardsNothingIsNamedBeforeAllElse() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.11");
    var context =
        new SymptomNetworkContext(ip("10.0.0.1"), null, null, false, "net.ipv4.ip_forward");
    for (Symptom symptom :
        List.of(
            new Symptom.Unanswered(scope, TRIED, false),
            new Symptom.Unanswered(scope, TRIED, true),
            new Symptom.Unfinished(scope, TRIED))) {
      assertThat(explain(symptom, context).remedy())
          .isEqualTo("sysctl -w net.ipv4.ip_forward=1 >> /etc/sysctl.d/zz-sluice.conf");
    }
  }

  /** Routes on the servers do not matter. */
  @Test
  void theKernelsOwnWordIsNamedBeforeTheServersRoutes() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, true, "10.0.0.1");
    Symptom unanswered = new Symptom.Unanswered(scope, TRIED, true);
    var closed = new DroppingChain("", true, "", "nft insert rule inet fw in tcp dport 80 accept");
    assertThat(explain(unanswered, here(true, List.of(closed), null)).remedy())
        .isEqualTo(
            "nft insert rule inet fw in tcp dport 80 accept # and in the saved firewall rules");
    assertThat(explain(unanswered, here(false, List.of(closed), null)).likely())
        .endsWith("no program listens on its port 80");
    assertThat(explain(unanswered, here(true, List.of(), null)).toString())
        .as("no firewall, no rule")
        .doesNotContain("nft", "ip route", "realserver");
    var published = new Diversion("table ip nat, chain pre", "172.17.0.2:8080", 8080);
    assertThat(explain(unanswered, here(true, List.of(closed), published)).remedy())
        .isEqualTo(
            "nft insert rule inet fw in tcp dport 80 accept # and in the saved firewall rules");
    assertThat(explain(unanswered, here(true, List.of(), published)).remedy())
        .isEqualTo("enable and start the service at 172.17.0.2:8080");
    InetAddress client = ip("198.51.100.7");
    var encrypted =
        new SymptomNetworkContext(
            ip("10.0.0.1"),
            null,
            client,
            false,
            null,
            false,
            client,
            null,
            null,
            SymptomServerFacts.UNKNOWN);
    assertThat(explain(new Symptom.Unfinished(scope, TRIED), encrypted))
        .satisfies(e -> {
          assertThat(e.likely()).contains("IPsec policy", "198.51.100.7");
          assertThat(e.proof()).contains("ip xfrm state");
        });
  }

  private static SymptomNetworkContext here(
      boolean listens, List<DroppingChain> closed, @Nullable Diversion nat) {
    return new SymptomNetworkContext(
            null, null, null, false, null, true, null, null, null, SymptomServerFacts.UNKNOWN)
        .withProbeResult(new ServerProbeResult.LocalServer(listens, closed, nat));
  }

  /** The remedy concerns neither an existing address nor an unrelated route. */
  @Test
  void aProbeConnectionDistinguishesDirectRoutingFaults() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11");
    Symptom symptom = new Symptom.Unanswered(scope, TRIED, false);
    var context =
        new SymptomNetworkContext(
            ip("10.0.0.1"),
            null,
            ip("8.8.8.8"),
            false,
            null,
            false,
            null,
            ip("10.0.0.254"),
            null,
            SymptomServerFacts.UNKNOWN);
    assertThat(explain(symptom, context.withProbeResult(ServerProbeResult.Direct.SILENT)).remedy())
        .isEqualTo(
            "sluice realserver script 192.0.2.1 | ssh 10.0.0.11 sh; or, with sluice on 10.0.0.11: sluice realserver add 192.0.2.1 --persist");
    assertThat(
            explain(symptom, context.withProbeResult(ServerProbeResult.Direct.OWN_ADDRESS_ONLY))
                .remedy())
        .contains("listen on all addresses");
    assertThat(explain(symptom, context.withProbeResult(ServerProbeResult.Direct.ANSWERS)).remedy())
        .startsWith(
            "if 'tcpdump -ni any host 8.8.8.8' on the server shows no client, turn off port security")
        .contains("if 'ip route get 8.8.8.8' there shows no route")
        .endsWith(
            "on 10.0.0.11: ip route replace default via 10.0.0.254 # and in the saved network configuration");
    assertThat(explain(symptom, context.withProbeResult(ServerProbeResult.Direct.THROUGH_HERE)))
        .satisfies(e -> {
          assertThat(e.likely()).contains("answers clients through this director");
          assertThat(e.remedy())
              .isEqualTo(
                  "on 10.0.0.11: ip route replace default via 10.0.0.254 # and in the saved network configuration");
        });
    var alone = new SymptomNetworkContext(ip("10.0.0.1"), null, ip("8.8.8.8"), false, null);
    assertThat(
            explain(symptom, alone.withProbeResult(ServerProbeResult.Direct.THROUGH_HERE)).remedy())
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
    assertThat(
            SymptomNetworkContext.gatewayAddress(
                own.address(), ip("10.0.0.11"), List.of(own, front, back)))
        .isEqualTo(back.address());
    assertThat(
            SymptomNetworkContext.gatewayAddress(
                own.address(), ip("10.0.0.11"), List.of(own, front)))
        .isEqualTo(own.address());
  }

  @Test
  void oneServerIsDistinguishedFromTheOthers() {
    var symptom =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12"), TRIED, false);
    assertThat(explain(symptom, SymptomNetworkContext.UNKNOWN))
        .satisfies(e ->
            assertThat(e.fact())
                .isEqualTo(
                    "8 of 8 connections to 10.0.0.12:80 in the last 9 s were never completed,"
                        + " unlike those to other servers"))
        .satisfies(e ->
            assertThat(e.remedy())
                .isEqualTo(
                    "sluice realserver script 192.0.2.1 | ssh 10.0.0.12 sh; or, with sluice on 10.0.0.12: sluice realserver add 192.0.2.1 --persist"));
  }

  /**
   * Two directors that are each other's servers: packets come back although the address is there.
   */
  @Test
  void packetsComeBackFromAnotherDirectorToo() {
    var symptom =
        new Symptom.Returning(scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12"), TRIED);
    SymptomExplanation e = explain(symptom, SymptomNetworkContext.UNKNOWN);
    assertThat(e.likely()).contains("10.0.0.12 does not have 192.0.2.1", "is a director itself");
    assertThat(e.remedy()).endsWith("sluice realserver add 192.0.2.1 --persist");
    assertThat(e.otherwise()).contains("vrrp_instance");
  }

  /** Every symptom with every method and family has a proof, a remedy, and complete sentences. */
  @Test
  void everySignHasAProofAndARemedy() {
    List<Symptom> symptoms = new ArrayList<>();
    for (String vip : List.of("192.0.2.1", "2001:db8::1")) {
      String server = vip.contains(":") ? "fd00::11" : "10.0.0.11";
      for (ForwardingMethod method : ForwardingMethod.values()) {
        for (boolean all : new boolean[] {true, false}) {
          Scope scope = scope(vip, method, all, server);
          symptoms.add(new Symptom.Unanswered(scope, TRIED, true));
          symptoms.add(new Symptom.Unanswered(scope, TRIED, false));
          symptoms.add(new Symptom.Unfinished(scope, TRIED));
          symptoms.add(new Symptom.Refused(scope, TRIED));
          symptoms.add(new Symptom.Returning(scope, TRIED));
          symptoms.add(new Symptom.BehindRouter(scope, ip(server)));
        }
      }
      for (String mac : List.of("00:00:5e:00:01:33", "02:00:00:00:00:07")) {
        symptoms.add(new Symptom.AddressTaken(ip(vip), 24, "eth0", mac, null, false));
        symptoms.add(new Symptom.AddressTaken(ip(vip), 24, "eth0", mac, ip(server), true));
      }
    }
    for (Symptom symptom : symptoms) {
      for (SymptomNetworkContext context :
          List.of(
              SymptomNetworkContext.UNKNOWN,
              SymptomNetworkContext.UNKNOWN.withProbeResult(ServerProbeResult.Direct.ANSWERS),
              SymptomNetworkContext.UNKNOWN.withProbeResult(ServerProbeResult.Direct.THROUGH_HERE),
              new SymptomNetworkContext(
                  ip("10.0.0.1"), ip("10.0.0.2"), null, false, "net.ipv4.ip_forward"))) {
        SymptomExplanation e = explain(symptom, context);
        assertThat(e.remedy()).as("read at night").hasSizeLessThan(300);
        assertThat(
                List.of(
                    e.kind().wireName(), e.subject(), e.fact(), e.likely(), e.proof(), e.remedy()))
            .as(symptom.toString())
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
    SymptomExplanation e = explain(claim.byDirector(), SymptomNetworkContext.UNKNOWN);
    assertThat(e.remedy()).contains("on 10.0.0.11: start sluice").doesNotContain("realserver");
  }

  /** A dead program refuses at the virtual address just as one that listens elsewhere. */
  @Test
  void aRefusalAloneDoesNotShowThatTheServiceRuns() {
    Symptom symptom =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11"), TRIED, false);
    SymptomExplanation e =
        explain(
            symptom,
            SymptomNetworkContext.UNKNOWN.withProbeResult(ServerProbeResult.Direct.REFUSES));
    assertThat(e.likely()).startsWith("nothing listens on port 80 of 10.0.0.11");
    assertThat(e.remedy()).isEqualTo("on 10.0.0.11: enable and start the service");
  }

  /** With fail_open, a machine without power lacks neither an address nor a route. */
  @Test
  void serversThatFailTheirChecksAreNotTakenForAlive() {
    SymptomNetworkContext down =
        SymptomNetworkContext.UNKNOWN.withServers(
            new SymptomServerFacts(true, false, false, false, List.of(), null));
    for (ForwardingMethod method : ForwardingMethod.values()) {
      Scope scope = scope("192.0.2.1", method, true, "10.0.0.11");
      for (Symptom symptom :
          List.of(new Symptom.Unanswered(scope, TRIED, true), new Symptom.Refused(scope, TRIED))) {
        for (SymptomNetworkContext context :
            List.of(down, down.withProbeResult(ServerProbeResult.Direct.SILENT))) {
          assertThat(explain(symptom, context).likely())
              .as(symptom.toString())
              .isEqualTo(
                  "10.0.0.11 is down according to its checks, and gets clients only because of"
                      + " fail_open");
        }
      }
    }
    Symptom direct =
        new Symptom.Unanswered(
            scope("192.0.2.1", ForwardingMethod.DR, true, "10.0.0.11"), TRIED, false);
    assertThat(explain(direct, down.withProbeResult(ServerProbeResult.Direct.ANSWERS)).likely())
        .as("the checks are wrong")
        .contains("answers this director");
  }

  @Test
  void aServerThatPassesItsCheckIsNotSaidToHaveNoListener() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.FULLNAT, true, "10.0.0.11");
    SymptomNetworkContext checked =
        SymptomNetworkContext.UNKNOWN.withServers(
            new SymptomServerFacts(false, true, false, false, List.of(ip("10.0.0.9")), null));
    for (Symptom symptom :
        List.of(new Symptom.Refused(scope, TRIED), new Symptom.Unanswered(scope, TRIED, true))) {
      SymptomExplanation e = explain(symptom, checked);
      assertThat(e.likely())
          .contains("local address 10.0.0.9", "firewall")
          .doesNotContain("nothing listens");
      assertThat(e.remedy())
          .contains("allow 10.0.0.9", "of all directors", "'fail2ban-client unban 10.0.0.9'");
    }
    assertThat(explain(new Symptom.Refused(scope, TRIED), SymptomNetworkContext.UNKNOWN).likely())
        .startsWith("nothing listens on port 80");
  }

  @Test
  void aHypervisorsFilterIsAPossibleCauseWithEveryMethod() {
    for (ForwardingMethod method : ForwardingMethod.values()) {
      var symptom =
          new Symptom.Unanswered(scope("192.0.2.1", method, true, "10.0.0.11"), TRIED, true);
      for (ServerProbeResult probe :
          List.of(ServerProbeResult.Direct.ANSWERS, ServerProbeResult.Direct.SILENT)) {
        assertThat(explain(symptom, SymptomNetworkContext.UNKNOWN.withProbeResult(probe)).likely())
            .as("%s, %s", method, probe)
            .contains("hypervisor's source address filter");
      }
    }
  }

  @Test
  void aServerThatIsADirectorIsNotAdvisedToAddTheVip() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.DR, false, "10.0.0.12");
    SymptomNetworkContext director =
        SymptomNetworkContext.UNKNOWN.withServers(
            new SymptomServerFacts(false, true, true, false, List.of(), null));
    for (Symptom symptom :
        List.of(new Symptom.Unanswered(scope, TRIED, true), new Symptom.Returning(scope, TRIED))) {
      assertThat(explain(symptom, director).remedy())
          .startsWith("on 10.0.0.12: start sluice")
          .doesNotContain("realserver");
    }
  }

  @Test
  void natAmongDirectorsIsNotAdvisedARoute() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.NAT, false, "10.0.0.12");
    SymptomNetworkContext nodes =
        SymptomNetworkContext.UNKNOWN.withServers(
            new SymptomServerFacts(false, true, false, true, List.of(), null));
    assertThat(explain(new Symptom.Unanswered(scope, TRIED, true), nodes).remedy())
        .contains("lb_kind FNAT", "IPVS", "lb_kind DR")
        .doesNotContain("route replace");
  }

  @Test
  void portExhaustionNamesThePorts() {
    Scope scope = scope("192.0.2.1", ForwardingMethod.FULLNAT, true, "10.0.0.11");
    assertThat(
            explain(new Symptom.NoPort(scope, TRIED, 16), SymptomNetworkContext.UNKNOWN).sentence())
        .contains("dropped 16 packets", "out of local ports to 10.0.0.11", "ip_local_port_range")
        .doesNotContain("route back");
  }

  private static SymptomExplanation explain(Symptom symptom, SymptomNetworkContext context) {
    return SymptomExplainer.of(symptom, context, ServiceNameLookup.of(EmptyConfiguration.get()));
  }
}
