package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A floating address, as its provider last described it.
 *
 * @param instance the VRRP instance whose master is to hold it
 * @param state {@code here}, {@code elsewhere}, {@code unassigned}; {@code moving}: the provider
 *     has not followed VRRP yet; {@code unknown}: it has not answered yet
 * @param holder its ID at the provider; null: nobody, or unknown
 * @param self this director's ID there; null: unknown
 * @param since when this daemon first saw that holder; null: never
 * @param checkedAt the provider's last answer; null: none
 * @param troubles in sentences that the status's warnings have, too
 * @param moves changes of the holder that this daemon has seen
 * @param calls operations that it has begun: reading, taking, checking its permission
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record FloatingReport(
    String address,
    String provider,
    String instance,
    FloatingState state,
    @Nullable String holder,
    @Nullable String self,
    @Nullable String since,
    @Nullable String checkedAt,
    List<String> troubles,
    long moves,
    long calls,
    long failedCalls) {
  /** Who holds it, in a few words. */
  public String holderText() {
    if (checkedAt == null) {
      return "holder unknown";
    }
    return holder == null
        ? "unassigned"
        : "held by " + holder + (holder.equals(self) ? " (this director)" : "");
  }
}
