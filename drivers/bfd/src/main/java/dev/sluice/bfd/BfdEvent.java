package dev.sluice.bfd;

import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** An event of the BFD thread. */
public sealed interface BfdEvent {

  /**
   * The session that an event is about.
   *
   * @param name its settings'; of a caller its address and interface: "10.0.0.2%eth0"
   * @param caller a peer that is not configured and called us, see {@link BfdDesired.Callers}
   */
  record Party(String name, InetAddress peer, boolean caller) {}

  /** The session is Up: both ends hear each other. */
  record Up(Party party) implements BfdEvent {}

  /** A session that was Up no longer is. */
  sealed interface Down extends BfdEvent {
    /** The session. */
    Party party();
  }

  /**
   * The peer was silent for the detection time: it or the path has failed. Our packet that says so
   * has been sent, should the peer still hear us.
   *
   * @param atNanos when, on the scale of {@link System#nanoTime}: its answer comes later
   */
  record TimedOut(Party party, Duration silence, long atNanos) implements Down {}

  /**
   * The peer says Down.
   *
   * @param diagnostic its reason: with {@link BfdDiagnostic#TIMED_OUT} it no longer hears us, with
   *     {@link BfdDiagnostic#NONE} it has mostly restarted
   */
  record PeerSaidDown(Party party, BfdDiagnostic diagnostic) implements Down {}

  /** The peer's administrator took the session down: no failure (RFC 5882 3.2). */
  record PeerAdminDown(Party party) implements Down {}

  /** Our settings hold the session down. */
  record AdminDown(Party party) implements Down {}

  /**
   * We stood still for longer than the peer waits, so that it has given us up. Says nothing about
   * the peer.
   */
  record StoodStill(Party party) implements Down {}

  /** A peer that is not configured is no longer heard, and its place free. */
  record CallerLeft(Party party) implements BfdEvent {}

  /**
   * A packet was dropped for its authentication: password, key or sequence number. Reported once
   * per session, reason and state period; the counters count all.
   */
  record AuthenticationFailed(Party party, BfdCounter reason) implements BfdEvent {}

  /**
   * A packet was dropped for another reason. Reported once per session, reason and state period.
   *
   * @param party null: no session could be found for it
   */
  record PacketRejected(@Nullable Party party, BfdCounter reason, InetAddress sender)
      implements BfdEvent {}

  /**
   * Another program has the port, so that no session of this kind can run; tried again each second.
   *
   * @param holder "bfdd (process 123)"; empty: not to be found out
   */
  record PortHeld(int port, String holder) implements BfdEvent {}

  /** The port is ours now, after it was held. */
  record PortFree(int port) implements BfdEvent {}

  /** A session cannot run, for want of its interface or address; tried again each second. */
  record SessionWaits(Party party, String reason) implements BfdEvent {}

  /** Something an operator should know. */
  record Warning(String text) implements BfdEvent {}
}
