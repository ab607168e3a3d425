package dev.sluice.sync;

/** Why the records of a peer that is in sync, and of this site, do not arrive. */
public enum RecordState {
  /** They do, or none are expected. */
  FINE,
  /** The peer knows no records, or has no plane. */
  NOT_SENT,
  /** They are lost on the way, as in a firewall. */
  BLOCKED,
  /** Some arrive, but others keep getting lost. */
  LOSSY,
  /** We cannot listen on the port. */
  NO_SOCKET,
  /** The peer has too many new connections. */
  PAUSED
}
