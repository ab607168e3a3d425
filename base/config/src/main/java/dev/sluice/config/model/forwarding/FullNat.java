package dev.sluice.config.model.forwarding;

import dev.sluice.config.model.keyword.SetBy;
import java.net.InetAddress;
import java.util.List;

/**
 * What a real server with {@code lb_kind FNAT} sees of its clients.
 *
 * @param localAddresses from which it gets their packets; empty: a virtual address on the way
 *     there, failing that the director's own
 * @param tells how it learns who the client is
 * @param trusted clients that say themselves for whom they ask, by the PROXY protocol
 */
public record FullNat(
    @SetBy("local_address") List<InetAddress> localAddresses,
    @SetBy("proxy_protocol") ClientAddress tells,
    @SetBy("proxy_protocol_from") List<ConnectionLimits.Net> trusted) {
  /** Nothing is said. */
  public static final FullNat PLAIN = new FullNat(List.of(), ClientAddress.HIDDEN);

  /** The warning that belongs in every message that proposes full NAT. */
  public static final String CAVEAT =
      "with full NAT, servers trust and limit all clients as one neighbor";

  public FullNat {
    localAddresses = List.copyOf(localAddresses);
    trusted = List.copyOf(trusted);
  }

  /** Nobody is trusted. */
  public FullNat(List<InetAddress> localAddresses, ClientAddress tells) {
    this(localAddresses, tells, List.of());
  }

  /** How a server learns its client's address and port. */
  public enum ClientAddress {
    /** It does not. */
    HIDDEN,
    /** TCP option 254, as Alibaba's LVS and DPVS write it. */
    TOA,
    /** The PROXY protocol's line of text, in front of all data. */
    PROXY_V1,
    /** The PROXY protocol's binary header, in front of all data; with UDP of each datagram. */
    PROXY_V2;

    /** Whether it is one of the PROXY protocol's versions. */
    public boolean isHeader() {
      return this == PROXY_V1 || this == PROXY_V2;
    }
  }
}
