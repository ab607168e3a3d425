package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.mail;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.plane.MemoryPlaneVerdict;
import dev.sluice.sim.plane.TcpSegmentKind;
import java.net.InetAddress;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop is a handover where {@code drain director} would be accepted, and is never refused. */
class StopTest {
  private static ScriptedPair pair(String sync, String serviceOfB) {
    return new ScriptedPair(
            1,
            sync + web(150, "") + SERVICE,
            sync + web(100, "") + serviceOfB,
            SimulatedDelaysAndLoss.EXACT)
        .start();
  }

  private static int millisToEnd(ScriptedPair pair, SimulatedHost stopping) {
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
  void aPeerThatFreezesMeanwhileCostsUpToThreeSeconds(int afterMillis) {
    ScriptedPair pair = pair(SYNC, SERVICE);

    pair.a.stop();
    pair.millis(afterMillis);
    pair.b.freeze();

    assertThat(afterMillis + millisToEnd(pair, pair.a)).isLessThanOrEqualTo(3_000);
  }

  @Test
  void anIncapablePeerCostsOnlyItsAnswer() {
    ScriptedPair pair = pair(SYNC, "");

    pair.a.stop();

    assertThat(millisToEnd(pair, pair.a)).isLessThan(500);
    assertThat(pair.holders(WEB)).isEmpty();
  }

  /** The peer lacks the second service, so a drain would be refused. */
  @Test
  void aStopThatIsNoHandoverSendsItsLastConnections() {
    String second = SERVICE.replace("10.98.0.100 80", "10.98.0.100 81");
    ScriptedPair pair =
        new ScriptedPair(
                1,
                SYNC + web(150, "") + SERVICE + second,
                SYNC + web(100, "") + SERVICE,
                SimulatedDelaysAndLoss.EXACT)
            .start();

    pair.a.stop();
    for (; pair.a.holds(WEB); pair.millis(1)) {
      pair.connect(pair.a, 1);
    }
    pair.await("b to take over", () -> pair.b.holds(WEB));

    assertThat(pair.halfOpen(pair.b)).isZero();
    pair.assertConnectionsGoOn(pair.b);
  }

  /** A router has static routes to both directors. */
  @Test
  void aDirectorWithoutVrrpSendsItsLastConnections() {
    String file = SYNC + SERVICE.replace("10.98.0.100 80", "fwmark 7");
    ScriptedPair pair = new ScriptedPair(1, file, file, SimulatedDelaysAndLoss.EXACT).start();
    MemoryPlane stopping = Objects.requireNonNull(pair.a.plane());
    MemoryPlane remaining = Objects.requireNonNull(pair.b.plane());
    VirtualServer.Key service = stopping.table().services().getFirst().key();
    InetAddress client = InetAddress.ofLiteral("10.98.0.9");
    var _ = stopping.packet(service, client, 4000, TcpSegmentKind.SYN);
    var verdict = stopping.packet(service, client, 4000, TcpSegmentKind.DATA);

    pair.a.stop();
    pair.await("a to end", () -> !pair.a.runs());

    assertThat(remaining.isHalfOpen(service, client, 4000)).isFalse();
    assertThat(remaining.packet(service, client, 4000, TcpSegmentKind.DATA))
        .isEqualTo(verdict)
        .isInstanceOf(MemoryPlaneVerdict.Forwarded.class);
  }

  @Test
  void bothStopAtOnce() {
    ScriptedPair pair = pair(SYNC, SERVICE);

    pair.a.stop();
    pair.b.stop();

    assertThat(millisToEnd(pair, pair.b)).isLessThan(100);
    assertThat(millisToEnd(pair, pair.a)).isLessThan(500);
  }

  /** Each is master of one instance, and takes over without a skew. */
  private static ScriptedPair crossed() {
    UnaryOperator<String> file =
        instances -> SYNC + instances.replace("eth0", "eth0\nfast_release on") + SERVICE;
    String a = file.apply(web(150, "") + mail(100));
    String b = file.apply(web(100, "") + mail(150));
    return new ScriptedPair(1, a, b, SimulatedDelaysAndLoss.EXACT).start();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 25, 50})
  void aSuccessorThatStopsDuringThePreparationIsNotWaitedFor(int afterMillis) {
    ScriptedPair pair = crossed();

    pair.b.stop();
    pair.millis(afterMillis);
    pair.a.stop();

    assertThat(millisToEnd(pair, pair.b)).isLessThan(500);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 75, 100, 150, 300})
  void aDirectorThatStopsBecomesMasterOfNothing(int afterMillis) {
    ScriptedPair pair = crossed();
    pair.b.stop();
    pair.millis(afterMillis);
    pair.changes.clear();

    pair.a.stop();
    pair.pass(3);

    assertThat(pair.changes).isEmpty();
    assertThat(pair.a.runs() || pair.b.runs()).isFalse();
  }

  @Test
  void aLostPriorityZeroIsRepeatedWhileTheMasterServes() {
    ScriptedPair rehearsal = pair(SYNC, SERVICE);
    rehearsal.a.stop();
    int untilTakeover = 0;
    for (; !rehearsal.b.holds(WEB) && untilTakeover < 3_000; untilTakeover++) {
      rehearsal.millis(1);
    }
    int skewOfB = 609;
    ScriptedPair pair = pair(SYNC, SERVICE);
    pair.changes.clear();

    pair.a.stop();
    pair.millis(untilTakeover - skewOfB - 10);
    pair.connected = false;
    pair.millis(20);
    pair.connected = true;
    pair.stays("only a has the address", 1, () -> pair.a.holds(WEB) && !pair.b.holds(WEB));

    pair.stays("somebody has the address", 3, () -> !pair.holders(WEB).isEmpty());
    assertThat(pair.changes).containsExactly("b web MASTER: master 10.98.0.1 left");
  }

  @Test
  void withKeepPlaneNothingIsWaitedFor() {
    ScriptedPair pair = pair(SYNC, SERVICE);
    pair.a.skipHandovers();

    pair.a.stop();

    assertThat(millisToEnd(pair, pair.a)).isLessThan(100);
    assertThat(pair.holders(WEB)).isEmpty();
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
