package dev.sluice.director.site;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A site keeps its clients if they could only go to a drained site. */
class LastSiteTest extends SiteRig {
  private static final RealKey THREE = new RealKey(Blocks.ip("192.0.2.23"), 80);
  private static final RealKey FOUR = new RealKey(Blocks.ip("192.0.2.24"), 80);

  private void fail(RealKey... servers) {
    all.forEach(director -> director.check(false, servers));
    settle();
  }

  private static @Nullable RouteClass route(TestDirector director) {
    return director.last(DirectorEffect.AnnounceRoutes.class).classes().get(Blocks.VIP);
  }

  private static boolean isHealthy(TestDirector director) {
    return Objects.requireNonNull(director.view().site()).addresses().getFirst().healthy();
  }

  @Test
  void aShortSiteIsBackupOnlyWhileTheOtherIsDrained() {
    TestDirector north = north();
    TestDirector south = south();
    settle();
    drain("south", false);
    fail(ONE);
    assertThat(route(north)).isEqualTo(RouteClass.BACKUP);
    assertThat(route(south)).isEqualTo(RouteClass.DRAIN);
    assertThat(north.warnings(ProblemCode.ANNOUNCEMENT_DEGRADED))
        .singleElement()
        .asString()
        .contains("1 of 2 own servers", "would otherwise go to a drained site");
    assertThat(all)
        .flatMap(one -> one.view().problems())
        .noneMatch(problem -> problem.severity() == Severity.CRITICAL);

    drain("south", true);
    assertThat(route(north)).isEqualTo(RouteClass.DRAIN);
    assertThat(route(south)).isEqualTo(RouteClass.UP);
  }

  @Test
  void nameServersKeepAShortSiteUntilItHasNoServer() {
    announce = "";
    TestDirector north = north();
    TestDirector south = south();
    fail(ONE);
    assertThat(isHealthy(north)).isFalse();
    drain("south", false);
    assertThat(isHealthy(north)).isTrue();
    assertThat(isHealthy(south)).isFalse();
    assertThat(south.warnings(ProblemCode.ALL_SITES_DRAINED)).isEmpty();

    fail(SERVERS);
    assertThat(isHealthy(north)).isFalse();
    assertThat(south.warnings(ProblemCode.ALL_SITES_DRAINED)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "backup"})
  void aThirdSiteGetsTheClientsUntilItIsShortToo(String option) {
    TestDirector north = north();
    TestDirector _ = south();
    TestDirector east = east(option);
    settle();
    drain("south", false);
    fail(ONE);
    assertThat(route(north)).isEqualTo(RouteClass.DRAIN);

    fail(EAST_ONE);
    assertThat(List.of(north, east)).map(LastSiteTest::route).containsOnly(RouteClass.BACKUP);
    all.forEach(TestDirector::forget);
    settle();
    assertThat(all).as("steady").flatMap(d -> d.all(DirectorEffect.AnnounceRoutes.class)).isEmpty();
  }

  @Test
  void nameServersKeepAShortSiteIfAVipOfTheThirdSiteIsDown() {
    announce = "";
    TestDirector north = north();
    TestDirector _ = south();
    services =
        Blocks.service("192.0.2.11", "", EAST_ONE) + Blocks.service("192.0.2.12", "", EAST_TWO);
    TestDirector _ = east("");
    drain("south", false);
    fail(ONE);
    assertThat(isHealthy(north)).isFalse();

    fail(EAST_ONE);
    assertThat(isHealthy(north)).isTrue();
  }

  private void drainDirector(TestDirector director) {
    var _ =
        director.order(
            new HandoverCommand.DrainDirector(new DirectorOrder(false, true, false, false)));
    settle();
  }

  @Test
  void aDrainedDirectorThatFallsSilentGetsNoClients() {
    TestDirector north = north();
    TestDirector south = south();
    settle();
    drainDirector(south);
    fail(ONE);
    assertThat(route(north)).isEqualTo(RouteClass.BACKUP);

    silent.add(south);
    settle();
    assertThat(route(north)).isEqualTo(RouteClass.BACKUP);
  }

  @Test
  void twoShortSitesShareTheClientsBesideADrainedDirector() {
    TestDirector drained = north();
    List<TestDirector> others = List.of(north(), east(""));
    settle();
    drainDirector(drained);
    fail(ONE, EAST_ONE);

    assertThat(route(drained)).isEqualTo(RouteClass.DRAIN);
    assertThat(others).map(LastSiteTest::route).containsOnly(RouteClass.BACKUP);
  }

  @Test
  void nameServersIgnoreADrainedDirector() {
    announce = "";
    TestDirector north = north();
    drainDirector(east(""));
    fail(ONE, EAST_ONE);
    assertThat(isHealthy(north)).isFalse();
  }

  @Test
  void aSiteWithADeadServiceIsNotMerelyShortIfAllServicesCount() {
    announce = announce.replace("hold_up 0", "hold_up 0\n quorum_of all");
    services += Blocks.service("192.0.2.10", "", ONE, TWO).replace(" 80 ", " 443 ");
    var secureOne = new RealKey(ONE.address(), 443);
    var secureTwo = new RealKey(TWO.address(), 443);
    TestDirector north = north();
    TestDirector _ = south();
    all.forEach(director -> director.check(true, secureOne, secureTwo));
    settle();
    drain("south", false);
    fail(secureOne);
    assertThat(isHealthy(north)).isTrue();
    assertThat(route(north)).isEqualTo(RouteClass.BACKUP);

    fail(secureTwo);
    assertThat(isHealthy(north)).isFalse();
    assertThat(route(north)).isEqualTo(RouteClass.DRAIN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "backup"})
  void aFlappingServerMovesNoClientsBetweenTwoShortSites(String option) {
    announce = announce.replace("hold_up 0", "hold_up 3");
    TestDirector north = north();
    TestDirector _ = south();
    TestDirector east = east(option);
    settle();
    drain("south", false);
    fail(ONE, EAST_ONE);
    for (int second = 0; second < 10; second++) {
      east.check(second % 2 == 0, EAST_ONE);
      pass(1);
      assertThat(List.of(north, east)).map(LastSiteTest::route).containsOnly(RouteClass.BACKUP);
    }

    east.check(true, EAST_ONE);
    pass(5);
    assertThat(route(east)).isEqualTo(option.isEmpty() ? RouteClass.UP : RouteClass.BACKUP);
    assertThat(route(north)).isEqualTo(RouteClass.DRAIN);
  }

  @Test
  void aDrainOfServersNamesTheSiteThatLosesItsQuorum() {
    TestDirector north = north();
    TestDirector _ = east("");
    settle();

    assertThat(drainServer(north, ONE)).contains("site north below its quorum", "1 of 2", "move");
    assertThat(drainServer(north, TWO)).as("they have moved").isNull();
    assertThat(drainServer(north, EAST_ONE)).contains("site east below its quorum", "1 of 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theClientsOfAVipWithTwoServicesMoveAsQuorumOfSays(boolean needsAll) {
    announce =
        announce.replace("hold_up", needsAll ? "quorum_of all\nhold_up" : "hold_up")
            + Blocks.service("192.0.2.10", "", SERVERS)
                .replace(".10 80", ".10 443")
                .replace("DR", "NAT");
    TestDirector north = north();
    TestDirector _ = south();
    settle();

    for (String service : List.of("192.0.2.10:80/tcp", "192.0.2.10:443/tcp")) {
      RouteClass before = route(north);
      var drain = ServiceChange.of(ServiceChange.Operation.DRAIN, service, ONE.toString());
      String note = Objects.requireNonNull(north.change(drain)).note();
      settle();
      assertThat(note != null).as("%s: %s", service, note).isEqualTo(route(north) != before);
    }
    assertThat(route(north)).isEqualTo(RouteClass.DRAIN);
  }

  @Test
  void aRemovedServerDoesNotCountTowardAPercentage() {
    TestDirector _ = north();
    TestDirector east = east("");
    settle();
    var remove = ServiceChange.of(ServiceChange.Operation.REMOVE, null, EAST_ONE.toString());
    assertThat(Objects.requireNonNull(east.change(remove)).note()).isNull();
    settle();
    assertThat(route(east)).isEqualTo(RouteClass.UP);
  }

  private static @Nullable String drainServer(TestDirector director, RealKey server) {
    var drain = ServiceChange.of(ServiceChange.Operation.DRAIN, null, server.toString());
    return Objects.requireNonNull(director.change(drain)).note();
  }

  @ParameterizedTest
  @CsvSource({
    "digest, true, UP",
    "digest, false, DRAIN",
    "port, true, UP",
    "port, false, DRAIN",
    "added server, true, UP",
    "removed server, true, UP",
    "unreachable server, true, DRAIN"
  })
  void aRebootKeepsTheClassOfADirectorThatWasSkippedWhileItRan(
      String change, boolean ran, RouteClass expected) {
    var one = new Member("n1", "10.9.0.1");
    var two = new Member("n2", "10.9.0.2");
    Revision first = Revision.after(List.of(), 100);
    services = Blocks.service("192.0.2.10", "", ONE, TWO, THREE);
    TestDirector updated = north();
    TestDirector skipped = north();
    updated.give(files(one, two, one, 1), new DirectorInput.RolledOut(first));
    skipped.give(files(one, two, two, 1), new DirectorInput.RolledOut(first));
    all.forEach(director -> director.check(true, THREE));
    settle();
    updated.configure(
        Blocks.SYNC
            + Blocks.site("north", "quorum 2")
            + announce
            + switch (change) {
              case "port" -> services + services.replace("10 80", "10 443");
              case "added server" -> Blocks.service("192.0.2.10", "", ONE, TWO, THREE, FOUR);
              case "removed server" -> Blocks.service();
              default -> services;
            });
    updated.check(true, ONE, TWO, THREE, FOUR);
    updated.give(
        files(one, two, one, 2), new DirectorInput.RolledOut(Revision.after(List.of(first), 200)));
    if (ran) {
      settle();
      assertThat(route(skipped)).isEqualTo(RouteClass.UP);
    }

    all.remove(skipped);
    TestDirector rebooted = north();
    rebooted.check(!change.equals("unreachable server"), THREE);
    rebooted.give(
        new DirectorInput.RevisionsRestored(skipped.view().revisions()), files(one, two, two, 1));
    settle();

    assertThat(route(rebooted)).isEqualTo(expected);
    assertThat(rebooted.warnings(ProblemCode.CONFIG_OUTDATED)).hasSize(1);
  }

  private static DirectorInput files(Member one, Member two, Member self, long text) {
    return new DirectorInput.FilesInstalled(
        new Revision.Text(text, text, 100 * text + 1), self, List.of(one, two));
  }
}
