package dev.sluice.sim.plane;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A virtual service in the simulated data plane, with its real servers, its scheduler and its
 * counters. {@link MemoryServiceSet} updates it from each new service table. A removed service is
 * kept as long as it still has servers, which existing connections may need.
 */
final class MemoryVirtualService {
  final VirtualServer.Key key;

  /** The real servers, including removed ones that connection entries may still refer to. */
  final Map<RealKey, MemoryRealServer> servers = new LinkedHashMap<>();

  ServiceTable.Service applied;
  boolean removed;
  long opened;
  long packets;
  private ServerPicker picker;

  /** Creates a service that has no servers until the first call of {@link #change}. */
  MemoryVirtualService(ServiceTable.Service first) {
    key = first.key();
    applied = first;
    picker = new ServerPicker(this, first.scheduling(), List.of());
  }

  ServerPicker picker() {
    return picker;
  }

  /**
   * Returns whether any director can recompute a connection's server without an entry. That needs a
   * hashing scheduler without persistence or thresholds, and replies that bypass the director.
   */
  boolean isFoundByHash() {
    return picker.hashes()
        && applied.persistence().timeoutSeconds() == 0
        && applied.reals().stream()
            .allMatch(real -> real.upperThreshold() == 0 && !real.method().translates());
  }

  /**
   * Applies new settings. Servers are first removed, then reweighted, then added, which is the
   * order that IPVS's schedulers would see.
   */
  void change(ServiceTable.Service desired, long now, Consumer<MemoryRealServer> onRemoval) {
    if (removed) {
      opened = 0;
      packets = 0;
      removed = false;
    }
    if (!desired.scheduling().equals(applied.scheduling())) {
      picker = new ServerPicker(this, desired.scheduling(), picker.servers());
    }
    applied = desired;
    Set<RealKey> wanted = new HashSet<>();
    desired.reals().forEach(real -> wanted.add(real.key()));
    removeAllBut(wanted, now, onRemoval);
    for (Real real : desired.reals()) {
      MemoryRealServer server = servers.get(real.key());
      if (server != null && !server.removed && !server.real.equals(real)) {
        update(server, real);
        picker.edit(real.key(), real.weight());
      }
    }
    for (Real real : desired.reals()) {
      MemoryRealServer server = servers.get(real.key());
      if (server == null || server.removed) {
        update(servers.computeIfAbsent(real.key(), _ -> new MemoryRealServer(this, real)), real);
        picker.add(real.key(), real.weight());
      }
    }
  }

  private static void update(MemoryRealServer server, Real real) {
    server.real = real;
    server.removed = false;
    server.lastWeight = real.weight() > 0 ? real.weight() : server.lastWeight;
  }

  void remove(long now, Consumer<MemoryRealServer> onRemoval) {
    removed = true;
    removeAllBut(Set.of(), now, onRemoval);
  }

  private void removeAllBut(Set<RealKey> wanted, long now, Consumer<MemoryRealServer> onRemoval) {
    for (MemoryRealServer server : servers.values()) {
      if (!server.removed && !wanted.contains(server.real.key())) {
        server.removed = true;
        server.neededAt = now;
        picker.remove(server.real.key());
        onRemoval.accept(server);
      }
    }
  }

  /** Returns the servers that have not been removed. */
  List<MemoryRealServer> present() {
    return servers.values().stream().filter(server -> !server.removed).toList();
  }
}
