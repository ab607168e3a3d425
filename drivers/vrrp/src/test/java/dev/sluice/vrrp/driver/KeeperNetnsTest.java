package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.TestRouter.Conf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Our objects in a real kernel, and what others do to them. */
@Tag("netns")
class KeeperNetnsTest {
  private static final String VIP = "10.77.0.100";

  private static boolean stateChanged(VrrpEvent event) {
    return event instanceof VrrpEvent.StateChanged;
  }

  @Test
  void aRemovedAddressIsRestoredWithoutAStateChange() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(Conf.of(150).excluded("fd77::100"));
      one.await(VrrpState.MASTER);
      one.events.clear();
      for (int i = 1; i <= 3; i++) {
        int times = i;
        TestNet.ip("-n", one.namespace, "address", "delete", VIP + "/32", "dev", "eth0");
        one.awaitEvent(
            "put back", e -> e instanceof VrrpEvent.Restored restored && restored.count() == times);
        assertThat(one.has(VIP)).isTrue();
      }
      TestNet.ip("-n", one.namespace, "address", "delete", "fd77::100/128", "dev", "eth0");
      TestNet.await("IPv6 too", () -> one.counter(VrrpCounter.RESTORED) == 4, () -> one.events);
      assertThat(one.instance().excluded().getFirst().present()).isTrue();
      assertThat(one.events).noneMatch(KeeperNetnsTest::stateChanged);
      assertThat(one.counter(VrrpCounter.ARP_SENT)).isGreaterThanOrEqualTo(8);
    }
  }

  @Test
  void aRefusedAddressIsReportedWhileItIsMissing() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      ipv6(one.namespace, false);
      one.apply(Conf.of(150).excluded("fd77::100"));
      one.await(VrrpState.MASTER);
      TestNet.await("a reason", () -> !refusal(one).isEmpty(), () -> one.events);
      assertThat(one.instance().addresses().getFirst().failure()).isEmpty();
      ipv6(one.namespace, true);
      TestNet.await("no reason", () -> refusal(one).isEmpty(), () -> one.events);
      assertThat(one.has("fd77::100")).isTrue();
    }
  }

  private static String refusal(TestRouter router) {
    return router.instance().excluded().getFirst().failure();
  }

  private static void ipv6(String namespace, boolean on) {
    String setting = "net.ipv6.conf.eth0.disable_ipv6=" + (on ? 0 : 1);
    String _ = TestNet.run(List.of("ip", "netns", "exec", namespace, "sysctl", "-qw", setting));
  }

  /** It would take the address from a router that serves it, and serve nobody. */
  @Test
  void aRouterThatMayNotAddAddressesIsNeverMaster() {
    try (TestNet net = new TestNet();
        DriverProcess one =
            new DriverProcess(
                net.host(1),
                """
                vrrp_instance ONE {
                  interface eth0
                  virtual_router_id 7
                  advert_int 1
                  virtual_ipaddress { 10.77.0.100 }
                }
                """,
                "setpriv",
                "--bounding-set=-net_admin",
                "--inh-caps=-net_admin")) {
      TestNet.await("a state", () -> one.log().contains("StateChanged"), one::log);
      assertThat(one.log()).contains("to=FAULT", "CAP_NET_ADMIN");
    }
  }

  @Test
  void repeatedRemovalsAreRepairedAtALimitedRate() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      one.apply(Conf.of(150));
      one.await(VrrpState.MASTER);
      one.events.clear();
      // More often than the bucket lets through: 11 times at once, more where the machine is slow.
      for (int i = 1; i <= 100 && one.events.stream().noneMatch(KeeperNetnsTest::limited); i++) {
        int times = i;
        TestNet.ip("-n", one.namespace, "address", "delete", VIP + "/32", "dev", "eth0");
        TestNet.await(
            "put back " + i,
            () -> one.events.stream().filter(VrrpEvent.Restored.class::isInstance).count() >= times,
            () -> one.events);
      }
      assertThat(one.events)
          .anyMatch(KeeperNetnsTest::limited)
          .noneMatch(KeeperNetnsTest::stateChanged);
    }
  }

  private static boolean limited(VrrpEvent event) {
    return event instanceof VrrpEvent.Warning warning && warning.text().contains("repeatedly");
  }

  @Test
  void addressesOfAKilledPredecessorAreRemovedWhenAnotherRouterAdvertises() {
    try (TestNet net = new TestNet();
        TestRouter two = new TestRouter(net.host(2))) {
      two.apply(Conf.of(200));
      two.await(VrrpState.MASTER);
      String host = net.host(1);
      TestNet.ip("-n", host, "address", "add", VIP + "/32", "dev", "eth0");
      try (TestRouter one = new TestRouter(host)) {
        one.apply(Conf.of(100));
        one.awaitEvent(
            "what was left behind goes",
            e ->
                e instanceof VrrpEvent.AddressRemoved removed
                    && removed.cause().contains("another router"));
        assertThat(one.has(VIP)).isFalse();
        assertThat(one.state()).isEqualTo(VrrpState.BACKUP);
      }
    }
  }

  @Test
  void aDirectorThatIsAloneServesThroughItsRestart() {
    try (TestNet net = new TestNet()) {
      String host = net.host(1);
      TestNet.ip("-n", host, "address", "add", VIP + "/32", "dev", "eth0");
      try (TestRouter one = new TestRouter(host)) {
        one.apply(Conf.of(100));
        assertThat(one.has(VIP)).isTrue();
        one.await(VrrpState.MASTER);
        assertThat(one.has(VIP)).isTrue();
        assertThat(one.events).noneMatch(e -> e instanceof VrrpEvent.AddressRemoved);
        assertThat(TestNet.ip("-n", host, "-4", "address", "show", "dev", "eth0"))
            .doesNotContain("dynamic");
      }
      assertThat(TestNet.has(host, VIP)).isFalse();
    }
  }

  /** The source address is the virtual one: no predecessor can have left it. */
  @Test
  void theHostsOwnAddressIsNeverRemoved() {
    try (TestNet net = new TestNet();
        TestRouter two = new TestRouter(net.host(2))) {
      String host = net.host(1);
      String own = "10.77.0.1/24";
      String before = TestNet.ip("-n", host, "-4", "address", "show", "dev", "eth0");
      for (int restart = 0; restart < 2; restart++) {
        try (TestRouter one = new TestRouter(host)) {
          one.apply(instance(150, own + "\n10.77.0.100/24"));
          one.await(VrrpState.MASTER);
          one.awaitEvent(
              "a warning",
              e -> e instanceof VrrpEvent.Warning warning && warning.text().contains(own));
          // The other one is heard: leases begin.
          two.apply(instance(100, "10.77.0.100/24"));
          two.await(VrrpState.BACKUP);
          two.apply(instance(200, "10.77.0.100/24"));
          one.await(VrrpState.BACKUP);
          assertThat(TestNet.ip("-n", host, "-4", "address", "show", "dev", "eth0"))
              .isEqualTo(before);
          two.apply(instance(100, "10.77.0.100/24"));
          one.await(VrrpState.MASTER);
        }
        assertThat(TestNet.ip("-n", host, "-4", "address", "show", "dev", "eth0"))
            .isEqualTo(before);
      }
    }
  }

  private static String instance(int priority, String address) {
    return """
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 51
      version 3
      advert_int 0.2
      priority %d
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(priority, address);
  }

  @Test
  void aThousandAddressesOfAnInstance() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1))) {
      List<String> excluded = new ArrayList<>();
      for (int i = 0; i < 1000; i++) {
        excluded.add("10.80." + i / 250 + "." + (i % 250 + 1));
      }
      // No second burst: it would raise the counter past the awaited value.
      var once =
          new GarpSettings(Duration.ZERO, 5, Duration.ZERO, 1, Duration.ZERO, 1, Duration.ZERO);
      one.apply(Conf.of(150).garp(once).excluded(excluded.toArray(String[]::new)));
      one.await(VrrpState.MASTER);
      TestNet.await(
          "all there and announced five times",
          () -> one.counter(VrrpCounter.ARP_SENT) == 5 * 1001,
          () -> one.counter(VrrpCounter.ARP_SENT));
      assertThat(one.instance().excluded()).allMatch(address -> address.present());
      one.driver.stop().join();
      assertThat(TestNet.ip("-n", one.namespace, "-4", "address", "show", "dev", "eth0"))
          .doesNotContain("10.80.");
    }
  }
}
