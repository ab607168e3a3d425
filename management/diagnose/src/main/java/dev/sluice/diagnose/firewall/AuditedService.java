package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.Real;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A virtual service, reduced to what {@link FirewallAudit} needs.
 *
 * @param filtersClients whether the service has its own {@code allow} or {@code deny} lines
 */
public record AuditedService(
    String name, VirtualServer.Key key, boolean filtersClients, List<Server> servers) {
  /** A real server, or a sorry server. Its port is 0 if it keeps the client's destination port. */
  public record Server(InetAddress address, int port, ForwardingMethod method, Tunnel tunnel) {
    private Server(InetAddress address, int port, Forwarding forwarding) {
      this(address, port, forwarding.method(), forwarding.tunnel());
    }
  }

  /** Returns the services of a plan, with one for each entry of a virtual server group. */
  public static List<AuditedService> of(ServicePlan plan) {
    var all = new ArrayList<AuditedService>();
    plan.pools()
        .forEach((pool, service) -> {
          boolean filters =
              !service.limits().allow().isEmpty() || !service.limits().deny().isEmpty();
          List<Server> servers =
              Stream.concat(
                      service.realServers().stream()
                          .map(real -> new Server(real.address(), real.port(), real.forwarding())),
                      Stream.ofNullable(service.pool().sorryServer())
                          .map(sorry ->
                              new Server(sorry.address(), sorry.port(), sorry.forwarding())))
                  .toList();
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
            .map(s -> new Server(s.key().address(), s.key().port(), s.method(), s.tunnel()))
            .toList());
  }
}
