package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Links;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.sync.key.KeyRotation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Directors that were in sync before a change are in sync after it. */
class StayInSyncTest extends RolloutRig {
  private static final String OTHER_SITE = "198.51.100.1";

  private static String oldKey;
  private static String bothKeys;
  private static String newKey;

  @BeforeAll
  static void rotate(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("key");
    KeyRotation.create(file);
    oldKey = Files.readString(file, StandardCharsets.ISO_8859_1);
    KeyRotation.add(file);
    bothKeys = Files.readString(file, StandardCharsets.ISO_8859_1);
    KeyRotation.dropOld(file);
    newKey = Files.readString(file, StandardCharsets.ISO_8859_1);
  }

  @BeforeEach
  void inSync() {
    for (FakeMachine machine : machines) {
      List<String> others =
          MEMBERS.stream().filter(m -> !m.equals(machine.member)).map(Member::address).toList();
      machine.livePeers = new ArrayList<>(others);
      machine.links =
          new Links(new ArrayList<>(), List.of(), List.of(), 8849, new ArrayList<>(others));
    }
    keys(oldKey, oldKey, oldKey);
  }

  private void keys(String... each) {
    for (int i = 0; i < each.length; i++) {
      machines.get(i).disk.put(FakeMachine.KEY, each[i]);
    }
  }

  private void assertAllHaveKey(String key) {
    assertThat(machines).allMatch(machine -> key.equals(machine.disk.get(FakeMachine.KEY)));
  }

  private void loseDuringTheTrials(String peer) {
    atStep =
        () -> {
          if (!trials().isEmpty()) {
            lb(1).livePeers.remove(peer);
          }
        };
  }

  @Test
  void newPeersThatDoNotConnectGetAWarningWithTheRule() {
    for (FakeMachine machine : machines) {
      machine.members = List.of();
      machine.livePeers.clear();
    }
    var outcome = apply(B);
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.unverified())
        .singleElement()
        .asString()
        .contains("lb1 is not in sync", "--add-port=8849/tcp");
  }

  @Test
  void theNewestKeyTravelsFromAnyDirector() {
    keys(oldKey, oldKey, bothKeys);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertThat(trials()).containsExactly("lb2", "lb1");
    assertAllHaveKey(bothKeys);
    keys(bothKeys, newKey);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertAllHaveKey(newKey);
  }

  @Test
  void theOperatorsKeyTravelsOnlyIfItIsNewer() {
    for (String own : List.of(newKey, bothKeys, oldKey)) {
      var goal =
          new RolloutGoal.Apply("x", FakeMachine.set(A), Map.of(), FakeMachine.text("key", own));
      assertThat(run(goal, MEMBERS).result()).isEqualTo(RolloutResult.DONE);
      assertAllHaveKey(own.equals(newKey) ? oldKey : bothKeys);
    }
  }

  @Test
  void keysWithNothingInCommonAreRefusedUntilOneIsRemoved() {
    keys(newKey, oldKey, "damaged");
    assertRefused(A, "lb2: /key differs from the key of lb1", "lb3: /key differs", "remove");
    lb(2).disk.remove(FakeMachine.KEY);
    lb(3).disk.remove(FakeMachine.KEY);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertAllHaveKey(newKey);
  }

  @Test
  void aDryRunNamesTheKeyAndSendsNothing() {
    keys(bothKeys);
    dryRun = true;
    apply(A);
    assertThat(printed).containsSubsequence("lb2, lb3:", "  /key is replaced by a newer one");
    assertThat(changes).isEmpty();
  }

  @Test
  void aDroppedKeyReturnsIfAnotherSiteNeedsIt() {
    keys(bothKeys, newKey, bothKeys);
    lb(1).livePeers.add(OTHER_SITE);
    lb(1).links.syncPeers().add(OTHER_SITE);
    loseDuringTheTrials(OTHER_SITE);
    RolloutAnswer outcome = apply(A);
    assertThat(outcome.result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(outcome.reasons()).contains("lb1: it is no longer in sync with " + OTHER_SITE);
    assertAllHaveKey(bothKeys);
  }

  @Test
  void aPeerThatIsLostFailsTheTrialUnlessItWasLostBefore() {
    loseDuringTheTrials("192.0.2.3");
    assertThat(apply(B).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertAllHave(A);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void aPeerOutsideTheBlockMayBeDropped() {
    lb(1).livePeers.add(OTHER_SITE);
    loseDuringTheTrials(OTHER_SITE);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void peerLinesMustNameEachDirectorByOneOfItsAddresses() {
    lb(1).links.syncPeers().set(0, "10.0.0.2");
    assertRefused(B, "lb1 would no longer get the connections of lb2: no peer line has 192.0.2.2");
    lb(2).links.addresses().add("10.0.0.2");
    atStep =
        () -> {
          if (!trials().isEmpty()) {
            lb(1).livePeers.set(0, "10.0.0.2");
          }
        };
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void allNeedTheSamePort() {
    lb(3).links = new Links(List.of(), List.of(), List.of(), 9000, lb(3).livePeers);
    assertRefused(B, "lb1 would no longer get the connections of lb3: their ports differ");
  }

  @Test
  void droppingTheOldKeyWithoutADirectorSaysHowItReturns() {
    skipped = List.of("lb3");
    keys(bothKeys);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertThat(rollout.stepBeforeRepeating()).isEmpty();

    keys(newKey);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertThat(printed)
        .anyMatch(line ->
            line.startsWith("warning: the change drops the old sync key, and leaves out lb3"));
    assertThat(rollout.stepBeforeRepeating()).contains("scp -p /key 192.0.2.3:/key");

    skipped = List.of();
    lb(3).disk.put(FakeMachine.KEY, newKey);
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void theOnlyRemainingDirectorWarnsAboutItsOwnDroppedKey() {
    skipped = List.of("lb2", "lb3");
    dryRun = true;
    keys(newKey);
    lb(1).moreChanges = List.of("/key has new contents");
    apply(A);
    assertThat(printed).anyMatch(line -> line.contains("drops the old sync key"));
  }
}
