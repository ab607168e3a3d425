package dev.sluice.director.drift;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.DriftState;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.ClientBlocks;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.SyncEvent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Two directors compare their services. */
class DriftDetectorTest {
  private static final String NAME = "192.0.2.10:80/tcp";
  private static final InetAddress PEER = Blocks.ip("192.0.2.2");
  private static final String SERVICE = Blocks.service();

  private static TestPair pair(String ofA, String ofB) {
    return new TestPair(Blocks.instance(150) + ofA, Blocks.instance(100) + ofB);
  }

  private static String with(String line) {
    return Blocks.service("192.0.2.10", line, Blocks.ONE, Blocks.TWO);
  }

  private static String weighted(int weight) {
    return SERVICE.replaceFirst("TCP_CHECK", "weight " + weight + "\nTCP_CHECK");
  }

  private static void reload(TestDirector director, String services) {
    director.configure(Blocks.SYNC + Blocks.instance(100) + services);
  }

  private static void drain(TestDirector director, @Nullable String real) {
    String since = TestDirector.START.toString();
    var drain =
        new ServiceOverride(NAME, real, null, "drain", since, null, null, false, false, null);
    director.give(
        new DirectorInput.ChangesRestored(
            new DirectorEffect.StoreOverrides(
                new RuntimeOverrides(
                    List.of(drain), Map.of(), ClientBlocks.NONE, CompactDrains.NONE),
                List.of(),
                List.of())));
  }

  private static DriftAnswer.Peer diff(TestPair pair) {
    pair.a.give(new DirectorInput.CompareServices(7));
    pair.pass(300);
    assertThat(pair.a.view().havePeersResponded(7)).isTrue();
    DriftAnswer.Peer answer = pair.a.view().differences(7).peers().getFirst();
    pair.a.give(new DirectorInput.CompareServices(0));
    pair.pass(300);
    return answer;
  }

  private static List<String> lines(TestPair pair) {
    return diff(pair).differences().stream()
        .map(d -> (d.real() == null ? d.setting() : d.real()) + ": " + d.here() + " | " + d.there())
        .toList();
  }

  private static void assertDrifted(TestPair pair, String... services) {
    for (TestDirector one : List.of(pair.a, pair.b)) {
      assertThat(one.view().driftedServices(PEER)).containsExactly(services);
      assertThat(one.warnings(ProblemCode.PEER_SERVICES_DIFFER))
          .hasSize(services.length == 0 ? 0 : 1);
    }
  }

  @Test
  void aDifferenceIsTroubleOnBothOnceItLastsAndEndsWithIt() {
    TestPair pair = pair(SERVICE, weighted(5));
    pair.pass(9_000);
    assertDrifted(pair);

    pair.pass(7_000);
    assertDrifted(pair, NAME);
    assertThat(pair.a.warnings(ProblemCode.PEER_SERVICES_DIFFER).getFirst())
        .contains(NAME, "lb2", "sluice diff --peer");
    var life = ProblemLifecycle.raised(ProblemCode.PEER_SERVICES_DIFFER, pair.a.view()::problems);

    reload(pair.b, SERVICE);
    pair.pass(2_500);
    life.assertEnded();
    assertDrifted(pair);
    assertThat(pair.a.all(DirectorEffect.Event.class).stream().map(DirectorEffect.Event::event))
        .filteredOn(JournalEvent.Sync.class::isInstance)
        .hasSize(2)
        .endsWith(new JournalEvent.Sync(new SyncEvent.ServicesAgree(PEER)));
  }

  @Test
  void eachKindOfSettingIsFoundAndNamed() {
    Map.of(
            weighted(5),
            "192.0.2.21:80: weight 1 | weight 5",
            Blocks.service("192.0.2.10", "", Blocks.ONE),
            "192.0.2.22:80: weight 1 | null",
            with("lb_algo wlc"),
            "lb_algo: rr | wlc",
            with("lb_kind NAT"),
            "lb_kind: DR | NAT",
            SERVICE.replaceFirst("TCP_CHECK", "lvs_method NAT\nTCP_CHECK"),
            "192.0.2.21:80: weight 1 | weight 1, NAT",
            with("deny 203.0.113.0/24"),
            "deny 203.0.113.0/24: null | yes",
            with("allow 203.0.113.0/24"),
            "allow 203.0.113.0/24: null | yes",
            with("persistence_timeout 60"),
            "persistence_timeout: null | 60 by /32",
            SERVICE + Blocks.service("192.0.2.11", "", Blocks.ONE),
            "virtual_server: null | present")
        .forEach((other, line) -> {
          TestPair pair = pair(SERVICE, other);
          assertThat(lines(pair)).containsExactly(line);
          pair.pass(16_000);
          assertThat(pair.a.view().driftedServices(PEER))
              .as(line)
              .hasSize(1)
              .isEqualTo(pair.b.view().driftedServices(PEER));
        });
  }

  @Test
  void anOverrideShowsInTheDiffAtOnce() {
    TestPair pair = pair(SERVICE, SERVICE);
    assertThat(diff(pair).result()).isEqualTo(DriftState.SAME);

    drain(pair.b, "192.0.2.21:80");
    assertThat(lines(pair)).containsExactly("192.0.2.21:80: weight 1 | weight 1, drained");
  }

  @Test
  void checksOrderAndLocalAddressesMayDiffer() {
    String fullNat = "lb_kind FNAT\nlocal_address 192.0.2.";
    TestPair pair =
        pair(
            with(fullNat + 101),
            Blocks.service("192.0.2.10", "delay_loop 3\n" + fullNat + 102, Blocks.TWO, Blocks.ONE));
    pair.b.check(false, Blocks.ONE);
    pair.pass(30_000);

    assertDrifted(pair);
    assertThat(diff(pair).result()).isEqualTo(DriftState.SAME);
  }

  @Test
  void aServiceThatBothKeepChangingIsNoDrift() {
    TestPair pair = pair(SERVICE, SERVICE);
    for (int weight = 2; weight < 40; weight++) {
      reload(pair.a, weighted(weight));
      reload(pair.b, weighted(weight - 1));
      pair.pass(1_000);
    }
    assertDrifted(pair);
  }

  private static TestPair discovering(String source) {
    String file = with("real_server " + source + " {\n}");
    TestPair pair = pair(file, file);
    VirtualServer written = Objects.requireNonNull(pair.b.view().plan().pools().get(Blocks.WEB));
    List<RealServer> servers = new ArrayList<>(written.realServers());
    servers.add(servers.getFirst().copyForAddress(Blocks.ip("192.0.2.23"), 80));
    pair.b.give(new DirectorInput.Discovered(Map.of(Blocks.WEB, written.with(servers))));
    return pair;
  }

  @Test
  void discoveredServersMayDifferForLongerAndThoseOfSrvFollowTheChecks() {
    TestPair dns = discovering("dns web.example.com 80");
    TestPair srv = discovering("srv _http._tcp.example.com");
    dns.pass(60_000);
    assertDrifted(dns);

    dns.pass(90_000);
    srv.pass(150_000);
    assertDrifted(dns, NAME);
    assertDrifted(srv);
  }

  @Test
  void aReleasedPeerCannotBeCompared() {
    TestPair pair = pair(SERVICE, weighted(5));
    pair.fromB = summary -> TestPair.with(summary, null);
    pair.pass(30_000);

    assertThat(pair.a.view().driftedServices(PEER)).isNull();
    assertThat(pair.a.warnings(ProblemCode.PEER_SERVICES_DIFFER)).isEmpty();
    assertThat(diff(pair).result()).isEqualTo(DriftState.UNKNOWN);
  }

  @Test
  void sitesCompareOnlyTheDrainsOfServersThatBothHave() {
    TestPair pair =
        pair(
            Blocks.site("north", "") + SERVICE,
            Blocks.site("south", "") + Blocks.service("192.0.2.10", "lb_algo wlc", Blocks.ONE));
    drain(pair.a, "192.0.2.22:80");
    drain(pair.b, null);
    pair.pass(20_000);
    assertDrifted(pair);

    drain(pair.a, "192.0.2.21:80");
    assertThat(lines(pair)).containsExactly("192.0.2.21:80: drained | in service");
    pair.pass(15_000);
    assertDrifted(pair, NAME);

    drain(pair.b, "192.0.2.21:80");
    pair.pass(3_000);
    assertDrifted(pair);
  }

  @Test
  void onlyTheBucketOfADifferenceTravelsAndItsSettingsOnlyOnRequest() {
    String many =
        IntStream.range(0, 640)
            .mapToObj(i -> Blocks.service("198.18." + i / 250 + "." + i % 250, "", Blocks.ONE))
            .collect(Collectors.joining());
    TestPair pair = pair(many + SERVICE, many + SERVICE);
    pair.pass(4_000);
    assertThat(told(pair.b).services()).isEmpty();

    reload(pair.b, many + weighted(5));
    pair.pass(16_000);
    assertDrifted(pair, NAME);
    assertThat(told(pair.b).services()).hasSizeBetween(1, 30);
    assertThat(lines(pair)).hasSize(1);
    assertThat(told(pair.b).response().settings()).isEmpty();
  }

  /** Directors of different versions compare these numbers. */
  @Test
  void digestsChangeOnlyWithTheirFormat() {
    long sum = told(pair(SERVICE, SERVICE).a).buckets().stream().mapToLong(Long::longValue).sum();
    assertThat(ServiceDigests.FORMAT + ": " + Long.toHexString(sum))
        .isEqualTo("1: b2aba8e6d131b420");
  }

  private static ServiceDigests told(TestDirector director) {
    return Objects.requireNonNull(Objects.requireNonNull(director.told().report()).services());
  }
}
