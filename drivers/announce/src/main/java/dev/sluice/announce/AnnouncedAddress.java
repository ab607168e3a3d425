package dev.sluice.announce;

import dev.sluice.announce.Condition.Effect;
import dev.sluice.config.model.address.Announce;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One address: what was decided, what the kernel made of it, and the words for both. It touches
 * nothing; {@code now} is nanoseconds of any monotonic clock.
 */
public final class AnnouncedAddress {
  /** The name of the condition that is the operator's order. */
  static final String DRAIN = "drain";

  private static final int HISTORY = 10;

  private Standing standing;
  private List<Condition> conditions = List.of();
  private Announcement told;

  /**
   * Begins with what the kernel has.
   *
   * @param found null: nothing
   */
  public AnnouncedAddress(
      Announce.Address address, @Nullable RouteClass found, long now, Instant at) {
    standing = found == null ? Standing.WITHDRAWN : Standing.adopted(found, now);
    told = new Announcement(address.address(), found, at, List.of(), null, List.of());
  }

  /**
   * Decides on the class; null: none.
   *
   * @param drained the operator's order in words; null: there is none
   */
  public @Nullable RouteClass decide(
      Announce.Address address,
      List<Condition> given,
      @Nullable String drained,
      Duration holdUp,
      long now) {
    RouteClass own = address.backup() ? RouteClass.BACKUP : RouteClass.UP;
    standing = standing.next(given, own, drained != null, holdUp, now);
    conditions = new ArrayList<>(given);
    conditions.add(
        drained != null
            ? new Condition(DRAIN, Effect.WEAKENS, drained)
            : new Condition(DRAIN, Effect.HOLDS, "this director is not drained"));
    conditions.add(steady(holdUp, holdsFor(now)));
    return standing.announced();
  }

  private Condition steady(Duration holdUp, long left) {
    String text = "steady for " + seconds(holdUp.toNanos());
    return left > 0
        ? new Condition("hold_up", Effect.WAITS, "not yet " + text + ": " + seconds(left) + " left")
        : new Condition(
            "hold_up",
            Effect.HOLDS,
            standing.soundAt() == null ? "starts when the conditions above are met" : text);
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }

  /** Nanoseconds until {@code hold_up} next ends; 0: it does not run. */
  public long holdsFor(long now) {
    return standing.holdsFor(now);
  }

  /**
   * Takes what came of the decision, and reports a change.
   *
   * @param refusal why the kernel does not have the address; null: it is as decided
   */
  public Announcement settled(
      @Nullable String refusal, Instant at, Consumer<AnnounceEvent> events) {
    RouteClass is = refusal == null ? standing.announced() : null;
    if (refusal != null) {
      conditions.add(new Condition("kernel", Effect.FAILS, refusal));
    }
    var now =
        new Announcement(
            told.address(), is, told.since(), conditions, decisive(is), told.history());
    if (is != told.announced()) {
      var change =
          new AnnounceEvent.Changed(
              now.address(), told.announced(), is, now.reason().sentence(), now.troubled());

      var history =
          new ArrayList<>(
              List.of(new Announcement.Change(at, told.announced(), is, now.reason().fact())));
      told.history().stream().limit(HISTORY - 1).forEach(history::add);
      now = new Announcement(now.address(), is, at, conditions, now.decisive(), history);
      events.accept(change);
    }
    told = now;
    return now;
  }

  /** Reports that the address is given up. */
  public void ended(String cause, Consumer<AnnounceEvent> events) {
    if (told.announced() != null) {
      events.accept(
          new AnnounceEvent.Changed(told.address(), told.announced(), null, cause, false));
    }
  }

  private @Nullable Condition decisive(@Nullable RouteClass is) {
    List<Effect> causes =
        switch (is) {
          case null -> List.of(Effect.FAILS, Effect.WAITS);
          case LAST -> List.of(Effect.EXHAUSTS, Effect.WAITS);
          case DRAIN -> List.of(Effect.WEAKENS, Effect.WAITS);
          case UP, BACKUP -> List.of();
        };
    return causes.stream()
        .flatMap(effect -> conditions.stream().filter(c -> c.effect() == effect))
        .findFirst()
        .orElse(null);
  }
}
