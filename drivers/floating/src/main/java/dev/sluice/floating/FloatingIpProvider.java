package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;

/**
 * The operations on one floating IP in a cloud provider's API: reading which server holds the
 * address, and moving the address to this director.
 *
 * <p>{@link Providers} creates one instance for each address. All methods block. The daemon makes
 * each call on a new thread, and only one call at a time for an address.
 */
interface FloatingIpProvider {
  /** Asks the provider which host has the address. */
  FloatingIpResponse.Holder holder() throws CloudApiException;

  /** Moves the address to this director, and returns when the provider has confirmed the move. */
  void take() throws CloudApiException;

  /** Throws if {@link #take} would not be permitted, as far as the provider's API can show that. */
  void checkPermission() throws CloudApiException;
}
