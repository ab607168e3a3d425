package dev.sluice.vrrp.driver;

import dev.sluice.linux.testing.KernelState;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A reload from any of these configurations to any other leaves the kernel as a start would. */
@Tag("netns")
@Tag("rest")
@Timeout(300)
class ReloadEqualsStartNetnsTest {
  private static final String VIP = "10.77.0.100";
  private static final String SECOND = instance(52, "eth1", "10.78.0.100", "use_vmac");

  private static final List<String> CONFIGURATIONS =
      List.of(
          "",
          instance(""),
          instance(
              51, "eth0", VIP + "/24 label eth0:1 scope link", "promote_secondaries\nvip_lease 0"),
          instance(51, "eth0", VIP + " dev eth1 no_track", "no_accept"),
          instance(51, "eth0", "fe80::100/64\nfd77::100", "use_vmac"),
          instance("unicast_peer {\n10.77.0.2\n}"),
          instance("use_vmac"),
          instance("use_vmac") + SECOND,
          SECOND,
          instance("use_vmac\nvmac_xmit_base"),
          instance("use_vmac other\nno_accept")
              + "global_defs {\nnftables named\ndisable_local_igmp\n}\n",
          instance("use_vmac") + "global_defs {\nvrrp_mcast_group4 224.0.0.81\nvmac_prefix v\n}\n",
          instance(
              "virtual_routes {\n10.88.0.0/24 via 10.77.0.2\n}\nvirtual_rules {\nfrom 10.88.0.0/24 table 7 priority 9\n}"),
          instance("virtual_routes {\n10.88.0.0/24 via 10.77.0.3 mtu 1400\n}")
              + "static_ipaddress {\n10.66.0.1/24 dev eth1\n}\n");

  private static final Map<Integer, String> STARTED = new HashMap<>();

  private static String instance(String more) {
    return instance(51, "eth0", VIP, more);
  }

  private static String instance(int vrid, String device, String vip, String more) {
    return """
    vrrp_instance VI_%d {
      interface %s
      virtual_router_id %d
      version 3
      advert_int 0.02
      %s
      virtual_ipaddress {
        %s
      }
    }
    """
        .formatted(vrid, device, vrid, more, vip);
  }

  static IntStream configurations() {
    return IntStream.range(0, CONFIGURATIONS.size() - 1);
  }

  @BeforeAll
  static void startEach() {
    for (int i = 0; i < CONFIGURATIONS.size(); i++) {
      try (TestNet net = new TestNet();
          TestRouter router = router(net)) {
        apply(router, i);
        STARTED.put(i, state(router));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("configurations")
  void reloadsToEachLaterConfigurationAndBack(int first) {
    try (TestNet net = new TestNet();
        TestRouter router = router(net)) {
      apply(router, first);
      for (int other = first + 1; other < CONFIGURATIONS.size(); other++) {
        reload(router, first, other);
        reload(router, other, first);
      }
    }
  }

  private static void reload(TestRouter router, int from, int to) {
    apply(router, to);
    Supplier<String> difference = () -> KernelState.difference(STARTED.get(to), state(router));
    TestNet.await(
        "the reload from " + from + " to " + to, () -> difference.get().isEmpty(), difference);
  }

  private static TestRouter router(TestNet net) {
    String host = net.namespace("a");
    String peer = net.namespace("b");
    KernelState.connect(host, peer);
    TestNet.all(
        host,
        "link add eth1 index 60 address 02:00:00:00:01:01 type veth peer name eth1 index 61 netns "
            + peer,
        "address add 10.78.0.1/24 dev eth1",
        "link set eth1 up");
    TestNet.all(peer, "link set eth1 up");
    return new TestRouter(host);
  }

  private static void apply(TestRouter router, int configuration) {
    router.apply(CONFIGURATIONS.get(configuration));
    TestNet.await(
        "all instances as MASTER in configuration " + configuration,
        () ->
            router.driver.snapshot().instances().stream()
                .allMatch(i -> i.state() == VrrpState.MASTER),
        () -> router.events);
  }

  /** The local route of a new IPv6 address appears a moment after the address. */
  private static String state(TestRouter router) {
    return TestNet.in(router.namespace, KernelState::networkAndFirewall)
        .replaceAll("(?m)^local \\S*:.*\\n", "");
  }
}
