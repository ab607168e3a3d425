package dev.sluice.director.override;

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

/** A server in one service. */
record Member(VirtualServer.Key service, RealServer server) {
  /** The servers at some addresses; makes no text of the others. */
  static Map<InetAddress, List<Member>> at(
      Set<InetAddress> addresses, Collection<VirtualServer> services) {
    Map<InetAddress, List<Member>> found = new LinkedHashMap<>();
    for (VirtualServer service : services) {
      for (RealServer server : service.realServers()) {
        if (addresses.contains(server.address())) {
          found
              .computeIfAbsent(server.address(), _ -> new ArrayList<>())
              .add(new Member(service.key(), server));
        }
      }
    }
    return found;
  }

  /** The address of a server that is given with or without port. */
  static InetAddress address(String real) {
    return ServiceNames.endpoint(real, 0).getAddress();
  }

  Item drain(String site) {
    return new Item(site, service.toString(), ServiceNames.of(server), Aspect.ADMIN);
  }

  boolean isMeantBy(String typed) {
    return ServiceNames.means(typed, server);
  }
}
