package dev.sluice.bfd;

/**
 * Everything a session counts; those up to {@link #AUTH_SEQUENCE} are packets that were dropped.
 */
public enum BfdCounter {
  VERSION("version", "another BFD version than 1"),
  LENGTH("length", "the length field is below that of a control packet"),
  TRUNCATED("truncated", "the datagram is shorter than the length field says"),
  ZERO_MULTIPLIER("zero multiplier", "detection multiplier 0"),
  MULTIPOINT("multipoint", "multipoint bit set"),
  ZERO_DISCRIMINATOR("zero discriminator", "the sender's own discriminator is 0"),
  UNKNOWN_DISCRIMINATOR("unknown discriminator", "no session here has this discriminator"),
  MISSING_DISCRIMINATOR("missing discriminator", "Init or Up without our discriminator"),
  UNKNOWN_PEER("unknown peer", "no session with the sender"),
  TTL("TTL", "TTL or hop limit too low: the packet crossed too many routers"),
  INTERFACE("interface", "by another interface than the one that leads to the neighbour"),
  TOO_MANY_CALLERS("too many callers", "all places for peers that are not configured are taken"),
  STRANGER("stranger", "a caller that is in no subnet of the interface it came in by"),
  AUTH_UNEXPECTED("authentication unexpected", "authenticated, but none is configured here"),
  AUTH_MISSING("authentication missing", "not authenticated, though it is configured here"),
  AUTH_TYPE("authentication type", "another authentication type than ours"),
  AUTH_KEY("authentication key", "a key ID that is not configured here"),
  AUTH_LENGTH("authentication length", "the authentication section has a wrong length"),
  AUTH_FAILED("authentication failed", "the password or the digest does not match"),
  AUTH_SEQUENCE("authentication sequence", "a sequence number out of order: a replay"),

  RECEIVED("received", "control packets that passed every check"),
  SENT("sent", "control packets sent"),
  SEND_FAILED("send failed", "control packets that the kernel refused to send"),
  BECAME_UP("became up", "times the session came up"),
  LEFT_UP("left up", "times the session left Up, for whatever reason"),
  TIMED_OUT("timed out", "times the session left Up because the peer was silent"),
  TAKEN_DOWN("taken down", "times an administrator took it down while it was Up: no failure"),
  HELD_UP("held up", "times we stood still so long that it was not counted as the peer's silence"),
  PACKETS_LOST(
      "packets lost", "times our receive buffer overflowed during a silence, so that we waited on");

  private final String label;
  private final String meaning;

  BfdCounter(String label, String meaning) {
    this.label = label;
    this.meaning = meaning;
  }

  /** Whether it counts packets that were dropped. */
  public boolean dropped() {
    return compareTo(AUTH_SEQUENCE) <= 0;
  }

  /** Whether the packets were dropped for their authentication. */
  public boolean authentication() {
    return compareTo(AUTH_UNEXPECTED) >= 0 && dropped();
  }

  /** A few words for tables. */
  public String label() {
    return label;
  }

  /** One line for help texts and metrics. */
  public String meaning() {
    return meaning;
  }
}
