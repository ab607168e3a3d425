package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Physics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop is a handover where {@code drain director} would be accepted, and is never refused. */
class StopTest {
  private static ScriptedPair pair(String sync, String serviceOfB) {
    return new ScriptedPair(
            1, sync + web(150, "") + SERVICE, sync + web(100, "") + serviceOfB, Physics.EXACT)
        .start();
  }

  private static int millisToEnd(ScriptedPair pair, Machine stopping) {
    int millis = 0;
    for (; stopping.runs() && millis < 10_000; millis += 10) {
      pair.millis(10);
    }
    return millis;
  }

  @Test
  void theMasterServesUntilItsSuccessorDoesAndNeverBecomesBackup() {
    ScriptedPair pair = pair(SYNC, SERVICE);
    pair.changes.clear();

    pair.a.stop();
    pair.stays("somebody has the address", 3, () -> !pair.holders(WEB).isEmpty());

    assertThat(pair.a.runs()).isFalse();
    assertThat(pair.changes).containsExactly("b web MASTER: master 10.98.0.1 left");
    pair.a.start();
    pair.await("a to return, as no standby was stored", () -> pair.a.holds(WEB));
  }

  @Test
  void aSecondSignalChangesNothing() {
    ScriptedPair pair = pair(SYNC, SERVICE);

    pair.a.stop();
    pair.millis(300);
    pair.a.stop();

    pair.stays("somebody has the address", 3, () -> !pair.holders(WEB).isEmpty());
    assertThat(pair.a.runs()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 150, 300, 450, 900, 1_100})
  void aPeerThatFreezesMeanwhileCostsThreeSecondsAtMost(int afterMillis) {
    ScriptedPair pair = pair(SYNC, SERVICE);

    pair.a.stop();
    pair.millis(afterMillis);
    pair.b.freeze();

    assertThat(afterMillis + millisToEnd(pair, pair.a)).isLessThanOrEqualTo(3_000);
  }

  @Test
  void anUnfitPeerIsNotWaitedForAfterPriorityZero() {
    ScriptedPair pair = pair(SYNC, "");

    pair.a.stop();

    assertThat(millisToEnd(pair, pair.a)).isLessThan(2_100);
    assertThat(pair.holders(WEB)).isEmpty();
  }

  @Test
  void bothStopAtOnce() {
    ScriptedPair pair = pair(SYNC, SERVICE);

    pair.a.stop();
    pair.b.stop();

    assertThat(millisToEnd(pair, pair.b)).isLessThan(100);
    assertThat(millisToEnd(pair, pair.a)).isLessThan(500);
  }

  @Test
  void withoutSyncOrWithoutAPeerNothingIsWaitedFor() {
    ScriptedPair unsynced = pair("", SERVICE);
    unsynced.a.stop();
    assertThat(millisToEnd(unsynced, unsynced.a)).isLessThan(100);

    ScriptedPair alone = pair(SYNC, SERVICE);
    alone.b.powerOff();
    alone.pass(5);
    alone.a.stop();
    assertThat(millisToEnd(alone, alone.a)).isLessThan(100);
  }
}
