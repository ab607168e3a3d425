package dev.sluice.bfd.machine;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.codec.ControlPacket;

/** An event for a session's state machine. */
public sealed interface SessionEvent {

  /** A valid packet of the peer came. */
  record Heard(ControlPacket packet) implements SessionEvent {}

  /** A deadline may have come. All packets that were waiting have been given before. */
  record TimerExpired() implements SessionEvent {}

  /**
   * The peer seems silent, but packets were lost before we could read them. Has effect once in a
   * silence: a flood must not keep a dead peer alive.
   */
  record PacketsLost() implements SessionEvent {}

  /** Somebody wants the session otherwise; its ends are the same. */
  record SettingsReplaced(BfdSettings settings) implements SessionEvent {}
}
