package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.service.PlaneService.Real;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Rebuilds the Java objects for services and real servers, including removed ones, from the BPF
 * maps of an adopted plane. A plane is adopted when a starting daemon finds it pinned and still
 * forwarding.
 *
 * <p>The maps do not store everything, for example the scheduler's name. The missing values arrive
 * with the next {@link ServiceMapWriter#apply}. {@link ServiceMapWriter} runs the reader once, in
 * its constructor.
 */
final class AdoptedPlaneReader {
  private final ServiceRecords services;
  private final ScheduleWriter scheduleWriter;
  private final RealServerRecords reals;
  private final ServerForwardingWriter forwarding;

  AdoptedPlaneReader(
      ServiceRecords services,
      ScheduleWriter scheduleWriter,
      RealServerRecords reals,
      ServerForwardingWriter forwarding) {
    this.services = services;
    this.scheduleWriter = scheduleWriter;
    this.reals = reals;
    this.forwarding = forwarding;
  }

  /**
   * Returns the services that the maps contain, and reserves the indexes and the schedule memory
   * that they use.
   */
  Collection<PlaneService> read() {
    reals.adopt();
    Map<Integer, PlaneService> byIndex = new LinkedHashMap<>();
    for (int n = 1; n < services.limit(); n++) {
      int flags = services.flags(n);
      if ((flags & Layout.SERVICE_USED) == 0) {
        continue;
      }
      services.adopt(n);
      PlaneService service =
          new PlaneService(n, services.key(n), Scheduling.of(""), SchedulerKind.LC);
      service.removed = (flags & Layout.SERVICE_REMOVED) != 0;
      scheduleWriter.adopt(service);
      byIndex.put(n, service);
    }
    for (int r = 1; r < reals.limit(); r++) {
      PlaneService service = byIndex.get(reals.service(r));
      if ((reals.flags(r) & Layout.REAL_USED) != 0 && service != null) {
        read(r, service);
      }
    }
    return byIndex.values();
  }

  private void read(int realIndex, PlaneService service) {
    reals.adopt(realIndex);
    Real real = new Real(realIndex, reals.key(realIndex), reals.weight(realIndex));
    boolean removed = (reals.flags(realIndex) & Layout.REAL_REMOVED) != 0;
    real.hadEntries = removed;
    real.lost = reals.lost(realIndex);
    forwarding.adopt(real);
    service.fullNat |= real.method == ForwardingMethod.FULLNAT;
    (removed ? service.trash : service.reals).put(real.key, real);
    if (!removed) {
      forwarding.resumeTracking(service, real);
    }
  }
}
