package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes addresses that cannot be a real server, such as broadcast addresses or the service's
 * own VIP. {@link ServerListing} drops discovered servers with such an address.
 *
 * @param services the VIPs of the services that use the source
 * @param broadcasts the broadcast addresses of this host's networks
 */
record ServerAddressFilter(Set<InetAddress> services, Set<InetAddress> broadcasts) {
  private static final InetAddress LIMITED_BROADCAST = Addresses.ofBits(-1);

  /** Longer prefixes have no broadcast address (RFC 3021). */
  private static final int MAX_BROADCAST_PREFIX_LENGTH = 30;

  /**
   * Creates an instance with this host's current broadcast addresses, which it reads over netlink.
   */
  static ServerAddressFilter forLocalHost(Set<InetAddress> services) {
    Set<InetAddress> broadcasts = new HashSet<>();
    try (var kernel = RtnetlinkClient.open()) {
      for (InterfaceAddress local : kernel.addresses()) {
        if (local.address() instanceof Inet4Address v4
            && local.prefixLength() <= MAX_BROADCAST_PREFIX_LENGTH) {
          broadcasts.add(Addresses.ofBits(Addresses.bits(v4) | (-1 >>> local.prefixLength())));
        }
      }
    } catch (SyscallException _) {
      // The other rules still apply.
    }
    return new ServerAddressFilter(services, broadcasts);
  }

  /** Returns why the address cannot be a real server, or null if it can. */
  @Nullable String reason(InetAddress address) {
    if (services.contains(address)) {
      return "the address of the service itself";
    }
    if (address.isLoopbackAddress()) {
      // A service on the loopback has only local clients, and these reach such a server.
      boolean local = services.stream().anyMatch(InetAddress::isLoopbackAddress);
      return local ? null : "a loopback address";
    }
    if (address.equals(LIMITED_BROADCAST) || broadcasts.contains(address)) {
      return "a broadcast address";
    }
    if (address.isMulticastAddress()) {
      return "a multicast address";
    }
    if (address.isAnyLocalAddress()) {
      return "the unspecified address";
    }
    return address instanceof Inet4Address && address.getAddress()[0] == 0 ? "in 0.0.0.0/8" : null;
  }
}
