package dev.sluice.bfd;

/** Why a session last left Up, as one end reports it to the other (RFC 5880 4.1). */
public enum BfdDiagnostic {
  NONE(0, "no diagnostic"),
  TIMED_OUT(1, "control detection time expired"),
  ECHO_FAILED(2, "echo function failed"),
  PEER_SAID_DOWN(3, "neighbour signalled session down"),
  FORWARDING_RESET(4, "forwarding plane reset"),
  PATH_DOWN(5, "path down"),
  CONCATENATED_PATH_DOWN(6, "concatenated path down"),
  ADMIN_DOWN(7, "administratively down"),
  REVERSE_PATH_DOWN(8, "reverse concatenated path down"),
  /** 9 to 31: reserved, and tolerated. */
  RESERVED(9, "reserved diagnostic");

  private static final BfdDiagnostic[] ALL = values();

  private final int wire;
  private final String words;

  BfdDiagnostic(int wire, String words) {
    this.wire = wire;
    this.words = words;
  }

  /** The diagnostic that a number from 0 to 31 means. */
  public static BfdDiagnostic of(int wire) {
    return ALL[Math.min(wire, RESERVED.wire)];
  }

  /** The diagnostic's number in packets. */
  public int wire() {
    return wire;
  }

  /** For people. */
  public String words() {
    return words;
  }
}
