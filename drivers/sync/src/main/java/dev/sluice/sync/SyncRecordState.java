package dev.sluice.sync;

/**
 * Whether a peer's sync records arrive, and if not, why. A sync record describes one new
 * connection; the peer's data plane sends it in a UDP datagram. Records are expected only from a
 * peer that is in sync and belongs to this director's site.
 */
public enum SyncRecordState {
  /** Records arrive, or none are expected. */
  FINE,
  /**
   * The peer sends no records, because its release does not support them, or it has no data plane.
   */
  NOT_SENT,
  /** The records are lost in transit, for example in a firewall. */
  BLOCKED,
  /** Some records arrive, but others keep getting lost. */
  LOSSY,
  /** This director cannot listen on the UDP port. */
  NO_SOCKET,
  /** The peer has paused its records, because it has too many new connections. */
  PAUSED
}
