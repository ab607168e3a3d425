package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.service.Service.Real;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Reads the tables of a running plane when it is taken over: its services with their servers, also
 * removed ones. What the tables do not have, such as a scheduler's name, comes with the next change
 * or {@link ServiceTables#apply}.
 */
final class PlaneTakeover {
  private final ServiceRecords services;
  private final ScheduleRings rings;
  private final RealServerRecords reals;
  private final ServerForwarding forwarding;

  PlaneTakeover(
      ServiceRecords services,
      ScheduleRings rings,
      RealServerRecords reals,
      ServerForwarding forwarding) {
    this.services = services;
    this.rings = rings;
    this.reals = reals;
    this.forwarding = forwarding;
  }

  /** Reserves the numbers and places in use. */
  Collection<Service> read() {
    reals.adopt();
    Map<Integer, Service> byNumber = new LinkedHashMap<>();
    for (int n = 1; n < services.limit(); n++) {
      int flags = services.flags(n);
      if ((flags & Layout.SERVICE_USED) == 0) {
        continue;
      }
      services.adopt(n);
      Service service = new Service(n, services.key(n), Scheduling.of(""), SchedulerKind.LC);
      service.removed = (flags & Layout.SERVICE_REMOVED) != 0;
      rings.adopt(service);
      byNumber.put(n, service);
    }
    for (int r = 1; r < reals.limit(); r++) {
      Service service = byNumber.get(reals.service(r));
      if ((reals.flags(r) & Layout.REAL_USED) != 0 && service != null) {
        read(r, service);
      }
    }
    return byNumber.values();
  }

  private void read(int number, Service service) {
    reals.adopt(number);
    Real real = new Real(number, reals.key(number), reals.weight(number));
    boolean removed = (reals.flags(number) & Layout.REAL_REMOVED) != 0;
    real.hadEntries = removed;
    real.lost = reals.lost(number);
    forwarding.adopt(real);
    service.fullNat |= real.method == ForwardingMethod.FULLNAT;
    (removed ? service.trash : service.reals).put(real.key, real);
    if (!removed) {
      forwarding.begin(service, real);
    }
  }
}
