package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which nodes of a Kubernetes cluster get clients. */
class KubernetesNodeRuleTest extends PoolFixture {
  /** Each node is what its check finds, then what the cluster or an operator says of it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          passes          | passes           | 1:1 2:1 | up up up
          closed          | closed           | 1:1 2:1 | up up up
          closed          | new              | 1:1 2:1 | up up unchecked
          closed          | fails            | 1:1 2:0 | degraded up down
          closed          | closed notReady  | 1:1 2:0 | up up draining
          closed          | passes           | 1:0 2:1 | degraded down up
          none            | none notReady    | 1:1 2:0 | up unchecked draining
          none notReady   | none notReady    | 1:1 2:1 | up unchecked unchecked
          none leaving    | none notReady    | 1:1 2:0 | up unchecked draining
          passes          | passes notReady  | 1:1 2:0 | up up draining
          fails           | passes notReady  | 1:0 2:1 | degraded down up
          passes          | passes leaving   | 1:1 2:0 | up up draining
          passes          | fails leaving    | 1:1 2:0 | up up draining
          new             | passes leaving   | 1:1 2:0 | up unchecked draining
          closed          | passes leaving   | 1:1 2:0 | up up draining
          fails           | passes leaving   | 1:0 2:1 | degraded down up
          fails           | fails notReady   | 1:1 2:0 | down down down
          passes drained  | passes leaving   | 1:0 2:1 | up draining up
          closed drained  | closed drained   | 1:0 2:0 | down draining draining
          """)
  void theBestNodesGetTheClients(String first, String second, String weights, String words) {
    for (List<Integer> order : List.of(List.of(1, 2), List.of(2, 1))) {
      start(List.of(first, second));
      order.forEach(n -> check(n, n == 1 ? first : second));
      assertThat(table()).isEqualTo(weights);
      assertThat(states()).isEqualToIgnoringCase(words);
      assertThat(pool.failsOpen()).isEqualTo(words.equals("down down down"));
    }
  }

  @Test
  void closedPortsCauseNoEventsAndALastResortEndsWithItsCause() {
    start(List.of("closed", "closed leaving"));
    assertThat(check(1, "closed") + check(2, "closed")).isEmpty();
    assertThat(check(1, "fails")).contains("w2=1").doesNotContain("quorum");
    assertThat(check(1, "closed")).contains("w2=0").doesNotContain("quorum");
    assertThat(pool.desiredService().reals().getLast().exclusion())
        .isEqualTo(ServiceTable.Exclusion.DRAINED);
    check(2, "fails");
    assertThat(pool.retainedServers().values())
        .as("what peers hear of the avoided node")
        .containsExactly(false);
  }

  /** Until its kube-proxy has the new rules, a node sends clients to pods that are gone. */
  @ParameterizedTest
  @CsvSource({
    "passes, false, 1:1 2:0",
    "passes, true, 1:1 2:0",
    "new, false, 1:1 2:0",
    "new, true, 1:1 2:0",
    "closed, false, 1:1 2:0",
    "closed, true, 1:1 2:0",
    "fails, false, 1:0 2:1",
    "passes leaving, false, 1:0 2:1",
  })
  void anAddedNodeWaitsForItsCheckIfAnotherCanServe(
      String first, boolean inCluster, String weights) {
    start(List.of(first, "new"));
    check(1, first);
    VirtualServer both = pool.config();
    VirtualServer one = both.with(List.of(both.realServers().getFirst()));
    feed(new PoolInput.Reconfigured(one, false, true, Set.of(), inCluster));
    feed(new PoolInput.Reconfigured(both, false, true, Set.of(), inCluster));
    assertThat(table()).isEqualTo(weights);

    check(2, "passes");
    assertThat(table()).endsWith("2:1");
  }

  private static Checker healthz() {
    var codes = new BitSet();
    codes.set(Checker.Url.CLOSED_PORT);
    return new Checker.Http(
        new Checker.Connection(ip("10.0.0.1"), 10256, null, 0, null, 0, Duration.ofSeconds(1)),
        checker(0, false).pace(),
        null,
        null,
        Checker.HttpVersion.HTTP_1_1,
        true,
        List.of(new Checker.Url("/", null, codes, null)));
  }

  private void start(List<String> nodes) {
    Function<String, Set<InetAddress>> marked =
        word ->
            IntStream.of(1, 2)
                .filter(n -> nodes.get(n - 1).contains(word))
                .mapToObj(n -> ip("10.0.0." + n))
                .collect(Collectors.toSet());
    setup.weights = new int[] {1, 1};
    setup.policy =
        new PoolPolicy(
            Duration.ZERO,
            null,
            0,
            List.of(),
            null,
            new PoolPolicy.Nodes(marked.apply("leaving"), marked.apply("notReady")));
    List<RealServer> servers = new ArrayList<>();
    for (RealServer r : setup.service().realServers()) {
      String node = nodes.get(servers.size());
      servers.add(
          new RealServer(
              r.address(),
              80,
              1,
              r.forwarding(),
              r.thresholds(),
              true,
              false,
              node.startsWith("none") ? List.of() : List.of(healthz()),
              List.of(),
              r.notification(),
              node.endsWith("drained") ? AdminState.DRAIN : null,
              null,
              null,
              false));
    }
    pool = ServicePool.of(setup.service().with(servers), now);
    feed(new PoolInput.Started(false));
  }

  private String check(int node, String finds) {
    return finds.startsWith("new")
        ? ""
        : feed(
            SampleInputs.verdict(
                new ServiceTable.RealKey(ip("10.0.0." + node), 80),
                0,
                healthz(),
                true,
                !finds.startsWith("fails"),
                false,
                finds.startsWith("closed") ? 0 : null,
                finds));
  }
}
