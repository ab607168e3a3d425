package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What operators and other programs do to the machine of a running router. */
@Tag("netns")
@Timeout(180)
class HostChangesNetnsTest {
  private static String instance(String more) {
    return """
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 51
      version 3
      advert_int 0.2
      garp_master_delay 0
      virtual_ipaddress {
        10.77.0.100/24
      }
      %s
    }
    """
        .formatted(more);
  }

  private static String ip(String namespace, String words) {
    return TestNet.ip(("-n " + namespace + " " + words).split(" ", -1));
  }

  private static void await(String namespace, String words, String expected) {
    TestNet.await(
        expected, () -> ip(namespace, words).contains(expected), () -> ip(namespace, words));
  }

  private static List<String> missing(TestRouter router) {
    return router.driver.snapshot().missing().stream()
        .map(VrrpSnapshot.MissingObject::object)
        .toList();
  }

  private static void awaitMissing(TestRouter router, String... objects) {
    TestNet.await(
        "missing: " + List.of(objects),
        () -> missing(router).stream().sorted().toList().equals(List.of(objects)),
        () -> missing(router));
  }

  @Test
  void noTrackObjectsAreShownWhenMissingAndComeBackWithAReload() {
    String conf =
        instance(
                """
                virtual_ipaddress_excluded {
                  10.88.0.5/24 dev gw0 no_track
                  10.88.0.7/24 dev gw0 no_track
                }
                virtual_routes {
                  0.0.0.0/0 via 10.88.0.254 dev gw0 no_track
                  blackhole fd91::/64 no_track
                  fd92::/64 dev eth0 table 300 no_track
                }
                virtual_rules {
                  from 10.90.0.0/16 fwmark 7 table 99 preference 900 no_track
                }
                """)
            + "static_routes {\n blackhole 10.93.0.0/16 no_track\n}\n";
    try (TestNet net = new TestNet();
        TestRouter router = new TestRouter(net.host(1))) {
      String host = router.namespace;
      ip(host, "link add gw0 up type veth peer name gw1");
      ip(host, "link set gw1 up");
      router.apply(conf).await(VrrpState.MASTER);
      await(host, "route", "default via 10.88.0.254");

      // The kernel removes the secondary address and the route together with the primary address.
      conf = conf.replace("10.88.0.5", "10.88.0.6");
      router.apply(conf);
      await(host, "route", "default via 10.88.0.254");
      await(host, "address", "10.88.0.7/24");

      ip(host, "link set gw0 down"); // removes the IPv4 route without a notification
      ip(host, "link set gw0 up");
      awaitMissing(router, "route default via 10.88.0.254 dev gw0");
      ip(host, "route add default via 10.88.0.254");
      ip(host, "rule delete preference 900");
      ip(host, "route delete 10.93.0.0/16");
      ip(host, "address delete 10.88.0.7/24 dev gw0");
      awaitMissing(
          router, "route blackhole 10.93.0.0/16", "rule 900: from 10.90.0.0/16 fwmark 7 lookup 99");
      TestNet.await(
          "the address to be missing",
          () ->
              String.valueOf(router.instance().excluded().getLast().failure()).contains("no_track"),
          router::instance);
      ip(host, "route delete default");
      assertThat(ip(host, "route") + ip(host, "rule") + ip(host, "address"))
          .doesNotContain("default via", "10.93.", "900:", "10.88.0.7");

      router.apply(conf);
      await(host, "route", "default via 10.88.0.254");
      await(host, "route", "blackhole 10.93.0.0/16");
      await(host, "rule", "900:");
      await(host, "address", "10.88.0.7/24");
      awaitMissing(router);
      assertThat(router.events)
          .noneMatch(e -> e instanceof VrrpEvent.StateChanged s && s.from() == VrrpState.MASTER);
    }
  }

  /** The neighbour's entries are stale and unused, so only an announcement corrects them. */
  @Test
  void neighboursLearnANewMacALinkThatCameUpAndOneCreatedAgain() {
    try (TestNet net = new TestNet();
        TestRouter router = new TestRouter(net.host(1))) {
      String host = router.namespace;
      String client = net.host(2);
      String create = "link add lan address %s type veth peer name lan netns " + client;
      ip(host, create.formatted("02:00:00:00:01:01"));
      ip(host, "link set lan up");
      router
          .apply(instance("virtual_ipaddress_excluded {\n10.88.0.5/24 dev lan no_track\n}"))
          .await(VrrpState.MASTER);
      TestNet.await(
          "the announcements of the takeover",
          () -> router.counter(VrrpCounter.ARP_SENT) >= 5,
          () -> router.events);

      String wrong = " lladdr 02:00:00:00:09:09 nud stale";
      // Until its peer is up, the link has no carrier.
      ip(client, "neigh replace 10.88.0.5 dev lan" + wrong);
      ip(client, "address add 10.88.0.2/24 dev lan");
      ip(client, "link set lan up");
      await(client, "neigh", "10.88.0.5 dev lan lladdr 02:00:00:00:01:01");

      ip(client, "neigh replace 10.77.0.100 dev eth0" + wrong);
      ip(client, "neigh replace 10.77.0.1 dev eth0" + wrong);
      ip(host, "link set eth0 address 02:00:00:00:02:02");
      await(client, "neigh", "10.77.0.100 dev eth0 lladdr 02:00:00:00:02:02");
      await(client, "neigh", "10.77.0.1 dev eth0 lladdr 02:00:00:00:02:02");

      ip(host, "link delete lan");
      ip(host, create.formatted("02:00:00:00:03:03"));
      ip(client, "link set lan up");
      ip(host, "link set lan up");
      await(client, "link show lan", "state UP");
      ip(client, "neigh replace fd88::1 dev lan" + wrong);
      ip(host, "address add fd88::1/64 dev lan");
      await(client, "neigh", "fd88::1 dev lan lladdr 02:00:00:00:03:03");
    }
  }

  @Test
  void aStatefulFirewallIsReportedWhenAMastersAdvertsArriveTooLate() {
    try (TestNet net = new TestNet();
        TestRouter one = new TestRouter(net.host(1));
        TestRouter two = new TestRouter(net.host(2))) {
      String rules =
          "add table inet f; add chain inet f in { type filter hook input priority 0; policy drop;"
              + " }; add rule inet f in ct state established accept";
      TestNet.run(List.of("ip", "netns", "exec", two.namespace, "nft", rules));
      one.apply(instance("priority 150\nunicast_peer {\n10.77.0.2\n}")).await(VrrpState.MASTER);
      two.apply(instance("advert_int 1\nunicast_peer {\n10.77.0.1\n}"));
      two.awaitEvent(
          "the hint", e -> e instanceof VrrpEvent.Warning w && w.text().contains("firewall"));
    }
  }

  private static final String PATHS =
      """
      virtual_routes {
        10.90.0.0/16 via 10.77.0.254
        blackhole 10.91.0.0/16
        fd92::/64 dev eth0 table 300
      }
      virtual_rules {
        from 10.90.0.0/16 table 99 preference 900
      }
      """;

  private static long pathCount(String host) {
    return (ip(host, "route show table all") + ip(host, "rule"))
        .lines()
        .filter(line -> line.contains("proto keepalived"))
        .count();
  }

  private static void awaitPaths(String host, int count) {
    TestNet.await(
        count + " routes and rules",
        () -> pathCount(host) == count,
        () -> ip(host, "route show table all") + ip(host, "rule"));
  }

  /** Without a record, as after an older version, they are found when the good file is back. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aKilledMastersRoutesGoThoughItsSuccessorsFileLacksThem(boolean recorded, @TempDir Path dir)
      throws IOException {
    Path adverts = dir.resolve("adverts");
    Path record = dir.resolve("virtual-routes");
    try (TestNet net = new TestNet();
        TestRouter other = new TestRouter(net.host(2))) {
      String host = net.host(1);
      ip(host, "route add blackhole 10.99.0.0/16 proto keepalived"); // another daemon's
      try (DriverProcess killed = new DriverProcess(host, instance(PATHS), adverts)) {
        awaitPaths(host, 5);
        TestNet.await("the record", () -> Files.exists(record), killed::log);
        killed.signal("KILL");
      }
      if (!recorded) {
        Files.delete(record);
      }
      try (TestRouter next = new TestRouter(host, adverts)) {
        next.apply(instance("")).await(VrrpState.MASTER);
        assertThat(pathCount(host)).as("a master keeps them").isEqualTo(5);
        other.apply(instance("priority 200")).await(VrrpState.MASTER);
        next.await(VrrpState.BACKUP);
        if (!recorded) {
          next.apply(instance(PATHS));
        }
        awaitPaths(host, 1);
      }
      assertThat(ip(host, "route")).contains("10.99.0.0/16");
      TestNet.await("the record to go", () -> !Files.exists(record), () -> record);
    }
  }
}
