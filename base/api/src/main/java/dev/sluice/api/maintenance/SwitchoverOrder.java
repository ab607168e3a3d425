package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A command to move the addresses of a VRRP instance, and of its sync group, to another director.
 *
 * @param instance the name of the instance or of a sync group
 * @param to the address or host name of the director that should take over; null leaves the choice
 *     to the VRRP election
 * @param back ends the drain that this command began
 * @param force move the addresses without consulting the other directors
 * @param by who sent the command, for the log; null if unknown. Over HTTP it is always the token's
 *     name
 */
@Json
public record SwitchoverOrder(
    String instance, @Nullable String to, boolean back, boolean force, @Nullable String by) {
  /** Creates a command whose author is unknown. */
  public SwitchoverOrder(String instance, @Nullable String to, boolean back, boolean force) {
    this(instance, to, back, force, null);
  }

  /** Returns a copy with another author. */
  public SwitchoverOrder withAuthor(String author) {
    return new SwitchoverOrder(instance, to, back, force, author);
  }
}
