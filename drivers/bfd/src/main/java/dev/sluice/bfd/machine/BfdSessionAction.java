package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;

/**
 * An output of {@link BfdStateMachine}. {@link BfdSessionTable} performs the actions in the order
 * in which they were produced.
 */
public sealed interface BfdSessionAction {

  /** Requests that a packet be sent now. {@link BfdSessionVariables#packet} builds it. */
  enum Send implements BfdSessionAction {
    PLAIN,
    /** A packet with the Poll bit, to which the peer must respond at once. */
    POLL,
    /** A packet with the Final bit, in response to the peer's poll. */
    FINAL
  }

  /** The session's state has changed. */
  record StateChanged(BfdState from, BfdState to, StateChangeCause cause)
      implements BfdSessionAction {}

  /** The detection time has expired, and the peer's variables have been reset. */
  record PeerForgotten() implements BfdSessionAction {}

  /** Requests that a statistics counter be incremented. */
  record Count(BfdCounter counter) implements BfdSessionAction {}
}
