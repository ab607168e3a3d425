package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.sim.cluster.SimulatedHost;
import java.net.InetAddress;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** No client reaches a server on the strength of an old check, or of none. */
class UnverifiedServerTest {
  private static final InetAddress FIRST = InetAddress.ofLiteral("10.98.0.11");

  private static ScriptedPair pair(RepetitionInfo seed, int delayLoop) {
    return pair(seed, "delay_loop " + delayLoop);
  }

  private static ScriptedPair pair(RepetitionInfo seed, String lines) {
    String both =
        ScriptedPair.SYNC.replace("}", "share_changes\n}")
            + ScriptedPair.SERVICE
                .replace("protocol TCP", "protocol TCP\nwarmup 1\n" + lines)
                .replaceAll("(real_server .*)", "$1\nTCP_CHECK {\nretry 3\n}");
    return new ScriptedPair(seed.getCurrentRepetition(), both + web(150, ""), both + web(100, ""))
        .start();
  }

  private static void change(ScriptedPair pair, Operation operation) {
    pair.change(pair.b, ServiceChange.of(operation, null, "10.98.0.11"), false);
  }

  private static boolean usesFirst(SimulatedHost director) {
    return ScriptedPair.weights(director).getOrDefault(11, 0) > 0;
  }

  @RepeatedTest(3)
  void anUndrainedServerKeepsItsConnectionsAndGetsNewOnesWhenItListens(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, 600);
    pair.connect(pair.a, 4);
    change(pair, Operation.DRAIN);
    pair.shuttingDown.add(FIRST);
    change(pair, Operation.UNDRAIN);
    pair.stays(
        "only its old clients",
        10,
        () -> !usesFirst(pair.a) && !usesFirst(pair.b) && pair.broken(pair.a) == 0);
    pair.shuttingDown.clear();
    pair.await("new clients", () -> usesFirst(pair.a) && usesFirst(pair.b));
  }

  @RepeatedTest(3)
  void aHealthyServerIsBackAtOnce(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, 600);
    for (Operation out : List.of(Operation.DRAIN, Operation.MAINTENANCE, Operation.REMOVE)) {
      change(pair, out);
      change(pair, Operation.RESET);
      pair.millis(100);
      assertThat(List.of(pair.a, pair.b)).as("after %s", out).allMatch(m -> usesFirst(m));
    }
  }

  @RepeatedTest(3)
  void aReturningMasterSendsNobodyToAServerThatDiedMeanwhile(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, 2);
    pair.a.powerOff();
    pair.shuttingDown.add(FIRST);
    pair.await("b to take it out", () -> !usesFirst(pair.b));
    pair.a.powerOn();
    pair.a.start();
    BooleanSupplier spared = () -> !pair.a.holds(WEB) || !usesFirst(pair.a);
    pair.stays("no client for it", 18, spared);
    assertThat(pair.holders(WEB)).as("before a's own verdict").containsExactly(pair.a);
    pair.stays("no client for it", 20, spared);
  }

  @RepeatedTest(3)
  void suspendedChecksAreReplacedByTheMastersBeforeAPreemption(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, "delay_loop 2\nha_suspend");
    pair.a.powerOff();
    assertReturnSparesDeadServer(pair);
  }

  @RepeatedTest(3)
  void suspendedChecksAreReplacedByTheMastersAfterAnUpgrade(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, "delay_loop 2\nha_suspend");
    assertThat(pair.a.restartDrain().drain(_ -> {})).isTrue();
    pair.pass(10);
    pair.a.kill();
    assertReturnSparesDeadServer(pair);
  }

  private static void assertReturnSparesDeadServer(ScriptedPair pair) {
    pair.shuttingDown.add(FIRST);
    pair.await("b to take it out", () -> !usesFirst(pair.b));
    pair.a.powerOn();
    pair.a.start();
    pair.stays("no client for it", 40, () -> !pair.a.holds(WEB) || !usesFirst(pair.a));
    assertThat(pair.holders(WEB)).containsExactly(pair.a);
    pair.shuttingDown.clear();
    pair.await("a's own check to pass", () -> usesFirst(pair.a));
  }
}
