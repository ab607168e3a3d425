package dev.sluice.director.site;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RoutePrefix;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What status and a drain say about clients that do not, or would not, get to a site. */
class SiteClientsTest extends SiteRig {
  private static final VirtualServer.Key WEB = new VirtualServer.Key(Blocks.VIP, 80, Protocol.TCP);

  private void clients(int seconds, TestDirector... reached) {
    for (int second = 0; second < seconds; second++) {
      for (TestDirector director : all) {
        boolean has = List.of(reached).contains(director);
        director.give(new DirectorInput.Clients(has ? Set.of(WEB) : Set.of(), Set.of()));
      }
      pass(1);
    }
  }

  private static List<String> warnings(TestDirector director) {
    return director.warnings(ProblemCode.CLIENTS_MISDIRECTED);
  }

  private DirectorAnswer dryRun(TestDirector at, String site, boolean force) {
    return run(
        at, new HandoverCommand.DrainSite(site, new DirectorOrder(false, force, false, true)));
  }

  private DirectorAnswer drainDirector(TestDirector at, boolean back, boolean force) {
    return run(at, new HandoverCommand.DrainDirector(new DirectorOrder(back, force, false, false)));
  }

  private DirectorAnswer run(TestDirector at, HandoverCommand command) {
    var outcome = at.order(command);
    pass(5);
    return ((HandoverCommand.Drained) Objects.requireNonNull(outcome.get())).response();
  }

  private static void kill(TestDirector at, RealKey server, boolean hasAnswered) {
    var target = new ServerWithoutVip(WEB, server.address());
    at.give(new DirectorInput.TunnelsProbed(List.of(new DeadTunnel(target, hasAnswered, false))));
  }

  @Test
  void aDirectorThatLosesItsClientsIsNamedAndADrainTowardItWarns() {
    TestDirector north = north();
    TestDirector south = south();
    settle();
    clients(40, north, south);
    clients(20, north);
    assertThat(warnings(north)).isEmpty();
    assertThat(warnings(south)).singleElement().asString().contains("has lost its clients");
    for (TestDirector at : all) {
      assertThat(dryRun(at, "north", false).connections()).contains("may send no clients");
      assertThat(dryRun(at, "south", false).connections()).isNull();
    }

    clients(2, north, south);
    assertThat(warnings(south)).isEmpty();
  }

  @Test
  void nobodyIsNamedIfClientsNeverCameOrEndEverywhereOrFadeAway() {
    TestDirector north = north();
    TestDirector south = south();
    settle();
    clients(60, north);
    assertThat(warnings(south)).as("never came").isEmpty();

    clients(40, north, south);
    for (int second = 0; second < 40; second++) {
      clients(1, second < 2 ? new TestDirector[] {north} : new TestDirector[0]);
      assertThat(all).as("ended everywhere").flatMap(SiteClientsTest::warnings).isEmpty();
    }

    for (int round = 0; round < 20; round++) {
      clients(1, north, south);
      clients(4, north);
    }
    clients(60, north);
    assertThat(warnings(south)).as("faded").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStandbyOrDrainedSiteThatKeepsGettingClientsIsNamedWhileAnotherServes(boolean standby) {
    TestDirector north = north();
    TestDirector east = east(standby ? "backup" : "");
    settle();
    if (!standby) {
      drain("east", false);
    }
    clients(10, north, east);
    assertThat(warnings(east)).as("routers need time").isEmpty();
    clients(20, north, east);
    assertThat(warnings(east))
        .singleElement()
        .asString()
        .contains(standby ? "class backup" : "class drain", "keeps getting new clients");

    all.remove(north);
    clients(5, east);
    assertThat(warnings(east)).isEmpty();
  }

  @Test
  void aStandbyVipIsNamedIfEachSiteIsTheStandbyOfAnotherVip() {
    services += Blocks.service("192.0.2.11", "", SERVERS);
    announce = Blocks.ANNOUNCE_BLOCK.replace("192.0.2.10", "192.0.2.10\n 192.0.2.11 backup");
    TestDirector north = north();
    announce = Blocks.ANNOUNCE_BLOCK.replace("192.0.2.10", "192.0.2.10 backup\n 192.0.2.11");
    TestDirector south = south();
    settle();
    clients(30, north, south);
    assertThat(warnings(north)).isEmpty();
    assertThat(warnings(south)).singleElement().asString().contains("192.0.2.10", "class backup");
  }

  @Test
  void aStandbySiteIsNamedBesideAnOlderPeerButNotBesideAnotherStandby() {
    TestDirector north = north();
    old.add(north);
    List<TestDirector> standbys = List.of(east("backup"), east("backup"));
    settle();
    clients(30, north, standbys.getFirst());
    assertThat(warnings(standbys.getFirst())).hasSize(1);

    all.remove(north);
    clients(30, standbys.getFirst());
    assertThat(warnings(standbys.getFirst())).isEmpty();
  }

  @Test
  void aSiteThatNameServersStillUseLongAfterItsDrainIsNamedWhileAnotherServes() {
    announce = "";
    TestDirector north = north();
    TestDirector south = south();
    drain("south", false);
    clients(300, north, south);
    assertThat(warnings(south)).as("caches need time").isEmpty();
    clients(30, north, south);
    assertThat(warnings(south)).singleElement().asString().contains("site south", "new clients");

    north.check(false, SERVERS);
    clients(10, south);
    assertThat(warnings(south)).isEmpty();
  }

  @Test
  void aRouteThatNoSessionExportsIsNotReportedAsUp() {
    TestDirector north = north();
    settle();
    var down =
        new RoutingDaemonSnapshot.Trouble(
            RoutingDaemonSnapshot.Trouble.Kind.SESSION_DOWN, "r1", Diagnosis.of("r1 is down"));
    assertThat(routesWith(north, "Active", Set.of(), List.of(down)))
        .isEqualTo("withdrawn: r1 is down");
    assertThat(routesWith(north, "Established", Set.of(), List.of())).startsWith("withdrawn: ");
    assertThat(routesWith(north, "Established", Set.of(RoutePrefix.of(Blocks.VIP)), List.of()))
        .isEqualTo("up: ");
  }

  private String routesWith(
      TestDirector director,
      String state,
      Set<RoutePrefix> exported,
      List<RoutingDaemonSnapshot.Trouble> troubles) {
    var session =
        new RoutingDaemonSnapshot.Session(
            RoutingDaemonSnapshot.Protocol.BGP, "r1", state, exported);
    director.give(
        new DirectorInput.RoutingDaemon(
            new RoutingDaemonSnapshot(true, List.of(session), troubles)));
    pass(1);
    var routes =
        Objects.requireNonNull(Objects.requireNonNull(director.told().drainStatus()).routes());
    return routes.worstClass() + ": " + routes.reason();
  }

  @Test
  void aTunnelThatHasStoppedRefusesTheDrainOfItsServersSiteOnAnyDirector() {
    TestDirector _ = north();
    TestDirector south = south();
    all.forEach(director -> director.busy = Set.of(ONE));
    kill(south, ONE, true);
    settle();
    for (TestDirector at : all) {
      DirectorAnswer refused = dryRun(at, "north", false);
      assertThat(refused.result()).isEqualTo(MoveResult.REFUSED);
      assertThat(refused.reason())
          .contains("1 connection at risk", ONE.address().getHostAddress(), "--tunnel", "--force");
      DirectorAnswer forced = dryRun(at, "north", true);
      assertThat(forced.result()).isEqualTo(MoveResult.POSSIBLE);
      assertThat(forced.connections()).contains("1 connection at risk");
      assertThat(dryRun(at, "south", false).result()).isEqualTo(MoveResult.POSSIBLE);
    }
  }

  @Test
  void aTunnelThatHasStoppedRefusesTheDrainOfASitesLastDirector() {
    TestDirector first = north();
    TestDirector last = north();
    TestDirector south = south();
    all.forEach(director -> director.busy = Set.of(ONE));
    kill(south, ONE, true);
    settle();
    DirectorAnswer accepted = drainDirector(first, false, false);
    assertThat(accepted.result()).isNotEqualTo(MoveResult.REFUSED);
    assertThat(accepted.connections()).contains("1 connection at risk");

    DirectorAnswer refused = drainDirector(last, false, false);
    assertThat(refused.result()).isEqualTo(MoveResult.REFUSED);
    assertThat(refused.reason()).contains("1 connection at risk", "192.0.2.21", "--force");
    assertThat(drainDirector(last, false, true).connections()).contains("1 connection at risk");
  }

  @Test
  void aReturnWarnsAboutTheTunnelsOfTheReturningSite() {
    TestDirector north = north();
    TestDirector _ = south();
    all.forEach(director -> director.busy = Set.of(SOUTHERN));
    settle();
    drain("north", false);
    kill(north, SOUTHERN, true);
    settle();
    var undrain =
        new HandoverCommand.DrainSite("north", new DirectorOrder(true, false, false, true));
    for (TestDirector at : all) {
      DirectorAnswer answer = run(at, undrain);
      assertThat(answer.result()).isEqualTo(MoveResult.POSSIBLE);
      assertThat(answer.connections()).contains("site south", "1 connection at risk", "10.2.0.21");
    }

    drain("north", true);
    drainDirector(north, false, false);
    assertThat(drainDirector(north, true, false).connections()).contains("1 connection at risk");
  }

  @Test
  void aServerThatRefusesTheProbeHasItsTunnelAlready() {
    TestDirector north = north();
    var refusing = new DeadTunnel(new ServerWithoutVip(WEB, ONE.address()), false, true);
    south().give(new DirectorInput.TunnelsProbed(List.of(refusing)));
    settle();
    assertThat(dryRun(north, "north", false).connections())
        .contains("listen on all addresses")
        .doesNotContain("realserver add", "firewall");
  }

  @Test
  void aTunnelThatNeverAnsweredOrHasNoConnectionOnlyWarns() {
    TestDirector north = north();
    TestDirector south = south();
    north.busy = Set.of(ONE);
    for (boolean hasAnswered : List.of(false, true)) {
      kill(south, hasAnswered ? TWO : ONE, hasAnswered);
      settle();
      DirectorAnswer answer = dryRun(north, "north", false);
      assertThat(answer.result()).isEqualTo(MoveResult.POSSIBLE);
      assertThat(answer.connections())
          .contains(hasAnswered ? "(0) has stopped answering" : "(1) has never answered");
    }
  }
}
