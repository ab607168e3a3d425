package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** What undoing the last change means for a director, by the records of those that installed it. */
record WayBack(List<LastRollout> records) {
  static WayBack of(Map<Member, Step.State> states) {
    long newest = Goal.lastNumber(states);
    return new WayBack(
        states.values().stream()
            .flatMap(state -> Stream.ofNullable(state.last()))
            .filter(last -> last.number() == newest)
            .toList());
  }

  /** Whether the change added it to a cluster that goes on without it. */
  boolean removes(Member director) {
    List<Member> before = records.stream().flatMap(last -> last.membersBefore().stream()).toList();
    return !before.isEmpty()
        && before.stream()
            .noneMatch(old ->
                old.name().equals(director.name()) || old.address().equals(director.address()));
  }

  /** Whether the change never got there, so that there is nothing to undo. */
  boolean missed(Step.State director) {
    String running = director.running().checksums().get(FileText.MAIN);
    return records.stream()
        .noneMatch(last ->
            last.equals(director.last())
                || Objects.equals(running, last.after().checksums().get(FileText.MAIN)));
  }
}
