package dev.sluice.sim.scenario;

import static dev.sluice.announce.provider.FloatingIpOperation.CHECK;
import static dev.sluice.announce.provider.FloatingIpOperation.READ;
import static dev.sluice.announce.provider.FloatingIpOperation.TAKE;
import static dev.sluice.announce.provider.FloatingIpResponse.Reason.DENIED;
import static dev.sluice.director.port.HostFault.Kind.SETTING;
import static dev.sluice.sim.cluster.MachineFaults.report;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.setup;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * A story for each row of docs/architecture.md#the-comparison: a difference stops the move, which
 * goes ahead once that is gone.
 */
class MoveRulesTest {
  private static final DirectorOrder DRAIN = new DirectorOrder(false, false, true, false);
  private static final DirectorOrder UNDRAIN = new DirectorOrder(true, false, true, false);
  private static final String ANNOUNCE = "announce {\nvirtual_ipaddress {\n10.98.0.100\n}\n}\n";
  private static final String ONE = SYNC + service(80, 11);
  private static final String TWO = ONE + service(443, 11);
  private static final VirtualServer.Key HTTP = ClusterLayout.service(WEB);
  private static final VirtualServer.Key HTTPS = new VirtualServer.Key(WEB, 443, HTTP.protocol());
  private static final InetAddress THIRTEEN = InetAddress.ofLiteral("10.98.0.13");

  private ScriptedPair pair;

  private static String service(int port, int... hosts) {
    var text = new StringBuilder("virtual_server 10.98.0.100 " + port + " {\n");
    text.append("delay_loop 2\nlb_algo rr\nlb_kind DR\nprotocol TCP\n");
    for (int host : hosts) {
      text.append("real_server 10.98.0.%d %d {\nTCP_CHECK {\n}\n}\n".formatted(host, port));
    }
    return text + "}\n";
  }

  private void start(String ofA, String ofB) {
    pair = new ScriptedPair(1, ofA, ofB).start();
  }

  /** b serves, and a has just been started. */
  private void startALate(String ofA, String ofB) {
    pair = new ScriptedPair(1, ofA, ofB);
    pair.b.start();
    pair.pass(30);
    pair.a.start();
  }

  private static boolean isMaster(SimulatedHost machine) {
    return machine.vrrp(WEB).kind() == VrrpState.MASTER;
  }

  private void staysWith(SimulatedHost master) {
    pair.stays(master + " is MASTER", 40, () -> isMaster(master));
  }

  private void movesTo(SimulatedHost master) {
    pair.await(master + " to be MASTER", () -> isMaster(master));
  }

  private SwitchoverAnswer switchOver(SimulatedHost on) {
    List<HandoverCommand.Outcome> answers = new ArrayList<>();
    on.submitCommand(
        new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, false), false),
        answers::add);
    pair.await("an answer", () -> !answers.isEmpty());
    return ((HandoverCommand.Switched) answers.getFirst()).response();
  }

  @Test
  void aSwitchoverNeedsTheSameServersAndNotJustAsMany() {
    start(SYNC + service(80, 11, 12) + web(150, ""), SYNC + service(80, 11, 13) + web(100, ""));
    assertThat(switchOver(pair.a).reason()).contains("10.98.0.12:80 is missing there");
    pair.b.reload(setup(SYNC + service(80, 11, 12) + web(100, "")));
    assertThat(switchOver(pair.a).result()).isEqualTo(MoveResult.DONE);
  }

  @Test
  void onlyASwitchoverGoesBackToADirectorOnStandby() {
    start(ONE + web(150, ""), ONE + web(100, ""));
    assertThat(switchOver(pair.a).result()).isEqualTo(MoveResult.DONE);
    pair.pass(10);
    assertThat(pair.order(pair.b, DRAIN).result()).isEqualTo(MoveResult.REFUSED);
    assertThat(switchOver(pair.b).result()).isEqualTo(MoveResult.DONE);
  }

  @Test
  void anUndrainNeedsAServiceThatWasAddedMeanwhile() {
    start(ONE + ANNOUNCE, ONE + ANNOUNCE);
    assertThat(pair.order(pair.a, DRAIN).result()).isEqualTo(MoveResult.DONE);
    pair.b.reload(setup(TWO + ANNOUNCE));
    assertThat(pair.order(pair.a, UNDRAIN).reason()).contains("has no service 10.98.0.100:443");
    pair.a.reload(setup(TWO + ANNOUNCE));
    assertThat(pair.order(pair.a, UNDRAIN).result()).isEqualTo(MoveResult.DONE);
  }

  @Test
  void aPreemptionLosesAServerOnlyToGainAService() {
    startALate(TWO + web(150, ""), SYNC + service(80, 11, 12) + service(443, 13) + web(100, ""));
    staysWith(pair.b);
    pair.refusing.add(THIRTEEN);
    movesTo(pair.a);
  }

  @Test
  void norDoesAnUnknownFirewallMarkWeighAsMuchAsAService() {
    String marked =
        service(80, 11)
            .replace("10.98.0.100 80 {", "fwmark 7 {\nmatch destination 10.98.0.101 port 80");
    startALate(ONE + web(150, ""), SYNC + service(80, 13) + marked + web(100, ""));
    staysWith(pair.b);
    pair.refusing.add(THIRTEEN);
    movesTo(pair.a);
  }

  @Test
  void aDegradedMasterIsRelievedByAnyBackupThatForwardsAsMuch() {
    start(TWO + service(8080, 11) + web(150, ""), TWO + web(100, ""));
    report(pair.b, SETTING, HTTP, HTTPS);
    report(pair.a, SETTING, HTTP);
    pair.a.setPriorityTerm(
        "web",
        new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.SCRIPT, "uplink", -100));
    pair.stays("b is BACKUP", 40, () -> !isMaster(pair.b));
    report(pair.b, SETTING, HTTP);
    movesTo(pair.b);
  }

  private static String proxy(int priority) {
    return SYNC
        + "vrrp_track_program nginx {\nport 80\n}\n"
        + web(priority, "track_program {\nnginx\n}");
  }

  private void nginx(SimulatedHost on, int weight) {
    on.setPriorityTerm(
        "web",
        new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.PROGRAM, "nginx", weight));
    pair.pass(2);
  }

  @Test
  void noHandoverSendsClientsToAProgramThatIsDownOnlyThere() {
    start(proxy(150), proxy(100));
    nginx(pair.b, -100);
    assertThat(switchOver(pair.a).reason()).contains("shows that nginx is down there");
    assertThat(pair.order(pair.a, DRAIN).result()).isEqualTo(MoveResult.REFUSED);
    nginx(pair.a, -100);
    assertThat(switchOver(pair.a).result()).isEqualTo(MoveResult.DONE);
    staysWith(pair.b);
  }

  @Test
  void aSiteIsDownWhileItsProgramIsDownOnAllDirectors() {
    String site = "site north {\nnetwork 192.0.2.0/24\n}\n";
    start(site + proxy(150), site + proxy(100));
    nginx(pair.a, -100);
    assertThat(siteState(pair.a)).isEqualTo("serving");
    nginx(pair.b, -100);
    assertThat(siteState(pair.a)).isEqualTo("down");
    nginx(pair.b, 0);
    assertThat(siteState(pair.a)).isEqualTo("serving");
  }

  private static String siteState(SimulatedHost on) {
    return Objects.requireNonNull(Objects.requireNonNull(on.view()).site())
        .sites()
        .getFirst()
        .state()
        .wireName();
  }

  @Test
  void anotherTrackerStopsNoOrderAndEndsNoStandby() {
    start(proxy(150), proxy(100));
    pair.b.setPriorityTerm(
        "web", new VrrpMachineEvent.PriorityTermSet(EffectivePriority.Source.SCRIPT, "disk", -20));
    pair.pass(2);
    assertThat(switchOver(pair.a).result()).isEqualTo(MoveResult.DONE);
    staysWith(pair.b);
  }

  @Test
  void aDirectorOnStandbyRelievesAMasterWhoseProgramIsDown() {
    startALate(proxy(150), proxy(150));
    pair.pass(20);
    assertThat(pair.order(pair.b, DRAIN).result()).isEqualTo(MoveResult.DONE);
    nginx(pair.b, -100);
    nginx(pair.a, -100);
    staysWith(pair.a);
    nginx(pair.b, 0);
    assertThat(pair.holders(WEB)).containsExactly(pair.b);
    nginx(pair.a, 0);
    staysWith(pair.b);
  }

  @Test
  void anAnnouncementNeedsAllServicesOfThePeer() {
    startALate(ONE + ANNOUNCE, TWO + ANNOUNCE);
    pair.stays("a attracts nobody", 40, () -> pair.a.announced().get(WEB) != RouteClass.UP);
    pair.a.reload(setup(TWO + ANNOUNCE));
    pair.await("a to announce", () -> pair.a.announced().get(WEB) == RouteClass.UP);
  }

  @Test
  void aMasterThatCannotForwardOneServiceKeepsAnotherThatTheBackupLacks() {
    start(TWO + web(150, ""), ONE + web(100, ""));
    report(pair.a, SETTING, HTTP);
    staysWith(pair.a);
    pair.b.reload(setup(TWO + web(100, "")));
    movesTo(pair.b);
  }

  @Test
  void aFaultOnBothMovesTheAddressOnlyToForwardMore() {
    start(TWO + web(150, ""), TWO + web(100, ""));
    report(pair.b, SETTING, HTTP);
    report(pair.a, SETTING, HTTP);
    staysWith(pair.a);
    report(pair.a, SETTING, HTTP, HTTPS);
    movesTo(pair.b);
  }

  @Test
  void aLostQuorumIsNotTradedForAnotherService() {
    start(SYNC + service(80, 13) + service(443, 11) + web(150, "track_quorum"), ONE + web(100, ""));
    pair.refusing.add(THIRTEEN);
    staysWith(pair.a);
    pair.b.reload(setup(TWO + web(100, "")));
    movesTo(pair.b);
  }

  @Test
  void theWinnerOfASplitStepsDownOnlyIfNoServiceIsLost() {
    winSplit(ONE + service(8080, 11));
    staysWith(pair.a);
    winSplit(ONE);
    movesTo(pair.b);
  }

  private void winSplit(String ofA) {
    startALate(ofA + web(150, ""), TWO + web(100, ""));
    pair.connected = false;
    pair.pass(40);
    pair.connected = true;
    pair.await("a to win", () -> !isMaster(pair.b));
  }

  @Test
  void aMasterThatItsProviderRefusesStaysWhileTheBackupServesNobody() {
    String floating = SYNC + "floating_address 10.98.0.100 {\nprovider aws_private\n}\n";
    pair =
        new ScriptedPair(
            1,
            floating + service(80, 13) + web(150, ""),
            floating + service(80, 11) + web(100, ""));
    pair.provider().refuse(pair.b, DENIED, READ, CHECK, TAKE);
    pair.start().refusing.add(THIRTEEN);
    pair.pass(15);
    pair.a.submitCommand(
        new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, true), false),
        _ -> {});
    movesTo(pair.b);
    staysWith(pair.b);
    pair.refusing.clear();
    movesTo(pair.a);
  }
}
