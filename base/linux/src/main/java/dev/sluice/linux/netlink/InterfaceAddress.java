package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An IP address on a network interface, as {@code ip address} shows it. {@link RtnetlinkClient}
 * returns these records and takes them to add or delete an address.
 *
 * @param ifindex the index of the interface
 * @param address the local address, also on a point-to-point link
 * @param prefixLength 0 to 32 for IPv4, or 0 to 128 for IPv6
 * @param label for IPv4, the interface's name with an optional ":" and suffix, or null for the
 *     plain name
 * @param broadcast for IPv4, the broadcast address, or null if there is none
 * @param scope the RT_SCOPE value: {@link #SCOPE_GLOBAL}, {@link #SCOPE_SITE}, {@link #SCOPE_LINK}
 *     or {@link #SCOPE_HOST}
 * @param flags the IFA_F flags, such as {@link #NODAD}, {@link #NOPREFIXROUTE} and {@link
 *     #TENTATIVE}
 * @param protocol who added the address (IFA_PROTO, Linux 5.18): 18 is keepalived, 112 is sluice,
 *     and 0 is unknown
 * @param peer the address of the other end, to which the prefix length then applies, or null
 * @param preferredSeconds how long the address is preferred as a source, or {@link #FOREVER}; 0
 *     means deprecated
 * @param validSeconds the time after which the kernel removes the address, or {@link #FOREVER};
 *     never 0
 * @param metric the metric of the route to the address's subnet (IFA_RT_PRIORITY), or 0 for the
 *     default
 */
public record InterfaceAddress(
    int ifindex,
    InetAddress address,
    int prefixLength,
    @Nullable String label,
    @Nullable InetAddress broadcast,
    int scope,
    int flags,
    int protocol,
    @Nullable InetAddress peer,
    long preferredSeconds,
    long validSeconds,
    int metric) {
  /** The lifetime of an address that never expires. */
  public static final long FOREVER = 0xffff_ffffL;

  public static final int SCOPE_GLOBAL = 0;
  public static final int SCOPE_SITE = 200;
  public static final int SCOPE_LINK = 253;
  public static final int SCOPE_HOST = 254;

  /** IPv4: not the first address of its subnet (set by the kernel). */
  public static final int SECONDARY = 0x01;

  /** IPv6: usable at once, without duplicate address detection. */
  public static final int NODAD = 0x02;

  /** IPv6: usable while duplicate address detection runs (RFC 4429). */
  public static final int OPTIMISTIC = 0x04;

  /** IPv6: duplicate address detection found that another host has the address. */
  public static final int DAD_FAILED = 0x08;

  /** IPv6: not preferred as a source for new connections. */
  public static final int DEPRECATED = 0x20;

  /** IPv6: duplicate address detection is still running. */
  public static final int TENTATIVE = 0x40;

  /** The address never expires. */
  public static final int PERMANENT = 0x80;

  /** IPv6: the home address of a mobile node (RFC 6275). */
  public static final int HOME = 0x10;

  /** IPv6: a template of temporary addresses (RFC 8981). */
  public static final int MANAGE_TEMPORARY = 0x100;

  /** The kernel joins the multicast address on the interface. */
  public static final int AUTO_JOIN = 0x400;

  /** The kernel adds no route for its subnet. */
  public static final int NOPREFIXROUTE = 0x200;

  /** The IFA_PROTO value that marks keepalived's addresses. */
  public static final int PROTOCOL_KEEPALIVED = 18;

  /** The IFA_PROTO value that marks sluice's addresses. It equals VRRP's IP protocol number. */
  public static final int PROTOCOL_SLUICE = 112;

  /** Checks that the prefix length fits the address family. */
  public InterfaceAddress {
    if (prefixLength < 0 || prefixLength > Addresses.width(address)) {
      throw new IllegalArgumentException(
          "prefix length " + prefixLength + " does not fit " + Addresses.text(address));
    }
  }

  /** Creates an address that never expires and has no peer. */
  public InterfaceAddress(
      int ifindex,
      InetAddress address,
      int prefixLength,
      @Nullable String label,
      @Nullable InetAddress broadcast,
      int scope,
      int flags,
      int protocol) {
    this(
        ifindex,
        address,
        prefixLength,
        label,
        broadcast,
        scope,
        flags,
        protocol,
        null,
        FOREVER,
        FOREVER,
        0);
  }

  /** A copy with these lifetimes, in seconds. */
  public InterfaceAddress withLifetime(long preferred, long valid) {
    return new InterfaceAddress(
        ifindex,
        address,
        prefixLength,
        label,
        broadcast,
        scope,
        flags,
        protocol,
        peer,
        preferred,
        valid,
        metric);
  }

  /** A copy with this metric. */
  public InterfaceAddress withMetric(int other) {
    return new InterfaceAddress(
        ifindex,
        address,
        prefixLength,
        label,
        broadcast,
        scope,
        flags,
        protocol,
        peer,
        preferredSeconds,
        validSeconds,
        other);
  }

  /**
   * Creates a VIP as keepalived adds it: with protocol 18, with global scope unless it is IPv6
   * link-local, and for IPv6 without duplicate address detection. The caller must handle the host
   * scope of 127.0.0.0/8.
   */
  public static InterfaceAddress virtual(int ifindex, InetAddress address, int prefixLength) {
    boolean v6 = address instanceof Inet6Address;
    int scope = v6 && address.isLinkLocalAddress() ? SCOPE_LINK : SCOPE_GLOBAL;
    return new InterfaceAddress(
        ifindex, address, prefixLength, null, null, scope, v6 ? NODAD : 0, PROTOCOL_KEEPALIVED);
  }

  /** Whether both are the same address of the same interface, whatever their options. */
  public boolean sameAddressAndInterface(InterfaceAddress other) {
    return ifindex == other.ifindex
        && prefixLength == other.prefixLength
        && address.equals(other.address);
  }

  /** Returns whether both addresses are in the same subnet and have the same prefix length. */
  public boolean sameSubnet(InterfaceAddress other) {
    return prefixLength == other.prefixLength && covers(other.address);
  }

  /** Whether an address is in this one's subnet. */
  public boolean covers(InetAddress other) {
    byte[] one = address.getAddress();
    byte[] two = other.getAddress();
    if (one.length != two.length) {
      return false;
    }
    for (int bit = 0; bit < prefixLength; bit++) {
      if (((one[bit / 8] ^ two[bit / 8]) & 0x80 >> bit % 8) != 0) {
        return false;
      }
    }
    return true;
  }

  /** "10.0.0.1/24". */
  public String cidr() {
    return Addresses.text(address) + "/" + prefixLength;
  }

  /**
   * Returns whether the address can send and receive. An IPv6 address cannot while duplicate
   * address detection runs, unless it is optimistic, or after the detection has failed.
   */
  public boolean usable() {
    return (flags & DAD_FAILED) == 0 && ((flags & TENTATIVE) == 0 || (flags & OPTIMISTIC) != 0);
  }

  /**
   * Returns whether keepalived or sluice added this address, so that it may move to another host.
   * Before Linux 5.18, only the addresses in {@link AddressMarks} are known.
   */
  public boolean movable() {
    return protocol == PROTOCOL_KEEPALIVED || protocol == PROTOCOL_SLUICE;
  }

  public boolean ipv4() {
    return address instanceof Inet4Address;
  }
}
