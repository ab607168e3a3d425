package dev.sluice.lvs.contract;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Service;
import java.util.List;

/** Services without scheduler flags and persistence, and with default features. */
public final class SampleServices {
  private SampleServices() {}

  public static Service of(VirtualServer.Key key, String scheduler, List<Real> reals) {
    return new Service(key, Scheduling.of(scheduler), Persistence.NONE, Features.NONE, reals);
  }
}
