package dev.sluice.diagnose.watch;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.ip;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.vrrp.VrrpState;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From a service's incomplete handshakes to its problem, second by second. */
class FailedShareWatchTest {
  private static final Prefix SERVERS = new Prefix(ip("192.0.2.16"), 28);

  /** How the clients of the failing handshakes behave. */
  enum Clients {
    RETRY,
    SILENT,
    CLOSED,
    ANSWER_PROBES
  }

  private final TestDirector director = new TestDirector();
  private final ConnectionOutcomeMeter traffic = new ConnectionOutcomeMeter();
  private final Map<InetSocketAddress, Handshake> open = new LinkedHashMap<>();
  private final Set<InetSocketAddress> probed = new HashSet<>();
  private ConnectionAttempts attempts = ConnectionAttempts.NONE;
  private boolean neighborsExist = true;
  private int second;

  private final FailedShareWatch watch =
      new FailedShareWatch(
          director.view(),
          traffic,
          new FailedHandshakeTracker.Network() {
            @Override
            public @Nullable Prefix localSubnet(InetAddress address) {
              return SERVERS.contains(address) ? SERVERS : null;
            }

            @Override
            public void probe(Handshake handshake) {
              probed.add(handshake.client());
            }

            @Override
            public boolean exists(InetAddress neighbor) {
              return neighborsExist;
            }
          });

  private final DataPlane plane =
      (DataPlane)
          Proxy.newProxyInstance(
              DataPlane.class.getClassLoader(),
              new Class<?>[] {DataPlane.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "areAttemptsLate", "isProxying" -> false;
                    case "attempts" -> Map.of(WEB, attempts);
                    case "incompleteHandshakes" -> List.copyOf(open.values());
                    default -> throw new AssertionError(method);
                  });

  private void start(String method) {
    director.addresses = new HostAddresses(Set.of(VIP), Set.of(VIP), Set.of());
    director.configure(instance(100) + service().replace("lb_kind DR", "lb_kind " + method));
    director.become(VrrpState.MASTER);
  }

  /** Each second, ten clients are served, and {@code failing} more fail. */
  private void pass(
      int seconds,
      int failing,
      Clients clients,
      IntFunction<String> address,
      IntFunction<RealKey> server) {
    for (int i = 0; i < seconds; i++) {
      second++;
      open.replaceAll((client, old) -> {
        boolean sends =
            clients == Clients.RETRY
                ? old.lastPacket() == 0
                : clients == Clients.ANSWER_PROBES && probed.remove(client);
        return new Handshake(
            WEB,
            client,
            old.real(),
            clients == Clients.CLOSED,
            old.lastPacket() + (sends ? 1 : 0),
            sends ? 0 : old.idleMillis() + 1000);
      });
      for (int n = second * 10; n < second * 10 + failing; n++) {
        var client = new InetSocketAddress(ip(address.apply(n)), n);
        open.put(client, new Handshake(WEB, client, server.apply(n), false, 0, 0));
      }
      attempts = new ConnectionAttempts(10 + failing, 10, 0, 0, 0, Map.of());
      traffic.sample(plane, director.view().activeTable());
      watch.update(plane, second * 1000L);
    }
  }

  private static RealKey either(int n) {
    return n % 2 == 0 ? ONE : TWO;
  }

  private List<Problem> problems() {
    return watch.problems(List.of());
  }

  @Test
  void aNetworkWhoseClientsKeepRetryingIsNamedUntilTheyAreServed() {
    start("DR");
    pass(12, 10, Clients.RETRY, n -> "203.0.113." + n % 200, FailedShareWatchTest::either);
    assertThat(problems()).as("not lasting yet").isEmpty();
    pass(12, 10, Clients.RETRY, n -> "203.0.113." + n % 200, FailedShareWatchTest::either);
    var life = raised(ProblemCode.SOME_CLIENTS_FAIL, this::problems);
    assertThat(life.problem().sentence())
        .contains("50%", "come from 203.0.113.0/24", "firewall on the return path")
        .doesNotContain("go to");
    pass(31, 0, Clients.RETRY, _ -> "", _ -> ONE);
    life.assertEnded();
  }

  @Test
  void aServerThatTheFailuresHaveInCommonIsNamed() {
    start("DR");
    pass(25, 3, Clients.RETRY, n -> "198.18." + n % 200 + ".1", _ -> TWO);
    assertThat(problems().getFirst().summary()).endsWith("clients go to 192.0.2.22:80");
  }

  @ParameterizedTest
  @CsvSource({
    "DR,  SILENT,        192.0.2.30,  true,  stateful firewall",
    "DR,  ANSWER_PROBES, 192.0.2.30,  true,",
    "DR,  SILENT,        192.0.2.30,  false,",
    "DR,  SILENT,        203.0.113.1, true,",
    "DR,  CLOSED,        203.0.113.1, true,",
    "NAT, CLOSED,        203.0.113.1, true,  are refused",
    "NAT, RETRY,         203.0.113.1, true,",
    "NAT, RETRY,         192.0.2.30,  false,",
    "NAT, RETRY,         192.0.2.30,  true,  through this director",
    "NAT, RETRY,         10.1.2.3,    true,  10.1.2.0/24"
  })
  void scansAndFloodsAreNoProblem(
      String method, Clients clients, String address, boolean exists, @Nullable String expected) {
    start(method);
    neighborsExist = exists;
    pass(40, 10, clients, _ -> address, FailedShareWatchTest::either);
    if (expected == null) {
      assertThat(problems()).isEmpty();
    } else {
      assertThat(problems().getFirst().sentence()).contains(expected);
    }
  }

  @Test
  void onlyAWorseFailureOfTheSameServiceReplacesIt() {
    start("DR");
    pass(25, 3, Clients.RETRY, n -> "198.18." + n % 200 + ".1", _ -> TWO);
    assertThat(replacingCodes(director.view().names().subject(WEB)))
        .containsExactlyInAnyOrder(
            ProblemCode.CLIENTS_UNANSWERED,
            ProblemCode.SERVER_LOOPS,
            ProblemCode.LOCAL_PORTS_EXHAUSTED);
    assertThat(replacingCodes(Subject.of(Subject.Kind.SERVICE, "192.0.2.11:80/tcp"))).isEmpty();
  }

  @Test
  void whatAWorseProblemHasExplainedDoesNotShowAfterItsRepair() {
    start("DR");
    pass(25, 3, Clients.RETRY, n -> "198.18." + n % 200 + ".1", _ -> TWO);
    Subject web = director.view().names().subject(WEB);
    watch.forgetExplained(List.of(ProblemCode.CLIENTS_UNANSWERED.of(web, "")));
    pass(5, 0, Clients.RETRY, _ -> "198.18.0.1", _ -> TWO);
    assertThat(watch.problems(List.of())).isEmpty();
  }

  private Stream<ProblemCode> replacingCodes(Subject subject) {
    return Stream.of(ProblemCode.values())
        .filter(code -> watch.problems(List.of(code.of(subject, ""))).isEmpty());
  }
}
