package dev.sluice.discovery.kubernetes;

import static dev.sluice.discovery.kubernetes.TestCluster.ip;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What the director's own networks mean for the addresses of Services. */
class HostNetworkTest {
  private static final Set<InetAddress> GATEWAYS = Set.of(ip("192.0.2.3"));
  private static final HostNetwork HOST =
      HostNetworkPoller.of(
          List.of(Link.of(2).name("eth0").build(), Link.of(3).name("eth1").build()),
          List.of(
              address(2, "192.0.2.1", 24),
              address(3, "198.51.100.1", 24),
              address(2, "198.51.0.1", 16),
              address(3, "2001:db8:2::1", 64),
              address(2, "198.51.100.100", 32)),
          GATEWAYS);

  private final TestCluster cluster = new TestCluster();

  private static InterfaceAddress address(int link, String address, int bits) {
    return new InterfaceAddress(link, ip(address), bits, null, null, 0, 0, 0);
  }

  private static KubernetesAddressPolicy scope(String... pools) {
    KubernetesAddressPolicy written = TestCluster.scope(pools);
    return written.withHostNetwork(HOST.restrictedToPools(written.settings()));
  }

  @Test
  void directorsPeersAndGatewaysKeepTheirAddresses() {
    KubernetesAddressPolicy scope = scope("pool all 192.0.2.0/24");
    cluster.service("any");
    for (int n = 1; n <= 3; n++) {
      cluster.service("asks" + n).loadBalancerIp("192.0.2." + n);
      cluster.service("has" + n).has("192.0.2." + n);
    }
    cluster.record(scope);
    assertThat(cluster.plan(scope).services())
        .map(VirtualServer::address)
        .containsExactly(ip("192.0.2.4"));
  }

  @Test
  void anAddressGoesOnTheInterfaceOfItsSubnetOrPool() {
    cluster.service("first").has("192.0.2.100");
    cluster.service("second").dualStack().has("2001:db8:2::100", "198.51.100.100");
    cluster.service("routed").has("203.0.113.1");
    cluster.service("named").has("203.0.113.2");

    KubernetesPlan plan =
        cluster.plan(
            scope(
                "pool a 192.0.2.100 198.51.100.100 2001:db8:2::100 203.0.113.1",
                "pool b 203.0.113.2 interface eth1"));
    assertThat(plan.devices())
        .isEqualTo(
            Map.of(
                ip("2001:db8:2::100"),
                "eth1",
                ip("198.51.100.100"),
                "eth1",
                ip("203.0.113.2"),
                "eth1"));
    assertThat(plan.lossesUnder(scope("pool b 203.0.113.2 interface eht1"), Set.of("eth1")))
        .anyMatch(line -> line.contains("eht1 is down or missing: Service ns/named"));
  }

  @Test
  void proxyArpOfAGatewayTakesNoAddress() {
    List<Neighbour> table =
        List.of(
            neighbour(3, 3, Neighbour.STALE),
            neighbour(4, 3, Neighbour.REACHABLE),
            neighbour(5, 5, Neighbour.REACHABLE),
            neighbour(6, 6, Neighbour.FAILED));
    assertThat(
            AddressConflictProbe.responders(
                table.stream().skip(1).map(Neighbour::address).toList(), table, GATEWAYS))
        .containsExactly(ip("192.0.2.5"));
  }

  private static Neighbour neighbour(int host, int mac, int state) {
    return new Neighbour(
        2, ip("192.0.2." + host), MacAddress.parse("02:00:00:00:00:0" + mac), state);
  }
}
