package dev.sluice.plane.ipvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The IPVS changes that turn one service in the kernel into the desired service. {@link
 * KernelTableReconciler} computes this difference for each service that it reconciles.
 *
 * @param changes the changes in the order in which to send them. Servers are added or updated
 *     before others are removed or set to weight 0, so that the service is never left without a
 *     server in between
 * @param servers the servers that sluice manages after the changes
 * @param foreign the servers that other programs have added, which are left in place
 */
record ServiceDiff(List<KernelChange> changes, List<RealKey> servers, List<RealKey> foreign) {

  /**
   * Compares a desired service with its state in the kernel.
   *
   * @param present the service in the kernel, or null if the kernel does not have it
   * @param presentServers the service's servers in the kernel
   * @param isManaged tests whether sluice has added a server, or the configuration contains it
   */
  static ServiceDiff of(
      ServiceTable.Service wanted,
      @Nullable KernelService present,
      List<KernelServer> presentServers,
      Predicate<RealKey> isManaged) {
    VirtualServer.Key key = wanted.key();
    List<KernelChange> changes = new ArrayList<>();
    KernelService service = KernelService.of(wanted);
    if (present == null) {
      changes.add(new KernelChange.AddService(service));
    } else if (!present.equals(service)) {
      changes.add(new KernelChange.EditService(service));
    }
    Map<RealKey, KernelServer> unmatched = new LinkedHashMap<>();
    presentServers.forEach(s -> unmatched.put(s.key(), s));
    List<KernelChange> reductions = new ArrayList<>();
    List<RealKey> servers = new ArrayList<>();
    for (ServiceTable.Real real : wanted.reals()) {
      if (real.exclusion() == ServiceTable.Exclusion.DRAIN_EXPIRED) {
        continue; // IPVS can end a server's connections only by deleting the server.
      }
      servers.add(real.key());
      KernelServer server = KernelServer.of(real);
      KernelServer existing = unmatched.remove(real.key());
      if (existing == null) {
        changes.add(new KernelChange.AddServer(key, server));
      } else if (!existing.equals(server)) {
        (server.weight() == 0 ? reductions : changes).add(new KernelChange.EditServer(key, server));
      }
    }
    List<RealKey> foreign = new ArrayList<>();
    for (RealKey server : unmatched.keySet()) {
      if (isManaged.test(server)) {
        reductions.add(new KernelChange.DeleteServer(key, server));
      } else {
        foreign.add(server);
      }
    }
    changes.addAll(reductions);
    return new ServiceDiff(changes, servers, foreign);
  }
}
