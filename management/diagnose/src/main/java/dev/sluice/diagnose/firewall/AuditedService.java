package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.List;

/**
 * A virtual service, reduced to what {@link FirewallAudit} needs.
 *
 * @param filtersClients whether the service has its own {@code allow} or {@code deny} lines
 * @param natServers the servers that are reached with NAT
 */
public record AuditedService(
    String name, VirtualServer.Key key, boolean filtersClients, List<RealKey> natServers) {

  /** Returns the services of a plan, with one for each entry of a virtual server group. */
  public static List<AuditedService> of(ServicePlan plan) {
    var all = new ArrayList<AuditedService>();
    plan.pools()
        .forEach((pool, service) -> {
          boolean filters =
              !service.limits().allow().isEmpty() || !service.limits().deny().isEmpty();
          List<RealKey> natServers =
              service.realServers().stream()
                  .filter(real -> real.forwarding().method() == ForwardingMethod.NAT)
                  .map(real -> new RealKey(real.address(), real.port()))
                  .toList();
          for (VirtualServer.Key key : plan.members(pool)) {
            all.add(
                new AuditedService(
                    ObjectNames.label(service.name(), key), key, filters, natServers));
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
        servers.stream().filter(s -> s.method() == ForwardingMethod.NAT).map(Real::key).toList());
  }
}
