package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A command to move the addresses of a VRRP instance, and of its sync group, to another director.
 *
 * @param instance its name, or that of a sync group
 * @param to the director that is to have them: its address or host name; null: whoever is next
 * @param back ends the drain that this command began
 * @param force without asking the other directors
 * @param by who sent the command, for the log; null: unknown. By HTTP it is always the token
 */
@Json
public record SwitchoverOrder(
    String instance, @Nullable String to, boolean back, boolean force, @Nullable String by) {
  /** Of an unknown author. */
  public SwitchoverOrder(String instance, @Nullable String to, boolean back, boolean force) {
    this(instance, to, back, force, null);
  }

  /** The same of another author. */
  public SwitchoverOrder withAuthor(String author) {
    return new SwitchoverOrder(instance, to, back, force, author);
  }
}
