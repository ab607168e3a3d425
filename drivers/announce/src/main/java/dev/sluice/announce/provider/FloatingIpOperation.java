package dev.sluice.announce.provider;

/**
 * An operation on a floating IP, which is an address that a cloud provider moves between hosts
 * through its API. The director requests the operation, and a {@link FloatingIpClient} performs it.
 */
public enum FloatingIpOperation {
  /** Reads which host has the address. The result is a {@link FloatingIpResponse.Holder}. */
  READ,
  /** Moves the address to this host, and waits until the move is complete. */
  TAKE,
  /** Tests whether the provider would permit {@link #TAKE}, without changing anything. */
  CHECK
}
