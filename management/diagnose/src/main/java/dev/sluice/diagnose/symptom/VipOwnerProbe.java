package dev.sluice.diagnose.symptom;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds out by ARP or neighbor discovery which of several hosts on a link owns a virtual IP address
 * (VIP). The daemon's {@code ClusterNetworkProbe} uses it to find the director that has a VIP. The
 * probe blocks the calling thread.
 */
public final class VipOwnerProbe {
  private VipOwnerProbe() {}

  /**
   * Returns the host that replies with the same MAC address for the VIP and for its own address.
   * Blocks for a moment.
   *
   * @param localAddress this host's address. If it gets a reply too, a gateway replies for every
   *     address, and the result is empty
   * @throws SyscallException without CAP_NET_RAW
   */
  public static Optional<InetAddress> findOwner(
      List<InetAddress> hosts, InetAddress vip, String device, InetAddress localAddress) {
    try (var netlink = RtnetlinkClient.open()) {
      Link link = netlink.link(device).orElse(null);
      if (link == null) {
        return Optional.empty();
      }
      Map<InetAddress, Set<MacAddress>> claims =
          AddressClaimProbe.probe(
              link,
              new ProbeSourceSelector(netlink.addresses(), Set.of(vip))
                  .solicitor(link, netlink.links()),
              Stream.concat(Stream.of(vip, localAddress), hosts.stream()).toList(),
              link.mac() == null ? Set.of() : Set.of(link.mac()));
      Set<MacAddress> holders = claims.getOrDefault(vip, Set.of());
      return hosts.stream()
          .filter(_ -> !claims.containsKey(localAddress))
          .filter(one -> !Collections.disjoint(holders, claims.getOrDefault(one, Set.of())))
          .findFirst();
    }
  }
}
