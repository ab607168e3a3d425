package dev.sluice.announce;

import dev.sluice.announce.AnnounceCondition.Effect;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state machine that chooses the {@link RouteClass} of one announced VIP. Downgrades
 * take effect immediately. Upgrades wait until the conditions have been stable for the configured
 * {@code hold_up} delay, so that routes do not flap. {@link AnnouncedAddress} keeps the current
 * state. Times are nanoseconds of a monotonic clock.
 *
 * <pre>
 * any        → withdrawn    a condition is FAILED
 * withdrawn  → announced    no condition has been FAILED or PENDING for hold_up
 * announced  → drain        a condition is DEGRADED, or the operator drains
 * announced  → last         a condition is EXHAUSTED
 * last       → drain        no condition is EXHAUSTED or PENDING
 * drain      → configured   no condition has been DEGRADED for hold_up, and the operator does
 *                           not drain; the delay does not begin while a condition is PENDING
 * </pre>
 *
 * @param announced the current class, or null if the address is withdrawn
 * @param usableAt the time from which the address may be announced, or null while a failed or
 *     pending condition keeps it withdrawn
 * @param soundAt the time from which the address may have its configured class, or null while a
 *     condition is degraded or failed
 */
record RouteClassState(
    @Nullable RouteClass announced, @Nullable Long usableAt, @Nullable Long soundAt) {
  static final RouteClassState WITHDRAWN = new RouteClassState(null, null, null);

  /**
   * Returns the state of an address that the previous daemon left in the kernel. Such an address
   * does not wait for {@code hold_up} again.
   */
  static RouteClassState adopted(RouteClass found, long now) {
    return new RouteClassState(found, now, found.wantsClients() ? now : null);
  }

  /**
   * Returns the state that follows from the current conditions.
   *
   * @param configuredClass the class of the address when all conditions are met
   */
  RouteClassState next(
      List<AnnounceCondition> conditions,
      RouteClass configuredClass,
      boolean drained,
      Duration holdUp,
      long now) {
    if (any(conditions, Effect.FAILED) || (announced == null && any(conditions, Effect.PENDING))) {
      return WITHDRAWN;
    }
    Long holdUpEnd = now + holdUp.toNanos();
    Long usable = usableAt == null ? holdUpEnd : usableAt;
    // A restarted daemon presumes that its servers are alive. While conditions are pending, that
    // presumption must not undo a downgrade by the previous daemon.
    boolean pending = any(conditions, Effect.PENDING);
    boolean exhausted =
        any(conditions, Effect.EXHAUSTED) || (pending && announced == RouteClass.LAST);
    boolean degraded =
        exhausted || any(conditions, Effect.DEGRADED) || (pending && soundAt == null);
    Long sound = degraded ? null : soundAt == null ? holdUpEnd : soundAt;
    if (announced == null && usable - now > 0) {
      return new RouteClassState(null, usable, sound);
    }
    boolean drains = drained || sound == null || sound - now > 0;
    return new RouteClassState(
        exhausted ? RouteClass.LAST : drains ? RouteClass.DRAIN : configuredClass, usable, sound);
  }

  /** Returns the nanoseconds until the next {@code hold_up} delay ends, or 0 if none is running. */
  long holdUpRemainingNanos(long now) {
    return Stream.of(usableAt, soundAt)
        .mapToLong(at -> at == null ? 0 : at - now)
        .filter(left -> left > 0)
        .min()
        .orElse(0);
  }

  private static boolean any(List<AnnounceCondition> conditions, Effect effect) {
    return conditions.stream().anyMatch(c -> c.effect() == effect);
  }
}
