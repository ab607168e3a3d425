package dev.sluice.director.drain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a drained server counts as empty, and when one that came back counts as up. */
class ServerDrainTrackerTest {
  private static final List<DrainedServerUsage.ServerId> FIRST =
      List.of(new DrainedServerUsage.ServerId(Blocks.WEB, Blocks.ONE));
  private static final String FILE = Blocks.instance(150) + Blocks.service();

  private static void change(TestDirector on, ServiceChange change) {
    on.change(new ServiceChanges(List.of(change), false, null, null, true));
  }

  private static ServiceChange of(ServiceChange.Operation operation) {
    return ServiceChange.of(operation, null, "192.0.2.21");
  }

  private static void drain(TestDirector on) {
    change(on, of(ServiceChange.Operation.DRAIN));
  }

  private static ServerWaitAnswer ask(TestDirector on, ServerWait.Until until) {
    on.give(new DirectorInput.ServersAwaited(FIRST));
    return on.view().serverWaitStatus(until, FIRST);
  }

  private static ServerWaitAnswer drained(TestDirector on) {
    return ask(on, ServerWait.Until.DRAINED);
  }

  private static ServerWaitAnswer up(TestDirector on) {
    return ask(on, ServerWait.Until.UP);
  }

  private static String state(TestDirector on) {
    return Objects.requireNonNull(on.view().serverDrain(Blocks.WEB, Blocks.ONE)).state().wireName();
  }

  private static TestDirector master(String file) {
    TestDirector director = TestDirector.of(file);
    director.become(VrrpState.MASTER);
    director.check(true, Blocks.ONE, Blocks.TWO);
    return director;
  }

  private static void use(TestDirector director) {
    director.busy = Set.of(Blocks.ONE);
    director.traffic = true;
  }

  @Test
  void drainingDrainedAndMaintenanceAreDistinguished() {
    TestDirector director = master(FILE);
    use(director);
    drain(director);
    director.check(false, Blocks.ONE);
    director.pass(120_000);
    assertThat(state(director)).isEqualTo("draining");
    assertThat(drained(director).waitingFor()).containsExactly("1 connection is left");
    director.busy = Set.of();
    director.pass(500);
    assertThat(state(director)).isEqualTo("drained");
    assertThat(drained(director).done()).isTrue();
    change(director, of(ServiceChange.Operation.MAINTENANCE));
    assertThat(state(director)).isEqualTo("maintenance");
    change(director, of(ServiceChange.Operation.UNDRAIN));
    assertThat(director.view().serverDrain(Blocks.WEB, Blocks.ONE)).isNull();
    assertThat(drained(director).futile()).isTrue();
  }

  @Test
  void anEntryWithoutPacketsCountsForDrainIdle() {
    TestDirector director =
        master(
            Blocks.instance(150)
                + Blocks.service("192.0.2.10", "drain_idle 20", Blocks.ONE, Blocks.TWO));
    director.busy = Set.of(Blocks.ONE);
    drain(director);
    director.pass(19_000);
    assertThat(drained(director).done()).isFalse();
    director.pass(2_000);
    assertThat(drained(director).done()).isTrue();
    assertThat(drained(director).notes())
        .singleElement()
        .asString()
        .containsPattern("\\b1 connection is not counted");
  }

  @Test
  void aDownloadCountsAfterItsClientHasSentItsFin() {
    TestDirector director = master(FILE);
    director.closing = 1;
    director.traffic = true;
    drain(director);
    director.pass(5_000);
    assertThat(drained(director).done()).isFalse();
    director.traffic = false;
    director.pass(2_000);
    assertThat(drained(director).done()).isTrue();
  }

  @Test
  void udpFlowsCountOnlyWithDrainUdp() {
    for (String option : List.of("", "drain_udp")) {
      TestDirector director =
          master(
              Blocks.instance(150)
                  + Blocks.service("192.0.2.10", option, Blocks.ONE, Blocks.TWO)
                      .replace("protocol TCP", "protocol UDP"));
      director.closing = 3;
      drain(director);
      director.pass(5_000);
      var service = new VirtualServer.Key(Blocks.VIP, 80, Protocol.UDP);
      assertThat(
              Objects.requireNonNull(director.view().serverDrain(service, Blocks.ONE))
                  .connections())
          .isEqualTo(option.isEmpty() ? 0 : 3);
      assertThat(director.view().activeTable().services().getFirst().reals().getFirst().exclusion())
          .isEqualTo(
              option.isEmpty()
                  ? ServiceTable.Exclusion.DRAINED
                  : ServiceTable.Exclusion.DRAINED_WITH_FLOWS);
    }
  }

  @Test
  void aSharedDrainIsNotOverWhileTheMasterStillSendsClients() {
    var pair = new TestPair(FILE, FILE);
    pair.b.configure(FILE + Blocks.SYNC.replace("key", "share_changes\nkey"));
    drain(pair.b);
    pair.pass(3_000);
    assertThat(drained(pair.b).waitingFor())
        .singleElement()
        .asString()
        .contains("is not drained on lb1");
    drain(pair.a);
    pair.pass(3_000);
    assertThat(drained(pair.b).done()).isTrue();
  }

  @Test
  void theBackupWaitsForTheConnectionsOfTheMaster() {
    var pair = new TestPair(FILE, FILE);
    use(pair.a);
    drain(pair.b);
    assertThat(drained(pair.b).done()).as("before the master has answered").isFalse();
    pair.pass(3_000);
    assertThat(drained(pair.b).connections()).isEqualTo(1);
    assertThat(drained(pair.b).notes())
        .singleElement()
        .asString()
        .contains("is not drained on lb1");
    pair.a.busy = Set.of();
    pair.a.traffic = false;
    pair.b.busy = Set.of(Blocks.ONE);
    pair.pass(2_000);
    assertThat(drained(pair.b).done()).as("a copy that is out of date does not count").isTrue();
  }

  @Test
  void anIdleBackupDoesNotProveADrainAfterAFailover() {
    var pair = new TestPair(FILE, FILE);
    use(pair.a);
    pair.b.busy = Set.of(Blocks.ONE);
    drain(pair.a);
    drain(pair.b);
    pair.pass(70_000);
    pair.a.become(VrrpState.BACKUP);
    pair.a.busy = Set.of();
    for (int second = 0; second < 55; second++) {
      pair.pass(1_000);
      assertThat(drained(pair.a).done() || drained(pair.b).done())
          .as("after %d s", second)
          .isFalse();
    }
    pair.pass(10_000);
    assertThat(drained(pair.a).done()).isTrue();
  }

  @Test
  void drainStateIsUnknownWithoutTheAddressAndPeers() {
    for (String sync : List.of(Blocks.SYNC, "")) {
      TestDirector director = master(sync + FILE);
      director.hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
      use(director);
      drain(director);
      director.become(VrrpState.FAULT);
      director.busy = Set.of();
      director.pass(120_000);
      assertThat(drained(director).waitingFor())
          .singleElement()
          .asString()
          .contains(sync.isEmpty() ? "without connection_sync" : "192.0.2.2 cannot be asked");
    }
  }

  @Test
  void connectionsThatTheDeadlineEndedAreNoSuccess() {
    TestDirector director = master(FILE);
    use(director);
    change(
        director,
        new ServiceChange(
            ServiceChange.Operation.DRAIN,
            null,
            "192.0.2.21",
            null,
            5L,
            ServiceChange.Then.RESET,
            null));
    for (int i = 0; i < 70; i++) {
      director.pass(100);
      assertThat(drained(director).connections()).as("it is counted once").isLessThan(2);
    }
    assertThat(drained(director).futile()).isTrue();
    assertThat(drained(director).waitingFor())
        .containsExactly("1 connection is left at the deadline");
    assertThat(state(director)).isEqualTo("drained");
  }

  @Test
  void aDrainedServerKeepsSessionsOnlyWhileItPassesItsCheck() {
    String service = Blocks.service("192.0.2.10", "persistence_timeout 60", Blocks.ONE, Blocks.TWO);
    TestDirector director = master(Blocks.instance(150) + service);
    drain(director);
    for (boolean up : List.of(true, false, true)) {
      director.check(up, Blocks.ONE);
      assertThat(director.view().activeTable().services().getFirst().reals().getFirst().exclusion())
          .isEqualTo(
              up
                  ? ServiceTable.Exclusion.DRAINED
                  : ServiceTable.Exclusion.DRAINED_WITHOUT_SESSIONS);
    }
  }

  @Test
  void upMeansThatACheckHasPassedSinceTheDrain() {
    TestDirector director = master(FILE);
    drain(director);
    assertThat(up(director).waitingFor()).singleElement().asString().endsWith("is drained");
    change(director, of(ServiceChange.Operation.UNDRAIN));
    director.pass(1_000);
    assertThat(up(director).waitingFor())
        .singleElement()
        .asString()
        .endsWith("has not passed a check yet");
    assertThat(director.last(DirectorEffect.Recheck.class).resumed()).hasSize(1);
    director.check(false, Blocks.ONE);
    director.pass(500);
    assertThat(up(director).waitingFor()).singleElement().asString().endsWith("is down: refused");
    director.check(true, Blocks.ONE);
    director.pass(500);
    assertThat(up(director).done()).isTrue();
  }

  @Test
  void aServerIsNotUpWhileTheMasterDrainsIt() {
    var pair = new TestPair(FILE, FILE);
    drain(pair.a);
    up(pair.b);
    pair.pass(1_000);
    assertThat(up(pair.b).waitingFor()).singleElement().asString().contains("still drained on lb1");
  }

  @Test
  void nothingIsCountedWithoutADrainOrAWait() {
    TestDirector director = master(FILE);
    up(director);
    director.pass(12_000);
    director.forget();
    director.pass(5_000);
    assertThat(director.all(DirectorEffect.ReadServerCounters.class)).isEmpty();
  }

  private static RemainingServersCheck left(TestDirector director, ServiceChange... changes) {
    return RemainingServersCheck.of(
        List.of(changes),
        director.view().plan(),
        director.view()::pool,
        _ -> Set.of(),
        new SiteQuorums(Map.of(), false));
  }

  @Test
  void theLastLivingServerIsNamedOrKept() {
    TestDirector director = master(FILE);
    ServiceChange first = of(ServiceChange.Operation.DRAIN);
    assertThat(left(director, first.keeping(1))).isEqualTo(new RemainingServersCheck(null, null));
    assertThat(left(director, first.keeping(2)).refusal())
        .contains("have 1 healthy server left, and 2 must stay");
    assertThat(
            left(
                    director,
                    first.keeping(1),
                    ServiceChange.of(ServiceChange.Operation.MAINTENANCE, null, "192.0.2.22"))
                .refusal())
        .contains("have 0 healthy servers");
    director.check(false, Blocks.TWO);
    assertThat(left(director, first).warning())
        .contains("the last healthy server of 192.0.2.10:80/tcp");
    assertThat(left(director, first.keeping(1)).refusal()).isNotNull();
    TestDirector strict = master(Blocks.service("192.0.2.10", "quorum 2", Blocks.ONE, Blocks.TWO));
    assertThat(left(strict, first).warning()).contains("below its quorum of 2");
  }

  @Test
  void undrainSaysThatAWeightOfZeroNeedsAReset() {
    TestDirector director = master(FILE);
    ServiceChange undrain = of(ServiceChange.Operation.UNDRAIN);
    change(
        director,
        ApiJson.from(
            ServiceChange.class, "{\"operation\":\"set\",\"real\":\"192.0.2.21\",\"weight\":0}"));
    assertThat(left(director, undrain).warning())
        .contains("was set to weight 0", "'sluice reset server 192.0.2.21:80'");
    ServiceChange other = ServiceChange.of(ServiceChange.Operation.UNDRAIN, null, "192.0.2.22");
    assertThat(left(director, other).warning()).isNull();

    change(director, ServiceChange.of(ServiceChange.Operation.RESET, null, "192.0.2.21:80"));
    assertThat(left(director, undrain).warning()).isNull();
  }
}
