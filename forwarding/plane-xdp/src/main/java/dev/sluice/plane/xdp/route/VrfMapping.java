package dev.sluice.plane.xdp.route;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.InterfaceTopology;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.PlaneSpec.VirtualAddress;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Maps addresses and network devices to their VRFs. A VRF is identified by the interface index of
 * its VRF device, and 0 is the default VRF. {@link NextHopResolver} uses the mapping to look up the
 * routes to a service's servers in the VRF of the service's VIP.
 */
record VrfMapping(Map<InetAddress, Integer> byAddress, Map<Integer, Integer> byDevice) {
  private static final VrfMapping NONE = new VrfMapping(Map.of(), Map.of());

  /**
   * Builds the mapping. An assigned address that exists both in the default VRF and in another VRF
   * is mapped to the default VRF.
   *
   * @param virtualAddresses the configured VIPs, which are mapped by their devices even on a backup
   *     that does not own them yet
   * @param ownedAddresses supplies the addresses that are assigned to this host; it is called only
   *     if there is a VRF
   */
  static VrfMapping of(
      Collection<Link> links,
      List<VirtualAddress> virtualAddresses,
      Supplier<List<InterfaceAddress>> ownedAddresses) {
    if (links.stream().allMatch(link -> link.vrfTable() == 0)) {
      return NONE;
    }
    var stack = new InterfaceTopology(links);
    var vrfs = new VrfMapping(new HashMap<>(), new HashMap<>());
    links.forEach(l -> stack.vrf(l).ifPresent(vrf -> vrfs.byDevice.put(l.index(), vrf.index())));
    ownedAddresses
        .get()
        .forEach(a -> vrfs.byAddress.merge(a.address(), vrfs.ofDevice(a.ifindex()), Math::min));
    for (VirtualAddress vip : virtualAddresses) {
      stack
          .link(vip.device())
          .ifPresent(l -> vrfs.byAddress.put(vip.address(), vrfs.ofDevice(l.index())));
    }
    return vrfs;
  }

  boolean isEmpty() {
    return byDevice.isEmpty();
  }

  int ofAddress(@Nullable InetAddress address) {
    return address == null ? 0 : byAddress.getOrDefault(address, 0);
  }

  int ofDevice(int ifindex) {
    return byDevice.getOrDefault(ifindex, 0);
  }
}
