package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;

/**
 * The settings of a real server (a backend of a virtual service), as {@code ipvsadm} gives and
 * lists them.
 *
 * @param address the numeric address
 * @param weight the scheduling weight; a server with weight 0 gets no new connections
 * @param upperThreshold the upper connection threshold; 0 for none
 * @param lowerThreshold the lower connection threshold; 0 for three quarters of the upper one
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsServer(
    String address,
    int port,
    Method method,
    int weight,
    long upperThreshold,
    long lowerThreshold,
    Tunnel tunnel) {
  /** The forwarding method, with the label that {@code ipvsadm} prints for it. */
  public enum Method {
    MASQ("Masq"),
    LOCAL("Local"),
    TUNNEL("Tunnel"),
    ROUTE("Route"),
    BYPASS("Bypass"),
    /** Full NAT, under the name that the DPVS load balancer uses. */
    FULLNAT("FullNat");

    private final String label;

    Method(String label) {
      this.label = label;
    }

    /** Returns the name of the method in the listings of ipvsadm. */
    public String label() {
      return label;
    }
  }

  /** The encapsulation, as {@code --tun-type} selects it. */
  public enum TunnelType {
    IPIP,
    GUE,
    GRE
  }

  /**
   * The checksum of the tunnel header, as {@code --tun-nocsum}, {@code --tun-csum} and {@code
   * --tun-remcsum} select it.
   */
  public enum Checksum {
    NONE,
    FULL,
    REMOTE
  }

  /**
   * The encapsulation settings, which apply only with {@link Method#TUNNEL}.
   *
   * @param port the UDP port of GUE; 0 for the other types
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Tunnel(TunnelType type, int port, Checksum checksum) {
    /** The default, plain IP-in-IP encapsulation. */
    public static final Tunnel IPIP = new Tunnel(TunnelType.IPIP, 0, Checksum.NONE);
  }
}
