package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the first entries of the half-open table. A hash orders the table, so they are a fair
 * sample, and a handshake stays in it from one call to the next.
 */
final class HandshakeSampler {
  /** Limits the entries that one call reads, because it runs on the core thread. */
  private static final int MAX_ENTRIES = 4096;

  private HandshakeSampler() {}

  static List<Handshake> sample(
      ConnectionTable halfOpen, List<ServiceSnapshot> services, PlaneClock clock) {
    Map<Integer, VirtualServer.Key> keys = new HashMap<>();
    Map<Integer, RealKey> servers = new HashMap<>();
    for (ServiceSnapshot service : services) {
      keys.put(service.index(), service.key());
      service.allReals().forEach(real -> servers.put(real.index(), real.key()));
    }
    List<ConnectionTable.Entry> entries = new ArrayList<>();
    halfOpen.walk(entry -> entries.add(entry) && entries.size() < MAX_ENTRIES);
    int now = clock.now();
    List<Handshake> found = new ArrayList<>();
    for (ConnectionTable.Entry entry : entries) {
      VirtualServer.Key service = keys.get(entry.service());
      RealKey server = servers.get(entry.real());
      if (service != null
          && server != null
          && entry.state().isEmbryonic()
          && !entry.client().isAnyLocalAddress()) {
        found.add(
            new Handshake(
                service,
                new InetSocketAddress(entry.client(), entry.clientPort()),
                server,
                entry.state().isRefused(),
                entry.lastSeen(),
                1000L * (now - entry.lastSeen()) / clock.jiffiesPerSecond()));
      }
    }
    return found;
  }
}
