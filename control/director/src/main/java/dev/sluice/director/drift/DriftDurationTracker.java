package dev.sluice.director.drift;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks for how long each service or file has differed from one peer's, to separate real drift
 * from changes that are still in progress.
 *
 * <p>A mismatch becomes <em>persistent</em> when it outlasts its grace period, and stays so until a
 * comparison no longer finds it. {@link DriftDetector} and {@link FileDriftDetector} keep one
 * tracker per peer, on the core thread.
 */
final class DriftDurationTracker {
  /**
   * A service or file that differs in the current comparison.
   *
   * @param localDigest its digest on this director, or null if it is missing here
   * @param remoteDigest its digest on the peer, or null if it is missing there
   * @param gracePeriodNanos how long it may differ before it is reported
   */
  record Mismatch(@Nullable Long localDigest, @Nullable Long remoteDigest, long gracePeriodNanos) {}

  private record Timer(Mismatch first, long sinceNanos, boolean persistent) {}

  private Map<String, Timer> timers = Map.of();
  private List<String> persistent = List.of();

  /**
   * Records the result of a comparison.
   *
   * @param found the mismatches, by name
   * @param undecided tests for names that the comparison did not cover; they keep their state
   */
  void update(Map<String, Mismatch> found, Predicate<String> undecided, long now) {
    Map<String, Timer> next = new HashMap<>(timers);
    next.keySet().removeIf(undecided.negate());
    found.forEach(
        (service, mismatch) -> next.put(service, advance(timers.get(service), mismatch, now)));
    timers = next;
    persistent =
        next.keySet().stream().filter(name -> isPersistent(next.get(name))).sorted().toList();
  }

  private static boolean isPersistent(@Nullable Timer timer) {
    return timer != null && timer.persistent;
  }

  private static Timer advance(@Nullable Timer timer, Mismatch mismatch, long now) {
    if (timer != null && timer.persistent) {
      return timer;
    }
    // Restart the timer if both digests have changed. Digests take time to arrive, so a service
    // that both directors keep changing may never be seen as equal.
    if (timer == null
        || (!Objects.equals(timer.first.localDigest, mismatch.localDigest)
            && !Objects.equals(timer.first.remoteDigest, mismatch.remoteDigest))) {
      return new Timer(mismatch, now, false);
    }
    return new Timer(
        timer.first, timer.sinceNanos, now - timer.sinceNanos >= mismatch.gracePeriodNanos);
  }

  /** Returns the sorted names that have differed for longer than their grace period. */
  List<String> persistent() {
    return persistent;
  }
}
