package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** When a director takes the address, and what it knows by then. */
class TakeoverTest {
  @RepeatedTest(10)
  void connectionsGoOnWhileTheMasterComesAndGoes(RepetitionInfo seed) {
    var pair =
        new ScriptedPair(
                seed.getCurrentRepetition(),
                SYNC + SERVICE + web(150, ""),
                SYNC + SERVICE + web(100, ""))
            .start();
    for (Consumer<SimulatedHost> end :
        List.<Consumer<SimulatedHost>>of(
            SimulatedHost::powerOff, SimulatedHost::kill, SimulatedHost::stop)) {
      pair.connect(pair.a, 5);
      pair.pass(1);
      end.accept(pair.a);
      pair.await("b to take over", () -> pair.b.holds(WEB));
      pair.assertConnectionsGoOn(pair.b);
      pair.connect(pair.b, 5);
      pair.await("a to lose the address", () -> !pair.a.holds(WEB));

      pair.a.powerOn();
      pair.a.start();
      pair.await("a to preempt", () -> pair.a.holds(WEB));
      pair.assertConnectionsGoOn(pair.a);
      pair.pass(15);
      assertThat(pair.holders(WEB)).containsExactly(pair.a);
    }
  }

  /** With nopreempt_strict, of two masters one is left, and it stays. */
  @RepeatedTest(10)
  void aSittingMasterAndANewcomerAgree(RepetitionInfo seed) {
    String strict = "nopreempt_strict";
    var pair = new ScriptedPair(seed.getCurrentRepetition(), web(150, strict), web(100, strict));
    pair.b.start();
    pair.pass(20);
    pair.connected = false;
    pair.a.start();
    pair.await("two masters", () -> pair.holders(WEB).size() == 2);

    pair.connected = true;
    pair.await("one to yield", () -> pair.holders(WEB).size() == 1);
    List<SimulatedHost> winner = pair.holders(WEB);
    pair.stays("one master", 30, () -> pair.holders(WEB).equals(winner));
  }

  @RepeatedTest(10)
  void aPlaneThatFailedToLoadIsTriedAgainWithoutAReload(RepetitionInfo seed) {
    var pair = new ScriptedPair(seed.getCurrentRepetition(), SERVICE + web(150, ""), "");
    pair.a.refusePlane(true);
    pair.a.start();
    pair.stays("no address without a plane", 20, () -> !pair.a.holds(WEB));
    assertThat(Objects.requireNonNull(pair.a.vrrp("web")).kind()).isEqualTo(VrrpState.FAULT);

    pair.a.refusePlane(false);
    pair.await("the address", () -> pair.a.holds(WEB));
    pair.connect(pair.a, 1);
  }
}
