package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RouteNetlink;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Addresses at which no real server can be.
 *
 * @param services those of the services that use the source
 * @param broadcasts those of this machine's networks
 */
record UnusableAddresses(Set<InetAddress> services, Set<InetAddress> broadcasts) {
  private static final InetAddress LIMITED_BROADCAST = Addresses.ofBits(-1);

  /** Longer prefixes have no broadcast address (RFC 3021). */
  private static final int LONGEST_PREFIX = 30;

  /** With the networks that this machine is in now. */
  static UnusableAddresses here(Set<InetAddress> services) {
    Set<InetAddress> broadcasts = new HashSet<>();
    try (var kernel = RouteNetlink.open()) {
      for (InterfaceAddress own : kernel.addresses()) {
        if (own.address() instanceof Inet4Address v4 && own.prefixLength() <= LONGEST_PREFIX) {
          broadcasts.add(Addresses.ofBits(Addresses.bits(v4) | (-1 >>> own.prefixLength())));
        }
      }
    } catch (SyscallException _) {
      // The other rules still apply.
    }
    return new UnusableAddresses(services, broadcasts);
  }

  /** What is wrong with an address; null: a server may have it. */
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
