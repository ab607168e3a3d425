package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A real server together with the key of one service that it belongs to. {@link AddressWideDrains}
 * and {@link SharedDrainExtender} use it to find all services and ports that a drain of a whole
 * address covers.
 */
record ServerInService(VirtualServer.Key service, RealServer server) {
  /**
   * Returns the servers at each of the given addresses, once for each service that has them. For
   * speed, it builds no strings for other servers.
   */
  static Map<InetAddress, List<ServerInService>> findByAddress(
      Set<InetAddress> addresses, Collection<VirtualServer> services) {
    Map<InetAddress, List<ServerInService>> found = new LinkedHashMap<>();
    for (VirtualServer service : services) {
      for (RealServer server : service.realServers()) {
        if (addresses.contains(server.address())) {
          found
              .computeIfAbsent(server.address(), _ -> new ArrayList<>())
              .add(new ServerInService(service.key(), server));
        }
      }
    }
    return found;
  }

  /** Returns the servers that a change selects, once for each service that has them. */
  static List<ServerInService> selectedBy(
      ServiceChange change, Map<VirtualServer.Key, VirtualServer> services) {
    List<ServerInService> found = new ArrayList<>();
    ServiceSelectors.forEachServer(
        change.service() == null
            ? services.values()
            : ServiceSelectors.findServices(services, change.service()),
        change.real(),
        (service, server) -> found.add(new ServerInService(service.key(), server)));
    return found;
  }

  /** Returns the address of a server that is given with or without a port. */
  static InetAddress parseAddress(String real) {
    return ServiceSelectors.parseEndpoint(real, 0).getAddress();
  }

  /** Returns the key under which directors share the drain state of this server in this service. */
  Item drainItem(String site) {
    return new Item(site, service.toString(), ServiceSelectors.serverId(server), Aspect.ADMIN);
  }

  /** Returns whether the name or address that an operator has typed selects this server. */
  boolean matches(String selector) {
    return ServiceSelectors.matches(selector, server);
  }
}
