package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;
import java.util.Locale;

/**
 * Identifies a virtual service as {@code ipvsadm} does: by protocol, address and port, or by
 * firewall mark.
 *
 * @param address the numeric address; empty for a firewall mark
 * @param port the port; 0 for all ports, and for a firewall mark
 * @param mark the firewall mark, from 1 to 4294967295; 0 if the address identifies the service
 * @param ipv6 whether the service is IPv6; for a firewall mark, the option {@code -6} sets it
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsKey(Kind kind, String address, int port, long mark, boolean ipv6) {
  /**
   * The protocol of a service, or {@code FWM} for a firewall mark. The options of ipvsadm are
   * {@code -t}, {@code -u}, {@code --sctp-service} and {@code -f}.
   */
  public enum Kind {
    TCP,
    UDP,
    SCTP,
    FWM
  }

  /** Returns the key of a service that has an address and a port. */
  public static IpvsKey of(Kind kind, String address, int port) {
    return new IpvsKey(kind, address, port, 0, address.indexOf(':') >= 0);
  }

  /** Returns the key of a service that matches a firewall mark. */
  public static IpvsKey ofMark(long mark, boolean ipv6) {
    return new IpvsKey(Kind.FWM, "", 0, mark, ipv6);
  }

  @Override
  public String toString() {
    return kind == Kind.FWM
        ? "fwmark " + mark + (ipv6 ? " (IPv6)" : "")
        : (ipv6 ? "[" + address + "]" : address)
            + ":"
            + port
            + "/"
            + kind.name().toLowerCase(Locale.ROOT);
  }
}
