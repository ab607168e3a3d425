package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.Inspection.Fault;
import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.VipProbe;
import java.util.List;
import org.junit.jupiter.api.Test;

class RolloutInspectionCheckTest extends RolloutRig {
  private static final String WEB = "192.0.2.10:80/tcp";

  private static Inspection fault(boolean known, boolean missing) {
    return new Inspection(
        List.of(new Fault("id", "a fault", known, missing)),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        0);
  }

  private static Inspection newServer() {
    var use =
        new VipUse(
            WEB, WEB, "192.0.2.10", 80, List.of("192.0.2.23"), false, List.of(), null, null, null);
    return new Inspection(List.of(), List.of(), List.of(use), List.of(), List.of(), List.of(), 0);
  }

  @Test
  void aNewErrorNeedsForceButNeverStopsARollback() {
    machines.forEach(machine -> machine.inspection = fault(false, false));
    assertRefused(B, "lb1, lb2, lb3: a fault", "fix or remove that line");
    force = true;
    assertThat(apply(B).reasons()).containsExactly("lb1, lb2, lb3: a fault");
    force = false;
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(A);
  }

  @Test
  void aFileThatOneDirectorLacksRefusesTheChange() {
    lb(2).inspection = fault(false, true);
    assertRefused(B, "lb2: a fault", "not copied");
  }

  @Test
  void anOldFaultIsExcusedWhereItRunsAndOnANewDirector() {
    lb(1).inspection = fault(true, true);
    lb(3).inspection = fault(false, true);
    assertRefused(B, "lb3: a fault");

    machines.set(2, machine(MEMBERS.get(2), FRESH));
    lb(3).inspection = fault(false, true);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(printed).contains("lb1: as before, a fault");
  }

  @Test
  void aScriptThatDiffersIsNamedEvenIfNothingChanges() {
    for (FakeMachine machine : machines) {
      machine.inspection =
          new Inspection(
              List.of(),
              List.of(FakeMachine.SCRIPT),
              List.of(),
              List.of(),
              List.of(),
              List.of(),
              0);
      machine.disk.put(FakeMachine.SCRIPT, "old");
    }
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertThat(printed).noneMatch(line -> line.contains(FakeMachine.SCRIPT));

    lb(1).disk.put(FakeMachine.SCRIPT, "new");
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
    assertThat(printed)
        .contains("warning: /script differs between lb1 and lb2, lb3, and is not copied");
  }

  @Test
  void differentKeysOfAuthHmacRefuseTheChange() {
    List<String> keys = List.of(FakeMachine.SCRIPT);
    for (FakeMachine machine : machines) {
      machine.inspection =
          new Inspection(List.of(), keys, List.of(), List.of(), List.of(), keys, 0);
      machine.disk.put(FakeMachine.SCRIPT, "one");
    }
    lb(2).disk.put(FakeMachine.SCRIPT, "other");
    assertRefused(B, "auth_hmac key /script differs between lb1, lb3 and lb2", "--copy FILE");

    // A line break at the end of the file is no part of the key.
    lb(2).disk.put(FakeMachine.SCRIPT, "one\n");
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void fingerprintsOfTwoCommandsHaveNothingInCommon() {
    List<String> key = List.of(FakeMachine.KEY);
    assertThat(SaltedFileDigests.of(lb(1)::read, key, "one"))
        .isNotEqualTo(SaltedFileDigests.of(lb(1)::read, key, "two"));
  }

  @Test
  void aServerWithoutTheVipFailsOnABackup() {
    for (FakeMachine machine : machines) {
      machine.inspection = newServer();
      machine.probed = VipProbe.Result.SILENT;
    }
    assertThat(apply(B).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(trials()).hasSize(1).doesNotContain("lb1");
    assertAllHave(A);
  }

  @Test
  void aNewDirectorIsNotFailedByServersThatTheOthersUse() {
    machines.set(2, machine(MEMBERS.get(2), FRESH));
    lb(3).inspection = newServer();
    lb(3).probed = VipProbe.Result.SILENT;
    assertThat(apply(A).result()).isEqualTo(RolloutResult.DONE);
  }
}
