package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result of a shared change on another director.
 *
 * @param name its host name; null: it was never heard
 * @param reason why the change is not active there; null: it is, or would be
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record PeerResult(
    String address, @Nullable String name, State state, @Nullable String reason) {
  /** The outcome. */
  public enum State {
    /** The change is active there. */
    APPLIED,
    /** Of a dry run: the change would be sent there. */
    REACHABLE,
    /** It has the change, and could not apply all of it. */
    SKIPPED,
    /** It is connected, and has not answered in time. */
    UNCONFIRMED,
    /** It gets the change when it is back. */
    UNREACHABLE,
    /** It lacks {@code share_changes}, or is of a version without it. */
    NOT_SHARING;

    /** The word in JSON. */
    @Json.Value
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** As {@code lb2 (192.0.2.12)}. */
  public String label() {
    return name == null || name.isEmpty() ? address : name + " (" + address + ")";
  }

  /** A sentence for the operator; null: there is nothing to warn of. */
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
