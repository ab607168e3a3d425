package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.Real;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * A virtual service, reduced to what {@link FirewallAudit} needs.
 *
 * @param filtersClients whether the service has its own {@code allow} or {@code deny} lines
 */
public record AuditedService(
    String name, VirtualServer.Key key, boolean filtersClients, List<Server> servers) {
  /** A real server, or a sorry server. Its port is 0 if it keeps the client's destination port. */
  public record Server(InetAddress address, int port, ForwardingMethod method) {}

  /** Returns the services of a plan, with one for each entry of a virtual server group. */
  public static List<AuditedService> of(ServicePlan plan) {
    var all = new ArrayList<AuditedService>();
    plan.pools()
        .forEach((pool, service) -> {
          boolean filters =
              !service.limits().allow().isEmpty() || !service.limits().deny().isEmpty();
          var servers = new ArrayList<Server>();
          for (var real : service.realServers()) {
            servers.add(new Server(real.address(), real.port(), real.forwarding().method()));
          }
          VirtualServer.SorryServer sorry = service.pool().sorryServer();
          if (sorry != null) {
            servers.add(new Server(sorry.address(), sorry.port(), sorry.forwarding().method()));
          }
          for (VirtualServer.Key key : plan.members(pool)) {
            all.add(
                new AuditedService(ObjectNames.label(service.name(), key), key, filters, servers));
          }
        });
    return all;
  }

  /** Returns a service that was added with ipvsadm, which has no access lists. */
  public static AuditedService byHand(VirtualServer.Key key, List<Real> servers) {
    return new AuditedService(
        key.toString(),
        key,
        false,
        servers.stream()
            .map(s -> new Server(s.key().address(), s.key().port(), s.method()))
            .toList());
  }
}
