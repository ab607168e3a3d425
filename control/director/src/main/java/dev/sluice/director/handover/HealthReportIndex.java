package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.sync.DirectorHealthReport.Service;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the services in one director's health report, the list of services and servers that it
 * can serve, by key and by address. A firewall-mark service (its mark is not 0) has no address of
 * its own, and is listed separately.
 *
 * <p>A drain compares directors once for each VRRP group and each announced address. {@link
 * HealthReportComparer} builds this index so that those comparisons do not each scan all services.
 */
final class HealthReportIndex {
  private final List<Service> services;
  private final Map<VirtualServer.Key, Service> byKey = new HashMap<>();

  // These hold indexes into the list of services, so that results can keep its order.
  private final Map<InetAddress, List<Integer>> byAddress = new HashMap<>();
  private final List<Integer> markServices = new ArrayList<>();

  HealthReportIndex(List<Service> services) {
    this.services = services;
    for (int i = 0; i < services.size(); i++) {
      VirtualServer.Key key = services.get(i).key();
      byKey.put(key, services.get(i));
      if (key.mark() == 0) {
        byAddress.computeIfAbsent(key.address(), _ -> new ArrayList<>()).add(i);
      } else {
        markServices.add(i);
      }
    }
  }

  /** Returns the service with this key, or null if the director has none. */
  @Nullable Service get(VirtualServer.Key key) {
    return byKey.get(key);
  }

  /** Returns the firewall-mark services that the other director does not have. */
  List<Service> markServicesMissingFrom(HealthReportIndex other) {
    return markServices.stream()
        .map(services::get)
        .filter(s -> other.get(s.key()) == null)
        .toList();
  }

  /**
   * Returns the services that receive the clients of these addresses, in the order of the report.
   */
  List<Service> servicesOf(Set<InetAddress> addresses, VipServiceFinder addressServices) {
    List<Integer> indexes = new ArrayList<>();
    addresses.forEach(address -> indexes.addAll(byAddress.getOrDefault(address, List.of())));
    markServices.stream()
        .filter(i -> addressServices.belongsTo(services.get(i).key(), addresses))
        .forEach(indexes::add);
    return indexes.stream().sorted().map(services::get).toList();
  }
}
