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

/** A service with its servers. It is kept after its removal while it has any. */
final class Service {
  final VirtualServer.Key key;

  /** Removed ones, too. */
  final Map<RealKey, Server> servers = new LinkedHashMap<>();

  ServiceTable.Service applied;
  boolean removed;
  long opened;
  long packets;
  private ServerPicker picker;

  /** One without servers, until the first {@link #change}. */
  Service(ServiceTable.Service first) {
    key = first.key();
    applied = first;
    picker = new ServerPicker(this, first.scheduling(), List.of());
  }

  ServerPicker picker() {
    return picker;
  }

  /** Whether a client's server follows from client and servers alone, and no reply passes here. */
  boolean isFoundByHash() {
    return picker.hashes()
        && applied.persistence().timeoutSeconds() == 0
        && applied.reals().stream()
            .allMatch(real -> real.upperThreshold() == 0 && !real.method().translates());
  }

  /** Removals, then weights, then additions, in the order that IPVS's schedulers would see. */
  void change(ServiceTable.Service desired, long now, Consumer<Server> onRemoval) {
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
      Server server = servers.get(real.key());
      if (server != null && !server.removed && !server.real.equals(real)) {
        update(server, real);
        picker.edit(real.key(), real.weight());
      }
    }
    for (Real real : desired.reals()) {
      Server server = servers.get(real.key());
      if (server == null || server.removed) {
        update(servers.computeIfAbsent(real.key(), _ -> new Server(this, real)), real);
        picker.add(real.key(), real.weight());
      }
    }
  }

  private static void update(Server server, Real real) {
    server.real = real;
    server.removed = false;
    server.lastWeight = real.weight() > 0 ? real.weight() : server.lastWeight;
  }

  void remove(long now, Consumer<Server> onRemoval) {
    removed = true;
    removeAllBut(Set.of(), now, onRemoval);
  }

  private void removeAllBut(Set<RealKey> wanted, long now, Consumer<Server> onRemoval) {
    for (Server server : servers.values()) {
      if (!server.removed && !wanted.contains(server.real.key())) {
        server.removed = true;
        server.neededAt = now;
        picker.remove(server.real.key());
        onRemoval.accept(server);
      }
    }
  }

  /** Its servers that are not removed. */
  List<Server> present() {
    return servers.values().stream().filter(server -> !server.removed).toList();
  }
}
