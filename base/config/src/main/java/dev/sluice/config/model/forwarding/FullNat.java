package dev.sluice.config.model.forwarding;

import dev.sluice.config.model.keyword.SetBy;
import java.net.InetAddress;
import java.util.List;

/**
 * The options of full NAT ({@code lb_kind FNAT}), in which the director rewrites the source address
 * as well as the destination address.
 *
 * @param localAddresses the source addresses for packets to the server; if empty, a VIP on the way
 *     to the server is used, or else the director's own address
 * @param tells the client address header, which passes the client's address to the server
 * @param trusted the clients that may supply the original client's address themselves, by the PROXY
 *     protocol
 */
public record FullNat(
    @SetBy("local_address") List<InetAddress> localAddresses,
    @SetBy("proxy_protocol") ClientAddress tells,
    @SetBy("proxy_protocol_from") List<ConnectionLimits.Net> trusted) {
  /** The default options. */
  public static final FullNat PLAIN = new FullNat(List.of(), ClientAddress.HIDDEN);

  /** The warning that belongs in every message that proposes full NAT. */
  public static final String CAVEAT =
      "with full NAT, servers trust and limit all clients as one machine";

  public FullNat {
    localAddresses = List.copyOf(localAddresses);
    trusted = List.copyOf(trusted);
  }

  /** Creates options that accept the PROXY protocol from no client. */
  public FullNat(List<InetAddress> localAddresses, ClientAddress tells) {
    this(localAddresses, tells, List.of());
  }

  /** How a server learns its client's address and port. */
  public enum ClientAddress {
    /** The server does not learn the client's address. */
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
