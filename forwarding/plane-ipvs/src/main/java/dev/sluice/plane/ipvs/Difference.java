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
 * What it takes to make one service of the kernel the wanted one.
 *
 * @param changes servers that gain come before those that lose: in no moment is nobody left
 * @param servers that are ours afterwards
 * @param foreign servers that others added; they stay
 */
record Difference(List<KernelChange> changes, List<RealKey> servers, List<RealKey> foreign) {

  /**
   * Compares.
   *
   * @param present null: the kernel does not have the service
   * @param presentServers those that it has
   * @param ours servers that we have added, or that the configuration has
   */
  static Difference of(
      ServiceTable.Service wanted,
      @Nullable KernelService present,
      List<KernelServer> presentServers,
      Predicate<RealKey> ours) {
    VirtualServer.Key key = wanted.key();
    List<KernelChange> changes = new ArrayList<>();
    KernelService service = KernelService.of(wanted);
    if (present == null) {
      changes.add(new KernelChange.AddService(service));
    } else if (!present.equals(service)) {
      changes.add(new KernelChange.EditService(service));
    }
    Map<RealKey, KernelServer> rest = new LinkedHashMap<>();
    presentServers.forEach(s -> rest.put(s.key(), s));
    List<KernelChange> losses = new ArrayList<>();
    List<RealKey> servers = new ArrayList<>();
    for (ServiceTable.Real real : wanted.reals()) {
      if (real.lost() == ServiceTable.Lost.ENDED) {
        continue; // IPVS ends connections only with their server
      }
      servers.add(real.key());
      KernelServer server = KernelServer.of(real);
      KernelServer there = rest.remove(real.key());
      if (there == null) {
        changes.add(new KernelChange.AddServer(key, server));
      } else if (!there.equals(server)) {
        (server.weight() == 0 ? losses : changes).add(new KernelChange.EditServer(key, server));
      }
    }
    List<RealKey> foreign = new ArrayList<>();
    for (RealKey server : rest.keySet()) {
      if (ours.test(server)) {
        losses.add(new KernelChange.DeleteServer(key, server));
      } else {
        foreign.add(server);
      }
    }
    changes.addAll(losses);
    return new Difference(changes, servers, foreign);
  }
}
