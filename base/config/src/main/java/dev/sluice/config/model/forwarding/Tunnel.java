package dev.sluice.config.model.forwarding;

/**
 * The encapsulation of packets to a real server, for the forwarding method TUN.
 *
 * @param port the UDP port for GUE, and 0 for the other types
 */
public record Tunnel(Type type, int port, Checksum checksum) {
  /** Kind of encapsulation. */
  public enum Type {
    IPIP,
    GUE,
    GRE
  }

  /** Checksum in the outer header. */
  public enum Checksum {
    NONE,
    CSUM,
    REMCSUM
  }

  private static final Tunnel IPIP = new Tunnel(Type.IPIP, 0, Checksum.NONE);

  /** IP in IP. */
  public static Tunnel ipip() {
    return IPIP;
  }
}
