package dev.sluice.director.site;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.SiteCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The line of each site, and which of another site's servers are missed. */
class SiteOverviewBuilderTest {
  private static final InetAddress PEER = Blocks.ip("192.0.2.2");
  private static final RealKey SOUTHERN = new RealKey(Blocks.ip("10.2.0.21"), 80);
  private static final RealKey UNLISTED = new RealKey(Blocks.ip("10.2.0.22"), 80);
  private static final String SOUTH = "site south {\n network 10.2.0.0/16\n}\n";
  private static final String SERVICE = Blocks.service("192.0.2.10", "", ONE, TWO, SOUTHERN);
  private static final String CLUSTER =
      """
      cluster {
        director n1 192.0.2.11 site north
        director s1 10.2.0.11 site south
        director s2 10.2.0.12 site south
      }
      """;

  private static TestPair pair(String option) {
    var pair = new TestPair(Blocks.site("north", option) + SERVICE, SOUTH + SERVICE);
    List.of(pair.a, pair.b).forEach(director -> director.check(true, SOUTHERN));
    pair.pass(1_000);
    return pair;
  }

  private static SiteReport report(TestDirector of) {
    return Objects.requireNonNull(of.view().site());
  }

  private static List<String> lines(TestDirector of) {
    return report(of).sites().stream()
        .map(s -> s.name() + " " + s.state().wireName() + " " + s.serversUp() + "/" + s.servers())
        .toList();
  }

  private static void assertNorth(TestPair pair, String line) {
    pair.pass(500);
    assertThat(lines(pair.a).getFirst()).isEqualTo("north " + line);
    assertThat(lines(pair.b).getLast()).isEqualTo("north " + line);
  }

  private static TestDirector ofOneFile() {
    Configuration file =
        ConfigLoader.parse("test.conf", CLUSTER + SERVICE, ConfigEnvironment.ofDirector("n1"))
            .configuration();
    var director = new TestDirector();
    director.give(
        new DirectorInput.Configured(
            file, ServicePlan.of(file, true, true), Map.of(), director.environment));
    return director;
  }

  private static Peer at(String address, Peer like) {
    return SamplePeers.peer(
        Blocks.ip(address), true, like.inbound(), like.outbound(), 0, 0, like.summary());
  }

  @Test
  void theOtherDirectorsHaveTheirNamesInTheClusterBlockAndNeedNotBePeers() {
    TestDirector director = ofOneFile();
    Peer other = TestDirector.peer(SyncSnapshot.Stage.IN_STEP, pair("").b.told());
    director.hear(at("10.2.0.11", other));

    assertThat(director.view().otherDirectors())
        .map(it -> it.name() + " " + it.site() + " " + (it.summary() != null))
        .containsExactly("s1 south true", "s2 south false");
  }

  @Test
  void bothSitesSeeTheSameOfOne() {
    TestPair pair = pair("borrow_below 100%");
    assertThat(lines(pair.a)).containsExactly("north serving 2/2", "south serving 1/1");
    pair.a.check(false, ONE);
    assertNorth(pair, "borrowing 1/2");
    assertThat(report(pair.b).sites().getLast().healthy()).isTrue();
    pair.a.check(false, TWO);
    assertNorth(pair, "borrowing 0/2");
    assertThat(report(pair.b).sites().getLast().healthy()).isFalse();
    pair.a.check(false, SOUTHERN);
    assertNorth(pair, "down 0/2");
    pair.a.check(true, ONE, TWO);
    pair.order(
        new HandoverCommand.DrainSite("north", new DirectorOrder(false, true, false, false)));
    assertNorth(pair, "drained 2/2");
  }

  @Test
  void aBackupSiteIsOnStandby() {
    assertNorth(pair("backup"), "standby 2/2");
  }

  @Test
  void anOlderPeerNamesOnlyItsSite() {
    TestPair pair = pair("");
    pair.fromB = summary -> TestPair.with(summary, null);
    pair.pass(200);
    assertThat(lines(pair.a)).containsExactly("north serving 2/2", "south unknown null/null");
    assertThat(report(pair.a).others())
        .containsExactly(new SiteReport.Other("south", false, List.of("192.0.2.2")));
  }

  @Test
  void aSiteThatNeverConnectedIsShownAsConfigured() {
    TestDirector north = ofOneFile();
    Peer dark = TestDirector.peer(Stage.APART, null);
    north.hear(at("10.2.0.11", dark), at("10.2.0.12", dark));

    assertThat(report(north).sites().getLast())
        .isEqualTo(
            new SiteReport.Line(
                "south",
                SiteCondition.UNREACHABLE,
                null,
                null,
                null,
                List.of(
                    new SiteReport.Director("s1", "10.2.0.11", false, false),
                    new SiteReport.Director("s2", "10.2.0.12", false, false))));
    assertThat(report(north).others()).as("as released").isEmpty();
  }

  @Test
  void theDirectorWithTheClientsRepresentsItsSite() {
    String file = Blocks.SYNC + SOUTH + Blocks.instance(100) + SERVICE;
    TestDirector backup = TestDirector.of(file);
    backup.check(true, ONE, TWO, SOUTHERN);
    TestDirector master = TestDirector.of(file);
    master.win();
    master.check(true, ONE, TWO);
    master.check(false, SOUTHERN);
    TestDirector north = ofOneFile();
    north.hear(
        at("10.2.0.11", TestDirector.peer(Stage.IN_STEP, backup.told())),
        at("10.2.0.12", TestDirector.peer(Stage.IN_STEP, master.told())));

    assertThat(lines(north).getLast()).isEqualTo("south borrowing 0/1");
  }

  @Test
  void onlyAnotherSiteMayHaveAServiceOfItsOwn() {
    TestDirector north = pair("").a;
    assertThat(north.view().isOtherSiteServer(PEER, Blocks.key("10.2.0.10"), SOUTHERN)).isTrue();
    assertThat(north.view().isOtherSiteServer(PEER, WEB, SOUTHERN)).isFalse();
    assertThat(north.view().isOtherSiteServer(PEER, WEB, UNLISTED))
        .as("one of two files may have been forgotten")
        .isFalse();

    TestDirector south = new TestPair(SOUTH + SERVICE, SOUTH + SERVICE).a;
    assertThat(south.view().isOtherSiteServer(PEER, Blocks.key("10.2.0.10"), SOUTHERN)).isFalse();
  }

  @Test
  void oneFileMayGiveEachSiteItsOwnServers() {
    TestDirector north = ofOneFile();
    north.hear(at("10.2.0.11", TestDirector.peer(Stage.APART, null)));
    InetAddress peer = Blocks.ip("10.2.0.11");
    assertThat(north.view().isOtherSiteServer(peer, WEB, UNLISTED)).isTrue();
    assertThat(north.view().isOtherSiteServer(peer, WEB, SOUTHERN)).isFalse();
  }

  @Test
  void aSiteWithoutARouteIsDown() {
    String rest = Blocks.ANNOUNCE_BLOCK + SERVICE;
    var pair = new TestPair(Blocks.site("north", "") + rest, SOUTH + rest);
    List.of(pair.a, pair.b).forEach(director -> director.check(true, SOUTHERN));
    pair.pass(15_000);
    assertNorth(pair, "serving 2/2");
    var trouble =
        new RoutingDaemonSnapshot.Trouble(
            RoutingDaemonSnapshot.Trouble.Kind.SESSION_DOWN, "tor", Diagnosis.of("idle"));
    pair.a.give(
        new DirectorInput.RoutingDaemon(
            new RoutingDaemonSnapshot(true, List.of(), List.of(trouble))));
    assertNorth(pair, "down 2/2");
    pair.a.give(
        new DirectorInput.RoutingDaemon(new RoutingDaemonSnapshot(true, List.of(), List.of())));
    assertNorth(pair, "serving 2/2");
  }

  @Test
  void aDrainedSiteBesideAnUnreachableOneIsAProblem() {
    TestDirector north = ofOneFile();
    TestDirector south = TestDirector.of(Blocks.SYNC + SOUTH + SERVICE);
    south.check(true, ONE, TWO, SOUTHERN);
    Peer serving = at("10.2.0.11", TestDirector.peer(Stage.IN_STEP, south.told()));
    north.hear(serving);
    var _ =
        north.order(
            new HandoverCommand.DrainSite("north", new DirectorOrder(false, true, false, false)));
    north.pass(15_000);
    assertThat(north.warnings(ProblemCode.ALL_SITES_DRAINED)).isEmpty();
    north.hear(at("10.2.0.11", TestDirector.peer(Stage.APART, null)));
    assertThat(north.warnings(ProblemCode.ALL_SITES_DRAINED))
        .singleElement()
        .asString()
        .contains("no site is known to serve: north is drained, south is unreachable")
        .contains("'sluice undrain site north'");
    north.hear(serving);
    assertThat(north.warnings(ProblemCode.ALL_SITES_DRAINED)).isEmpty();
  }
}
