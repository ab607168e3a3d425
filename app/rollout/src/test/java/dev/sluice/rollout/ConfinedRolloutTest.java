package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A confined daemon must not choose what root runs. */
class ConfinedRolloutTest extends RolloutRig {
  private static final Step.Trust CONFINED = new Step.Trust(true, true);

  @Test
  void filesOfAConfinedDirectorReachOnlyConfinedOnes() {
    lb(1).trust = CONFINED;
    lb(2).trust = CONFINED;
    RolloutAnswer refused = applyFrom("lb1");
    assertThat(refused.result()).isEqualTo(RolloutResult.REFUSED);
    assertThat(String.join("\n", refused.reasons())).contains("lb3 would run it as root");
    assertAllHave(A);

    lb(3).trust = CONFINED;
    assertThat(applyFrom("lb1").result()).isEqualTo(RolloutResult.DONE);
  }

  @Test
  void filesOfRootReachAConfinedDirector() {
    lb(2).trust = CONFINED;
    assertThat(applyFrom("lb1").result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(B);
  }

  @Test
  void aRecordFromTheConfinedModeIsRolledBackOnlyByForce() {
    apply(B);
    lb(2).trust = new Step.Trust(false, true);
    assertThat(rollback().result()).isEqualTo(RolloutResult.REFUSED);
    assertAllHave(B);

    force = true;
    rollback();
    assertAllHave(A);
  }

  private RolloutAnswer applyFrom(String director) {
    var goal = new RolloutGoal.Apply("new.conf", FakeMachine.set(B), Map.of(), null);
    return run(goal.from(new RolloutFileOrigin(director, null, Long.MAX_VALUE)), MEMBERS);
  }
}
