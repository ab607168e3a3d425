package dev.sluice.announce;

import dev.sluice.announce.AnnounceCondition.Effect;
import dev.sluice.config.model.address.Announce;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one VIP that this director announces to routers: its {@link RouteClass}, the reason for
 * that class, and its recent changes.
 *
 * <p>The director uses it in two steps, on the core thread. {@link #decide} computes the desired
 * class from the current {@link AnnounceCondition}s. {@link #onApplied} then records whether the
 * kernel has accepted the address, and reports any change. The class does no I/O; {@code now} is in
 * nanoseconds of any monotonic clock.
 */
public final class AnnouncedAddress {
  /** The name of the condition that represents an operator's drain command. */
  static final String DRAIN = "drain";

  /** The name of the condition that counts the {@code hold_up} delay down. */
  static final String HOLD_UP = "hold_up";

  private static final int MAX_HISTORY = 10;

  private RouteClassState state;
  private boolean limited;
  private List<AnnounceCondition> conditions = List.of();
  private AnnouncementStatus published;

  /**
   * Starts from the state that the kernel has.
   *
   * @param found the class in which a previous daemon left the address, or null if the kernel does
   *     not have the address
   */
  public AnnouncedAddress(
      Announce.Address address, @Nullable RouteClass found, long now, Instant at) {
    state =
        found == null
            ? RouteClassState.WITHDRAWN
            : RouteClassState.adopted(found, configuredClass(address), now);
    published = new AnnouncementStatus(address.address(), found, at, List.of(), null, List.of());
  }

  /**
   * Returns the class that the address should have, or null if it should be withdrawn.
   *
   * @param drained a description of the operator's drain command, or null if this director is not
   *     drained
   */
  public @Nullable RouteClass decide(
      Announce.Address address,
      List<AnnounceCondition> given,
      @Nullable String drained,
      Duration holdUp,
      long now) {
    state = state.next(given, configuredClass(address), drained != null, holdUp, now);
    limited = state.isLimited(now);
    conditions = new ArrayList<>(given);
    conditions.add(
        drained != null
            ? new AnnounceCondition(DRAIN, Effect.DEGRADED, drained)
            : new AnnounceCondition(DRAIN, Effect.MET, "this director is not drained"));
    conditions.add(holdUpCondition(holdUp, holdUpRemainingNanos(now)));
    return state.announced();
  }

  private static RouteClass configuredClass(Announce.Address address) {
    return address.backup() ? RouteClass.BACKUP : RouteClass.UP;
  }

  private AnnounceCondition holdUpCondition(Duration holdUp, long left) {
    String text = "steady for " + seconds(holdUp.toNanos());
    return left > 0
        ? new AnnounceCondition(
            HOLD_UP, Effect.PENDING, "not yet " + text + ": " + seconds(left) + " left")
        : new AnnounceCondition(
            HOLD_UP,
            Effect.MET,
            state.soundAt() == null || limited ? "starts when the conditions above are met" : text);
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }

  /** Returns the nanoseconds until the next {@code hold_up} delay ends, or 0 if none is running. */
  public long holdUpRemainingNanos(long now) {
    return state.holdUpRemainingNanos(now);
  }

  /**
   * Records the result of applying the last decision to the kernel, and emits an event if the class
   * has changed.
   *
   * @param refusal why the kernel does not have the address, or null if the decision was applied
   */
  public AnnouncementStatus onApplied(
      @Nullable String refusal, Instant at, Consumer<AnnounceEvent> events) {
    RouteClass actualClass = refusal == null ? state.announced() : null;
    if (refusal != null) {
      conditions.add(new AnnounceCondition("kernel", Effect.FAILED, refusal));
    }
    var updated =
        new AnnouncementStatus(
            published.address(),
            actualClass,
            published.since(),
            conditions,
            findDecisiveCondition(actualClass),
            published.history());
    if (actualClass != published.announced()) {
      var change =
          new AnnounceEvent.Changed(
              updated.address(),
              published.announced(),
              actualClass,
              updated.reason().sentence(),
              updated.troubled());

      var history =
          new ArrayList<>(
              List.of(
                  new AnnouncementStatus.Change(
                      at, published.announced(), actualClass, updated.reason().fact())));
      published.history().stream().limit(MAX_HISTORY - 1).forEach(history::add);
      updated =
          new AnnouncementStatus(
              updated.address(), actualClass, at, conditions, updated.decisive(), history);
      events.accept(change);
    }
    published = updated;
    return updated;
  }

  /** Emits a withdrawal event for an address that is no longer to be announced. */
  public void onRemoved(String cause, Consumer<AnnounceEvent> events) {
    if (published.announced() != null) {
      events.accept(
          new AnnounceEvent.Changed(
              published.address(), published.announced(), null, cause, false));
    }
  }

  private @Nullable AnnounceCondition findDecisiveCondition(@Nullable RouteClass actualClass) {
    List<Effect> causes =
        switch (actualClass) {
          case null -> List.of(Effect.FAILED, Effect.PENDING);
          case LAST -> List.of(Effect.EXHAUSTED, Effect.PENDING);
          case DRAIN -> List.of(Effect.DEGRADED, Effect.PENDING);
          case BACKUP -> limited ? List.of(Effect.LIMITED, Effect.PENDING) : List.of();
          case UP -> List.of();
        };
    return causes.stream()
        .flatMap(effect -> conditions.stream().filter(c -> c.effect() == effect))
        .findFirst()
        .orElse(null);
  }
}
