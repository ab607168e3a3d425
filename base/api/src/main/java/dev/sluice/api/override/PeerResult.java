package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result on another director of a runtime override that is shared through {@code
 * share_changes}.
 *
 * @param name the director's host name; null if it has never reported one
 * @param reason why the change is not active on that director; null if it is active, or would be
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record PeerResult(
    String address, @Nullable String name, State state, @Nullable String reason) {
  /** The outcome of the change on the other director. */
  public enum State {
    /** The change is active on that director. */
    APPLIED,
    /** The request was a dry run, and the change would be sent to that director. */
    REACHABLE,
    /** The director has received the change, but could not apply all of it. */
    SKIPPED,
    /** The director is connected, but has not responded in time. */
    UNCONFIRMED,
    /** The director is not connected, and gets the change when it is back. */
    UNREACHABLE,
    /** The director has no {@code share_changes}, or its version does not support that. */
    NOT_SHARING;

    /** Returns the name of this constant in JSON. */
    @Json.Value
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the director's label for messages, such as {@code lb2 (192.0.2.12)}. */
  public String label() {
    return name == null || name.isEmpty() ? address : name + " (" + address + ")";
  }

  /**
   * Returns a warning for the operator, or null if the change has reached the director or would
   * reach it.
   */
  public @Nullable String warning() {
    return switch (state) {
      case APPLIED, REACHABLE -> null;
      case SKIPPED -> label() + " has not applied the change: " + reason;
      case UNCONFIRMED ->
          label() + " has not confirmed the change (" + reason + "); see 'sluice get peers'";
      case UNREACHABLE ->
          label() + " is unreachable (" + reason + "); it gets the change when it is back";
      case NOT_SHARING -> label() + " does not share changes: " + reason;
    };
  }
}
