package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.sim.cluster.SimulatedHost;
import java.net.InetAddress;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** A director has a fault that its daemon cannot repair. Director a has the higher priority. */
class ImpairedMasterTest {
  private static final long HOUR = 3600 * SimulationTime.SECOND;
  private static final String CHECKED =
      SERVICE
          .replace("protocol TCP", "protocol TCP\ndelay_loop 2")
          .replaceAll("(real_server .*)", "$1\nTCP_CHECK {\nretry 0\nconnect_timeout 1\n}");

  private static ScriptedPair pair(RepetitionInfo seed) {
    return new ScriptedPair(
            seed.getCurrentRepetition(),
            SYNC + CHECKED + web(150, ""),
            SYNC + CHECKED + web(100, ""))
        .start();
  }

  private static BooleanSupplier serves(ScriptedPair pair, SimulatedHost host) {
    return () -> pair.holders(WEB).equals(List.of(host));
  }

  @RepeatedTest(3)
  void aMasterWhoseChecksHangKeepsItsServersAndHandsOverToAPeerThatSeesOneDie(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.a.stallChecks(60 * SimulationTime.SECOND);
    pair.dead.add(InetAddress.ofLiteral("10.98.0.11"));

    pair.stays("a serves until a check is 10 s late", 11, serves(pair, pair.a));
    pair.pass(9);
    assertThat(ScriptedPair.weights(pair.a)).containsOnlyKeys(11, 12);
    assertThat(ScriptedPair.weights(pair.b)).containsOnlyKeys(12);
    pair.stays("b serves until a has been well for a while", 65, serves(pair, pair.b));
    pair.await("a preempts", serves(pair, pair.a));
  }

  @RepeatedTest(3)
  void twoDirectorsWhoseChecksHangGoOnServing(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.a.stallChecks(HOUR);
    pair.b.stallChecks(HOUR);
    pair.stays("a serves", 90, serves(pair, pair.a));
  }

  @RepeatedTest(3)
  void aLoneDirectorGoesOnServing(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.b.powerOff();
    pair.a.stallChecks(HOUR);
    pair.a.refuseRoute(true);
    pair.stays("a serves", 90, serves(pair, pair.a));
  }

  @RepeatedTest(3)
  void aDrainIsRefusedIfTheChecksOfThePeerHang(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.b.stallChecks(HOUR);
    pair.pass(12);
    assertThat(pair.order(pair.a, new DirectorOrder(false, false, true, false)).toString())
        .contains("the health checks of", "do not run");
    assertThat(pair.holders(WEB)).containsExactly(pair.a);
  }

  @RepeatedTest(3)
  void aRouteThatIsRefusedForTwoSecondsMovesNothing(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.a.refuseRoute(true);
    pair.pass(2);
    pair.a.refuseRoute(false);
    pair.stays("a serves", 30, serves(pair, pair.a));
  }

  @RepeatedTest(3)
  void aMasterThatLacksARouteHandsOverAndTriesAgainLessOften(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.connect(pair.a, 4);
    pair.a.refuseRoute(true);
    pair.pass(9);
    pair.assertConnectionsGoOn(pair.b);
    pair.stays("b serves", 50, serves(pair, pair.b));
    pair.await("a tries again", serves(pair, pair.a));
    pair.await("a steps down again", serves(pair, pair.b));
    pair.stays("b serves", 110, serves(pair, pair.b));
  }

  @RepeatedTest(3)
  void aRouteThatBothKernelsRefuseMovesTheAddressOnlyOnce(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed);
    pair.a.refuseRoute(true);
    pair.b.refuseRoute(true);
    pair.await("a steps down", serves(pair, pair.b));
    pair.stays("b serves", 200, serves(pair, pair.b));
  }
}
