package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A snapshot of all IPVS services in the kernel, and of the real servers of selected services.
 * {@link IpvsPlane} reads it on a background thread, and then compares it with the desired table.
 * The kernel's table may have changed by then.
 */
record IpvsTableSnapshot(
    List<KernelService.Listed> services,
    Map<VirtualServer.Key, List<KernelServer.Listed>> servers) {
  /**
   * Reads a snapshot through a separate netlink socket, so that changes to the table do not have to
   * wait for the listing.
   */
  static IpvsTableSnapshot read(Set<VirtualServer.Key> withServers) {
    try (IpvsNetlinkClient kernel = IpvsNetlinkClient.open()) {
      return new IpvsTableSnapshot(
          kernel.services(),
          withServers.stream().collect(Collectors.toMap(key -> key, kernel::servers)));
    }
  }
}
