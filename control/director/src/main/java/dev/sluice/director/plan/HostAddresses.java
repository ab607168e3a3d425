package dev.sluice.director.plan;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A snapshot of this host's IP addresses, which the daemon reads from the kernel. The director uses
 * it to determine which VIPs are present on this host.
 *
 * @param owned the addresses on devices other than the loopback
 * @param local all addresses on devices, and those that the routing table {@code local} assigns to
 *     this host ({@code ip route add local …})
 * @param unrouted the VIPs that may appear on this host at any moment, and to which the host
 *     currently has no route
 * @param interfaces the index of the device of each address in {@code owned}, where it is known
 * @param networks the subnets of the addresses that VRRP has not added
 */
public record HostAddresses(
    Set<InetAddress> owned,
    Set<InetAddress> local,
    Set<InetAddress> unrouted,
    Map<InetAddress, Integer> interfaces,
    List<Net> networks) {
  public HostAddresses {
    owned = Set.copyOf(owned);
    local = Set.copyOf(local);
    unrouted = Set.copyOf(unrouted);
    interfaces = Map.copyOf(interfaces);
    networks = List.copyOf(networks);
  }

  /** Creates a snapshot that does not tell the devices apart. */
  public HostAddresses(Set<InetAddress> owned, Set<InetAddress> local, Set<InetAddress> unrouted) {
    this(owned, local, unrouted, Map.of(), List.of());
  }

  /** Returns whether both addresses are known to be on the same device. */
  public boolean shareInterface(InetAddress one, InetAddress other) {
    Integer index = interfaces.get(one);
    return index != null && index.equals(interfaces.get(other));
  }
}
