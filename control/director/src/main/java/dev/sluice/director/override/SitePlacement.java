package dev.sluice.director.override;

import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.service.VirtualServer.SorryServer;
import dev.sluice.director.plan.ServicePlan;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Applies the {@link SiteLayout} to the services and servers that commands have added. A command is
 * stored and shared as it was typed, so each director derives the result for its own site, and does
 * so again after a reload.
 */
record SitePlacement(SiteLayout site, ServicePlan plan) {
  /**
   * Returns an added service with the site's thresholds. Those of its servers that are in other
   * sites get a method that reaches them.
   */
  VirtualServer place(VirtualServer added) {
    SorryServer sorry = added.pool().sorryServer();
    if (sorry != null && site.isRemoteSorryServer(sorry.address())) {
      sorry = new SorryServer(sorry.address(), sorry.port(), remote(added, sorry.forwarding()));
    }
    return added
        .with(added.pool().inSite(site.own(), sorry))
        .with(
            added.realServers().stream()
                .map(r -> site.isRemote(r.address()) ? r.with(remote(added, r.forwarding())) : r)
                .toList());
  }

  /**
   * Returns how to reach a server that is added to a service. The service's first server on the
   * same side of the site's border is the model, because the file may have chosen its method and
   * options.
   */
  Forwarding forwardingTo(InetAddress server, VirtualServer service) {
    Forwarding local = first(service, /* isRemote= */ false).orElse(service.forwarding());
    if (!site.isRemote(server)) {
      return local;
    }
    // A discovered server is no model, because it keeps the service's method in every site.
    return first(service, /* isRemote= */ true)
        .filter(_ -> service.sources().isEmpty())
        .orElseGet(() -> remote(service, local));
  }

  private Optional<Forwarding> first(VirtualServer service, boolean isRemote) {
    return service.realServers().stream()
        .filter(real -> site.isRemote(real.address()) == isRemote)
        .findFirst()
        .map(RealServer::forwarding);
  }

  private Forwarding remote(VirtualServer service, Forwarding local) {
    ForwardingMethod method =
        site.remoteMethod(
            local.method(), service.protocol(), plan.serves(service.key(), site.announced()));
    return method == null ? local : Forwarding.by(method);
  }
}
