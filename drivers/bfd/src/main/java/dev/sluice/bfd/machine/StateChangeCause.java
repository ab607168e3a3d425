package dev.sluice.bfd.machine;

/**
 * Why {@link BfdStateMachine} changed a session's state. {@link BfdSessionTable} uses the cause to
 * choose the event that it reports.
 */
public enum StateChangeCause {
  /** A packet from the peer has advanced the handshake to Init or Up. */
  PACKET_RECEIVED,
  /** The peer was silent for the detection time: it or the path has failed. */
  TIMED_OUT,
  /** The peer has signaled Down: our packets do not reach it, or it has restarted. */
  PEER_DOWN,
  /** The peer's administrator has taken the session down. This is not a failure. */
  PEER_ADMIN_DOWN,
  /** This daemon stalled for longer than the peer's detection time. The peer has not failed. */
  LOCAL_STALL,
  /** The local settings have disabled the session. */
  ADMIN_DOWN,
  /** The local settings have enabled the session again. */
  ENABLED
}
