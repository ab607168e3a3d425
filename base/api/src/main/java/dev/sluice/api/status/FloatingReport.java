package dev.sluice.api.status;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a floating IP address, a cloud provider's address that sluice moves to the VRRP
 * master through the provider's API. The values are those that the provider last reported.
 *
 * @param instance the VRRP instance whose master should have the address
 * @param state {@code here}, {@code elsewhere} or {@code unassigned}; {@code moving} if the
 *     provider has not followed VRRP yet; {@code unknown} if the provider has not responded yet
 * @param holder the provider's ID of the host that has the address; null if no host has it, or that
 *     is unknown
 * @param self the provider's ID of this director; null if unknown
 * @param since when this daemon first saw the current holder; null if it has seen none
 * @param checkedAt when the provider last responded; null if it never has
 * @param troubles the problems with this address, as sentences that also appear in the warnings of
 *     the status
 * @param moves how many changes of the holder this daemon has seen
 * @param calls how many API operations this daemon has started, to read the address, to take it, or
 *     to check its permission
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
  /** Returns a short phrase that says which host has the address. */
  public String holderText() {
    if (checkedAt == null) {
      return "holder unknown";
    }
    return holder == null
        ? "unassigned"
        : "held by " + holder + (holder.equals(self) ? " (this director)" : "");
  }
}
