package dev.sluice.director.path;

import static dev.sluice.director.testing.Blocks.ANNOUNCE_BLOCK;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.path.ProbedCluster.Node;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PathComparisonTest {
  private static final String PAIR =
      "cluster {\n director n1 192.0.2.1\n director n2 192.0.2.2\n}\n";
  private static final String SITES =
      """
      cluster {
        director n1 10.1.0.1 site north
        director n2 10.1.0.2 site north
        director s1 10.2.0.1 site south
      }
      """;
  private static final String ANNOUNCED = ANNOUNCE_BLOCK + service();

  private final ProbedCluster cluster = new ProbedCluster();

  /** Starts n1 as the master, and its peer n2. */
  private Node pair(String file) {
    Node n1 = cluster.add("n1", "192.0.2.1", file);
    n1.director.become(VrrpState.MASTER);
    Node _ = cluster.add("n2", "192.0.2.2", file);
    serve(n1);
    return n1;
  }

  private void serve(Node node) {
    node.served = Set.of(WEB);
    cluster.pass(5_000);
  }

  private Node north(int number) {
    return cluster.add("n" + number, "10.1.0." + number, SITES + ANNOUNCED);
  }

  /** The servers belong to no site, so both sites use direct routing. */
  private Node south() {
    return cluster.add("s1", "10.2.0.1", SITES + ANNOUNCED);
  }

  private void dropForwarded(Node... nodes) {
    for (Node node : nodes) {
      node.forwards = false;
      node.failClients(Set.of(WEB));
    }
    cluster.pass(4_000);
  }

  private static boolean hasFault(Node node) {
    return node.director.view().unforwardedReason(WEB) != null;
  }

  private void assertFaultStays(Node node, boolean fault) {
    for (int second = 0; second < 40; second++) {
      assertThat(hasFault(node)).as("a fault after %d s", second).isEqualTo(fault);
      cluster.pass(1_000);
    }
  }

  private static boolean holdsRefusals(Node node) {
    return node.director.last(DirectorEffect.HoldResets.class).hold().held();
  }

  @Test
  void aSitesFaultIsFoundAndEndsDespiteAReload() {
    Node n1 = north(1);
    Node n2 = north(2);
    Node _ = south();
    serve(n1);
    dropForwarded(n1, n2);
    n1.failClients(Set.of());
    n1.configure(SITES + ANNOUNCED);
    assertFaultStays(n1, true);

    n1.forwards = true;
    cluster.pass(23_000);
    assertThat(hasFault(n1)).isFalse();
  }

  @Test
  void aPeerThatLacksTheServiceIsPassedOver() {
    Node n1 = north(1);
    Node _ = cluster.add("n2", "10.1.0.2", SITES + service("192.0.2.11", "", ONE));
    Node _ = south();
    serve(n1);
    dropForwarded(n1);
    assertThat(hasFault(n1)).isTrue();
  }

  @Test
  void aFaultEndsThatAllPeersShare() {
    Node n1 = north(1);
    Node n2 = north(2);
    Node s1 = south();
    serve(n1);
    dropForwarded(n1);
    assertThat(hasFault(n1)).isTrue();

    n2.forwards = false;
    s1.forwards = false;
    cluster.pass(23_000);
    assertThat(hasFault(n1)).isFalse();
  }

  @Test
  void aFaultEndsWhenAReloadMakesItsProbeImpossible() {
    Node n1 = pair(PAIR + ANNOUNCED);
    dropForwarded(n1);
    n1.failClients(Set.of());
    n1.configure(PAIR + ANNOUNCED.replace("lb_kind DR", "lb_kind TUN"));
    cluster.pass(19_000);
    assertThat(hasFault(n1)).isTrue();
    cluster.pass(4_000);
    assertThat(hasFault(n1)).isFalse();
  }

  @Test
  void aSlowSyncLinkEndsNoFault() {
    Node n1 = pair(PAIR + ANNOUNCED);
    dropForwarded(n1);
    cluster.syncDelayMillis = 400;
    assertFaultStays(n1, true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void serversThatCannotReplyToAnotherSiteAreNoFault(boolean hasNearPeer) {
    Node n1 = north(1);
    if (hasNearPeer) {
      Node n2 = north(2);
      n1.unreachable.add(n2);
      n2.unreachable.add(n1);
    }
    n1.unreachable.add(south());
    serve(n1);
    n1.failClients(Set.of(WEB));
    assertFaultStays(n1, false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSilentGatewayIsAFaultOnlyIfItHasAnsweredBefore(boolean hasAnswered) {
    Node n1 = north(1);
    Node _ = south();
    n1.gatewayAnswers = hasAnswered;
    serve(n1);
    n1.gatewayAnswers = false;
    n1.served = Set.of();
    cluster.pass(4_000);
    assertFaultStays(n1, hasAnswered);
  }

  @Test
  void hundredsOfFailingServicesDoNotDelayTheFirstVerdict() {
    List<Integer> ports = IntStream.range(1_000, 1_400).boxed().toList();
    String others =
        ports.stream()
            .map(port -> service().replace("192.0.2.10 80", "192.0.2.10 " + port))
            .collect(joining());
    Node n1 = pair(PAIR + ANNOUNCED + others);
    List<VirtualServer.Key> services =
        ports.stream().map(port -> new VirtualServer.Key(Blocks.VIP, port, Protocol.TCP)).toList();
    n1.forwards = false;
    n1.failClients(Set.copyOf(services));
    cluster.pass(3_000);
    assertThat(services).anyMatch(key -> n1.director.view().unforwardedReason(key) != null);
  }

  @Test
  void aProvedFaultLeavesAnotherVipItsGracePeriod() {
    String mail = instance("mail", 52, "", "192.0.2.11") + service("192.0.2.11", "", ONE);
    Node n1 = pair(PAIR + ANNOUNCED + mail);
    dropForwarded(n1);
    assertThat(hasFault(n1)).isTrue();

    n1.director.interfaces = List.of(TestDirector.refused("eth0"));
    cluster.pass(1_900);
    assertThat(n1.moves).isEmpty();
    cluster.pass(2_000);
    assertThat(n1.moves).isNotEmpty();
  }

  @Test
  void aVirtualMacIsNoNetworkWithoutAdverts() {
    Node n1 = pair(PAIR + instance("web", 51, "use_vmac", "192.0.2.10 dev vrrp.51") + service());
    assertThat(n1.tasks).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void trackQuorumOffTurnsTheProbesOff(boolean off) {
    Node n1 =
        pair(PAIR + instance("web", 51, off ? "track_quorum off" : "", "192.0.2.10") + service());
    dropForwarded(n1);
    assertThat(n1.tasks.isEmpty()).isEqualTo(off);
    assertThat(n1.moves.isEmpty()).isEqualTo(off);
  }

  @Test
  void withoutAClusterBlockNothingIsProbedOrHeldBack() {
    Node n1 = pair(Blocks.SYNC + instance("web", 51, "track_quorum", "192.0.2.10") + service());
    dropForwarded(n1);
    n1.director.check(false, ONE, TWO);
    assertThat(n1.tasks).isEmpty();
    assertThat(n1.moves).isEmpty();
    assertThat(holdsRefusals(n1)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {1_000, 21_000})
  void aPeerVouchesOnlyForServersThatHaveNotFailedThereLately(long steadyMillis) {
    Node n1 = cluster.add("n1", "192.0.2.1", PAIR + ANNOUNCED);
    Node n2 = cluster.add("n2", "192.0.2.2", PAIR + ANNOUNCED);
    n2.director.check(false, ONE, TWO);
    n2.director.check(true, ONE, TWO);
    n1.served = Set.of(WEB);
    cluster.pass(steadyMillis);
    n1.checksPass = false;
    n1.failClients(Set.of(WEB));
    cluster.pass(4_000);
    assertThat(hasFault(n1)).isEqualTo(steadyMillis > 20_000);
  }

  @Test
  void refusalsAreHeldBackForAtMostFiveSeconds() {
    Node n1 = pair(PAIR + instance(100) + service());
    cluster.syncDelayMillis = 2_000;
    n1.checksPass = false;
    n1.director.check(false, ONE, TWO);
    cluster.pass(4_900);
    assertThat(holdsRefusals(n1)).isTrue();
    cluster.pass(100);
    assertThat(holdsRefusals(n1)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sorry_server 192.0.2.29 80", "fail_open 1"})
  void aFallbackGetsTheClientsAtOnce(String fallback) {
    Node n1 = pair(PAIR + instance(100) + service("192.0.2.10", fallback, ONE, TWO));
    n1.director.check(false, ONE, TWO);
    assertThat(holdsRefusals(n1)).isFalse();
    assertThat(n1.director.view().activeTable().services().getFirst().reals())
        .anyMatch(real -> real.weight() > 0);
  }
}
