package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.sync.ServiceHealth.Service;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A director's services by key and by address. A drain compares them for each instance or announced
 * address, and must not read all services each time.
 */
final class ServiceIndex {
  private final List<Service> all;
  private final Map<VirtualServer.Key, Service> byKey = new HashMap<>();

  // Positions in the list of all.
  private final Map<InetAddress, List<Integer>> byAddress = new HashMap<>();
  private final List<Integer> byMark = new ArrayList<>();

  ServiceIndex(List<Service> all) {
    this.all = all;
    for (int i = 0; i < all.size(); i++) {
      VirtualServer.Key key = all.get(i).key();
      byKey.put(key, all.get(i));
      if (key.mark() == 0) {
        byAddress.computeIfAbsent(key.address(), _ -> new ArrayList<>()).add(i);
      } else {
        byMark.add(i);
      }
    }
  }

  /** Null: the director has no such service. */
  @Nullable Service get(VirtualServer.Key key) {
    return byKey.get(key);
  }

  /** The services by firewall mark that another director does not have. */
  List<Service> marksMissingFrom(ServiceIndex other) {
    return byMark.stream().map(all::get).filter(s -> other.get(s.key()) == null).toList();
  }

  /** The services that clients of these addresses come to, in the director's order. */
  List<Service> of(Set<InetAddress> addresses, AddressServices finder) {
    List<Integer> found = new ArrayList<>();
    addresses.forEach(address -> found.addAll(byAddress.getOrDefault(address, List.of())));
    byMark.stream().filter(i -> finder.isFor(all.get(i).key(), addresses)).forEach(found::add);
    return found.stream().sorted().map(all::get).toList();
  }
}
