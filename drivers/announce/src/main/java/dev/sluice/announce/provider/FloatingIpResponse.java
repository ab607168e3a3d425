package dev.sluice.announce.provider;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link FloatingIpOperation} to the cloud provider of a floating IP. A {@link
 * FloatingIpClient} returns it, and the daemon passes it to the director.
 */
public sealed interface FloatingIpResponse {
  /**
   * The host to which the address is currently assigned.
   *
   * @param self this director's ID at the provider
   * @param holder the ID of the host that has the address, or null if it is unassigned
   * @param scarce whether the provider's rate limit is nearly used up
   */
  record Holder(String self, @Nullable String holder, boolean scarce)
      implements FloatingIpResponse {}

  /**
   * The address was moved here ({@code TAKE}), or the provider would permit the move ({@code
   * CHECK}).
   */
  record Done() implements FloatingIpResponse {}

  /**
   * The call has failed.
   *
   * @param message the provider's error message, in one line and without secrets
   * @param retryAfter how long the provider asks clients to wait, or zero if it does not say
   */
  record Refused(Reason reason, String message, Duration retryAfter) implements FloatingIpResponse {
    /** Creates a failure for which the provider has named no delay. */
    public Refused(Reason reason, String message) {
      this(reason, message, Duration.ZERO);
    }
  }

  /** Why a call has failed, which decides when it is repeated. */
  enum Reason {
    /** The credentials, permissions or configuration are wrong, so an operator must act. */
    DENIED,
    RATE_LIMITED,
    /** Another action on the address is running. */
    BUSY,
    UNAVAILABLE
  }
}
