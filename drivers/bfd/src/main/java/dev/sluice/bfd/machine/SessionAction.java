package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdState;

/** An action that a session asks for; they are carried out in order. */
public sealed interface SessionAction {

  /** Send a packet now; {@link Session#packet} makes it. */
  enum Send implements SessionAction {
    PLAIN,
    /** P: the peer is to answer at once. */
    POLL,
    /** F: the answer to the peer's P. */
    FINAL
  }

  /** The state changed. */
  record StateChanged(BfdState from, BfdState to, StateChangeCause cause)
      implements SessionAction {}

  /** The peer was silent so long that nothing is known of it any more. */
  record PeerForgotten() implements SessionAction {}

  /** Something to be counted. */
  record Count(BfdCounter counter) implements SessionAction {}
}
