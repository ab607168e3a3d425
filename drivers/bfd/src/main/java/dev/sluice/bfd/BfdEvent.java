package dev.sluice.bfd;

import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An event that the BFD driver reports to its {@link BfdListener}: a session came up or went down,
 * a packet was dropped, or a socket cannot be opened. The records' names become the kinds of
 * journal events, and are therefore part of the API.
 */
public sealed interface BfdEvent {

  /**
   * Identifies the session that an event is about.
   *
   * @param name the configured name; for a caller, its address and interface, such as
   *     "10.0.0.2%eth0"
   * @param caller whether the peer started the session without being configured, see {@link
   *     BfdDesiredState.UnsolicitedPolicy}
   */
  record Party(String name, InetAddress peer, boolean caller) {}

  /** The session is Up: each end receives the other's packets. */
  record Up(Party party) implements BfdEvent {}

  /** A session has left the state Up. */
  sealed interface Down extends BfdEvent {
    /** Returns the session that went down. */
    Party party();
  }

  /**
   * No packet arrived for the detection time, so the peer or the path has failed. Our Down packet
   * has already been sent, in case the peer still receives.
   *
   * @param atNanos the time of the timeout, on the scale of {@link System#nanoTime}; any response
   *     to our Down packet arrives later
   */
  record TimedOut(Party party, Duration silence, long atNanos) implements Down {}

  /**
   * The peer has signaled Down.
   *
   * @param diagnostic the peer's reason: {@link BfdDiagnostic#TIMED_OUT} means that our packets no
   *     longer arrive, and {@link BfdDiagnostic#NONE} usually that the peer has restarted
   */
  record PeerSaidDown(Party party, BfdDiagnostic diagnostic) implements Down {}

  /** The peer's administrator took the session down. This is not a failure (RFC 5882 3.2). */
  record PeerAdminDown(Party party) implements Down {}

  /** The local configuration keeps the session in AdminDown. */
  record AdminDown(Party party) implements Down {}

  /**
   * This daemon stalled for longer than the peer's detection time, so the peer has declared the
   * session down. This is not a failure of the peer.
   */
  record StoodStill(Party party) implements Down {}

  /** The session of an unconfigured peer has timed out, and was removed. */
  record CallerLeft(Party party) implements BfdEvent {}

  /**
   * A packet failed authentication because of its password, key or sequence number. Each reason is
   * reported once per session until the state changes; the counters count every packet.
   */
  record AuthenticationFailed(Party party, BfdCounter reason) implements BfdEvent {}

  /**
   * A packet was dropped for a reason other than authentication. Each reason is reported once per
   * session until the state changes.
   *
   * @param party the packet's session, or null if it matches none
   */
  record PacketRejected(@Nullable Party party, BfdCounter reason, InetAddress sender)
      implements BfdEvent {}

  /**
   * Another program has bound the UDP port, so no session that needs it can run. The driver retries
   * every second.
   *
   * @param holder the program, such as "bfdd (process 123)", or empty if it is unknown
   */
  record PortHeld(int port, String holder) implements BfdEvent {}

  /** The port of an earlier {@link PortHeld} has been bound successfully. */
  record PortFree(int port) implements BfdEvent {}

  /**
   * A session cannot run, because its interface or address is missing. The driver retries every
   * second.
   */
  record SessionWaits(Party party, String reason) implements BfdEvent {}

  /** A warning for the operator. */
  record Warning(String text) implements BfdEvent {}
}
