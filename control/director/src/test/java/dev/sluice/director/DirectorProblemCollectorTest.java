package dev.sluice.director;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.ANNOUNCE_BLOCK;
import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.announce.router.RoutingDaemonSnapshot.Trouble.Kind;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Problems begin and end with their causes, and are critical only if clients fail. */
class DirectorProblemCollectorTest {
  private static final String SHOP = Blocks.named(service());

  private static void assertAll(TestDirector director, Severity severity) {
    assertThat(director.view().problems()).map(Problem::severity).containsOnly(severity);
  }

  @Test
  void aPlaneThatLacksAServiceIsCriticalAtTheMaster() {
    var director = new TestDirector();
    director.unsupported = List.of(new DataPlane.Unsupported(WEB, "no SCTP", "use IPVS"));
    director.configure(instance(100) + SHOP);
    var plane = raised(ProblemCode.PLANE_FAILED, director.view()::problems);
    var address = raised(ProblemCode.CANNOT_FORWARD, director.view()::problems);
    assertThat(plane.problem().sentence())
        .isEqualTo("plane: shop (192.0.2.10:80/tcp): no SCTP; remedy: use IPVS");
    assertAll(director, Severity.WARNING);
    assertThat(director.view().hasClients()).isFalse();

    director.become(VrrpState.MASTER);
    assertAll(director, Severity.CRITICAL);
    assertThat(director.view().hasClients()).isTrue();

    director.unsupported = List.of();
    director.configure(instance(100) + SHOP);
    plane.assertEnded();
    address.assertEnded();
  }

  @Test
  void theRemedyOfAPlaneThatCannotBeLoadedStaysApart() {
    var director = new TestDirector();
    director.opensPlane = false;
    director
        .configure(ANNOUNCE_BLOCK + SHOP)
        .give(new DirectorInput.PlaneFailed(new Diagnosis("no BPF", "run as root"), false));
    assertThat(director.view().problems())
        .hasSize(2)
        .allMatch(p -> p.summary().endsWith("no BPF") && p.remedy().equals("run as root"));
  }

  @Test
  void aServiceAtAnUnownedAddressIsReported() {
    var director = TestDirector.of(instance(100) + service("192.0.2.99", "", ONE));
    director.become(VrrpState.MASTER);
    var life = raised(ProblemCode.SERVICE_UNREACHABLE, director.view()::problems);
    director.configure(instance(100) + SHOP);
    life.assertEnded();
  }

  @Test
  void aWithdrawnAddressIsCriticalOnceNoPeerAnnouncesIt() {
    var pair = new TestPair(ANNOUNCE_BLOCK + SHOP, ANNOUNCE_BLOCK + SHOP);
    pair.pass(30_000);
    pair.a.check(false, ONE, TWO);
    pair.pass(1_000);
    var life = raised(ProblemCode.ANNOUNCEMENT_DEGRADED, pair.a.view()::problems);
    assertThat(life.problem().summary()).contains("no quorum in shop (192.0.2.10:80/tcp)");
    assertThat(life.problem().remedy()).isEqualTo("see 'sluice why service 192.0.2.10:80/tcp'");
    assertAll(pair.a, Severity.WARNING);

    pair.b.check(false, ONE, TWO);
    pair.pass(1_000);
    assertAll(pair.a, Severity.CRITICAL);

    pair.a.configure(SYNC + ANNOUNCE_BLOCK + SHOP.replace("shop", "store"));
    assertThat(pair.a.warnings()).singleElement().asString().contains("no quorum in store (");

    pair.a.check(true, ONE);
    pair.pass(1_000);
    life.assertEnded();
  }

  private static DirectorInput router(Kind... kinds) {
    return new DirectorInput.RoutingDaemon(
        new RoutingDaemonSnapshot(
            true,
            List.of(),
            Stream.of(kinds)
                .map(kind -> new RoutingDaemonSnapshot.Trouble(kind, "", Diagnosis.of("it fails")))
                .toList()));
  }

  @Test
  void aRoutingDaemonThatExportsNothing() {
    var director = TestDirector.of(ANNOUNCE_BLOCK + SHOP);
    director.check(true, ONE);
    director.pass(1_000);
    director.give(router(Kind.UNREACHABLE));
    var daemon = raised(ProblemCode.ROUTER_UNREACHABLE, director.view()::problems);
    assertAll(director, Severity.CRITICAL);
    director.give(router(Kind.SESSION_DOWN));
    daemon.assertEnded();
    var session = raised(ProblemCode.ROUTER_SESSION_DOWN, director.view()::problems);
    director.give(router(Kind.NOT_EXPORTED));
    session.assertEnded();
    var export = raised(ProblemCode.ROUTE_NOT_EXPORTED, director.view()::problems);
    director.give(router());
    export.assertEnded();
  }

  @Test
  void everyDirectorIsDrained() {
    var pair = new TestPair(ANNOUNCE_BLOCK + SHOP, ANNOUNCE_BLOCK + SHOP);
    var drain = new HandoverCommand.DrainDirector(new DirectorOrder(false, true, false, false));
    var _ = pair.b.order(drain);
    pair.order(drain);
    var life = raised(ProblemCode.ALL_DIRECTORS_DRAINED, pair.a.view()::problems);
    pair.order(new HandoverCommand.DrainDirector(new DirectorOrder(true, true, false, false)));
    life.assertEnded();
  }

  @Test
  void aSiteThatBorrowsServers() {
    var foreign = new RealKey(Blocks.ip("10.2.0.21"), 80);
    var director =
        TestDirector.of(
            Blocks.site("north", "borrow_below 100%")
                + Blocks.named(service("192.0.2.10", "", ONE, TWO, foreign)));
    director.check(false, ONE);
    var life = raised(ProblemCode.SITE_BORROWS_SERVERS, director.view()::problems);
    assertThat(life.problem().summary()).contains("in shop (192.0.2.10:80/tcp)");
    director.check(true, ONE);
    director.pass(60_000);
    life.assertEnded();
  }

  @Test
  void aDirectorWithoutAPeerLine() {
    var director = TestDirector.of(SYNC + SHOP);
    director.give(new DirectorInput.Peers(List.of(), List.of(Blocks.ip("192.0.2.3"))));
    var life = raised(ProblemCode.SYNC_PEER_MISSING, director.view()::problems);
    director.hear();
    life.assertEnded();
  }

  @Test
  void aRefusedSwitchoverAndDriftHaveNames() {
    var pair = new TestPair(instance(150) + SHOP, instance(100) + service("192.0.2.10", "", TWO));
    pair.a.busy = Set.of(ONE);
    pair.pass(20_000);
    assertThat(pair.a.warnings())
        .singleElement()
        .asString()
        .contains("shop (192.0.2.10:80/tcp) differs");
    var outcome =
        (HandoverCommand.Switched)
            pair.order(
                new HandoverCommand.Switchover(
                    new SwitchoverOrder("web", null, false, false), true));
    assertThat(outcome.response().reason())
        .contains("shop (192.0.2.10:80/tcp): web1 (192.0.2.21:80) is missing there");
  }
}
