package dev.sluice.bfd;

/**
 * The diagnostic code of a BFD control packet (RFC 5880 4.1), by which one end reports to the other
 * why the session last left the state Up.
 */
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
  /** Any of the codes 9 to 31, which the RFC reserves. They are tolerated in received packets. */
  RESERVED(9, "reserved diagnostic");

  private static final BfdDiagnostic[] ALL = values();

  private final int wire;
  private final String description;

  BfdDiagnostic(int wire, String description) {
    this.wire = wire;
    this.description = description;
  }

  /** Returns the diagnostic for a code from 0 to 31. */
  public static BfdDiagnostic of(int wire) {
    return ALL[Math.min(wire, RESERVED.wire)];
  }

  /** Returns the code that represents this diagnostic in packets. */
  public int wire() {
    return wire;
  }

  /** Returns the text for logs and reports. */
  public String description() {
    return description;
  }
}
