package dev.sluice.diagnose.watch;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.instance;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ServerGateway;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.vrrp.VrrpState;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** From the counts of a UDP service with NAT to its problem, second by second. */
class MissingReplyWatchTest {
  private static final VirtualServer.Key VPN = new VirtualServer.Key(VIP, 80, Protocol.UDP);

  private final TestDirector director = new TestDirector();
  private final ConnectionOutcomeMeter traffic = new ConnectionOutcomeMeter();
  private final MissingReplyWatch watch = new MissingReplyWatch(director.view(), traffic);
  private ConnectionAttempts attempts = ConnectionAttempts.NONE;
  private long flows;
  private long replies;
  private long fragments = 1000;

  private final DataPlane plane =
      (DataPlane)
          Proxy.newProxyInstance(
              DataPlane.class.getClassLoader(),
              new Class<?>[] {DataPlane.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "areAttemptsLate" -> false;
                    case "attempts" -> Map.of(VPN, attempts);
                    case "isProxying" -> false;
                    case "status" ->
                        new DataPlane.Status(
                            "xdp", "tc", false, List.of(), Map.of("fragment", fragments), 0);
                    case "sampledCounters" ->
                        List.of(
                            new DataPlane.ServiceCounters(
                                VPN,
                                DataPlane.Counters.NONE,
                                List.of(
                                    new DataPlane.RealCounters(
                                        ONE,
                                        0,
                                        0,
                                        new DataPlane.Counters(flows, flows, replies, 0, 0)))));
                    default -> throw new AssertionError(method);
                  });

  @BeforeEach
  void start() {
    director.addresses = new HostAddresses(Set.of(VIP), Set.of(VIP), Set.of());
    director.configure(
        instance(100)
            + """
            virtual_server 192.0.2.10 80 {
              lb_kind NAT
              protocol UDP
              real_server 192.0.2.21 80 {
              }
            }
            """);
    director.become(VrrpState.MASTER);
  }

  private void pass(int seconds, long opened, long answered, long refused) {
    pass(seconds, new ConnectionAttempts(opened, 0, refused, 0, answered, Map.of()));
  }

  private void pass(int seconds, ConnectionAttempts each) {
    attempts = each;
    for (int i = 0; i < seconds; i++) {
      flows += each.opened();
      replies += each.replies();
      traffic.sample(plane, director.view().activeTable());
      watch.update(plane);
    }
  }

  private List<Problem> problems() {
    return watch.problems(List.of());
  }

  @Test
  void repliesThatStopAreCriticalUntilClientsAreServedAgain() {
    pass(10, 10, 10, 0);
    pass(5, 10, 0, 0);
    var life = raised(ProblemCode.CLIENTS_UNANSWERED, this::problems);
    assertThat(life.problem().severity()).isEqualTo(Severity.CRITICAL);
    assertThat(life.problem().summary())
        .contains("40 of 40 UDP flows", "nothing came from 192.0.2.21:80");
    assertThat(life.problem().remedy()).contains("gateway").doesNotContain("'ops'", "fragments");
    pass(7, 10, 10, 0);
    life.assertEnded();
  }

  /** The gateway has no prefix length, so only the director's subnets show its network. */
  @Test
  void theGatewayOfAMarkedServiceIsFoundInTheSubnetsThatTheDirectorHasRead() {
    var subnets = List.of(new Net(Blocks.ip("10.0.0.0"), 24));
    director.configure(
        Blocks.instance("web", 51, "", "192.0.2.10\n10.0.0.1")
            + """
            virtual_server fwmark 1 {
              lb_kind NAT
              match destination 192.0.2.10 protocol tcp
              real_server 10.0.0.21 80 {
              }
            }
            """);
    VirtualServer.Key marked = director.view().activeTable().services().getFirst().key();
    InetAddress server = Blocks.ip("10.0.0.21");
    assertThat(ServerGateway.of(director.view(), marked, server)).extracting("address").isNull();
    director.addresses = new HostAddresses(Set.of(), Set.of(), Set.of(), Map.of(), subnets);
    director.pass(2_000);
    assertThat(ServerGateway.of(director.view(), marked, server))
        .extracting("address")
        .isEqualTo(Blocks.ip("10.0.0.1"));
  }

  @Test
  void earlyFragmentsAreNamedBeforeTheServers() {
    pass(10, 10, 10, 0);
    for (int second = 0; second < 5; second++) {
      fragments += 10;
      pass(1, 10, 0, 0);
    }
    Problem problem = problems().getFirst();
    assertThat(problem.summary())
        .contains("IP fragments arrived early")
        .doesNotContain("nothing came");
    assertThat(problem.remedy()).contains("lvs_plane ipvs");
  }

  @Test
  void silenceOfAnIdleServiceHasItsOwnWarningBecauseItMayBeOneWayOrAScan() {
    pass(1, 1, 1, 0);
    pass(120, ConnectionAttempts.NONE);
    pass(5, 10, 0, 0);
    var life = raised(ProblemCode.UDP_REPLIES_MISSING, this::problems);
    assertThat(problems()).hasSize(1);
    assertThat(life.problem().remedy()).contains("gateway", "'ops'");
    pass(7, 10, 10, 0);
    life.assertEnded();
  }

  @Test
  void oneOfTwoServersThatRefusesIsAProblem() {
    pass(30, 10, 5, 5);
    assertThat(problems())
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.severity()).isEqualTo(Severity.CRITICAL);
          assertThat(problem.summary()).contains("150 of 300 UDP flows", "refused");
        });
  }

  @Test
  void withoutClientsItBecomesAWarningAndEndsAfterTenMinutes() {
    pass(5, 10, 0, 10);
    pass(31, ConnectionAttempts.NONE);
    assertThat(problems()).extracting(Problem::severity).containsExactly(Severity.WARNING);
    pass(570, ConnectionAttempts.NONE);
    assertThat(problems()).isEmpty();
  }

  @Test
  void scansDeniedClientsAndSomeLossRaiseNothing() {
    for (int scan = 0; scan < 10; scan++) {
      pass(1, 20, 0, 0);
      pass(70, new ConnectionAttempts(0, 0, 0, 0, 0, Map.of("denied", 100L, "limited", 100L)));
      assertThat(problems()).isEmpty();
    }
    pass(100, 100, 95, 0);
    assertThat(problems()).isEmpty();
  }
}
