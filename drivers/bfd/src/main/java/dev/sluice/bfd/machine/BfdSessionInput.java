package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.codec.BfdControlPacket;

/**
 * An input of {@link BfdStateMachine}: a packet, a timer, a socket overflow or new settings for one
 * session.
 */
public sealed interface BfdSessionInput {

  /** A valid packet has arrived from the peer. */
  record PacketReceived(BfdControlPacket packet) implements BfdSessionInput {}

  /** A deadline may have passed. The caller must deliver all queued packets first. */
  record TimerExpired() implements BfdSessionInput {}

  /**
   * The detection time has expired, but our socket has overflowed, so the peer's packets may have
   * been lost here. This extends the timeout only once, so that a flood cannot keep a dead peer up.
   */
  record PacketsLost() implements BfdSessionInput {}

  /** The session has new settings, with the same endpoints. */
  record SettingsReplaced(BfdSettings settings) implements BfdSessionInput {}
}
