package dev.sluice.daemon;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.reload.ClientLossMonitor;
import dev.sluice.diagnose.watch.ConnectionOutcomeMeter;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServiceIds;
import java.util.List;

/**
 * Supplies the {@link ClientLossMonitor} with this director's per-second counts of client
 * connection attempts, so that it can detect a service that loses its clients after a reload. Used
 * on the core thread.
 */
record ConnectionAttemptMeter(ConnectionOutcomeMeter meter, DirectorView view)
    implements ClientLossMonitor.Meter {
  @Override
  public long sampleCount() {
    return meter.seconds();
  }

  @Override
  public List<ClientCounts> history(String service, int seconds) {
    return meter.history(ServiceIds.service(service), seconds);
  }

  @Override
  public List<String> activeServices() {
    return meter.services().stream().map(VirtualServer.Key::toString).toList();
  }

  @Override
  public boolean isLeftToPeers(String service) {
    Serving serving = view.serving(ServiceIds.service(service));
    // STANDBY and ELSEWHERE: this host is not the VRRP master of the service's VIP. WITHDRAWN: this
    // host does not announce the VIP to the routers.
    return serving == Serving.STANDBY
        || serving == Serving.ELSEWHERE
        || serving == Serving.WITHDRAWN;
  }
}
