package dev.sluice.cli.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.rollout.Rollout.Outcome;
import dev.sluice.cli.rollout.Rollout.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The real procedure, agents and messages, on directors in memory. */
class RolloutTest {
  private static final Map<String, String> A = Map.of("", "a", "web", "1", "old", "1");
  private static final Map<String, String> B = Map.of("", "b", "web", "2", "new", "1");
  private static final Map<String, String> C = Map.of("", "c", "web", "3");
  private static final Map<String, String> DEAD = Map.of("", "dead", "web", "1");
  private static final Map<String, String> FRESH = Map.of("", "");
  private static final List<Member> MEMBERS =
      List.of(
          new Member("lb1", "192.0.2.1"),
          new Member("lb2", "192.0.2.2"),
          new Member("lb3", "192.0.2.3"));

  private final List<FakeMachine> machines = new ArrayList<>();
  private final List<String> changes = new ArrayList<>();
  private Runnable atStep = () -> {};
  private boolean killed;
  private boolean force;

  private static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** What happens to the directors after all processes of a command were killed. */
  enum Aftermath {
    NOTHING,
    TRIALS_END,
    REBOOT
  }

  @BeforeEach
  void reset() {
    machines.clear();
    for (Member member : MEMBERS) {
      machines.add(machine(member, A));
      machines.getLast().disk.put(FakeMachine.KEY, "secret");
    }
    lb(1).master = true;
    changes.clear();
  }

  private FakeMachine machine(Member member, Map<String, String> files) {
    var machine =
        new FakeMachine(
            member,
            files,
            what -> {
              atStep.run();
              changes.add(what);
            });
    machine.members = MEMBERS;
    return machine;
  }

  private FakeMachine lb(int number) {
    return machines.get(number - 1);
  }

  private Session connect(Member member) {
    FakeMachine machine = machines.get(MEMBERS.indexOf(member));
    var agent = new Agent(machine);
    return new Session() {
      private boolean holdsLock;

      @Override
      public <T> T ask(Step step, Class<T> type) {
        atStep.run();
        if (!machine.reachable) {
          throw CommandException.failed("no route to host");
        }
        boolean free = !machine.locked;
        try {
          return Wire.answer("a login banner" + Wire.serve(Wire.request(step), agent), type);
        } finally {
          holdsLock |= free;
        }
      }

      @Override
      public void close() {
        if (!killed) {
          agent.endTrial();
        }
        machine.locked &= !holdsLock;
      }
    };
  }

  private Outcome run(Goal goal, List<Member> members) {
    return new Rollout(goal, members, this::connect, force, _ -> {}, _ -> {}).run();
  }

  private static Goal goal(Map<String, String> files) {
    return new Goal.Apply("new.conf", FakeMachine.set(files), Map.of(), null);
  }

  private Outcome apply(Map<String, String> files) {
    return run(goal(files), MEMBERS);
  }

  private Outcome rollback() {
    return run(new Goal.Rollback(), MEMBERS);
  }

  private List<String> trials() {
    return changes.stream()
        .filter(what -> what.endsWith("trial"))
        .map(what -> what.substring(0, 3))
        .toList();
  }

  private void assertAllHave(Map<String, String> files) {
    for (FakeMachine machine : machines) {
      assertThat(List.of(machine.active, machine.files()))
          .as("after %s", changes)
          .containsOnly(files);
      assertThat(machine.warning()).isEmpty();
      assertThat(machine.running().trial()).isEqualTo(RunningFiles.Trial.NONE);
    }
  }

  private void assertAlikeOrAllWarn() {
    if (machines.stream().flatMap(m -> Stream.of(m.active, m.files())).distinct().count() > 1) {
      machines.forEach(
          m -> assertThat(m.warning()).as("after %s", changes).contains("web changed"));
    }
  }

  private void assertRefused(Map<String, String> files, String... words) {
    changes.clear();
    Outcome outcome = apply(files);
    assertThat(outcome.result()).isEqualTo(Result.REFUSED);
    assertThat(String.join("\n", outcome.reasons())).contains(words);
    assertThat(changes).isEmpty();
  }

  /** Disturbs a command before each of its messages and writes in turn. */
  private void atEveryStep(
      Runnable before, Runnable command, Runnable disturbance, Runnable check) {
    for (int step = 1; ; step++) {
      reset();
      before.run();
      var left = new AtomicInteger(step);
      atStep =
          () -> {
            if (left.decrementAndGet() == 0) {
              disturbance.run();
            }
          };
      try {
        command.run();
      } catch (Killed _) {
        killed = false;
      }
      atStep = () -> {};
      if (left.get() > 0) {
        assertThat(step).isGreaterThan(20);
        return;
      }
      check.run();
    }
  }

  private void killAtEveryStep(
      Aftermath aftermath, Runnable before, Runnable command, Runnable check) {
    atEveryStep(
        before,
        command,
        () -> {
          killed = true;
          throw new Killed();
        },
        () -> {
          if (aftermath != Aftermath.NOTHING) {
            machines.forEach(
                aftermath == Aftermath.REBOOT ? FakeMachine::reload : FakeMachine::endTrial);
            assertAlikeOrAllWarn();
          }
          check.run();
        });
  }

  @ParameterizedTest
  @EnumSource
  void aKilledApplyIsHealedByRepeatingIt(Aftermath aftermath) {
    killAtEveryStep(
        aftermath,
        () -> {},
        () -> apply(B),
        () -> {
          assertThat(apply(B).result()).isEqualTo(Result.DONE);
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
          boolean begun = !changes.isEmpty() && changes.getFirst().endsWith("store");
          rollback();
          assertAllHave(begun ? C : A);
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
    List<Result> second = new ArrayList<>();
    atEveryStep(
        () -> {},
        () -> apply(B),
        () -> second.add(run(goal(C), MEMBERS.reversed()).result()),
        () -> assertAllHave(B));
    assertThat(second.removeFirst()).isEqualTo(Result.DONE);
    assertThat(second).containsOnly(Result.REFUSED);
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
    assertThat(apply(DEAD).result()).isEqualTo(Result.ROLLED_BACK);
    assertThat(trials()).containsExactly("lb2");
    assertAllHave(B);
    assertThat(rollback().result()).isEqualTo(Result.DONE);
    assertThat(rollback().result()).isEqualTo(Result.NOTHING_TO_ROLL_BACK);
    assertAllHave(A);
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
    assertRefused(B, "lb2: no route to host", "--force");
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
        new Goal.Apply("new.conf", FakeMachine.set(B), Map.of(), FakeMachine.text("key", "secret")),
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
            run(new Goal.Apply("new.conf", FakeMachine.set(B), Map.of("lb2", 4), null), MEMBERS)
                .reasons()
                .getFirst())
        .containsPattern("\\b2 files there, but 3 here");
  }

  @Test
  void movingToTheBlockDoesNotOverwriteEachMachinesOwnInclude() {
    machines.replaceAll(old -> machine(old.member, Map.of("", "plain", "role", old.member.name())));
    assertRefused(Map.of("", "a", "role", "lb1"), "lb2: /etc/role differs", "@NAME");
  }

  @Test
  void aDirectorIsRemovedOnlyWhenItHasStopped() {
    List<Member> pair = MEMBERS.subList(0, 2);
    assertThat(run(goal(B), pair).reasons()).containsExactly(RolloutRules.stopFirst("lb3"));
    lb(3).reachable = false;
    assertThat(run(goal(B), pair).result()).isEqualTo(Result.REFUSED);
    lb(3).reachable = true;
    lb(3).stopped = true;
    assertThat(run(goal(B), pair).result()).isEqualTo(Result.DONE);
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
}
