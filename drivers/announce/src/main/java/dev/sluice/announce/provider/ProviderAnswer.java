package dev.sluice.announce.provider;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The end of a {@link ProviderCall}. */
public sealed interface ProviderAnswer {
  /**
   * Who holds the address.
   *
   * @param self this director's ID at the provider
   * @param holder null: nobody
   * @param scarce whether little is left of the rate limit
   */
  record Holder(String self, @Nullable String holder, boolean scarce) implements ProviderAnswer {}

  /** The address was taken, or may be. */
  record Done() implements ProviderAnswer {}

  /**
   * The call has failed.
   *
   * @param message the provider's own, in one line and without secrets
   * @param retryAfter how long the provider wants no call; zero: it does not say
   */
  record Refused(Reason reason, String message, Duration retryAfter) implements ProviderAnswer {
    /** Without a time to wait. */
    public Refused(Reason reason, String message) {
      this(reason, message, Duration.ZERO);
    }
  }

  /** Why a call has failed, which decides when it is repeated. */
  enum Reason {
    /** Credentials, permission or configuration are wrong: somebody has to act. */
    DENIED,
    RATE_LIMITED,
    /** Another action on the address is running. */
    BUSY,
    UNAVAILABLE
  }
}
