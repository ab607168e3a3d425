package dev.sluice.daemon;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.reload.LossWatch;
import dev.sluice.diagnose.watch.TrafficMeter;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServiceIds;
import java.util.List;

/** Gives the {@link LossWatch} the clients of this director; on the core thread. */
record LocalClients(TrafficMeter meter, DirectorView view) implements LossWatch.Meter {
  @Override
  public long seconds() {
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
    return serving == Serving.STANDBY
        || serving == Serving.ELSEWHERE
        || serving == Serving.WITHDRAWN;
  }
}
