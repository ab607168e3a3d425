package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** In each test lb1 has missed an urgent change. */
class RolloutRevisionRulesTest extends RolloutRig {
  private static final Map<String, String> OLD = Map.of("", "web1\nweb2");
  private static final Map<String, String> URGENT = Map.of("", "web1");
  private static final Map<String, String> FROM_OLD = Map.of("", "web1\nweb2\nrr");
  private static final Map<String, String> FROM_URGENT = Map.of("", "web1\nrr");
  private static final long JUST_NOW = Long.MAX_VALUE;

  @BeforeEach
  void leaveOneOut() {
    machines.forEach(machine -> machine.disk.keySet().removeAll(List.of("web", "old")));
    machines.forEach(FakeMachine::reload);
    assertDone(apply(OLD));
    without(List.of("lb1"), "lb2", URGENT);
  }

  private void without(List<String> names, String local, Map<String, String> files) {
    // A rollout is known by its time, and these fake ones can take less than a millisecond.
    for (FakeMachine machine : machines) {
      while (System.currentTimeMillis() <= machine.revisions().own().millis()) {
        Thread.onSpinWait();
      }
    }
    skipped = names;
    assertDone(on(local, files, JUST_NOW));
    skipped = List.of();
  }

  private RolloutAnswer on(String local, Map<String, String> files, long written) {
    var origin = new RolloutFileOrigin(local, null, written);
    return run(
        new RolloutGoal.Apply("new.conf", FakeMachine.set(files), Map.of(), null, origin), MEMBERS);
  }

  private RolloutAnswer catchUp(int local, String peer) {
    var plan =
        CatchUpPlan.from(peer, lb(local).member, MEMBERS, this::connect, RolloutOptions.NONE);
    return new RolloutCoordinator(
            plan.goal(),
            plan.members(),
            plan.sites(),
            this::connect,
            ticker,
            plan.options(),
            _ -> {},
            _ -> {})
        .run();
  }

  private static void assertDone(RolloutAnswer outcome) {
    assertThat(outcome.result()).as("%s", outcome).isEqualTo(RolloutResult.DONE);
  }

  private static String refusal(RolloutAnswer outcome) {
    assertThat(outcome.result()).isEqualTo(RolloutResult.REFUSED);
    return String.join("\n", outcome.reasons());
  }

  private List<Long> numbers() {
    return machines.stream().map(machine -> machine.revisions().own().number()).toList();
  }

  @Test
  void aChangeFromTheDirectorThatIsBehindNeedsForce() {
    assertThat(numbers()).containsExactly(1L, 2L, 2L);
    for (var files : List.of(FROM_OLD, OLD, FROM_URGENT)) {
      assertThat(refusal(on("lb1", files, JUST_NOW)))
          .contains("lb1 has missed revision 2,", "'sluice apply --from lb2' on lb1")
          .doesNotContain("--force");
    }
    force = true;
    assertDone(on("lb1", FROM_OLD, JUST_NOW));
    assertThat(numbers()).containsOnly(3L);
  }

  @Test
  void theAdvisedCommandsWorkForThisUser() {
    wording = new CommandWording(true, " --sudo");
    assertThat(refusal(on("lb1", FROM_OLD, JUST_NOW)))
        .contains("run 'sudo sluice apply --from lb2 --sudo' on lb1", "with 'sudo sluice edit'");
  }

  @Test
  void skippingThoseThatAreAheadIsNoWayAround() {
    lb(1).missed = List.of(new OfDirector(lb(2).member, lb(2).revisions().own()));
    skipped = List.of("lb2", "lb3");
    assertThat(refusal(on("lb1", FROM_OLD, JUST_NOW))).contains("which lb2 has", "--force");
    assertThat(refusal(on(null, FROM_OLD, JUST_NOW))).contains("which lb2 has");

    force = true;
    assertDone(on("lb1", FROM_OLD, JUST_NOW));
    assertThat(lb(1).revisions().own().lacks(lb(2).revisions().own())).isFalse();
    assertThat(lb(2).revisions().own().lacks(lb(1).revisions().own())).isTrue();
  }

  @Test
  void aDirectorThatHasTheChangeMayGoOnOrTakeItBack() {
    assertDone(on("lb2", FROM_OLD, JUST_NOW));
    assertAllHave(FROM_OLD);
  }

  @Test
  void fromAnotherHostOrASkippedDirectorTheLinesDecide() {
    assertThat(refusal(on(null, FROM_OLD, JUST_NOW))).contains("new.conf lacks the last change");
    assertThat(refusal(on(null, OLD, JUST_NOW))).contains("lb1 has missed");
    skipped = List.of("lb1");
    assertThat(refusal(on("lb1", FROM_OLD, JUST_NOW))).contains("lacks the last change");
    skipped = List.of();
    assertDone(on(null, FROM_URGENT, JUST_NOW));
  }

  @Test
  void catchingUpMakesNoRevisionAndKeepsTheWayBack() {
    lb(1).disk.put("", "an edit of the old file");
    changes.clear();
    assertDone(catchUp(1, "lb2"));
    assertThat(trials()).containsExactly("lb1");
    assertAllHave(URGENT);
    assertThat(numbers()).containsOnly(2L);

    assertDone(rollback());
    assertAllHave(OLD);
    assertThat(numbers()).containsOnly(3L);
  }

  @Test
  void aRollbackUndoesOnlyTheLastOfTwoMissedChanges() {
    without(List.of("lb1"), "lb2", FROM_URGENT);
    assertDone(catchUp(1, "lb2"));

    assertDone(rollback());
    assertAllHave(URGENT);
  }

  @Test
  void catchingUpNeedsOnlyThePeerAndNeverGoesBackwards() {
    assertThat(refusal(catchUp(2, "lb1"))).contains("lb1 has missed revision 2,");
    assertThatThrownBy(() -> catchUp(1, "lb1")).hasMessageEndingWith("block: lb2, lb3");
    lb(3).reachable = false;
    assertThat(catchUp(1, "192.0.2.2").left()).containsExactly("lb3");
    assertThat(lb(1).active).isEqualTo(URGENT);
  }

  @Test
  void theRefusedCopyStaysRefusedAfterCatchingUp() {
    long copied = lb(2).revisions().own().text().writtenMillis();
    assertDone(catchUp(1, "lb2"));

    assertThat(refusal(on("lb1", FROM_OLD, copied)))
        .contains("lacks the last change", "--allow-undo");
    assertDone(on("lb1", FROM_URGENT, copied));
    assertDone(on("lb1", URGENT, copied));
  }

  @Test
  void aCopyFromBeforeAnEditByHandDoesNotUndoItOnceThatIsSpread() {
    assertDone(catchUp(1, "lb2"));
    long copied = lb(1).revisions().own().text().writtenMillis();
    lb(2).disk.put("", "web1\nhotfix");
    lb(2).reload();
    assertThat(refusal(on("lb1", FROM_URGENT, copied))).contains("edited by hand");
    assertDone(on("lb2", lb(2).files(), JUST_NOW));

    assertThat(refusal(on("lb1", FROM_URGENT, copied))).contains("lacks the last change");
  }

  @Test
  void afterASplitOneSideIsGivenUpByName() {
    without(List.of("lb2", "lb3"), "lb1", FROM_OLD);
    assertThat(refusal(on("lb2", FROM_URGENT, JUST_NOW)))
        .contains("drops the change that only lb2");
    assertThat(refusal(rollback())).contains("has missed");

    assertDone(catchUp(1, "lb2"));
    assertAllHave(URGENT);
    assertThat(numbers()).containsOnly(3L);
  }
}
