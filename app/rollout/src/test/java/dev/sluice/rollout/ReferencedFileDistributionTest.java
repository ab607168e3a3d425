package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.SuppliedFile;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReferencedFileDistributionTest extends RolloutRig {
  private static final String NAME = "check.sh";

  private List<String> copies = List.of();

  @Override
  RolloutOptions options() {
    return new RolloutOptions(
        force,
        skipped,
        dryRun,
        allowedLosses,
        watch,
        eachSite,
        false,
        copies,
        CommandWording.PLAIN,
        "alice");
  }

  private static SuppliedFile file(String text) {
    return new SuppliedFile(FakeMachine.text(NAME, text), "rwxr-x---", null, null);
  }

  /** Gives the first directors these versions of the file. */
  private void have(boolean automatic, String... texts) {
    for (int i = 0; i < machines.size(); i++) {
      if (i < texts.length) {
        machines.get(i).referenced.put(NAME, file(texts[i]));
      }
      var reference = new Inspection.Reference(NAME, automatic, i < texts.length, false, false);
      machines.get(i).inspection =
          new Inspection(
              List.of(), List.of(), List.of(), List.of(), List.of(reference), List.of(), 0);
    }
  }

  private RolloutAnswer applyOnLb1(Map<String, String> files) {
    var origin = new RolloutFileOrigin("lb1", null, Long.MAX_VALUE);
    return run(
        new RolloutGoal.Apply("new.conf", FakeMachine.set(files), Map.of(), null, origin), MEMBERS);
  }

  private List<SuppliedFile> installed() {
    return machines.stream().map(machine -> machine.referenced.get(NAME)).toList();
  }

  @Test
  void aMissingScriptIsCopiedAndADifferentOneOnlyOnRequest() {
    have(true, "one", "two");
    applyOnLb1(B);
    assertThat(installed()).containsExactly(file("one"), file("two"), file("one"));
    assertThat(printed).contains("  /etc/check.sh is copied");
    have(true, "one", "two", "one");
    copies = List.of("/etc/check.sh");
    changes.clear();
    applyOnLb1(B);
    assertThat(installed()).containsOnly(file("one"));
    assertThat(trials()).containsExactly("lb2");
  }

  @Test
  void aSecretIsCopiedOnlyOnRequest() {
    have(true, "-----BEGIN EC PRIVATE KEY-----");
    applyOnLb1(B);
    have(false, "token");
    applyOnLb1(C);
    assertThat(installed()).containsExactly(file("token"), null, null);
    copies = List.of(NAME);
    applyOnLb1(C);
    assertThat(installed()).containsOnly(file("token"));
  }

  @Test
  void aDryRunAndAFailedTrialLeaveTheFilesAsTheyWere() {
    have(true, "one", "two");
    copies = List.of(NAME);
    dryRun = true;
    assertThat(applyOnLb1(B).result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(installed()).containsExactly(file("one"), file("two"), null);
    dryRun = false;
    assertThat(applyOnLb1(Map.of("", "fails on lb1", "web", "1")).result())
        .isEqualTo(RolloutResult.ROLLED_BACK);
    // The daemon reads a replaced key again, and runs an added script, until the trial has ended.
    assertThat(lb(2).referencedAtEndOfTrial).containsEntry(NAME, file("two"));
    assertThat(lb(3).referencedAtEndOfTrial).containsEntry(NAME, file("one"));
    assertThat(installed()).containsExactly(file("one"), file("two"), null);
  }

  @Test
  void aMistypedRequestIsRefused() {
    have(true, "one");
    copies = List.of("chek.sh");
    assertRefused(B, "--copy chek.sh: the configuration names no such file");
  }
}
