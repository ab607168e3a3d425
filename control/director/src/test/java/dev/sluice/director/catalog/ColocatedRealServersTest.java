package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Absence;
import dev.sluice.sync.SyncSnapshot.ConnectFailure;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A director that is also a real server with direct routing. */
class ColocatedRealServersTest {
  private static final String PAIR =
      "cluster {\n director lb1 192.0.2.21\n director lb2 192.0.2.22\n}\n"
          + instance("web", 51, "", "192.0.2.10");

  private static final String STOPPED = "nothing listens at its TCP port 8849";

  private final TestDirector director = new TestDirector();

  private void configure(String text) {
    Configuration read =
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofDirector("lb1")).configuration();
    director.addresses =
        new HostAddresses(Set.of(ONE.address()), Set.of(ONE.address(), VIP), Set.of());
    director.give(
        new DirectorInput.Configured(
            read, ServicePlan.of(read, true, true), Map.of(), director.environment));
  }

  private Set<InetAddress> onLoopback() {
    return director.last(DirectorEffect.KeepOnLoopback.class).vips();
  }

  private List<Activation> inPlane() {
    return director.last(DirectorEffect.ApplyTable.class).table().services().stream()
        .map(service -> service.features().activation())
        .toList();
  }

  @Test
  void thePlaneForwardsAlikeInEachRoleSoThatAMoveHasNoGap() {
    configure(PAIR + service());
    assertThat(onLoopback()).containsExactly(VIP);
    assertThat(director.last(DirectorEffect.ConfigurePlane.class).spec().directors())
        .containsExactly(TWO.address());
    assertThat(inPlane()).containsExactly(Activation.EXCEPT_FROM_DIRECTORS);
    director.become(VrrpState.MASTER);
    assertThat(inPlane()).containsExactly(Activation.EXCEPT_FROM_DIRECTORS);
    director.become(VrrpState.BACKUP);
    assertThat(inPlane()).containsExactly(Activation.EXCEPT_FROM_DIRECTORS);
  }

  @Test
  void theVipStaysUntilTheServerIsRemoved() {
    configure(PAIR + service());
    director.check(false, ONE);
    director.change(ServiceChange.of(ServiceChange.Operation.DRAIN, null, "192.0.2.21"));
    assertThat(onLoopback()).as("down and drained").containsExactly(VIP);

    director.change(ServiceChange.of(ServiceChange.Operation.REMOVE, null, "192.0.2.21"));
    assertThat(onLoopback()).as("removed").isEmpty();
    director.change(ServiceChange.of(ServiceChange.Operation.RESET, null, "192.0.2.21"));
    assertThat(onLoopback()).as("reset").containsExactly(VIP);

    configure(PAIR + service("192.0.2.10", "", TWO));
    assertThat(onLoopback()).as("not in the file").isEmpty();
  }

  @Test
  void aServerIsLocalUnderEveryAddressOfTheDirectorsInterface() {
    InetAddress vip = InetAddress.ofLiteral("2001:db8::10");
    InetAddress server = InetAddress.ofLiteral("2001:db8::21");
    configure(
        PAIR
            + instance("web6", 52, "", "2001:db8::10")
            + "virtual_server 2001:db8::10 80 {\n lb_kind DR\n real_server 2001:db8::21 80 {\n }\n}\n");
    setInterfaces(Map.of(ONE.address(), 2, server, 3));
    assertThat(onLoopback()).as("on another interface").isEmpty();

    setInterfaces(Map.of(ONE.address(), 2, server, 2));
    assertThat(onLoopback()).containsExactly(vip);
    assertThat(inPlane()).containsExactly(Activation.EXCEPT_FROM_DIRECTORS);

    setInterfaces(Map.of(ONE.address(), 2));
    assertThat(onLoopback()).as("while the interface is down").containsExactly(vip);
  }

  private void setInterfaces(Map<InetAddress, Integer> interfaces) {
    director.addresses =
        new HostAddresses(
            interfaces.keySet(), interfaces.keySet(), Set.of(), interfaces, List.of());
    director.give(new DirectorInput.NetworkChanged());
  }

  @Test
  void afterABootTheVipDoesNotWaitForThePlane() {
    director.opensPlane = false;
    configure(PAIR + service());
    assertThat(onLoopback()).containsExactly(VIP);
  }

  @Test
  void aReturningHostIsAlsoRecognizedByTheServerAddressThatItHasReported() {
    configure(PAIR.replace("192.0.2.22", "192.0.2.32") + service());
    InetAddress peer = InetAddress.ofLiteral("192.0.2.32");
    var report =
        new PeerReport(
            "1",
            List.of(),
            0,
            List.of(),
            null,
            null,
            null,
            Map.of(),
            null,
            Set.of(TWO.address()),
            null);
    DirectorSummary own = director.last(DirectorEffect.PublishSummary.class).summary();
    assertThat(own.report().serverAddresses()).containsExactly(ONE.address());
    var summary =
        new DirectorSummary(
            "lb2",
            false,
            false,
            DirectorSummary.SyncDaemon.UNKNOWN,
            List.of(),
            Set.of(),
            null,
            null,
            own.siteCommands(),
            null,
            null,
            null,
            null,
            report,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            null);
    var way = new Direction(Stage.IN_STEP, "", 0, Duration.ZERO);
    director.hear(SamplePeers.peer(peer, true, way, way, 0, 0, summary));

    director.hear(absentPeer(peer, "it does not answer at TCP port 8849"));
    timeOutPeersCheck();
    director.hear(absentPeer(peer, STOPPED));
    director.check(true, TWO);
    assertThat(withClients()).containsExactly(ONE);
  }

  @Test
  void aReturningHostGetsNoClientsBeforeItsDaemonHasStarted() {
    configure(PAIR + service());
    director.hear(absentPeer("it does not answer at TCP port 8849"));
    timeOutPeersCheck();
    director.hear(absentPeer(STOPPED));
    director.check(true, TWO);
    assertThat(withClients()).containsExactly(ONE);

    var way = new Direction(Stage.IN_STEP, "", 0, Duration.ZERO);
    director.hear(SamplePeers.peer(TWO.address(), true, way, way, 0, 0, null));
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void aTimeoutFromBeforeTheHostReturnedDoesNotRemoveItsServerAgain() {
    configure(PAIR + service());
    director.hear(absentPeer("it does not answer at TCP port 8849"));
    director.pass(6_000);
    director.check(true, TWO);
    director.pass(700);
    director.timeOut(TWO, Duration.ofSeconds(2));
    director.pass(2_000);
    director.check(true, TWO);
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void aHostWhoseDaemonIsOnlyStoppedKeepsServing() {
    configure(PAIR + service());
    director.hear(absentPeer(STOPPED));
    director.check(true, TWO);
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);

    timeOutPeersCheck();
    director.check(true, TWO);
    assertThat(withClients()).as("after an overload").containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void aBlockedSyncPortDoesNotKeepARestartedProxyOut() {
    configure(PAIR + service());
    director.hear(absentPeer("it does not answer at TCP port 8849"));
    director.check(false, TWO);
    director.check(true, TWO);
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  private static Peer connectedPeer() {
    var way = new Direction(Stage.IN_STEP, "", 0, Duration.ZERO);
    DirectorSummary summary = SamplePeers.summary("lb2", false, false, List.of());
    return SamplePeers.peer(TWO.address(), true, way, way, 0, 0, summary);
  }

  private List<Exclusion> exclusions() {
    return director.view().activeTable().services().getFirst().reals().stream()
        .map(real -> real.exclusion())
        .toList();
  }

  @Test
  void aServerThatIsSilentForTheVipIsPausedUntilItAnswersUnlessItIsTheLast() {
    configure(PAIR + service());
    director.hear(connectedPeer());
    director.check(true, ONE, TWO);
    director.pass(1_000);

    director.vipAnswer = VipProbe.Result.SILENT;
    director.hear(absentPeer(STOPPED));
    assertThat(exclusions()).containsExactly(Exclusion.NONE, Exclusion.PAUSED);

    director.check(false, ONE);
    assertThat(withClients()).containsExactly(TWO);
    assertThat(exclusions()).doesNotContain(Exclusion.PAUSED);

    director.check(true, ONE);
    director.change(ServiceChange.of(ServiceChange.Operation.DRAIN, null, "192.0.2.21"));
    assertThat(withClients()).as("after a drain of the other").containsExactly(TWO);

    director.change(ServiceChange.of(ServiceChange.Operation.UNDRAIN, null, "192.0.2.21"));
    director.check(true, ONE);
    director.vipAnswer = VipProbe.Result.REFUSED;
    director.pass(1_000);
    assertThat(exclusions()).containsOnly(Exclusion.NONE);
  }

  @Test
  void aServerThatHasFailedReturnsOnlyWithTheVipEvenIfTheLinkSeemsUp() {
    configure(PAIR + service());
    director.hear(connectedPeer());
    director.check(true, ONE, TWO);
    director.pass(1_000);

    director.vipAnswer = VipProbe.Result.SILENT;
    director.check(false, TWO);
    director.check(true, TWO);
    director.pass(5_000);
    assertThat(exclusions()).containsExactly(Exclusion.NONE, Exclusion.PAUSED);

    director.pass(6_000);
    assertThat(exclusions()).as("a firewall drops the probes").containsOnly(Exclusion.NONE);
  }

  @Test
  void aNewDaemonProbesTheServerOfAPeerThatItHasNeverSeen() {
    director.vipAnswer = VipProbe.Result.SILENT;
    director.peers = List.of(absentPeer(STOPPED));
    configure(PAIR + service());
    director.check(true, ONE, TWO);
    assertThat(withClients()).containsExactly(ONE);
    assertThat(exclusions()).as("persistent clients stay").containsOnly(Exclusion.NONE);

    director.hear(connectedPeer());
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void aProbeThatHasNeverHadAnAnswerWithholdsForFiveMinutesOnly() {
    director.vipAnswer = VipProbe.Result.SILENT;
    director.peers = List.of(absentPeer(STOPPED));
    configure(PAIR + service());
    director.check(true, ONE, TWO);
    director.pass(290_000);
    assertThat(withClients()).containsExactly(ONE);
    director.pass(20_000);
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void silenceMeansNothingIfAFirewallDropsTheProbes() {
    configure(PAIR + service());
    director.hear(connectedPeer());
    director.check(true, ONE, TWO);
    director.vipAnswer = VipProbe.Result.SILENT;
    director.pass(45_000);

    director.hear(absentPeer(STOPPED));
    director.pass(5_000);
    assertThat(withClients()).containsExactlyInAnyOrder(ONE, TWO);
  }

  @Test
  void aUdpServiceIsNotProbed() {
    configure(PAIR + service().replace("protocol TCP", "protocol UDP"));
    director.hear(absentPeer(STOPPED));
    director.pass(5_000);
    assertThat(director.all(DirectorEffect.ProbeVips.class)).isEmpty();
  }

  private static Peer absentPeer(String reason) {
    return absentPeer(TWO.address(), reason);
  }

  private static Peer absentPeer(InetAddress address, String reason) {
    var way = new Direction(Stage.APART, reason, 0, null);
    var absence =
        new Absence(
            "lb2",
            null,
            TestDirector.START,
            false,
            false,
            reason.equals(STOPPED) ? new ConnectFailure.PortClosed() : null);
    return new Peer(address, true, way, way, 0, 0, 0, null, absence, 0);
  }

  private void timeOutPeersCheck() {
    director.pass(6_000);
    director.timeOut(TWO);
    assertThat(withClients()).containsExactly(ONE);
    director.pass(6_000);
  }

  private List<RealKey> withClients() {
    return director
        .last(DirectorEffect.ApplyTable.class)
        .table()
        .services()
        .getFirst()
        .reals()
        .stream()
        .filter(real -> real.weight() > 0)
        .map(ServiceTable.Real::key)
        .toList();
  }

  @Test
  void withIpvsABackupReportsThatItLacksTheVip() {
    director.opensPlane = false;
    configure(PAIR + service());
    director.give(new DirectorInput.PlaneOpened(true));
    assertThat(onLoopback()).isEmpty();
    assertThat(director.warnings(ProblemCode.LOCAL_SERVER_UNPREPARED)).as("by hand").isEmpty();

    HostAddresses withVip = director.addresses;
    director.addresses = new HostAddresses(Set.of(ONE.address()), Set.of(ONE.address()), Set.of());
    director.give(new DirectorInput.NetworkChanged());
    var problem =
        ProblemLifecycle.raised(ProblemCode.LOCAL_SERVER_UNPREPARED, director.view()::problems);

    director.addresses = withVip;
    director.give(new DirectorInput.NetworkChanged());
    problem.assertEnded();
  }

  @Test
  void aStopLeavesTheVipOnTheLoopback() {
    configure(PAIR + service());
    director.give(new DirectorInput.Stopping());
    director.give(new DirectorInput.Stopped());
    assertThat(onLoopback()).containsExactly(VIP);
  }

  @Test
  void otherServicesOfTheVipStayReadyOnABackupUnlessTheirPacketsCouldCircle() {
    String remote = service("192.0.2.10", "", TWO).replace(" 80 ", " 443 ");
    String tunnel = service().replace(" 80 ", " 25 ").replace("lb_kind DR", "lb_kind TUN");
    configure(PAIR + service() + remote + tunnel);
    assertThat(inPlane())
        .containsExactly(Activation.EXCEPT_FROM_DIRECTORS, Activation.ALWAYS, Activation.NEVER);
  }

  @Test
  void otherMethodsAndFilesWithoutAClusterChangeNothingOnTheHost() {
    configure(PAIR + service().replace("lb_kind DR", "lb_kind FNAT"));
    assertThat(onLoopback()).isEmpty();
    configure(instance(100) + service());
    assertThat(onLoopback()).isEmpty();
    assertThat(inPlane()).containsExactly(Activation.NEVER);
  }
}
