package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.cluster.SyncProbe;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Stage;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** The sync link between two directors, through breaks and reloads. */
class PeerLinkTest {
  private static final String MASTER = SYNC + web(150, "");
  private static final String BACKUP = SYNC + web(100, "");

  private static ScriptedPair start(RepetitionInfo seed, String fileOfA, String fileOfB) {
    return new ScriptedPair(seed.getCurrentRepetition(), fileOfA, fileOfB).start();
  }

  private static SyncSnapshot.Peer peerOf(SimulatedHost machine) {
    return machine.peers().getFirst();
  }

  @RepeatedTest(5)
  void aBackupThatWasCutOffForLongCatchesUpWithinSeconds(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.setDeviceUp("eth0", false);
    pair.connect(pair.a, 5);
    pair.pass(120);
    assertThat(peerOf(pair.b).inbound().stage()).isEqualTo(Stage.APART);

    pair.b.setDeviceUp("eth0", true);
    // The rest of a failing attempt, the longest pause, and a round.
    pair.pass(4);
    pair.a.powerOff();
    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.assertConnectionsGoOn(pair.b);
  }

  @RepeatedTest(5)
  void anAbsentPeerKeepsItsNameItsSiteAndTheTimeItLeft(RepetitionInfo seed) {
    String site = SERVICE + "site north {\nnetwork 10.98.0.0/24\n}\n";
    ScriptedPair pair = start(seed, MASTER + site, BACKUP + site);
    pair.a.powerOff();
    pair.await("b to miss a", () -> peerOf(pair.b).absence() != null);
    SyncSnapshot.Peer missed = peerOf(pair.b);
    assertThat(missed.name()).isEqualTo("a");
    assertThat(missed.site()).isEqualTo("north");

    pair.pass(20);
    assertThat(peerOf(pair.b).absence()).isEqualTo(missed.absence());
  }

  @RepeatedTest(5)
  void aServerThatThePeerRemovesTooIsNoLongerMissing(RepetitionInfo seed) {
    String smaller = SERVICE.replaceAll("real_server 10.98.0.12 80 \\{\\s*}", "");
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + smaller);
    pair.connect(pair.a, 2);
    pair.await("b to lack a server", () -> SyncProbe.missingServers(pair.b).size() == 1);
    pair.await("the gap", () -> bothKnowOfAGap(pair));

    pair.a.reload(ScriptedPair.setup(MASTER + smaller));
    pair.stays("the link", 3, () -> peerOf(pair.a).inbound().stage() == Stage.IN_STEP);
    assertThat(SyncProbe.missingServers(pair.b)).isEmpty();
    assertThat(isInSync(pair)).isTrue();
  }

  @RepeatedTest(3)
  void aMasterThatCannotForwardStepsDownForABackupWithoutCapacity(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.refuseSyncedConnections(true);
    pair.connect(pair.a, 5);
    pair.await("a to hear of it", () -> peerOf(pair.a).outbound().overflowCount() > 0);

    pair.a.refuseHooks(true);

    pair.await("b to take over", () -> pair.b.holds(WEB));
  }

  @RepeatedTest(3)
  void idleConnectionsThatFoundNoCapacityAreCopiedLater(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.refuseSyncedConnections(true);
    pair.connect(pair.a, 5);
    pair.pass(1);
    pair.stays("the shortage", 20, () -> !peerOf(pair.a).outbound().isInSync());

    pair.b.refuseSyncedConnections(false);
    pair.await("a full copy", () -> peerOf(pair.a).outbound().isInSync());
    pair.a.powerOff();

    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.assertConnectionsGoOn(pair.b);
  }

  private static boolean isInSync(ScriptedPair pair) {
    return peerOf(pair.a).outbound().isInSync() && peerOf(pair.b).inbound().isInSync();
  }

  private static boolean bothKnowOfAGap(ScriptedPair pair) {
    return !peerOf(pair.a).outbound().isInSync() && !peerOf(pair.b).inbound().isInSync();
  }

  private static ScriptedPair startWithoutTheService(RepetitionInfo seed) {
    ScriptedPair pair =
        start(seed, MASTER + SERVICE, BACKUP + SERVICE.replace(".100 80", ".100 81"));
    pair.connect(pair.a, 2);
    pair.await("the gap", () -> bothKnowOfAGap(pair));
    return pair;
  }

  @RepeatedTest(2)
  void aBackupWithoutTheServiceIsNotInSyncUntilItHasIt(RepetitionInfo seed) {
    ScriptedPair pair = startWithoutTheService(seed);
    pair.stays("the gap", 200, () -> bothKnowOfAGap(pair));

    pair.b.reload(ScriptedPair.setup(BACKUP + SERVICE));
    pair.await("sync", () -> isInSync(pair));
    pair.a.powerOff();

    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.assertConnectionsGoOn(pair.b);
  }

  @RepeatedTest(2)
  void aGapEndsWithItsConnections(RepetitionInfo seed) {
    ScriptedPair pair = startWithoutTheService(seed);
    pair.close(pair.a);
    pair.pass(170);

    pair.await("sync", () -> isInSync(pair));
  }

  /** The first copy takes 16 s. */
  private static ScriptedPair returnSlowly(RepetitionInfo seed, int syncWait) {
    String sync = SYNC.replace("key /key", "key /key\nsync_wait " + syncWait);
    String fast = "version 3\nadvert_int 0.2";
    var pair =
        new ScriptedPair(
            seed.getCurrentRepetition(),
            sync + web(150, fast) + SERVICE,
            sync + web(100, fast) + SERVICE);
    pair.b.start();
    pair.pass(20);
    pair.connect(pair.b, 4_000);
    pair.a.slowSync(true);
    pair.a.start();
    pair.pass(1);
    return pair;
  }

  @RepeatedTest(2)
  void aCopyThatMakesProgressOutlastsSyncWait(RepetitionInfo seed) {
    ScriptedPair pair = returnSlowly(seed, 6);

    pair.await("a to preempt", () -> pair.a.holds(WEB));

    assertThat(pair.broken(pair.a)).isZero();
  }

  @RepeatedTest(2)
  void aCopyThatStallsForSyncWaitIsNotAwaited(RepetitionInfo seed) {
    for (int syncWait : new int[] {0, 1}) {
      ScriptedPair pair = returnSlowly(seed, syncWait);

      pair.await("a to preempt", () -> pair.a.holds(WEB));

      assertThat(peerOf(pair.a).inbound().connections()).isLessThan(4_000);
    }
  }

  @RepeatedTest(2)
  void aCopyDelaysNoTakeoverFromADeadMaster(RepetitionInfo seed) {
    ScriptedPair pair = returnSlowly(seed, 6);
    pair.pass(8);

    pair.b.powerOff();
    pair.pass(1);

    assertThat(pair.a.holds(WEB)).isTrue();
  }
}
