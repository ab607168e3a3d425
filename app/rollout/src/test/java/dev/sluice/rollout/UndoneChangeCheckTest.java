package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.CopyBase;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In each test a change from another file has removed web2. */
class UndoneChangeCheckTest extends RolloutRig {
  private static final Map<String, String> FIRST = Map.of("", "web1\nweb2");
  private static final Map<String, String> REPAIRED = Map.of("", "web1");
  private static final Map<String, String> FROM_FIRST = Map.of("", "web1\nweb2\nrr");
  private static final Map<String, String> FROM_REPAIRED = Map.of("", "web1\nrr");

  private boolean allowUndo;

  @BeforeEach
  void removeAServer() {
    machines.forEach(machine -> machine.disk.keySet().removeAll(List.of("web", "old")));
    machines.forEach(FakeMachine::reload);
    apply(FIRST);
    apply(REPAIRED);
    printed.clear();
    changes.clear();
  }

  @Override
  RolloutOptions options() {
    return new RolloutOptions(
        force,
        skipped,
        dryRun,
        allowedLosses,
        watch,
        eachSite,
        allowUndo,
        List.of(),
        CommandWording.PLAIN,
        "alice");
  }

  private RolloutAnswer applyCopy(
      Map<String, String> base, boolean applied, Map<String, String> files) {
    var known = new CopyBase("/root/sluice.conf", FakeMachine.set(base), 1, applied, null);
    var origin = new RolloutFileOrigin("lb1", null, 0, null, known, null);
    return run(
        new RolloutGoal.Apply("sluice.conf", FakeMachine.set(files), Map.of(), null, origin),
        MEMBERS);
  }

  @Test
  void aWorkingCopyIsRefusedAndTheOverrideKeepsTheTrial() {
    RolloutAnswer refused = applyCopy(FIRST, true, FROM_FIRST);
    assertThat(refused.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", refused.reasons()))
        .contains("(from other.conf), which removed 'web2'", "--allow-undo");
    assertThat(changes).isEmpty();
    allowUndo = true;
    assertThat(applyCopy(FIRST, true, Map.of("", "web1\nweb2\ndead")).result())
        .isEqualTo(RolloutResult.ROLLED_BACK);
    applyCopy(FIRST, true, FROM_FIRST);
    assertAllHave(FROM_FIRST);
  }

  @Test
  void directorsWithoutStoredRevisionsAreProtectedToo() {
    machines.forEach(machine -> machine.history.clear());
    assertThat(applyCopy(FIRST, true, FROM_FIRST).reasons())
        .anyMatch(line -> line.contains("removed 'web2'"));
  }

  @Test
  void aWorkingCopyThatHasTheChangeOrUndoesItsOwnPassesSilently() {
    applyCopy(FIRST, true, FROM_REPAIRED);
    assertAllHave(FROM_REPAIRED);
    applyCopy(FROM_REPAIRED, true, FIRST);
    assertAllHave(FIRST);
    assertThat(printed).noneMatch(line -> line.contains("undo"));
  }

  @Test
  void aWorkingCopyMayRepeatItsOwnChangeAfterARollback() {
    rollback();
    printed.clear();
    applyCopy(REPAIRED, true, FROM_REPAIRED);
    assertAllHave(FROM_REPAIRED);
    assertThat(printed).anyMatch(line -> line.matches("warning: .* would undo .* added 'web2'"));
  }

  @Test
  void aRollbackOfOneDirectorIsNotUndone() {
    lb(2).disk.putAll(FIRST);
    lb(2).reload();
    assertRefused(REPAIRED, "lb2", "rolled back");
  }

  @Test
  void aDirectorThatHasOnlyMissedAChangeGetsNoWarning() {
    skipped = List.of("lb2");
    apply(FIRST);
    skipped = List.of();
    printed.clear();
    apply(FIRST);
    assertThat(printed).noneMatch(line -> line.contains("undo"));
  }

  @Test
  void aColleaguesEditThatRestoresTheEarlierTextIsNoRollback() {
    apply(FIRST);
    apply(REPAIRED);

    assertThat(applyCopy(FIRST, true, FROM_FIRST).result()).isEqualTo(RolloutResult.REFUSED);
  }

  @Test
  void aNewFileFromInitReplacesAnOlderConfiguration() {
    applyCopy(FIRST, false, FROM_FIRST);
    assertAllHave(FROM_FIRST);
  }

  @Test
  void anotherFileOnlyGetsAWarning() {
    apply(FROM_REPAIRED);
    assertThat(printed).noneMatch(line -> line.contains("undo"));
    apply(FROM_FIRST);
    assertAllHave(FROM_FIRST);
    assertThat(printed)
        .filteredOn(line -> line.contains("undo"))
        .singleElement()
        .asString()
        .matches("warning: new.conf would undo .* removed 'web2'");
  }

  @Test
  void aFileThatContainsTheHandEditsIsAccepted() {
    lb(2).disk.put("", "web1\nloaded");
    lb(2).reload();
    lb(3).disk.put("", "web1\nunloaded");
    assertRefused(Map.of("", "web1\nloaded\nrr"), "lb3: /etc/sluice.conf was edited by hand");
    assertRefused(Map.of("", "web1\nunloaded\nrr"), "lb2: /etc/sluice.conf was edited by hand");
    var merged = Map.of("", "web1\nloaded\nunloaded\nrr");
    apply(merged);
    assertAllHave(merged);
  }

  @Test
  void aHandEditIsToldFromWhatAnsibleHasInstalledEverywhere() {
    for (FakeMachine machine : machines) {
      machine.store(null);
      machine.disk.put("", "web1\nweight 2");
      machine.reload();
    }
    lb(2).disk.put("", "web1\nweight 3");
    lb(2).reload();
    assertRefused(Map.of("", "web1\nweight 2\nrr"), "lb2: /etc/sluice.conf differs");
    dryRun = true;
    assertThat(apply(Map.of("", "web1\nweight 3\nrr")).result()).isEqualTo(RolloutResult.POSSIBLE);
    lb(2).disk.put("", "web1");
    lb(2).reload();
    assertRefused(Map.of("", "web1\nweight 2\nrr"), "lb2: /etc/sluice.conf differs");
  }
}
