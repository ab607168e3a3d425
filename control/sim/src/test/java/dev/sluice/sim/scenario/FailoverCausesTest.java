package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.mail;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

/** What each director logs as the cause when an address moves. */
class FailoverCausesTest {
  private static final String GROUP = "vrrp_sync_group both {\ngroup {\nweb\nmail\n}\n}\n";

  /** A stalled VRRP thread reads adverts first, and then logs the cause without who asked. */
  private static final SimulatedDelaysAndLoss NO_STALLS =
      new SimulatedDelaysAndLoss(200_000, 200_000, 0, 0, 0, 0);

  private static ScriptedPair pair(long seed, String sync) {
    return new ScriptedPair(
            seed, sync + web(150, "") + SERVICE, sync + web(100, "") + SERVICE, NO_STALLS)
        .start();
  }

  /** The changes of state into and out of MASTER that something causes. */
  private static List<String> after(ScriptedPair pair, Runnable action) {
    pair.changes.clear();
    action.run();
    pair.pass(20);
    return pair.changes.stream().filter(change -> !change.endsWith(": started")).toList();
  }

  private static void switchOver(ScriptedPair pair, boolean back, boolean force) {
    var order = new SwitchoverOrder("web", null, back, force, "alice");
    pair.a.submitCommand(new HandoverCommand.Switchover(order, false), _ -> {});
  }

  @Test
  void aSilentMasterIsNotAPreemption() {
    ScriptedPair pair = pair(1, SYNC);

    assertThat(after(pair, pair.a::powerOff))
        .containsExactly("b web MASTER: master 10.98.0.1 fell silent for 3.6 s");
    pair.a.powerOn();
    assertThat(after(pair, pair.a::start))
        .containsExactly(
            "a web MASTER: preempted 10.98.0.2 (priority 150 over 100)",
            "b web BACKUP: preempted by 10.98.0.1 (priority 150 over 100)");
  }

  @RepeatedTest(5)
  void bothDirectorsNameWhoSwitchedOver(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed.getCurrentRepetition(), SYNC);

    assertThat(after(pair, () -> switchOver(pair, false, false)))
        .containsExactly(
            "b web MASTER: switchover by alice on a: master 10.98.0.1 left",
            "a web BACKUP: switchover by alice: 10.98.0.2 took over");
    assertThat(after(pair, () -> switchOver(pair, true, false)))
        .containsExactly(
            "a web MASTER: switchover by alice: took the addresses back",
            "b web BACKUP: switchover by alice on a: preempted by 10.98.0.1 (priority 150 over 100)");
    assertThat(
            after(
                pair,
                () -> pair.order(pair.a, new DirectorOrder(false, false, false, false, "bob"))))
        .containsExactly(
            "b web MASTER: switchover by bob (drain director) on a: master 10.98.0.1 left",
            "a web BACKUP: switchover by bob (drain director): 10.98.0.2 took over");
  }

  /** The peer is still prepared from the last one, so nothing waits for it to prepare. */
  @RepeatedTest(5)
  void bothNameItWhenSwitchoversFollowEachOtherClosely(RepetitionInfo seed) {
    ScriptedPair pair = pair(seed.getCurrentRepetition(), SYNC);
    pair.changes.clear();

    for (int i = 0; i < 6; i++) {
      switchOver(pair, i % 2 == 1, false);
      pair.pass(3);
    }

    assertThat(pair.changes)
        .hasSize(12)
        .allMatch(change -> change.contains(": switchover by alice"));
  }

  @Test
  void withoutConnectionSyncOnlyOneDirectorKnowsOfASwitchover() {
    ScriptedPair pair = pair(1, "");

    assertThat(after(pair, () -> switchOver(pair, false, true)))
        .containsExactly(
            "b web MASTER: master 10.98.0.1 left",
            "a web BACKUP: switchover by alice: 10.98.0.2 took over");
  }

  @Test
  void aStopRightAfterASwitchoverIsNotPutDownToIt() {
    ScriptedPair pair = pair(1, SYNC);
    switchOver(pair, false, false);
    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.pass(1);
    switchOver(pair, true, false);
    pair.await("a to return", () -> pair.a.holds(WEB));
    pair.pass(1);

    assertThat(after(pair, pair.a::stop)).containsExactly("b web MASTER: master 10.98.0.1 left");
  }

  @Test
  void theMembersOfASyncGroupHaveTheCauseToo() {
    var pair =
        new ScriptedPair(
                1,
                SYNC + GROUP + web(150, "") + mail(150) + SERVICE,
                SYNC + GROUP + web(100, "") + mail(100) + SERVICE,
                NO_STALLS)
            .start();

    assertThat(after(pair, () -> switchOver(pair, false, false)))
        .hasSize(4)
        .allMatch(change -> change.contains(": switchover by alice"));
    assertThat(after(pair, pair.b::powerOff))
        .hasSize(2)
        .allMatch(change -> change.contains("MASTER: master 10.98.0.2 fell silent for "));
  }
}
