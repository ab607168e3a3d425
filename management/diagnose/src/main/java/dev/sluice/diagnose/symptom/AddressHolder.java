package dev.sluice.diagnose.symptom;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds out by ARP or neighbour discovery which machine of a link holds a virtual address. */
public final class AddressHolder {
  private AddressHolder() {}

  /**
   * The machine that answers for the VIP with the hardware address of its own. Blocks for a moment.
   *
   * @param own this machine's address; a gateway that answers for it too answers for everybody
   * @throws SyscallException without CAP_NET_RAW
   */
  public static Optional<InetAddress> among(
      List<InetAddress> machines, InetAddress vip, String device, InetAddress own) {
    try (var netlink = RouteNetlink.open()) {
      Link link = netlink.link(device).orElse(null);
      if (link == null) {
        return Optional.empty();
      }
      Map<InetAddress, Set<MacAddress>> claims =
          AddressClaims.ask(
              link,
              new ProbeSource(netlink.addresses(), Set.of(vip)).solicitor(link, netlink.links()),
              Stream.concat(Stream.of(vip, own), machines.stream()).toList(),
              link.mac() == null ? Set.of() : Set.of(link.mac()));
      Set<MacAddress> holders = claims.getOrDefault(vip, Set.of());
      return machines.stream()
          .filter(_ -> !claims.containsKey(own))
          .filter(one -> !Collections.disjoint(holders, claims.getOrDefault(one, Set.of())))
          .findFirst();
    }
  }
}
