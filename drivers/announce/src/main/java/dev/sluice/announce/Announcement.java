package dev.sluice.announce;

import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An address at one moment.
 *
 * @param announced its class in the kernel; null: it is withdrawn
 * @param conditions all of them, with the operator's order and {@code hold_up}
 * @param decisive the one that keeps it from its own class; null: none does
 * @param history its last changes, the newest first
 */
public record Announcement(
    InetAddress address,
    @Nullable RouteClass announced,
    Instant since,
    List<Condition> conditions,
    @Nullable Condition decisive,
    List<Change> history) {
  public Announcement {
    conditions = List.copyOf(conditions);
    history = List.copyOf(history);
  }

  /** A change of class, and when it was; null: withdrawn. */
  public record Change(
      Instant at, @Nullable RouteClass from, @Nullable RouteClass to, String cause) {}

  /** Whether a condition needs a human. */
  public boolean troubled() {
    return decisive != null
        && !decisive.name().equals(AnnouncedAddress.DRAIN)
        && decisive.effect().compareTo(Condition.Effect.WEAKENS) >= 0;
  }

  /** Why it is in this class, or in none. */
  public Diagnosis reason() {
    if (decisive != null) {
      return new Diagnosis(decisive.text(), decisive.remedy());
    }
    return Diagnosis.of(
        announced == RouteClass.BACKUP
            ? "all conditions are met, and the configuration makes this director a backup"
            : "all conditions are met");
  }
}
