package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** All services of the kernel, and the servers of some. The table may have changed since. */
record KernelListing(
    List<KernelService.Listed> services,
    Map<VirtualServer.Key, List<KernelServer.Listed>> servers) {
  /** Reads by a socket of its own, so that changes of the table do not wait for it. */
  static KernelListing read(Set<VirtualServer.Key> withServers) {
    try (KernelIpvs kernel = KernelIpvs.open()) {
      return new KernelListing(
          kernel.services(),
          withServers.stream().collect(Collectors.toMap(key -> key, kernel::servers)));
    }
  }
}
