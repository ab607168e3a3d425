package dev.sluice.report.status;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.WayState;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.director.override.DrainedDirectorHosts;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncRecordState;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a director says of its peer, which is a real director unless it is away. */
class PeerReportsTest {
  private final TestPair pair =
      new TestPair(instance(150) + Blocks.named(service()), instance(100) + service());
  private @Nullable Diagnosis fault;
  private List<Server> missing = List.of();
  private Map<InetAddress, SyncRecordState> records = Map.of();

  private SyncSnapshot snapshot() {
    return new SyncSnapshot(4000, fault, pair.a.peers, records);
  }

  private List<Problem> problems() {
    return PeerReports.problems(snapshot(), missing, pair.a.view());
  }

  private PeerState state() {
    return Objects.requireNonNull(PeerReports.of(snapshot(), pair.a.view()).getFirst().state());
  }

  private void hear() {
    pair.a.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, pair.b.told()));
  }

  @Test
  void aMasterSaysOnlyThatItsBackupDoesNotAnswer() {
    pair.a.hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
    var life = raised(ProblemCode.PEER_DOWN, this::problems);
    assertThat(life.problem().summary())
        .contains("does not answer on the sync port", "backup that could take over")
        .doesNotContain("down");
    assertThat(state().sync()).isEqualTo(SyncState.DOWN);
    hear();
    life.assertEnded();
  }

  @ParameterizedTest
  @EnumSource(names = "FINE", mode = EnumSource.Mode.EXCLUDE)
  void missingRecordsAreANoticeThatNamesTheCost(SyncRecordState why) {
    hear();
    records = Map.of(pair.a.peers.getFirst().address(), why);
    var life = raised(ProblemCode.SYNC_RECORDS_MISSING, this::problems);
    assertThat(life.problem().summary()).contains("a takeover");
    records = Map.of();
    life.assertEnded();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPeerThatIsTooOldIsAWarning(boolean reports) {
    pair.b.give(new DirectorInput.LocalProblems("0.3.0", List.of(), 0));
    pair.a.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, reports ? pair.b.told() : null));
    var life = raised(ProblemCode.PEER_TOO_OLD, this::problems);
    assertThat(life.problem().summary()).contains("a version before 0.4.0");
    assertThat(state().sync()).isEqualTo(SyncState.IN_SYNC);
    pair.b.give(new DirectorInput.LocalProblems("0.4.0", List.of(), 0));
    hear();
    life.assertEnded();
  }

  @Test
  void aClockThatDiffersIsAWarning() {
    hear();
    SyncSnapshot.Peer p = pair.a.peers.getFirst();
    pair.a.hear(
        new SyncSnapshot.Peer(
            p.address(), true, p.inbound(), p.outbound(), 0, 0, 0, p.summary(), null, -3_600_000));
    var life = raised(ProblemCode.CLOCKS_DIFFER, this::problems);
    assertThat(life.problem().summary()).contains("lb2", "3600 s behind");
    hear();
    life.assertEnded();
  }

  @Test
  void aPeerWhoseAdvertsArriveIsNotDown() {
    pair.a.become(VrrpState.BACKUP);
    pair.a.hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
    var life = raised(ProblemCode.PEER_NOT_IN_SYNC, this::problems);
    assertThat(problems()).hasSize(1);
    assertThat(life.problem().sentence()).contains("adverts arrive", "TCP and UDP port 4000");
    assertThat(state().sync()).isEqualTo(SyncState.ONE_WAY);
    hear();
    life.assertEnded();
  }

  private void assertUnfit(String why, Runnable repair) {
    pair.pass(2_000);
    var life = raised(ProblemCode.BACKUP_UNFIT, this::problems);
    assertThat(life.problem().summary()).contains("lb2 (192.0.2.2) " + why);
    repair.run();
    pair.b.pass(2_000);
    hear();
    assertThat(pair.isAtA()).isTrue();
    life.assertEnded();
  }

  @Test
  void aBackupInFault() {
    pair.b.become(VrrpState.FAULT);
    assertUnfit(
        "is in FAULT for web: there is no working backup", () -> pair.b.become(VrrpState.BACKUP));
  }

  @Test
  void aBackupThatCannotForward() {
    pair.b.interfaces = List.of(TestDirector.refused("eth0"));
    assertUnfit(
        "cannot forward 192.0.2.10",
        () -> pair.b.interfaces = List.of(TestDirector.attached("eth0")));
  }

  private void drainBackup(boolean back) {
    var _ =
        pair.b.order(
            new HandoverCommand.DrainDirector(new DirectorOrder(back, true, false, false)));
    pair.pass(20_000);
  }

  @Test
  void aSilentPeerIsNotSlowAndBreaksNoConnectionsWithoutServices() {
    var floating = new TestPair(instance(150), instance(100));
    var apart = TestDirector.peer(SyncSnapshot.Stage.APART, null);
    var late =
        new SyncSnapshot.Direction(
            SyncSnapshot.Stage.IN_STEP, "", 0, null, null, true, 0, SyncSnapshot.Gap.NONE);
    var silent = SamplePeers.peer(apart.address(), true, apart.inbound(), late, 0, 0, null);
    var snapshot = new SyncSnapshot(4000, null, List.of(silent), Map.of());
    assertThat(PeerReports.problems(snapshot, List.of(), floating.a.view()))
        .map(Problem::sentence)
        .singleElement()
        .asString()
        .contains("is not known here")
        .doesNotContain("break", "CPU");
  }

  @Test
  void theRemedyForADrainedHostNamesIt() {
    String cluster = "cluster {\n key /k\n director lb1 192.0.2.1\n director lb2 192.0.2.2\n}\n";
    var server = new RealKey(Blocks.ip("192.0.2.2"), 80);
    var director = TestDirector.of(cluster + service("192.0.2.10", "", Blocks.ONE, server));
    var view = director.view();
    var peer = TestDirector.peer(SyncSnapshot.Stage.IN_STEP, null);
    assertThat(DrainedDirectorHosts.undrainAdvice(view.configuration(), view.overrides(), peer))
        .contains("undrain director");
    var _ = director.change(ServiceChange.of(ServiceChange.Operation.DRAIN, null, "192.0.2.2"));
    director.pass(2_000);
    assertThat(DrainedDirectorHosts.undrainAdvice(view.configuration(), view.overrides(), peer))
        .contains("'sluice undrain machine' on lb2", "if it is off");
    assertThat(Objects.requireNonNull(view.serverDrain(WEB, server)).machine())
        .isEqualTo(new DrainedMachine("lb2", false));
  }

  @Test
  void aDrainedBackup() {
    drainBackup(false);
    assertUnfit("is drained", () -> drainBackup(true));
  }

  @Test
  void aClosedPortAndAnUnknownServer() {
    fault = Diagnosis.of("TCP port 4000 cannot be opened for peers");
    missing =
        List.of(new Server(WEB, new RealKey(Blocks.ip("192.0.2.23"), 80), ForwardingMethod.DR));
    var port = raised(ProblemCode.SYNC_FAILED, this::problems);
    var server = raised(ProblemCode.PEER_SERVER_UNKNOWN, this::problems);
    assertThat(server.problem().summary()).contains("192.0.2.23:80 in shop (192.0.2.10:80/tcp)");
    fault = null;
    missing = List.of();
    port.assertEnded();
    server.assertEnded();
  }

  @Test
  void oneOutageAmong200MinorProblemsComesFirstAtPeersOfBothVersions() {
    List<Problem> all = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      all.add(ProblemCode.CONFIG_IGNORED.of(Subject.of(Subject.Kind.FILE, "f:" + i), "a typo"));
    }
    Problem outage =
        ProblemCode.SERVICE_DOWN
            .of(pair.a.view().names().subject(WEB), "shop is down")
            .begunAt(TestDirector.START);
    all.add(outage);
    pair.b.give(new DirectorInput.LocalProblems("2", ProblemListSorter.fold(all), all.size()));
    hear();

    assertThat(state().problemGroups())
        .containsExactly(new ProblemGroup(outage, 1), new ProblemGroup(all.getFirst(), 200));
    assertThat(state().trouble()).containsExactly("shop is down", "a typo (and 199 more like it)");
    assertThat(state().troubleCount()).isEqualTo(201);
  }

  private void hearReport(PeerReport report) {
    pair.a.hear(
        TestDirector.peer(
            SyncSnapshot.Stage.IN_STEP,
            new DirectorSummary(
                "lb2",
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                null,
                SiteDrainCommands.NONE,
                null,
                null,
                null,
                null,
                report,
                null,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
  }

  @Test
  void aLaterVersionMayUseOtherWords() {
    var line =
        new PeerReport.ProblemLine(
            "new_code", "dire", "rack", "7", "", 0, "hot", Advice.plain("cool it"), 1);
    hearReport(
        new PeerReport(
            "9",
            List.of("hot"),
            1,
            List.of(line),
            null,
            null,
            null,
            Map.of(),
            null,
            Set.of(),
            null));
    assertThat(state().problemGroups().getFirst().problem())
        .isEqualTo(
            new Problem(
                "new_code",
                Severity.WARNING,
                Subject.of(Subject.Kind.UNKNOWN, "7"),
                null,
                "hot",
                "cool it",
                null,
                List.of()));
  }

  private void hearBehind(boolean lagging, long withoutRoom, SyncSnapshot.Gap gap) {
    SyncSnapshot.Peer well = TestDirector.peer(SyncSnapshot.Stage.IN_STEP, pair.b.told());
    var giving =
        new SyncSnapshot.Direction(
            SyncSnapshot.Stage.IN_STEP, "", 0, null, null, lagging, withoutRoom, gap);
    pair.a.hear(
        SamplePeers.peer(well.address(), true, well.inbound(), giving, 0, 0, well.summary()));
  }

  private void assertBehind(ProblemLifecycle life) {
    assertThat(life.problem().summary()).contains("lb2", "would break if this director failed");
    assertThat(state().text()).startsWith("not in sync: it ");
    assertThat(PeerReports.of(snapshot(), pair.a.view()).getFirst().giving().state())
        .isEqualTo(WayState.BEHIND);
    hear();
    life.assertEnded();
  }

  @Test
  void aBackupThatLagsOrHasNoCapacityIsNotInSync() {
    hearBehind(true, 0, SyncSnapshot.Gap.NONE);
    assertBehind(raised(ProblemCode.SYNC_LAGGING, this::problems));
    hearBehind(false, 7, SyncSnapshot.Gap.NONE);
    assertBehind(raised(ProblemCode.SYNC_NO_ROOM, this::problems));
    hearBehind(false, 0, SyncSnapshot.Gap.EVICTED);
    assertBehind(raised(ProblemCode.SYNC_NO_ROOM, this::problems));
  }

  @Test
  void aBackupThatCannotContinueSomeConnectionsIsNotInSync() {
    SyncSnapshot.Peer well = TestDirector.peer(SyncSnapshot.Stage.IN_STEP, pair.b.told());
    for (var gap : List.of(SyncSnapshot.Gap.SERVERS, SyncSnapshot.Gap.PORTS)) {
      var giving =
          new SyncSnapshot.Direction(SyncSnapshot.Stage.IN_STEP, "", 0, null, null, false, 0, gap);
      pair.a.hear(
          SamplePeers.peer(well.address(), true, well.inbound(), giving, 0, 0, well.summary()));

      assertThat(state().text()).matches("not in sync: it .*(service or server|port clashes).*");
      assertThat(PeerReports.of(snapshot(), pair.a.view()).getFirst().giving().state())
          .isEqualTo(WayState.BEHIND);
    }
  }
}
