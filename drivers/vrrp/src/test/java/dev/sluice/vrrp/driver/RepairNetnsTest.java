package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.ConnectionResetter;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The driver reaches the undisturbed state after a system call has failed or code has thrown. */
@Tag("netns")
@Timeout(180)
@SuppressWarnings("try") // a socket is broken for as long as its block lasts
class RepairNetnsTest {
  private static final String VIP = "10.77.0.100";

  private static String instance(int vrid, String vip, String more) {
    return """
    vrrp_instance VI_%d {
      interface eth0
      virtual_router_id %d
      version 3
      advert_int 0.05
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(vrid, vrid, more, vip);
  }

  private static String exec(String namespace, String command) {
    return TestNet.ip("netns", "exec", namespace, "sh", "-c", command);
  }

  private static final String ROUTE = "virtual_routes {\n 10.88.0.0/24 dev eth0\n }";

  private static String routes(TestRouter router) {
    return TestNet.ip("-n", router.namespace, "route");
  }

  private static String links(TestRouter router) {
    return TestNet.ip("-n", router.namespace, "link");
  }

  /** Returns the number of raw IPv4 sockets for an IP protocol, which is listed as their port. */
  private static long rawSockets(TestRouter router, int protocol) {
    return exec(router.namespace, "cat /proc/net/raw")
        .lines()
        .filter(line -> line.contains(":%04X ".formatted(protocol)))
        .count();
  }

  private static void awaitWarning(TestRouter router, String text) {
    router.awaitEvent(text, e -> e instanceof VrrpEvent.Warning w && w.text().contains(text));
  }

  @Test
  void aTakeoverIsCompletedWhenNetlinkWorksAgain() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply("");
      try (var _ = BrokenSocket.netlink(one)) {
        one.apply(instance(51, VIP, ROUTE + "\ngarp_master_delay 0")).await(VrrpState.MASTER);
        assertThat(one.instance().addresses().getFirst().toString()).contains("netlink failed");
        assertThat(one.has(VIP)).isFalse();
        assertThat(one.status.unrepaired().get("VI_51").object()).contains(VIP);
      }
      TestNet.await("the address", () -> one.has(VIP), () -> one.events);
      TestNet.await("the route", () -> routes(one).contains("10.88.0.0"), () -> one.events);
      TestNet.await("gratuitous ARP", () -> one.counter(VrrpCounter.ARP_SENT) > 0, one::instance);
      assertThat(one.events).filteredOn(e -> e instanceof VrrpEvent.AddressFailed).hasSize(1);
      TestNet.await("a clean status", () -> one.status.unrepaired().isEmpty(), () -> one.status);
    }
  }

  @Test
  @Tag("rest")
  void anAddressThatAnotherProgramKeepsRemovingIsUnrepairedUntilItStays() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, "")).await(VrrpState.MASTER);
      Runnable remove =
          () -> {
            TestNet.await("the address", () -> one.has(VIP), () -> one.events);
            TestNet.all(one.namespace, "address delete " + VIP + "/32 dev eth0");
          };
      remove.run();
      assertThat(one.status.unrepaired()).isEmpty();
      TestNet.await(
          "the report",
          () -> {
            remove.run();
            return !one.status.unrepaired().isEmpty();
          },
          () -> one.events);
      var first = one.status.unrepaired();
      remove.run();
      assertThat(one.status.unrepaired()).isEqualTo(first);
      TestNet.await("a clean status", () -> one.status.unrepaired().isEmpty(), () -> one.status);
      assertThat(one.has(VIP)).isTrue();
    }
  }

  @Test
  void aMistakeInARouteThatUsedToWorkIsNoFaultOfThisMachine() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, ROUTE)).await(VrrpState.MASTER);
      TestNet.await("the route", () -> routes(one).contains("10.88.0.0"), () -> one.events);
      one.apply(instance(51, VIP, ROUTE.replace("dev eth0", "dev eth0 src 10.66.6.6")));
      one.awaitEvent("the refusal", e -> e instanceof VrrpEvent.ObjectFailed);
      one.apply(
          instance(51, VIP, ROUTE.replace("dev eth0", "dev eth0 src 10.66.6.6") + "\npriority 99"));
      TestNet.await(
          "a later status",
          () -> one.status.instances().getFirst().priority() == 99,
          () -> one.status);
      assertThat(one.status.unrepaired()).isEmpty();
    }
  }

  @Test
  void aRouteThatTheHostHasIsNoFaultAndIsAddedWhenTheHostsRouteGoes() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      TestNet.all(one.namespace, "route add 10.88.0.0/24 dev eth0");
      one.apply(instance(51, VIP, ROUTE.replace("dev eth0", "dev eth0 add")))
          .await(VrrpState.MASTER);
      one.awaitEvent("the conflict", e -> e.toString().contains("equivalent"));
      assertThat(one.status.unrepaired()).isEmpty();
      long start = System.nanoTime();
      TestNet.all(one.namespace, "route delete 10.88.0.0/24 dev eth0");
      TestNet.await("the route", () -> routes(one).contains("10.88.0.0"), () -> one.events);
      assertThat(Duration.ofNanos(System.nanoTime() - start))
          .as("sooner than the periodic comparison")
          .isLessThan(Duration.ofSeconds(5));
    }
  }

  @Test
  void aStepDownIsCompletedWhenNetlinkWorksAgain() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      one.apply(instance(51, VIP, ROUTE + "\nvip_lease 0")).await(VrrpState.MASTER);
      try (var _ = BrokenSocket.netlink(one)) {
        two.apply(instance(51, VIP, "priority 200"));
        one.await(VrrpState.BACKUP);
        assertThat(one.has(VIP)).isTrue();
      }
      TestNet.await("no address", () -> !one.has(VIP), () -> one.events);
      TestNet.await("no route", () -> !routes(one).contains("10.88.0.0"), () -> one.events);
    }
  }

  @Test
  void advertsAndLeasesGoOnWhileRenewalsFail() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.driver.setAddressPolicy(new LeftoverAddressPolicy(_ -> true, true));
      one.apply(instance(51, VIP, "vip_lease 60")).await(VrrpState.MASTER);
      try (var _ = BrokenSocket.netlink(one)) {
        one.apply(instance(51, VIP, "vip_lease 3"));
        one.awaitEvent("a failed renewal", e -> e.toString().contains("cannot be renewed"));
        long sent = one.counter(VrrpCounter.ADVERT_SENT);
        TestNet.await(
            "adverts", () -> one.counter(VrrpCounter.ADVERT_SENT) > sent + 2, one::instance);
      }
      TestNet.await(
          "the shorter lease",
          () -> TestNet.ip("-n", one.namespace, "address").matches("(?s).*valid_lft [123]sec.*"),
          () -> one.events);
    }
  }

  @Test
  void anExceptionInATakeoverStopsNeitherAdvertsNorTheOtherAddresses() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      AtomicBoolean thrown = new AtomicBoolean();
      one.onEvent =
          event -> {
            if (event instanceof VrrpEvent.AddressAdded && !thrown.getAndSet(true)) {
              throw new IllegalStateException("expected by this test");
            }
          };
      one.apply(instance(51, VIP + "\n10.77.0.101", ""));
      TestNet.await(
          "both addresses are recorded",
          () -> one.events.stream().filter(e -> e instanceof VrrpEvent.AddressAdded).count() == 2,
          () -> one.events);
      assertThat(one.counter(VrrpCounter.ADVERT_SENT)).isGreaterThan(2);
      one.apply("");
      assertThat(one.has("10.77.0.101")).isFalse();
    }
  }

  @Test
  void anExceptionInTheFirstAdvertLeavesNoMasterWithoutItsAddress() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      exec(
          one.namespace,
          "nft 'add table inet f; add chain inet f out { type filter hook output priority 0; };"
              + " add rule inet f out meta l4proto 112 drop'");
      one.onEvent =
          event -> {
            if (event.toString().contains("cannot send an advert")) {
              throw new IllegalStateException("expected by this test");
            }
          };
      one.apply(instance(51, VIP, ""));
      awaitWarning(one, "cannot send an advert");
      TestNet.await("the address", () -> one.has(VIP), () -> one.events);
    }
  }

  /** No notification says that the limit of multicast groups has been raised. */
  @ParameterizedTest
  @ValueSource(strings = {"", "use_vmac"})
  void aSocketThatCouldNotBeOpenedIsTriedAgain(String option) {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      exec(one.namespace, "sysctl -w net.ipv6.conf.all.disable_ipv6=1");
      exec(one.namespace, "sysctl -w net.ipv4.igmp_max_memberships=0");
      one.apply(instance(51, VIP, option)).await(VrrpState.FAULT);
      exec(one.namespace, "sysctl -w net.ipv4.igmp_max_memberships=20");
      one.await(VrrpState.MASTER);
      assertThat(TestNet.ip("-n", one.namespace, "maddress", "show", "dev", "eth0"))
          .contains("224.0.0.18");
    }
  }

  @Test
  void socketsWhoseFilterWasRefusedAreClosedAndTriedAgain() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      assumeTrue(
          TestNet.in(one.namespace, () -> Sysctl.read("net.core.optmem_max").isPresent()),
          "needs Linux 6.8, where each namespace has its own net.core.optmem_max");
      exec(one.namespace, "sysctl -w net.ipv6.conf.all.disable_ipv6=1");
      exec(one.namespace, "sysctl -w net.core.optmem_max=1");
      String text =
          "connection_sync {\n key /etc/sluice/sync.key\n peer 10.77.0.2\n}\n"
              + instance(51, VIP, "fast_failover on\nunicast_peer {\n10.77.0.2\n}");
      var file =
          TestNet.in(
              one.namespace,
              () -> ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost("test")));
      one.driver.setCopyKeys(List.of(new byte[32]));
      TestRouter.submit(one.driver, DesiredVrrpConfig.of(file.configuration(), Map.of())).join();
      awaitWarning(one, "BFD session");
      awaitWarning(one, "no copies of adverts are exchanged with 10.77.0.2");
      assertThat(one.onVrrpThread(() -> rawSockets(one, 17))).isZero();
      exec(one.namespace, "sysctl -w net.core.optmem_max=131072");
      TestNet.await(
          "the sockets for BFD and for copies", () -> rawSockets(one, 17) == 2, () -> one.events);
    }
  }

  @Test
  void aTableThatCouldNotBeReplacedStaysAndIsReplacedLater() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, "no_accept"));
      try (var _ = BrokenSocket.nftables(one)) {
        one.apply(instance(51, VIP + "\n10.77.0.101", "no_accept"));
        awaitWarning(one, "set up the nftables table");
      }
      TestNet.await(
          "the new table",
          () -> exec(one.namespace, "nft list ruleset").contains("10.77.0.101"),
          () -> one.events);
      assertThat(one.events).noneMatch(e -> e.toString().contains("out of date"));
    }
  }

  @Test
  @Tag("rest")
  void changesInsideTheTableAreUndoneAndAConflictIsReportedOnce() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, "no_accept"));
      String table = " inet sluice_vrrp";
      String rules = exec(one.namespace, "nft list table" + table);
      exec(one.namespace, "nft add table inet unrelated");
      for (String change :
          List.of(
              "flush table" + table,
              "flush chain" + table + " in",
              "flush set" + table + " vips4",
              "add table" + table + " { flags dormant; }",
              "insert rule" + table + " in accept",
              "delete table" + table)) {
        exec(one.namespace, "nft '" + change + "'");
        TestNet.await(
            "the rules after " + change,
            () -> exec(one.namespace, "nft list table" + table + " || true").equals(rules),
            () -> one.events);
      }
      assertThat(one.events).filteredOn(e -> e instanceof VrrpEvent.Restored).hasSize(4);
      assertThat(one.events)
          .filteredOn(e -> e.toString().contains("repeatedly changed"))
          .hasSize(1);
    }
  }

  @Test
  void aDeviceThatCouldNotBeDeletedIsDeletedLater() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, "use_vmac"));
      try (var _ = BrokenSocket.links(one)) {
        one.apply("");
        awaitWarning(one, "remove interface");
      }
      TestNet.await("no device", () -> !links(one).contains("vrrp.51"), () -> one.events);
    }
  }

  @Test
  void aParentInterfaceThatIsCreatedAgainLeavesNoSocketBehind() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(instance(51, VIP, "use_vmac")).await(VrrpState.MASTER);
      net.unplug(1);
      one.await(VrrpState.FAULT);
      net.plug(1);
      one.await(VrrpState.MASTER);
      assertThat(rawSockets(one, 255)).isOne();
    }
  }

  @Test
  void aStopDoesNotWaitForEverForConnectionResets() throws Exception {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.driver.setConnectionReset(
          new ConnectionResetter() {
            @Override
            public boolean appliesTo(InetAddress address) {
              return true;
            }

            @Override
            public CompletableFuture<?> start(String instance, Set<InetAddress> addresses) {
              return new CompletableFuture<>();
            }
          });
      one.apply(instance(51, VIP, "")).await(VrrpState.MASTER);
      one.driver.stop().get(30, TimeUnit.SECONDS);
      assertThat(one.has(VIP)).isFalse();
    }
  }
}
