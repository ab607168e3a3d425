package dev.sluice.sim.scenario;

import static dev.sluice.sim.scenario.ScriptedPair.SERVICE;
import static dev.sluice.sim.scenario.ScriptedPair.SYNC;
import static dev.sluice.sim.scenario.ScriptedPair.WEB;
import static dev.sluice.sim.scenario.ScriptedPair.web;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.Machine;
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

  private static SyncSnapshot.Peer peerOf(Machine machine) {
    return machine.peers().getFirst();
  }

  @RepeatedTest(5)
  void aBackupThatWasCutOffForLongCatchesUpWithinSeconds(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.device("eth0", false);
    pair.connect(pair.a, 5);
    pair.pass(120);
    assertThat(peerOf(pair.b).taking().stage()).isEqualTo(Stage.APART);

    pair.b.device("eth0", true);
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

    pair.a.reload(ScriptedPair.setup(MASTER + smaller));
    pair.stays("the link", 3, () -> peerOf(pair.a).taking().stage() == Stage.IN_STEP);
    assertThat(SyncProbe.missingServers(pair.b)).isEmpty();
  }

  @RepeatedTest(3)
  void aMasterThatCannotForwardGivesWayToABackupWithoutRoom(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.refuseCopies(true);
    pair.connect(pair.a, 5);
    pair.await("a to hear of it", () -> peerOf(pair.a).giving().withoutRoom() > 0);

    pair.a.refuseHooks(true);

    pair.await("b to take over", () -> pair.b.holds(WEB));
  }

  @RepeatedTest(3)
  void idleConnectionsThatFoundNoRoomAreCopiedLater(RepetitionInfo seed) {
    ScriptedPair pair = start(seed, MASTER + SERVICE, BACKUP + SERVICE);
    pair.b.refuseCopies(true);
    pair.connect(pair.a, 5);
    pair.pass(1);
    pair.stays("the shortage", 20, () -> !peerOf(pair.a).giving().isInSync());

    pair.b.refuseCopies(false);
    pair.await("a full copy", () -> peerOf(pair.a).giving().isInSync());
    pair.a.powerOff();

    pair.await("b to take over", () -> pair.b.holds(WEB));
    pair.assertConnectionsGoOn(pair.b);
  }
}
