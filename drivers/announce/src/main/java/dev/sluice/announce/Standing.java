package dev.sluice.announce;

import dev.sluice.announce.Condition.Effect;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides the class of one address. Pure; times are nanoseconds of a monotonic clock.
 *
 * <pre>
 * any        → withdrawn    a condition fails: at once
 * withdrawn  → announced    none has failed or waited for hold_up
 * announced  → drain        a condition weakens it, or the operator drains: at once
 * announced  → last         a condition exhausts it: at once
 * last       → drain        none exhausts it, or waits
 * drain      → its class    none has weakened it for hold_up, which does not begin while one
 *                           waits; and the operator does not drain
 * </pre>
 *
 * @param announced null: it is withdrawn
 * @param usableAt from when it may be announced; null: a condition fails, or waits
 * @param soundAt from when it may have its own class; null: a condition weakens it, or fails
 */
record Standing(@Nullable RouteClass announced, @Nullable Long usableAt, @Nullable Long soundAt) {
  static final Standing WITHDRAWN = new Standing(null, null, null);

  /** An address that the daemon before left in the kernel: it has been steady long enough. */
  static Standing adopted(RouteClass found, long now) {
    return new Standing(found, now, found.wantsClients() ? now : null);
  }

  /**
   * How it stands now.
   *
   * @param own the class that the configuration gives it
   */
  Standing next(
      List<Condition> conditions, RouteClass own, boolean drained, Duration holdUp, long now) {
    if (any(conditions, Effect.FAILS) || (announced == null && any(conditions, Effect.WAITS))) {
      return WITHDRAWN;
    }
    Long steady = now + holdUp.toNanos();
    Long usable = usableAt == null ? steady : usableAt;
    // A new daemon presumes its servers alive, which does not mend what the one before has found.
    boolean waits = any(conditions, Effect.WAITS);
    boolean exhausted = any(conditions, Effect.EXHAUSTS) || (waits && announced == RouteClass.LAST);
    boolean weak = exhausted || any(conditions, Effect.WEAKENS) || (waits && soundAt == null);
    Long sound = weak ? null : soundAt == null ? steady : soundAt;
    if (announced == null && usable - now > 0) {
      return new Standing(null, usable, sound);
    }
    boolean drains = drained || sound == null || sound - now > 0;
    return new Standing(
        exhausted ? RouteClass.LAST : drains ? RouteClass.DRAIN : own, usable, sound);
  }

  /** Nanoseconds until {@code hold_up} next ends; 0: it does not run. */
  long holdsFor(long now) {
    return Stream.of(usableAt, soundAt)
        .mapToLong(at -> at == null ? 0 : at - now)
        .filter(left -> left > 0)
        .min()
        .orElse(0);
  }

  private static boolean any(List<Condition> conditions, Effect effect) {
    return conditions.stream().anyMatch(c -> c.effect() == effect);
  }
}
