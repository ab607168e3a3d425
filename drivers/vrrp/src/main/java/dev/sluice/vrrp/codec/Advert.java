package dev.sluice.vrrp.codec;

import java.net.InetAddress;
import java.util.List;

/**
 * The contents of a VRRP advertisement (advert), the packet that a master sends periodically to
 * show that it is alive. {@link AdvertEncoder} turns it into bytes.
 *
 * @param version the VRRP version, 2 or 3
 * @param virtualRouterId the virtual router ID (VRID), 1 to 255
 * @param priority 255 for the address owner, 1 to 254 for other routers, or 0 for a master that
 *     resigns
 * @param intervalCentis the advert interval in hundredths of a second. On the wire, version 2
 *     carries whole seconds, and version 3 carries 12 bits of centiseconds.
 * @param addresses the virtual addresses, at most 255
 * @param authentication the authentication data, which is always {@link AdvertAuthentication.None}
 *     in version 3
 */
public record Advert(
    int version,
    int virtualRouterId,
    int priority,
    int intervalCentis,
    List<InetAddress> addresses,
    AdvertAuthentication authentication) {

  /** The IP protocol number of VRRP. */
  public static final int IP_PROTOCOL = 112;

  /** The maximum number of addresses in one advert. */
  public static final int MAX_ADDRESSES = 255;

  private static final int ETHERNET_HEADER_BYTES = 14;
  private static final int VRRP_HEADER_BYTES = 8;

  /**
   * Returns how many addresses an advert lists on a link with the given MTU. A master still owns
   * the remaining addresses, and sends gratuitous ARP for them.
   *
   * <p>The formula is keepalived's, which also subtracts the Ethernet header from the MTU. Using
   * the same formula ensures that sluice and keepalived advertise equal lists.
   */
  public static int maxAddressesForMtu(int mtu, boolean ipv4, int version, boolean ah) {
    int overheadBytes = ETHERNET_HEADER_BYTES + (ipv4 ? 20 : 40) + VRRP_HEADER_BYTES;
    if (ipv4 && version == 2) {
      // Version 2 adds 8 bytes of authentication data, and an Authentication Header has 24 bytes.
      overheadBytes += 8 + (ah ? 24 : 0);
    }
    return Math.clamp((mtu - overheadBytes) / (ipv4 ? 4 : 16), 1, MAX_ADDRESSES);
  }

  public Advert {
    addresses = List.copyOf(addresses);
    if (version != 2 && version != 3) {
      throw new IllegalArgumentException("VRRP version " + version);
    }
    if (addresses.size() > MAX_ADDRESSES) {
      throw new IllegalArgumentException(addresses.size() + " addresses in one advert");
    }
  }

  /** Returns a copy of this advert with another priority. */
  public Advert withPriority(int newPriority) {
    return new Advert(
        version, virtualRouterId, newPriority, intervalCentis, addresses, authentication);
  }
}
