package dev.sluice.director.drift;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The services that differ from those of one peer, and for how long they have. */
final class LastingDifferences {
  /**
   * A service that differs now.
   *
   * @param ours its digest here; null: it is missing
   * @param theirs the same at the peer
   */
  record Mismatch(@Nullable Long ours, @Nullable Long theirs, long patienceNanos) {}

  private record Timer(Mismatch first, long since, boolean lasting) {}

  private Map<String, Timer> timers = Map.of();
  private List<String> lasting = List.of();

  /**
   * Takes the result of a comparison.
   *
   * @param undecided services that it says nothing about; they stay as they are
   */
  void update(Map<String, Mismatch> found, Predicate<String> undecided, long now) {
    Map<String, Timer> next = new HashMap<>(timers);
    next.keySet().removeIf(undecided.negate());
    found.forEach((service, is) -> next.put(service, advance(timers.get(service), is, now)));
    timers = next;
    lasting = next.keySet().stream().filter(name -> isLasting(next.get(name))).sorted().toList();
  }

  private static boolean isLasting(@Nullable Timer timer) {
    return timer != null && timer.lasting;
  }

  private static Timer advance(@Nullable Timer timer, Mismatch is, long now) {
    if (timer != null && timer.lasting) {
      return timer;
    }
    // A service that both directors keep changing may never be seen equal, as digests travel.
    if (timer == null
        || (!Objects.equals(timer.first.ours, is.ours)
            && !Objects.equals(timer.first.theirs, is.theirs))) {
      return new Timer(is, now, false);
    }
    return new Timer(timer.first, timer.since, now - timer.since >= is.patienceNanos);
  }

  /** The services that have differed for longer than their patience, sorted. */
  List<String> lasting() {
    return lasting;
  }
}
