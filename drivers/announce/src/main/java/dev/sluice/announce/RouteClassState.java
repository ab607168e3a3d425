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
 * up         → backup       a condition is LIMITED
 * drain      → backup       a condition is LIMITED and none is DEGRADED, without a delay
 * backup     → configured   no condition has been LIMITED for hold_up; the delay does not begin
 *                           while a condition is PENDING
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
 * @param unlimitedAt the time from which the address may be better than backup, or null while a
 *     condition is limited
 */
record RouteClassState(
    @Nullable RouteClass announced,
    @Nullable Long usableAt,
    @Nullable Long soundAt,
    @Nullable Long unlimitedAt) {
  static final RouteClassState WITHDRAWN = new RouteClassState(null, null, null, null);

  /**
   * Returns the state of an address that the previous daemon left in the kernel. Such an address
   * does not wait for {@code hold_up} again.
   */
  static RouteClassState adopted(RouteClass found, RouteClass configuredClass, long now) {
    boolean limited = found == RouteClass.BACKUP && configuredClass != RouteClass.BACKUP;
    return new RouteClassState(found, now, found.wantsClients() ? now : null, limited ? null : now);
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
    // With a limit, the clients have nowhere else to go but to a drained site.
    if (!degraded && any(conditions, Effect.LIMITED) && isBefore(sound, now)) {
      sound = now;
    }
    boolean limited = any(conditions, Effect.LIMITED) || (pending && unlimitedAt == null);
    Long unlimited = limited ? null : unlimitedAt == null ? holdUpEnd : unlimitedAt;
    if (announced == null && usable - now > 0) {
      return new RouteClassState(null, usable, sound, unlimited);
    }
    boolean drains = drained || isBefore(sound, now);
    RouteClass best = isBefore(unlimited, now) ? RouteClass.BACKUP : configuredClass;
    return new RouteClassState(
        exhausted ? RouteClass.LAST : drains ? RouteClass.DRAIN : best, usable, sound, unlimited);
  }

  /** Returns the nanoseconds until the next {@code hold_up} delay ends, or 0 if none is running. */
  long holdUpRemainingNanos(long now) {
    return Stream.of(usableAt, soundAt, unlimitedAt)
        .mapToLong(at -> at == null ? 0 : at - now)
        .filter(left -> left > 0)
        .min()
        .orElse(0);
  }

  /** Returns whether a limited condition, or the delay after it, rules out the class up. */
  boolean isLimited(long now) {
    return isBefore(unlimitedAt, now);
  }

  private static boolean isBefore(@Nullable Long end, long now) {
    return end == null || end - now > 0;
  }

  private static boolean any(List<AnnounceCondition> conditions, Effect effect) {
    return conditions.stream().anyMatch(c -> c.effect() == effect);
  }
}
