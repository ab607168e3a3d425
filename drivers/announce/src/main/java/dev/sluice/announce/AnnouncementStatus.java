package dev.sluice.announce;

import dev.sluice.linux.Diagnosis;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable status of one VIP that is announced to routers: its route class, and why it has that
 * class. {@link AnnouncedAddress} creates it.
 *
 * @param announced the class that the address has in the kernel, or null if it is withdrawn
 * @param conditions all conditions, including the operator's drain and the {@code hold_up} delay
 * @param decisive the condition that keeps the address from its configured class, or null if there
 *     is none
 * @param history the last changes, newest first
 */
public record AnnouncementStatus(
    InetAddress address,
    @Nullable RouteClass announced,
    Instant since,
    List<AnnounceCondition> conditions,
    @Nullable AnnounceCondition decisive,
    List<Change> history) {
  public AnnouncementStatus {
    conditions = List.copyOf(conditions);
    history = List.copyOf(history);
  }

  /** A past change of class. A null class means withdrawn. */
  public record Change(
      Instant at, @Nullable RouteClass from, @Nullable RouteClass to, String cause) {}

  /** Returns whether the deciding condition is a fault that needs an operator's attention. */
  public boolean troubled() {
    return decisive != null
        && !decisive.name().equals(AnnouncedAddress.DRAIN)
        && decisive.effect().compareTo(AnnounceCondition.Effect.LIMITED) >= 0;
  }

  /** Returns the {@link #reason} without a countdown, for readers who get it only on a change. */
  public String lastingReason() {
    return decisive != null && decisive.name().equals(AnnouncedAddress.HOLD_UP)
        ? "waits until it has been steady for hold_up"
        : reason().fact();
  }

  /** Returns why the address has its current class, or why it is withdrawn. */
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
