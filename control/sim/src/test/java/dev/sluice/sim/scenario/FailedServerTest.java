package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.web;
import static dev.sluice.sim.scenario.ScriptedPair.weights;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.SimulatedHost;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** The clients of servers that stop, die or restart in turn, with {@code lost_server graceful}. */
class FailedServerTest {
  private static final InetAddress FIRST = InetAddress.ofLiteral("10.98.0.11");
  private static final InetAddress SECOND = InetAddress.ofLiteral("10.98.0.12");

  private static ScriptedPair pair(RepetitionInfo seed, String line) {
    String both =
        ScriptedPair.SYNC
            + ScriptedPair.SERVICE.replace(
                "protocol TCP",
                "protocol TCP\nauto_check\nlost_server graceful\ndelay_loop 2\n" + line);
    return new ScriptedPair(seed.getCurrentRepetition(), both + web(150, ""), both + web(100, ""))
        .start();
  }

  private static boolean probesIdleClients(SimulatedHost director) {
    return Objects.requireNonNull(director.plane())
        .table()
        .services()
        .getFirst()
        .features()
        .probesIdleClients();
  }

  @RepeatedTest(3)
  void aRefusingServerKeepsItsClientsThroughATakeoverUntilItFallsSilent(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, "");
    pair.connect(pair.a, 4);
    pair.refusing.add(FIRST);
    pair.stays("its connections", 10, () -> pair.broken(pair.a) == 0);
    pair.a.powerOff();
    pair.pass(20);
    assertThat(weights(pair.b)).isEqualTo(Map.of(11, 0, 12, 1));
    pair.assertConnectionsGoOn(pair.b);
    pair.refusing.clear();
    pair.dead.add(FIRST);
    pair.await("its removal", () -> !weights(pair.b).containsKey(11));
    assertThat(pair.broken(pair.b)).isEqualTo(2);
  }

  @RepeatedTest(3)
  void onlyTheMasterProbesIdleClientsAndOnlyWhileAServerIsLeft(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, "");
    pair.dead.add(FIRST);
    pair.stays("the master", 20, () -> probesIdleClients(pair.a) && !probesIdleClients(pair.b));
    pair.a.powerOff();
    pair.await("the new master", () -> probesIdleClients(pair.b));
    pair.dead.add(SECOND);
    pair.await("nobody", () -> !probesIdleClients(pair.b));
  }

  @RepeatedTest(3)
  void aRestartedServerIsBackBeforeTheLastOneIsDown(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed, "delay_down 600");
    pair.refusing.add(FIRST);
    pair.pass(10);
    assertThat(weights(pair.a)).containsEntry(11, 0);
    pair.refusing.clear();
    pair.refusing.add(SECOND);
    pair.stays("a server", 10, () -> weights(pair.a).containsValue(1));
    assertThat(weights(pair.a)).isEqualTo(Map.of(11, 1, 12, 0));
  }
}
