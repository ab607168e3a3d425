package dev.sluice.linux.netlink;

import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A simplified view of a kernel route, or the result of a route lookup. For a multipath route it
 * has only the first next hop. {@link RouteRequest} is the complete form.
 *
 * @param table the routing table: 254 is main, 255 is local
 * @param destination the destination prefix, or null for a default route
 * @param gateway the next hop, or null if the destination is on the link; it may be IPv6 for an
 *     IPv4 destination
 * @param outInterface the index of the outgoing interface, or 0 if there is none, as for a
 *     blackhole route
 * @param preferredSource the source address that the kernel uses, or null if unknown
 * @param type the RTN type, which is one of the constants of this record
 * @param protocol who added the route, as an RTPROT value
 * @param metric the route's priority; lower is preferred
 * @param ipv6 whether this is an IPv6 route, which a default route's destination does not show
 * @param mtu the route's MTU in bytes, or 0 if the device's MTU applies
 */
public record Route(
    int table,
    @Nullable InetAddress destination,
    int prefixLength,
    @Nullable InetAddress gateway,
    int outInterface,
    @Nullable InetAddress preferredSource,
    int type,
    int protocol,
    int metric,
    boolean ipv6,
    int tos,
    int mtu) {
  public static final int UNICAST = 1;
  public static final int LOCAL = 2;
  public static final int BROADCAST = 3;
  public static final int ANYCAST = 4;
  public static final int MULTICAST = 5;
  public static final int BLACKHOLE = 6;
  public static final int UNREACHABLE = 7;
  public static final int PROHIBIT = 8;
  public static final int THROW = 9;

  /** The protocol of routes that the kernel makes for addresses, RTPROT_KERNEL. */
  public static final int BY_KERNEL = 2;

  /** Whether it leads out of an interface to another host. */
  public boolean forwards() {
    return type == UNICAST && outInterface != 0;
  }

  /** Returns whether the route's destination prefix contains this address. */
  public boolean covers(InetAddress address) {
    if (ipv6 != address instanceof Inet6Address) {
      return false;
    }
    byte[] network = destination == null ? new byte[0] : destination.getAddress();
    byte[] other = address.getAddress();
    for (int i = 0; i < network.length && i * 8 < prefixLength; i++) {
      int mask = 0xff00 >> Math.min(8, prefixLength - i * 8);
      if (((network[i] ^ other[i]) & mask & 0xff) != 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the route delivers packets to this host. */
  public boolean local() {
    return type == LOCAL;
  }
}
