package dev.sluice.linux.netlink;

import java.net.Inet6Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A route, or the kernel's answer to where a packet would go. Of a route with several next hops
 * this has the first.
 *
 * @param table 254 main, 255 local
 * @param destination null for a default route
 * @param gateway null when the destination is on the link; may be IPv6 for an IPv4 destination
 * @param outInterface the interface's number; 0 when there is none (blackhole …)
 * @param preferredSource the address the kernel sends from, null when unknown
 * @param type RTN_…, one of the constants
 * @param protocol who added it, RTPROT_…
 * @param metric lower is preferred
 * @param ipv6 whether it is of IPv6, which a default route's destination does not show
 * @param mtu bytes of the largest packet that goes this way, as far as the route says; 0: the
 *     device's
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
  /** A route whose destination shows its family. */
  public Route(
      int table,
      @Nullable InetAddress destination,
      int prefixLength,
      @Nullable InetAddress gateway,
      int outInterface,
      @Nullable InetAddress preferredSource,
      int type,
      int protocol,
      int metric) {
    this(
        table,
        destination,
        prefixLength,
        gateway,
        outInterface,
        preferredSource,
        type,
        protocol,
        metric,
        destination instanceof Inet6Address,
        0,
        0);
  }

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

  /** Whether its destination is this address, or a network with it. */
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

  /** Whether it leads to this machine itself. */
  public boolean local() {
    return type == LOCAL;
  }
}
