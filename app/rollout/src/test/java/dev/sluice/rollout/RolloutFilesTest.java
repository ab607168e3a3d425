package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a change may do to files, and to the way back. */
class RolloutFilesTest extends RolloutRig {
  @Test
  void aForeignFileIsNotRemovedEvenWithForceOrIfTheCommandDoesNotCheck() {
    lb(2).disk.put("/etc/resolv.conf", "system");
    assertThat(String.join("\n", apply(B).reasons())).doesNotContain("by hand", "--force");
    force = true;
    assertRefused(B, "lb2: an include also matches /etc/resolv.conf");
    var agent = new RolloutAgent(lb(2));
    agent.execute(Step.Plain.OPEN);
    agent.execute(new Step.Offer(FakeMachine.set(B), "new.conf", true, null));
    assertThatThrownBy(() -> agent.execute(new Step.Try(60, false)))
        .hasMessageContaining("/etc/resolv.conf");
  }

  @Test
  void aForeignFileIsNotOverwrittenButAnIdenticalOrLoadedOneIsNoObstacle() {
    var outside = Map.of("", "b", "web", "1", "/srv/other.conf", "mine");
    force = true;
    lb(1).disk.put("/srv/other.conf", "mine");
    lb(2).disk.put("/srv/other.conf", "system");
    assertRefused(outside, "lb2: an include also matches /srv/other.conf");
    lb(2).reload();
    apply(outside);
    assertAllHave(outside);
  }

  @Test
  void aFileThatWasInstalledElsewhereIsRemovedAgain() {
    var outside = Map.of("", "b", "web", "1", "/srv/mail", "1");
    apply(outside);
    assertAllHave(outside);
    rollback();
    assertAllHave(A);
  }

  @Test
  void aFailedTrialLeavesTheOperatorsOwnFileElsewhere() {
    lb(1).disk.put("/srv/mail", "dead");
    assertThat(apply(lb(1).files()).reasons())
        .anyMatch(reason -> reason.startsWith("lb1: /srv/mail was not installed by sluice"));
    assertThat(lb(1).disk).containsKey("/srv/mail");
  }

  @Test
  void makingTheSourcePrivateIsAChange() {
    List<FileText> files =
        FakeMachine.set(A).files().stream()
            .map(file -> FileText.of(file.name(), file.bytes(), file.name().equals("web")))
            .toList();
    run(new RolloutGoal.Apply("new.conf", new FileSet(files), Map.of(), null), MEMBERS);
    machines.forEach(machine -> assertThat(machine.secret).containsExactly("web"));
    assertThat(printed).contains("  /etc/web gets stricter permissions, like your file");
  }

  @ParameterizedTest
  @EnumSource
  void aKilledFailingAttemptKeepsTheWayBack(Aftermath aftermath) {
    killAtEveryStep(
        aftermath,
        () -> apply(C),
        () -> apply(DEAD),
        () -> {
          rollback();
          assertAllHave(A);
        });
  }

  @Test
  void anAttemptThatCouldWriteNoFileKeepsTheWayBack() {
    apply(C);
    changes.clear();
    atStep =
        () -> {
          if (!changes.isEmpty() && changes.getLast().endsWith("store")) {
            changes.add("a failed write");
            if (changes.stream().filter(what -> what.endsWith("store")).count() % 2 == 1) {
              throw CommandException.failed("the disk is broken");
            }
          }
        };
    assertThat(apply(B).result()).isEqualTo(RolloutResult.INCOMPLETE);
    atStep = () -> {};
    rollback();
    assertAllHave(A);
  }

  @ParameterizedTest
  @EnumSource
  void aKilledFirstChangeRollsBackWithoutOptions(Aftermath aftermath) {
    var plain = Map.of("", "plain");
    killAtEveryStep(
        aftermath,
        () -> {
          machines.replaceAll(old -> machine(old.member, plain));
          machines.forEach(machine -> machine.disk.put(FakeMachine.KEY, "secret"));
        },
        () -> apply(B),
        () -> {
          rollback();
          assertAllHave(plain);
        });
  }

  @Test
  void onlyForceRollsAWholeClusterBackToNothing() {
    machines.replaceAll(old -> machine(old.member, FRESH));
    lb(1).disk.put(FakeMachine.KEY, "secret");
    apply(B);
    assertThat(rollback().reasons())
        .anyMatch(reason -> reason.contains(RolloutPreflight.FORCE_HINT));
    assertAllHave(B);
  }
}
