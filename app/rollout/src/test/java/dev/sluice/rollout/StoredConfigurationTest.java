package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.StoredRevision;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Rollbacks of one director, and rollbacks of all directors to a stored configuration. */
class StoredConfigurationTest extends RolloutRig {
  private static final Map<String, String> GOOD = Map.of("", "web1\nweb2");
  private static final Map<String, String> BAD = Map.of("", "web1\nweb2\nweb3");

  private void rollOutBoth() {
    machines.forEach(machine -> rollBackAlone(machines.indexOf(machine) + 1, GOOD));
    assertThat(apply(BAD).result()).isEqualTo(RolloutResult.DONE);
  }

  private void rollBackAlone(int director, Map<String, String> files) {
    lb(director).disk.keySet().removeIf(name -> !name.equals(FakeMachine.KEY));
    lb(director).disk.putAll(files);
    lb(director).reload();
  }

  private RolloutAnswer restore(long id) {
    StoredRevision.Target target = lb(1).target(id);
    var origin = new RolloutFileOrigin("lb1", null, Long.MAX_VALUE, null, null, target);
    return run(
        new RolloutGoal.Apply(
            "configuration " + id, target.revision().files(), Map.of(), null, origin),
        MEMBERS);
  }

  @Test
  void theNextChangeMustContainARollbackOfOneDirector() {
    rollOutBoth();
    rollBackAlone(1, GOOD);
    assertRefused(
        Map.of("", "delay\nweb1\nweb2\nweb3"),
        "lb1: /etc/sluice.conf was edited by hand or rolled back");
    assertRefused(BAD, "lb1");
    Map<String, String> both = Map.of("", "delay\nweb1\nweb2");
    assertThat(apply(both).result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(both);
  }

  @Test
  void alsoIfThatHasUndoneARollbackOfAll() {
    rollOutBoth();
    rollback();
    rollBackAlone(2, BAD);
    assertRefused(Map.of("", "delay\nweb1\nweb2"), "lb2");
  }

  @Test
  void alsoIfThatHasRemovedAnIncludedFile() {
    Map<String, String> added = new HashMap<>(A);
    added.put("web3", "bad");
    apply(added);
    rollBackAlone(1, A);
    added.put("web", "edited");
    assertRefused(added, "lb1: /etc/web3");
  }

  @Test
  void alsoWhileADirectorIsSkipped() {
    machines.forEach(machine -> rollBackAlone(machines.indexOf(machine) + 1, GOOD));
    skipped = List.of("lb3");
    apply(BAD);
    lb(1).trialName = "configuration 2";
    rollBackAlone(1, GOOD);
    assertRefused(Map.of("", "delay\nweb1\nweb2\nweb3"), "lb1: /etc/sluice.conf");
  }

  @Test
  void theOthersCanFollowARollbackOfOneDirector() {
    rollOutBoth();
    rollBackAlone(1, GOOD);
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(GOOD);
    assertThat(printed).contains("lb2: the previous configuration is its configuration 2");
  }

  @Test
  void everyDirectorGetsAStoredConfigurationAndThatCanBeUndone() {
    apply(B);
    apply(C);
    assertThat(restore(1).result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(A);
    assertThat(lb(3).history.getFirst().author()).isEqualTo("alice");
    assertThat(restore(1).result()).isEqualTo(RolloutResult.NOTHING_TO_ROLL_BACK);
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertAllHave(C);
  }

  @Test
  void anOverwrittenEditIsKept() {
    lb(2).disk.put("web", "never loaded");
    force = true;
    assertThat(apply(B).result()).isEqualTo(RolloutResult.DONE);
    assertThat(lb(2).keptEdits).containsExactly("never loaded");
    assertThat(lb(1).keptEdits).isEmpty();
  }
}
