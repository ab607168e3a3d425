package dev.sluice.bfd;

/**
 * The statistics counters of a BFD session. The constants up to {@link #AUTH_SEQUENCE} count
 * dropped packets, and also serve as the reason for a drop. The constants' names appear in reports.
 */
public enum BfdCounter {
  VERSION("BFD version is not 1"),
  LENGTH("the length field is too small for a control packet"),
  TRUNCATED("the datagram is shorter than the length field says"),
  ZERO_MULTIPLIER("detection multiplier 0"),
  MULTIPOINT("multipoint bit set"),
  ZERO_DISCRIMINATOR("the sender's own discriminator is 0"),
  UNKNOWN_DISCRIMINATOR("no session here has this discriminator"),
  MISSING_DISCRIMINATOR("Init or Up without our discriminator"),
  UNKNOWN_PEER("no session with the sender"),
  TTL("TTL or hop limit too low: the packet crossed too many routers"),
  INTERFACE("received on an interface that does not lead to the neighbour"),
  TOO_MANY_CALLERS("the limit of sessions with unconfigured peers is reached"),
  STRANGER("the sender is in no subnet of the receiving interface"),
  AUTH_UNEXPECTED("authenticated, but none is configured here"),
  AUTH_MISSING("not authenticated, though it is configured here"),
  AUTH_TYPE("the authentication type differs from ours"),
  AUTH_KEY("a key ID that is not configured here"),
  AUTH_LENGTH("the authentication section has a wrong length"),
  AUTH_FAILED("the password or the digest does not match"),
  AUTH_SEQUENCE("a sequence number out of order: a replay"),

  RECEIVED("control packets that passed every check"),
  SENT("control packets sent"),
  SEND_FAILED("control packets that the kernel refused to send"),
  BECAME_UP("times the session came up"),
  LEFT_UP("times the session left Up, for whatever reason"),
  TIMED_OUT("times the session left Up because the peer was silent"),
  TAKEN_DOWN("times an administrator took it down while it was Up: no failure"),
  HELD_UP("times this daemon stalled, and the delay was not counted against the peer"),
  PACKETS_LOST(
      "times our receive buffer overflowed while the peer seemed silent, so that the timeout was extended");

  private final String meaning;

  BfdCounter(String meaning) {
    this.meaning = meaning;
  }

  /** Returns whether this counter counts dropped packets. */
  public boolean isDropReason() {
    return compareTo(AUTH_SEQUENCE) <= 0;
  }

  /** Returns whether this counter counts packets that failed authentication. */
  public boolean isAuthenticationFailure() {
    return compareTo(AUTH_UNEXPECTED) >= 0 && isDropReason();
  }

  /** Returns a one-line description for help texts and metrics. */
  public String meaning() {
    return meaning;
  }
}
