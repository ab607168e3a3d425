package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.PeerResult;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlaneVerdict;
import dev.sluice.sim.plane.TcpSegmentKind;
import dev.sluice.sync.DrainedServerUsage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drains of real servers on a pair with {@code share_changes}. */
class DrainedServerTest {
  private static final VirtualServer.Key KEY = ClusterLayout.service(WEB);
  private static final RealKey FIRST = new RealKey(InetAddress.ofLiteral("10.98.0.11"), 80);
  private static final String CHECKED =
      SERVICE
          .replace("protocol TCP", "protocol TCP\nalpha\ndelay_loop 2")
          .replaceAll("(real_server .*)", "$1\nTCP_CHECK {\nretry 0\n}");

  private static ScriptedPair pair(RepetitionInfo seed, String service) {
    String both = SYNC.replace("}", "share_changes\n}") + service;
    return new ScriptedPair(seed.getCurrentRepetition(), both + web(150, ""), both + web(100, ""))
        .start();
  }

  private static ServiceChange first(Operation operation) {
    return ServiceChange.of(operation, null, FIRST.toString());
  }

  private static DirectorView view(SimulatedHost of) {
    return Objects.requireNonNull(of.view());
  }

  private static String state(SimulatedHost on) {
    return Objects.requireNonNull(view(on).serverDrain(KEY, FIRST)).state().wireName();
  }

  private static ServerWaitAnswer ask(ScriptedPair pair, SimulatedHost on, ServerWait.Until until) {
    List<ServerWaitAnswer> answers = new ArrayList<>();
    on.await(until, new DrainedServerUsage.ServerId(KEY, FIRST), answers::add);
    pair.pass(1);
    return answers.getFirst();
  }

  @RepeatedTest(5)
  void maintenanceAndItsEndResetNoConnection(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, CHECKED);
    pair.connect(pair.a, 4);
    pair.change(pair.b, first(Operation.MAINTENANCE), false);
    pair.shuttingDown.add(FIRST.address());
    pair.stays("all go on", 10, () -> pair.broken(pair.a) == 0);
    assertThat(state(pair.a)).isEqualTo("maintenance");

    pair.shuttingDown.clear();
    pair.b.change(first(Operation.UNDRAIN), false, _ -> {});
    pair.stays("all go on", 10, () -> pair.broken(pair.a) == 0);
    assertThat(ScriptedPair.weights(pair.a)).containsEntry(11, 1);
  }

  @RepeatedTest(5)
  void aDeadlineResetsTheConnectionsOnTheNextMasterToo(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, CHECKED);
    pair.connect(pair.a, 4);
    pair.change(
        pair.a,
        new ServiceChange(
            Operation.DRAIN, null, FIRST.toString(), null, 20L, ServiceChange.Then.RESET, null),
        false);
    pair.pass(2);
    pair.a.powerOff();
    pair.pass(10);
    assertThat(pair.broken(pair.b)).isZero();
    assertThat(state(pair.b)).isEqualTo("draining");

    pair.pass(15);
    assertThat(pair.broken(pair.b)).isEqualTo(2);
    assertThat(state(pair.b)).isEqualTo("drained");
  }

  @ParameterizedTest
  @ValueSource(longs = {3_600_000, -3_600_000})
  void aDeadlineLastsAsLongAsAskedOnAPeerWithAnotherClock(long aheadMillis) {
    String both = SYNC.replace("}", "share_changes\n}") + CHECKED;
    ScriptedPair pair = new ScriptedPair(1, both + web(150, ""), both + web(100, "")).start();
    pair.connect(pair.a, 4);
    pair.a.stepWallClock(aheadMillis);

    var drain =
        new ServiceChange(
            Operation.DRAIN, null, FIRST.toString(), null, 20L, ServiceChange.Then.RESET, null);
    assertThat(pair.change(pair.b, drain, false))
        .extracting(PeerResult::state)
        .containsExactly(PeerResult.State.APPLIED);

    pair.stays("all go on", 17, () -> pair.broken(pair.a) == 0);
    pair.pass(6);
    assertThat(pair.broken(pair.a)).isEqualTo(2);
  }

  @RepeatedTest(5)
  void theBackupWaitsUntilTheMasterGivesTheServerClients(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, CHECKED);
    pair.change(pair.a, first(Operation.DRAIN), false);
    pair.change(pair.b, first(Operation.UNDRAIN), true);
    for (int i = 0; i < 15; i++) {
      assertThat(ask(pair, pair.b, ServerWait.Until.UP).done()).isFalse();
    }
    assertThat(ScriptedPair.weights(pair.a)).as("--local").containsEntry(11, 0);
    assertThat(view(pair.a).problems())
        .filteredOn(p -> p.is(ProblemCode.PEER_SERVICES_DIFFER))
        .hasSize(1);

    pair.change(pair.b, first(Operation.UNDRAIN), false);
    pair.await("the server to be up", () -> ask(pair, pair.b, ServerWait.Until.UP).done());
    assertThat(ScriptedPair.weights(pair.a)).containsEntry(11, 1);
  }

  @RepeatedTest(5)
  void aChangeMayBeRepeatedOnTheOtherDirector(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, CHECKED);
    for (Operation operation :
        List.of(Operation.DRAIN, Operation.UNDRAIN, Operation.REMOVE, Operation.RESET)) {
      for (SimulatedHost on : List.of(pair.a, pair.b)) {
        assertThat(pair.change(on, first(operation), false))
            .map(PeerResult::state)
            .containsExactly(PeerResult.State.APPLIED);
      }
    }
  }

  @RepeatedTest(3)
  void theLastServerIsKnownAfterADrainOnTheOtherDirector(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, CHECKED);
    ServiceChange keepingOne = first(Operation.DRAIN).keeping(1);
    assertThat(dryRun(pair, keepingOne))
        .extracting(ServiceChangesAnswer::refused, ServiceChangesAnswer::note)
        .containsOnlyNulls();

    pair.change(pair.b, ServiceChange.of(Operation.DRAIN, null, "10.98.0.12"), false);
    assertThat(dryRun(pair, keepingOne).refused()).contains("have 0 healthy servers left");
    assertThat(dryRun(pair, first(Operation.DRAIN)).note()).contains("the last healthy server");
  }

  private static ServiceChangesAnswer dryRun(ScriptedPair pair, ServiceChange change) {
    List<ServiceChangesAnswer> answers = new ArrayList<>();
    pair.a.change(new ServiceChanges(List.of(change), true, null, null), answers::add);
    pair.await("an answer", () -> !answers.isEmpty());
    return answers.getFirst();
  }

  @RepeatedTest(3)
  void flowsOfUdpStayOnlyWithTheOption(RepetitionInfo seed) {
    assertThat(flowsThatMove(pair(seed, SERVICE.replace("TCP", "UDP")))).isEqualTo(2);
    assertThat(flowsThatMove(pair(seed, SERVICE.replace("TCP", "UDP\ndrain_udp")))).isZero();
  }

  /** Of four, by a drain on the backup. */
  private static long flowsThatMove(ScriptedPair pair) {
    datagrams(pair.a);
    List<MemoryPlaneVerdict> before = datagrams(pair.a);
    pair.change(pair.b, first(Operation.DRAIN), false);
    pair.pass(2);
    List<MemoryPlaneVerdict> after = datagrams(pair.a);
    return IntStream.range(0, 4).filter(i -> !before.get(i).equals(after.get(i))).count();
  }

  private static List<MemoryPlaneVerdict> datagrams(SimulatedHost via) {
    var key = new VirtualServer.Key(WEB, 80, Protocol.UDP);
    InetAddress client = InetAddress.ofLiteral("10.98.0.9");
    return IntStream.range(0, 4)
        .mapToObj(i ->
            Objects.requireNonNull(via.plane()).packet(key, client, 1024 + i, TcpSegmentKind.DATA))
        .toList();
  }
}
