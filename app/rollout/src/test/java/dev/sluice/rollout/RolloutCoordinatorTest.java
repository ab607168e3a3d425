package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.linux.Advice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order of a change, its refusals, and interruptions. */
class RolloutCoordinatorTest extends RolloutRig {
  @ParameterizedTest
  @EnumSource
  void aKilledApplyIsHealedByRepeatingIt(Aftermath aftermath) {
    killAtEveryStep(
        aftermath,
        () -> {},
        () -> apply(B),
        () -> {
          assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
          assertAllHave(B);
          rollback();
          assertAllHave(A);
        });
  }

  @ParameterizedTest
  @EnumSource
  void aKilledApplyIsUndoneByRollback(Aftermath aftermath) {
    killAtEveryStep(
        aftermath,
        () -> {
          apply(C);
          changes.clear();
        },
        () -> apply(B),
        () -> {
          // A director stores its record immediately before it installs the first file.
          boolean installing = changes.stream().anyMatch(what -> what.endsWith("store"));
          if (installing) {
            assertThat(changes).containsSubsequence("lb1 trial", "lb1 warn", "lb2 store");
          }
          rollback();
          assertAllHave(installing ? C : A);
        });
  }

  @ParameterizedTest
  @EnumSource
  void aKilledRollbackIsHealedByRepeatingIt(Aftermath aftermath) {
    killAtEveryStep(
        aftermath,
        () -> apply(B),
        this::rollback,
        () -> {
          rollback();
          assertAllHave(A);
        });
  }

  @Test
  void anotherFileMayFollowAKilledApply() {
    for (var files : List.of(B, DEAD)) {
      killAtEveryStep(
          Aftermath.NOTHING,
          () -> {},
          () -> apply(files),
          () -> {
            apply(C);
            assertAllHave(C);
          });
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aDirectorMayBeLostAtAnyStep(int number) {
    atEveryStep(
        () -> {},
        () -> apply(B),
        () -> lb(number).reachable = false,
        () -> {
          assertAlikeOrAllWarn();
          lb(number).reachable = true;
          apply(B);
          assertAllHave(B);
        });
  }

  @Test
  void anyWriteMayFail() {
    atEveryStep(
        () -> {},
        () -> apply(B),
        () -> {
          throw CommandException.failed("the disk is full");
        },
        () -> {
          assertAlikeOrAllWarn();
          apply(B);
          assertAllHave(B);
        });
  }

  @Test
  void aSecondCommandRunsBeforeTheFirstOrIsRefusedEvenWithForce() {
    force = true;
    List<RolloutResult> second = new ArrayList<>();
    atEveryStep(
        () -> {},
        () -> apply(B),
        () -> second.add(run(goal(C), MEMBERS.reversed()).result()),
        () -> assertAllHave(B));
    assertThat(second.removeFirst()).isEqualTo(RolloutResult.DONE);
    assertThat(second).containsOnly(RolloutResult.REFUSED);
  }

  @Test
  void theMasterIsTriedLastAndNothingIsWrittenBefore() {
    apply(B);
    assertThat(trials()).containsExactly("lb2", "lb3", "lb1");
    assertThat(changes.subList(0, changes.indexOf("lb1 trial")))
        .noneMatch(what -> what.endsWith("write"));
  }

  @Test
  void aFailedTrialSparesTheMasterAndKeepsTheWayBack() {
    apply(B);
    changes.clear();
    assertThat(apply(DEAD).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    assertThat(trials()).containsExactly("lb2");
    assertAllHave(B);
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertThat(rollback().result()).isEqualTo(RolloutResult.NOTHING_TO_ROLL_BACK);
    assertAllHave(A);
  }

  @Test
  void aFailedTrialAdvisesCommandsInTheUsersWording() {
    machines.forEach(m -> m.remedy = Advice.of("run '{sluice reload}', not %s", "'sluice edit'"));
    assertThat(apply(DEAD).reasons())
        .anyMatch(r -> r.endsWith("run 'sluice reload', not 'sluice edit'"));

    wording = new CommandWording(true, "");
    assertThat(apply(DEAD).reasons())
        .anyMatch(r -> r.endsWith("run 'sudo sluice reload', not 'sluice edit'"));
  }

  @Test
  void forceOverridesAFailedTrialButNotABrokenFile() {
    force = true;
    assertRefused(Map.of("", "broken"), "a brace is missing");
    assertThat(apply(DEAD).reasons()).anyMatch(reason -> reason.startsWith("lb1: web is down"));
    assertAllHave(DEAD);
  }

  @Test
  void anUnreachableDirectorRefusesOrIsLeftForLater() {
    lb(2).reachable = false;
    assertRefused(B, "lb2: no route to host", "--skip lb2");
    force = true;
    assertThat(apply(B).left()).containsExactly("lb2");
    assertThat(lb(1).warning()).contains("but not lb2");
    force = false;
    lb(2).reachable = true;
    apply(B);
    assertAllHave(B);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "web", "added"})
  void anEditByHandRefusesWhetherLoadedOrNot(String file) {
    apply(B);
    lb(2).disk.put(file, "hotfix");
    assertRefused(C, "lb2: /etc/" + file, "not reloaded");
    lb(2).reload();
    assertRefused(C, "lb2: /etc/" + file, "edited by hand");
    force = true;
    apply(C);
    assertAllHave(C);
  }

  @Test
  void anEditInPlaceCanBeAppliedAndRolledBack() {
    lb(1).disk.putAll(C);
    Map<String, String> edited = lb(1).files();
    apply(edited);
    assertAllHave(edited);
    rollback();
    assertAllHave(A);
  }

  @Test
  void aReplacementGetsFilesAndKeyAndRollsBackWithTheOthers() {
    apply(B);
    machines.set(1, machine(MEMBERS.get(1), FRESH));
    lb(2).disk.put(FakeMachine.KEY, "its own");
    assertRefused(B, "lb2: /key differs from the key of lb1");
    lb(2).disk.remove(FakeMachine.KEY);
    apply(B);
    assertThat(trials()).containsExactly("lb2");
    assertThat(lb(2).disk).containsEntry(FakeMachine.KEY, "secret");
    rollback();
    assertAllHave(A);
  }

  @Test
  void aNewDirectorRunsOnlyWhileTheMasterSendsItAdverts() {
    machines.set(2, machine(MEMBERS.get(2), FRESH));
    machines.forEach(machine -> machine.members = MEMBERS.subList(0, 2));
    lb(1).peers = List.of("192.0.2.2");
    apply(B);
    rollback();
    assertThat(trials()).containsExactly("lb2", "lb1", "lb3", "lb3", "lb2", "lb1");
    assertThat(lb(3).active).isEqualTo(FRESH);
  }

  @Test
  void directorsWithoutTheBlockGetTheirOwnFilesBack() {
    machines.replaceAll(old -> machine(old.member, Map.of("", "plain " + old.member.name())));
    assertRefused(B, "sluice sync-key /key");
    run(
        new RolloutGoal.Apply(
            "new.conf", FakeMachine.set(B), Map.of(), FakeMachine.text("key", "secret")),
        MEMBERS);
    assertAllHave(B);
    rollback();
    machines.forEach(m -> assertThat(m.active).isEqualTo(Map.of("", "plain " + m.member.name())));
  }

  @Test
  void twoMastersAreRefusedEvenWithForce() {
    force = true;
    var other = Map.of("", "vrid", "web", "1");
    assertRefused(other, "virtual_router_id", "on lb2, lb3: systemctl stop sluice");
    lb(2).reachable = false;
    lb(3).reachable = false;
    lb(1).livePeers = List.of("192.0.2.2");
    assertRefused(other, "on 192.0.2.2: systemctl stop sluice");
    lb(1).dropped = lb(1).livePeers;
    assertRefused(B, "192.0.2.2 would get no more adverts");
    lb(1).livePeers = List.of();
    assertThat(apply(other).active()).containsExactly("lb1");
  }

  @Test
  void aFailedEditInPlaceIsTakenBack() {
    apply(B);
    lb(1).disk.putAll(Map.of("", "dead", "web", "edited", "added", "1"));
    lb(1).disk.remove("new");
    assertThat(apply(lb(1).files()).reasons())
        .contains("lb1: /etc/web was restored; your edit is in web.rejected");
    assertAllHave(B);
  }

  @Test
  void forgottenOrUnmatchedIncludesRefuse() {
    assertRefused(Map.of("", "a", "added", "1"), "all its included files would be removed");
    assertThat(
            run(
                    new RolloutGoal.Apply("new.conf", FakeMachine.set(B), Map.of("lb2", 4), null),
                    MEMBERS)
                .reasons()
                .getFirst())
        .containsPattern("\\b2 files on that director, but 3 on this machine");
  }

  @Test
  void movingToTheBlockDoesNotOverwriteEachHostsOwnInclude() {
    machines.replaceAll(old -> machine(old.member, Map.of("", "plain", "role", old.member.name())));
    assertRefused(Map.of("", "a", "role", "lb1"), "lb2: /etc/role differs", "@NAME");
  }

  @Test
  void aDirectorIsRemovedOnlyWhenItHasStopped() {
    List<Member> pair = MEMBERS.subList(0, 2);
    assertThat(run(goal(B), pair).reasons())
        .containsExactly(RolloutSafetyRules.stopFirstAdvice("lb3"));
    lb(3).reachable = false;
    assertThat(run(goal(B), pair).result()).isEqualTo(RolloutResult.REFUSED);
    lb(3).reachable = true;
    lb(3).stopped = true;
    assertThat(run(goal(B), pair).result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void anEditThatOneDirectorHasLoadedCanBeSpread() {
    apply(B);
    lb(2).disk.put("", "hotfix");
    lb(2).reload();
    Map<String, String> fixed = lb(2).files();
    apply(fixed);
    assertAllHave(fixed);
    rollback();
    assertAllHave(B);
  }

  @Test
  void aLargeFileTravels() {
    var large = Map.of("", "ä\n".repeat(100_000), "web", "1");
    apply(large);
    assertAllHave(large);
  }

  @Test
  void aFileThatWasEditedAgainAfterAReloadCanBeApplied() {
    apply(B);
    lb(1).disk.put("", "first edit");
    lb(1).reload();
    lb(1).disk.put("", "second edit");
    Map<String, String> edited = lb(1).files();
    assertThat(apply(edited).result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(edited);
  }

  @Test
  void theAdviceForDifferentEditsOnTwoDirectorsEndsTheRefusal() {
    apply(B);
    for (int number : List.of(1, 2)) {
      lb(number).disk.put("", "edit " + number);
      lb(number).reload();
    }
    Map<String, String> merged = new HashMap<>(B);
    merged.put("", "edit 1, edit 2");
    assertRefused(
        merged,
        "lb1: ",
        "lb2: ",
        "replace each edited file on its director",
        "'sluice rollback' on that director");
    lb(1).disk.putAll(merged);
    assertRefused(merged, "lb2: ");
    lb(2).disk.putAll(merged);
    assertThat(apply(merged).result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(merged);
  }

  @Test
  void allDirectorsAreDialedBeforeTheFirstAnswerIsAwaited() {
    List<Integer> dialedAtEachStep = new ArrayList<>();
    atStep = () -> dialedAtEachStep.add(dialed.size());
    lb(1).reachable = false;
    lb(2).reachable = false;
    assertRefused(B, "lb1: no route", "lb2: no route");
    assertThat(dialedAtEachStep).containsOnly(3);
  }
}
