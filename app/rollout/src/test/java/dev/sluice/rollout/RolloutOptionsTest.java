package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code --skip} and {@code --dry-run}, and where a message offers {@code --force}. */
class RolloutOptionsTest extends RolloutRig {
  private static String reasons(RolloutAnswer outcome) {
    return String.join("\n", outcome.reasons());
  }

  @Test
  void aSkippedDirectorKeepsTheOtherSafeguards() {
    lb(2).reachable = false;
    skipped = List.of("lb2");
    assertThat(apply(DEAD).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    lb(3).disk.put("web", "hotfix");
    assertRefused(B, "lb3: /etc/web was edited by hand");
    lb(3).disk.put("web", "1");
    RolloutAnswer outcome = apply(B);
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.left()).containsExactly("lb2");
    assertThat(lb(1).warning()).contains("but not lb2");
    assertThat(rollback().active()).containsExactly("lb1", "lb3");
    assertThat(lb(1).active).isEqualTo(A);
  }

  @Test
  void aFullDiskIsFoundBeforeTheTrialAndCanBeSkipped() {
    lb(2).diskFull = true;
    assertRefused(B, "lb2: the disk is full", "--skip lb2");
    skipped = List.of("192.0.2.2");
    assertThat(apply(B).active()).containsExactly("lb1", "lb3");
    assertThat(changes).noneMatch(what -> what.startsWith("lb2"));
  }

  @Test
  void aMistypedNameOrNobodyLeftRefuses() {
    skipped = List.of("lb4");
    assertRefused(B, "--skip lb4: there is no such director; the block names lb1, lb2, lb3");
    skipped = List.of("lb1", "lb2", "lb3");
    assertRefused(B, "every director");
  }

  @Test
  void aSkippedDirectorThatStillRunsNeverBecomesASecondMaster() {
    var other = Map.of("", "vrid", "web", "1");
    skipped = List.of("lb2", "lb3");
    lb(3).stopped = true;
    assertRefused(other, "lb2 still runs");
    lb(2).stopped = true;
    assertThat(apply(other).active()).containsExactly("lb1");
  }

  @Test
  void aNewDirectorDoesNotStartBesideASkippedMaster() {
    machines.set(2, machine(MEMBERS.get(2), FRESH));
    machines.forEach(machine -> machine.members = MEMBERS.subList(0, 2));
    lb(1).peers = List.of("192.0.2.2");
    skipped = List.of("lb1");
    assertRefused(B, "lb1 still runs and sends no adverts to lb3");
    lb(1).reachable = false;
    lb(2).peers = List.of("192.0.2.1");
    lb(2).livePeers = lb(2).peers;
    assertRefused(B, "lb1 still runs and sends no adverts to lb3");
    lb(2).livePeers = List.of();
    assertThat(apply(B).active()).containsExactly("lb2", "lb3");
  }

  @Test
  void aRemovedDirectorMayBeSkippedOnlyIfItDoesNotAnswer() {
    List<Member> pair = MEMBERS.subList(0, 2);
    lb(3).reachable = false;
    assertThat(reasons(run(goal(B), pair))).contains("--skip lb3").doesNotContain("--force");
    skipped = List.of("lb3");
    lb(3).reachable = true;
    assertThat(run(goal(B), pair).result()).isEqualTo(RolloutResult.REFUSED);
    lb(3).reachable = false;
    RolloutAnswer outcome = run(goal(B), pair);
    assertThat(outcome.result()).isEqualTo(RolloutResult.DONE);
    assertThat(outcome.left()).isEmpty();
  }

  @Test
  void aDryRunNamesAllRefusalsAndNoneOffersForce() {
    dryRun = true;
    lb(2).reachable = false;
    lb(3).disk.put("added", "hotfix");
    RolloutAnswer outcome = apply(Map.of("", "vrid"));
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(reasons(outcome))
        .contains("no route to host", "edited by hand", "all its included", "virtual_router_id")
        .doesNotContain("--force");
    assertThat(printed).contains("  web changed", "  no connection would break");
  }

  @Test
  void forgottenIncludesAreNotAnsweredWithTheDaemonsOfferOfForce() {
    RolloutAnswer outcome = apply(FRESH);
    assertThat(outcome.reasons()).contains("lb1: everything would be removed");
    assertThat(reasons(outcome)).contains("copy the whole folder").doesNotContain("--force");
  }

  @Test
  void aDryRunChangesNothingNotEvenAWarningOrALeftOverTrial() {
    apply(B);
    lb(1).warn("an older warning");
    lb(2).disk.remove(FakeMachine.KEY);
    lb(3)
        .beginTrial(new Step.Offer(FakeMachine.set(B), "x", false, null), 60, CommandWording.PLAIN);
    changes.clear();
    dryRun = true;
    assertThat(apply(C).result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(apply(B).result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(rollback().result()).isEqualTo(RolloutResult.POSSIBLE);
    assertThat(changes).isEmpty();
    assertThat(lb(3).running().trial()).isEqualTo(RunningFiles.Trial.ROLLOUT);
    assertThat(printed).contains("  /key added");
  }
}
