package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot.SecondPath;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.copy.SecondPathRule.Verdict;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * V-97 to V-99, with real sockets. The adverts use eth1, whose link each director can lose alone.
 * On eth0, which has the VIP, the directors have no address, and their firewalls drop everything.
 */
@Tag("netns")
class SecondPathNetnsTest {
  private static final String VIP = "10.77.0.100";

  private final TestNet net = TestNet.dualStack();
  private final String hub = net.namespace("hub");
  private final TestRouter first = new TestRouter(net.host(1));
  private final TestRouter second = new TestRouter(net.host(2));

  @BeforeEach
  void connect() {
    TestNet.all(hub, "link add hub up type bridge forward_delay 0 mcast_snooping 0");
    for (int n = 1; n <= 2; n++) {
      String host = (n == 1 ? first : second).namespace;
      TestNet.connect(host, "eth1", hub, "p" + n);
      TestNet.all(hub, "link set p" + n + " master hub");
      TestNet.all(host, "address flush dev eth0", "address add 10.78.0." + n + "/24 dev eth1");
      TestNet.ip(
          "netns",
          "exec",
          host,
          "nft",
          "add table inet f; add chain inet f in { type filter hook input priority 0; };"
              + " add rule inet f in iifname eth0 drop");
    }
  }

  @AfterEach
  void close() {
    first.close();
    second.close();
    net.close();
  }

  private static String instance(String name, int id, String vip, String lines) {
    return "vrrp_instance %s {;virtual_router_id %d;advert_int 0.2;%s;virtual_ipaddress {;%s dev eth0;};};"
        .formatted(name, id, lines, vip);
  }

  private void start(TestRouter router, String instances) {
    String text = "cluster {;director d1 10.78.0.1;director d2 10.78.0.2;};" + instances;
    String id = router == first ? "d1" : "d2";
    Configuration file =
        TestNet.in(
            router.namespace,
            () ->
                ConfigLoader.parse(
                        "test.conf", text.replace(';', '\n'), ConfigEnvironment.ofThisHost(id))
                    .configuration());
    router.driver.setCopyKeys(List.of(new byte[] {1}));
    TestRouter.submit(router.driver, DesiredVrrpConfig.of(file, Map.of())).join();
  }

  private void startPair(String instances) {
    start(first, instances);
    first.await(VrrpState.MASTER);
    start(second, instances);
    for (TestRouter router : List.of(first, second)) {
      TestNet.await("an answer", () -> !path(router).answering().isEmpty(), router::instance);
    }
    awaitMore(second, VrrpCounter.ADVERT_RECEIVED, 1);
  }

  private void links(String state, int... directors) {
    for (int n : directors) {
      TestNet.all(hub, "link set p" + n + " " + state);
    }
  }

  private static SecondPath path(TestRouter router) {
    return Objects.requireNonNull(router.instance().adverts().copies().secondPath());
  }

  private static void await(TestRouter router, Verdict verdict) {
    TestNet.await(verdict.name(), () -> path(router).verdict() == verdict, router::instance);
  }

  private static void awaitMore(TestRouter router, VrrpCounter counter, int more) {
    long enough = router.counter(counter) + more;
    TestNet.await("more of " + counter, () -> router.counter(counter) >= enough, router::instance);
  }

  @ParameterizedTest
  @ValueSource(strings = {VIP, "fd77::100"})
  void aCutCableMovesNothingAndTheSurvivorServes(String vip) {
    startPair(instance("web", 51, vip, ""));
    links("down", 1, 2);
    awaitMore(second, VrrpCounter.COPY_USED, 6);
    links("up", 1, 2);
    await(first, Verdict.LINKED);
    await(second, Verdict.LINKED);
    // The kernel first delivers the adverts that have waited for ARP.
    TestNet.await("direct adverts", () -> path(second).onlyFrom().isEmpty(), second::instance);
    awaitMore(first, VrrpCounter.ADVERT_SENT, 1);
    long sent = first.counter(VrrpCounter.ADVERT_SENT);
    long received = second.counter(VrrpCounter.ADVERT_RECEIVED);
    awaitMore(first, VrrpCounter.ADVERT_SENT, 5);
    assertThat(second.counter(VrrpCounter.ADVERT_RECEIVED) - received)
        .as("three ways deliver each advert once")
        .isLessThanOrEqualTo(first.counter(VrrpCounter.ADVERT_SENT) - sent + 1);
    assertThat(first.counter(VrrpCounter.RELEASED_MASTER)).isZero();
    assertThat(second.counter(VrrpCounter.BECAME_MASTER)).isZero();

    net.cable(1, false);
    links("down", 1, 2);
    first.await(VrrpState.FAULT);
    second.await(VrrpState.MASTER);
    assertThat(second.has(vip)).isTrue();
  }

  @Test
  void aGroupSurvivesANetworkManagerThatRemovesTheAddresses() {
    startPair(
        instance("web", 51, VIP, "")
            + instance("mail", 52, "10.77.0.101", "")
            + "vrrp_sync_group both {;group {;web;mail;};};");
    links("down", 1, 2);
    TestNet.all(first.namespace, "address flush dev eth1");
    TestNet.all(second.namespace, "address flush dev eth1");
    awaitMore(second, VrrpCounter.COPY_USED, 6);
    assertThat(first.counter(VrrpCounter.RELEASED_MASTER)).isZero();
    first.driver.stop().join();
    second.await(VrrpState.MASTER);
    assertThat(second.has("10.77.0.101")).isTrue();
  }

  @Test
  void aRepairedCableMovesNothingWhileTheMasterWaitsForItsAddress() {
    startPair(instance("web", 51, VIP, ""));
    links("down", 1, 2);
    TestNet.all(first.namespace, "address flush dev eth1");
    await(second, Verdict.CONTINUES);
    links("up", 1, 2);
    await(second, Verdict.LINKED);
    long enough = first.counter(VrrpCounter.ADVERT_SENT) + 8;
    TestNet.await(
        "adverts or a takeover",
        () -> first.counter(VrrpCounter.ADVERT_SENT) >= enough || !first.has(VIP),
        first::instance);
    TestNet.all(first.namespace, "address add 10.78.0.1/24 dev eth1");
    await(first, Verdict.LINKED);
    assertThat(second.counter(VrrpCounter.BECAME_MASTER)).isZero();
  }

  /** A peer without a second path is known only by its answers to ARP. */
  @ParameterizedTest
  @ValueSource(strings = {"", "interface eth1"})
  void theSurvivorIgnoresAServerThatAnswersArpForTheVip(String lineOfPeer) {
    TestNet.all(net.host(3), "address add " + VIP + "/32 dev lo");
    start(second, instance("web", 51, VIP, lineOfPeer));
    second.await(VrrpState.MASTER);
    start(first, instance("web", 51, VIP, ""));
    first.await(VrrpState.MASTER);
    awaitMore(first, VrrpCounter.ADVERT_SENT, 6);
    net.cable(2, false);
    links("down", 1, 2);
    // The peer counts as answering for three more seconds.
    long enough = first.counter(VrrpCounter.ADVERT_SENT) + 25;
    TestNet.await(
        "adverts or a fault",
        () -> first.counter(VrrpCounter.ADVERT_SENT) >= enough || !first.has(VIP),
        first::instance);
    assertThat(path(first).verdict()).isEqualTo(Verdict.CONTINUES);
    assertThat(first.counter(VrrpCounter.RELEASED_MASTER)).isZero();
  }

  @Test
  void aMasterThatAloneLosesItsLinkLeavesTheVipToThePeerWhileThatLives() {
    startPair(instance("web", 51, VIP, "nopreempt"));
    links("down", 1);
    second.await(VrrpState.MASTER);
    first.await(VrrpState.FAULT);
    net.cable(2, false);
    first.await(VrrpState.MASTER);
  }

  @Test
  void aSilentCableKeepsOneMasterAndThatIsOneThatCanServe() {
    startPair(instance("web", 51, VIP, ""));
    TestNet.all(hub, "link set p1 nomaster");
    TestNet.await("the notice", () -> !path(second).onlyFrom().isEmpty(), second::instance);
    assertThat(second.counter(VrrpCounter.BECAME_MASTER)).isZero();

    VrrpTakeoverHolds none = VrrpTakeoverHolds.NONE;
    first.driver.setHolds(
        new VrrpTakeoverHolds(
            none.plane(),
            none.planeEvidence(),
            none.connectionsWait(),
            Map.of(InetAddress.ofLiteral(VIP), "no quorum")));
    second.await(VrrpState.MASTER);
    first.await(VrrpState.BACKUP);
    awaitMore(first, VrrpCounter.COPY_USED, 6);
    assertThat(first.counter(VrrpCounter.BECAME_MASTER)).isOne();
  }

  /** A written interface makes the peer behave like an older version. */
  @Test
  void arpShowsWhetherAPeerWithoutASecondPathHasTheVip() {
    start(first, instance("web", 51, VIP, ""));
    first.await(VrrpState.MASTER);
    start(second, instance("web", 51, VIP, "interface eth1"));
    links("down", 1);
    second.await(VrrpState.MASTER);
    await(first, Verdict.YIELDS);
    assertThat(first.has(VIP)).isFalse();
    links("down", 2);
    second.await(VrrpState.FAULT);
    first.await(VrrpState.MASTER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStartWithoutLinkAndPeerNeedsAStoredProof(boolean stored) {
    net.cable(2, false);
    links("down", 1);
    first.driver.restoreSecondPathProofs(stored ? Set.of("eth0 10.78.0.2 REPLY") : Set.of());
    start(first, instance("web", 51, VIP, ""));
    await(first, stored ? Verdict.CONTINUES : Verdict.UNPROVEN);
    first.await(stored ? VrrpState.MASTER : VrrpState.FAULT);
  }
}
