package dev.sluice.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Determines how {@code rollback --all} affects a director, from the records of the last rollout.
 * {@link RolloutPreflight} uses it to recognize directors that the rollout added, and directors
 * that it never reached.
 *
 * @param records the records of the directors that installed the last rollout
 */
record RollbackScope(List<LastRollout> records) {
  static RollbackScope of(Map<Member, Step.State> states) {
    long newest = RolloutGoal.lastRolloutNumber(states);
    return new RollbackScope(
        states.values().stream()
            .flatMap(state -> Stream.ofNullable(state.last()))
            .filter(last -> last.number() == newest)
            .toList());
  }

  /**
   * Returns whether the last rollout added this director, so that the rollback removes it from the
   * cluster.
   */
  boolean removes(Member director) {
    List<Member> before = records.stream().flatMap(last -> last.membersBefore().stream()).toList();
    return !before.isEmpty()
        && before.stream()
            .noneMatch(old ->
                old.name().equals(director.name()) || old.address().equals(director.address()));
  }

  /**
   * Returns whether the last rollout never reached this director, so that there is nothing to undo.
   */
  boolean missed(Step.State director) {
    String running = director.running().checksums().get(FileText.MAIN);
    return records.stream()
        .noneMatch(last ->
            last.equals(director.last())
                || Objects.equals(running, last.after().checksums().get(FileText.MAIN)));
  }
}
