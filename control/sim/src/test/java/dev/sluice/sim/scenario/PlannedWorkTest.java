package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.MAIL;
import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.director.port.HandoverCommand;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

/** Reboots and handovers with slow checks, files that differ, and a reload at a bad moment. */
class PlannedWorkTest {
  private static final String A = SYNC + web(150, "");
  private static final String B = SYNC + web(100, "");

  private static SwitchoverAnswer switchOver(ScriptedPair pair, Runnable meanwhile) {
    return order(pair, new SwitchoverOrder("web", null, false, false), meanwhile);
  }

  private static SwitchoverAnswer order(
      ScriptedPair pair, SwitchoverOrder order, Runnable meanwhile) {
    List<HandoverCommand.Outcome> answers = new ArrayList<>();
    pair.a.submitCommand(new HandoverCommand.Switchover(order, false), answers::add);
    meanwhile.run();
    pair.await("an answer", () -> !answers.isEmpty());
    return ((HandoverCommand.Switched) answers.getFirst()).response();
  }

  @RepeatedTest(5)
  void withAlphaARebootedDirectorChecksItsServersBeforeItPreempts(RepetitionInfo seed) {
    String service =
        SERVICE
            .replace("protocol TCP", "protocol TCP\nalpha\ndelay_loop 60")
            .replaceAll("(real_server .*\\{)", "$1\nTCP_CHECK {\n}");
    var pair = new ScriptedPair(seed.getCurrentRepetition(), A + service, B + service).start();
    pair.pass(60);
    pair.a.powerOff();
    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.pass(1);
    pair.connect(pair.b, 4);

    pair.a.powerOn();
    pair.a.start();
    pair.await("a to preempt", () -> pair.a.holds(WEB));
    pair.assertConnectionsGoOn(pair.a);
  }

  @Test
  void anAddressThatTheSuccessorLacksStopsAHandover() {
    String services = SERVICE + SERVICE.replace(".100 80", ".101 80");
    String twoAddresses = ".100/24\n10.98.0.101/24";
    var pair =
        new ScriptedPair(1, A.replace(".100/24", twoAddresses) + services, B + services).start();

    String reason = "b (10.98.0.2) lacks the address of 10.98.0.101:80/tcp in virtual_ipaddress";
    assertThat(switchOver(pair, () -> {}).reason()).startsWith(reason);
    DirectorAnswer drain = pair.order(pair.a, new DirectorOrder(false, false, true, false));
    assertThat(drain.moves().getFirst().reason()).startsWith(reason);
    assertThat(pair.holders(MAIL)).containsExactly(pair.a);

    pair.b.reload(ScriptedPair.setup(B.replace(".100/24", twoAddresses) + services));
    assertThat(switchOver(pair, () -> {}).result()).isEqualTo(MoveResult.DONE);
    assertThat(pair.holders(MAIL)).containsExactly(pair.b);
  }

  @Test
  void anAddressThatOnlyThePresentMasterHasStopsTheWayBack() {
    String services = SERVICE + SERVICE.replace(".100 80", ".101 80");
    String twoAddresses = ".100/24\n10.98.0.101/24";
    var pair =
        new ScriptedPair(1, A + SERVICE, B.replace(".100/24", twoAddresses) + services).start();
    assertThat(switchOver(pair, () -> {}).result()).isEqualTo(MoveResult.DONE);

    String reason = "this director lacks the address of 10.98.0.101:80/tcp in virtual_ipaddress";
    var undrain = new DirectorOrder(true, false, true, false);
    assertThat(pair.order(pair.a, undrain).reason()).startsWith(reason);
    assertThat(order(pair, new SwitchoverOrder("web", null, true, false), () -> {}).reason())
        .startsWith(reason);
    assertThat(pair.holders(MAIL)).containsExactly(pair.b);

    pair.a.reload(ScriptedPair.setup(A.replace(".100/24", twoAddresses) + services));
    assertThat(pair.order(pair.a, undrain).result()).isEqualTo(MoveResult.DONE);
    pair.await("a to have both", () -> pair.holders(MAIL).equals(List.of(pair.a)));
  }

  @RepeatedTest(10)
  void aSwitchoverFollowsItsInstanceThroughARename(RepetitionInfo seed) {
    var pair = new ScriptedPair(seed.getCurrentRepetition(), A + SERVICE, B + SERVICE).start();
    SwitchoverAnswer answer =
        switchOver(
            pair,
            () -> {
              pair.await("the handover to begin", () -> pair.a.view().isHandingOver());
              pair.millis(50 * seed.getCurrentRepetition());
              pair.a.reload(ScriptedPair.setup(A.replace("web", "www") + SERVICE));
            });
    assertThat(answer.result()).as(answer.reason()).isEqualTo(MoveResult.DONE);
    assertThat(answer.instances()).containsExactly("www");
    pair.stays("b keeps the address", 30, () -> pair.holders(WEB).equals(List.of(pair.b)));
  }
}
