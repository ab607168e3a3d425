package dev.sluice.bfd.machine;

/** Why a session changed its state. */
public enum StateChangeCause {
  /** The peer's packet says that it is there, or that it hears us. */
  PEER_HEARD,
  /** The peer was silent for the detection time: it or the path has failed. */
  TIMED_OUT,
  /** The peer says Down: it does not hear us, or it has restarted. */
  PEER_DOWN,
  /** The peer's administrator holds the session down: no failure. */
  PEER_ADMIN_DOWN,
  /** We stood still for longer than the peer waits: no failure of the peer's. */
  STOOD_STILL,
  /** Our settings hold the session down. */
  ADMIN_DOWN,
  /** Our settings no longer hold it down. */
  ENABLED
}
