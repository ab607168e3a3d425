package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.WEB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Servers that have not been checked since an operator brought them in, or since a return. */
class UnverifiedServersTest {
  private static final String FILE = Blocks.instance(100) + Blocks.service();

  private static TestDirector master() {
    TestDirector director = TestDirector.of(FILE);
    director.become(VrrpState.MASTER);
    director.check(true, ONE, TWO);
    director.pass(1_000);
    return director;
  }

  private static List<RealKey> serving(TestDirector on) {
    return on.view().activeTable().services().getFirst().reals().stream()
        .filter(real -> real.weight() > 0)
        .map(ServiceTable.Real::key)
        .toList();
  }

  private static void change(TestDirector on, Operation operation, RealKey server) {
    on.change(ServiceChange.of(operation, WEB.toString(), server.toString()));
  }

  /** The result of a check of the first server that began at the director's start. */
  private static void lateResult(TestDirector on, boolean up) {
    on.give(
        TestDirector.result(
            on.last(DirectorEffect.RunChecks.class).targets().getFirst(), up, ClockReading.SECOND));
  }

  private static List<String> waitingFor(TestDirector on) {
    var first = List.of(new DrainedServerUsage.ServerId(WEB, ONE));
    on.give(new DirectorInput.ServersAwaited(first));
    on.pass(500);
    return on.view().serverWaitStatus(ServerWait.Until.UP, first).waitingFor();
  }

  private static DirectorInput session(String state) {
    var session =
        new RoutingDaemonSnapshot.Session(
            RoutingDaemonSnapshot.Protocol.BGP, "tor", state, Set.of());
    return new DirectorInput.RoutingDaemon(
        new RoutingDaemonSnapshot(true, List.of(session), List.of()));
  }

  @Test
  void anIsolatedDirectorAttractsNoClientsUntilItHasRechecked() {
    String file = Blocks.ANNOUNCE_BLOCK + Blocks.service("192.0.2.10", "", ONE, TWO);
    var pair = new TestPair(file, file);
    Supplier<RouteClass> route =
        () -> pair.a.last(DirectorEffect.AnnounceRoutes.class).classes().get(WEB.address());
    pair.pass(15_000);
    pair.a.give(session("Idle"));
    assertThat(route.get()).isEqualTo(RouteClass.UP);

    pair.a.hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
    assertThat(route.get()).isEqualTo(RouteClass.DRAIN);
    pair.a.give(session("Established"));
    pair.pass(5_000);
    assertThat(route.get()).isEqualTo(RouteClass.DRAIN);

    pair.a.check(true, ONE, TWO);
    pair.a.rechecked();
    pair.pass(4_000);
    assertThat(route.get()).isEqualTo(RouteClass.UP);
  }

  @Test
  void onlyACheckThatBeganAfterTheUndrainCounts() {
    TestDirector director = master();
    change(director, Operation.DRAIN, ONE);
    change(director, Operation.UNDRAIN, ONE);
    lateResult(director, true);
    assertThat(serving(director)).containsExactly(TWO);
    director.check(true, ONE);
    assertThat(serving(director)).containsExactly(ONE, TWO);
  }

  @Test
  void anAddedServerWaitsUnlessTheFileBringsIt() {
    TestDirector director = master();
    var written = new RealKey(Blocks.ip("192.0.2.23"), 80);
    var added = new RealKey(Blocks.ip("192.0.2.24"), 80);
    change(director, Operation.ADD, added);
    director.configure(Blocks.instance(100) + Blocks.service("192.0.2.10", "", ONE, TWO, written));
    assertThat(serving(director)).containsExactly(ONE, TWO, written);
    director.check(true, added);
    assertThat(serving(director)).contains(added);
  }

  @Test
  void peerRequestsStartAFirstCheckOnlyOnce() {
    TestDirector director = TestDirector.of(Blocks.SYNC + FILE);
    for (long question = 1; question < 4; question++) {
      var asks = new DirectorHealthReport(Set.of(), question, Set.of(), List.of());
      director.hear(
          TestDirector.peer(SyncSnapshot.Stage.IN_STEP, TestPair.with(director.told(), asks)));
    }
    assertThat(director.all(DirectorEffect.Recheck.class))
        .filteredOn(recheck -> !recheck.resumed().isEmpty())
        .hasSize(1);
  }

  @Test
  void suspendedChecksAreNotWaitedFor() {
    TestDirector backup =
        TestDirector.of(Blocks.instance(100) + Blocks.service("192.0.2.10", "ha_suspend", ONE));
    change(backup, Operation.DRAIN, ONE);
    change(backup, Operation.UNDRAIN, ONE);
    assertThat(serving(backup)).containsExactly(ONE);
  }

  @Test
  void aFailureFromBeforeTheRoutingSessionCameUpTakesNoServerOut() {
    TestDirector director = master();
    director.give(session("Active"));
    director.give(session("Established"));
    lateResult(director, false);
    assertThat(serving(director)).containsExactly(ONE, TWO);
    director.check(false, ONE);
    assertThat(serving(director)).containsExactly(TWO);
  }

  @Test
  void aReturningBackupFollowsTheMasterUntilItHasChecked() {
    var pair = new TestPair(Blocks.instance(150) + Blocks.service(), FILE);
    pair.a.check(false, TWO);
    pair.b.check(false, ONE);
    pair.b.become(VrrpState.FAULT);
    pair.b.pass(100);
    pair.b.become(VrrpState.BACKUP);
    pair.pass(1_500);
    assertThat(serving(pair.b)).containsExactly(ONE);
    assertThat(pair.b.view().pool(WEB).presumedServers()).containsExactly(ONE);

    pair.b.check(false, ONE);
    pair.b.check(true, TWO);
    pair.pass(1_500);
    assertThat(serving(pair.b)).containsExactly(TWO);
  }

  @Test
  void aDeadServerThatTheMasterDrainsStaysDown() {
    var pair = new TestPair(Blocks.instance(150) + Blocks.service(), FILE);
    change(pair.a, Operation.DRAIN, ONE);
    assertStaysDownAfterAReturn(pair);
  }

  @Test
  void aDeadServerThatTheMasterFailsOpenToStaysDown() {
    String service = Blocks.service("192.0.2.10", "fail_open 2", ONE, TWO);
    var pair = new TestPair(Blocks.instance(150) + service, FILE);
    assertStaysDownAfterAReturn(pair);
    assertThat(serving(pair.a)).contains(ONE);
  }

  private static void assertStaysDownAfterAReturn(TestPair pair) {
    pair.a.check(false, ONE);
    pair.b.check(false, ONE);
    pair.b.become(VrrpState.FAULT);
    pair.b.pass(100);
    pair.b.become(VrrpState.BACKUP);
    pair.pass(1_500);
    assertThat(serving(pair.b)).containsExactly(TWO);
  }

  @Test
  void aWaitNeedsADirectorThatCanForward() {
    var director = new TestDirector();
    director.opensPlane = false;
    director.configure(FILE).check(true, ONE);
    for (VrrpState state : List.of(VrrpState.FAULT, VrrpState.MASTER)) {
      director.become(state);
      assertThat(waitingFor(director)).singleElement().asString().contains("gets no clients");
    }
    director.give(new DirectorInput.PlaneOpened(false));
    assertThat(waitingFor(director)).isEmpty();
  }
}
