package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.NewCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds the health checks that a new configuration adds or changes on existing servers, each with
 * all servers that have the identical check. Those servers show whether a failure is the fault of
 * the check or of one server. This class does no I/O.
 */
final class NewCheckFinder {
  private static final InetAddress ANY_SERVER = InetAddress.ofLiteral("0.0.0.0");

  private NewCheckFinder() {}

  static List<NewCheck> between(ServicePlan before, ServicePlan next) {
    List<NewCheck> all = new ArrayList<>();
    next.pools()
        .forEach((key, service) -> {
          VirtualServer old = before.pools().get(key);
          if (old != null && !old.equals(service)) {
            all.addAll(between(old, service));
          }
        });
    return all;
  }

  private static List<NewCheck> between(VirtualServer old, VirtualServer service) {
    Map<String, RealServer> oldServers = new HashMap<>();
    old.serversAndTemplates().forEach(server -> oldServers.put(endpoint(server), server));
    List<RealServer> servers = service.serversAndTemplates();
    Map<List<Checker>, List<String>> users = new LinkedHashMap<>();
    for (RealServer server : servers) {
      checksByType(server)
          .values()
          .forEach(c -> users.computeIfAbsent(c, _ -> new ArrayList<>()).add(endpoint(server)));
    }
    List<NewCheck> found = new ArrayList<>();
    users.forEach((checks, endpoints) -> {
      String type = checks.getFirst().keyword();
      if (endpoints.stream()
          .map(oldServers::get)
          .anyMatch(was -> was != null && !checks.equals(checksByType(was).get(type)))) {
        found.add(
            new NewCheck(
                ChangedServers.serviceName(service),
                type,
                endpoints.size() == servers.size() ? List.of() : endpoints));
      }
    });
    return found;
  }

  /** Returns the server's checks without its own address and port, so that they can be compared. */
  private static Map<String, List<Checker>> checksByType(RealServer server) {
    return server.healthChecks().stream()
        .map(c -> c.withConnections(to -> to.moved(server.address(), server.port(), ANY_SERVER, 0)))
        .collect(Collectors.groupingBy(Checker::keyword));
  }

  private static String endpoint(RealServer server) {
    return Addresses.endpoint(server.address(), server.port());
  }
}
