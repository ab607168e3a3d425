package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * An immutable copy of a service's identity and real servers, with their indexes in the BPF maps.
 * The core thread publishes these snapshots, so that the sweep thread, connection sync and reports
 * can find a service's counters and connections without touching the mutable {@link PlaneService}.
 *
 * @param index the index of the service's record
 * @param realsInUse the servers in use, in the order in which they were added
 * @param allReals every server that may still count packets, including removed servers, sorted by
 *     index
 */
public record ServiceSnapshot(
    VirtualServer.Key key, int index, List<RealView> realsInUse, List<RealView> allReals) {
  public ServiceSnapshot {
    realsInUse = List.copyOf(realsInUse);
    allReals = List.copyOf(allReals);
  }

  /** A real server's address and port, and the index of its record. */
  public record RealView(RealKey key, int index) {
    private static RealView of(PlaneService.Real real) {
      return new RealView(real.key, real.index);
    }
  }

  static ServiceSnapshot of(PlaneService service) {
    List<RealView> views = new ArrayList<>(service.reals.size());
    boolean ascending = true;
    int lastIndex = 0;
    for (PlaneService.Real real : service.reals.values()) {
      views.add(RealView.of(real));
      ascending &= real.index > lastIndex;
      lastIndex = real.index;
    }
    List<RealView> inUse = List.copyOf(views);
    if (ascending && service.trash.isEmpty()) {
      // In the common case both lists are equal, and share one instance.
      return new ServiceSnapshot(service.key, service.index, inUse, inUse);
    }
    service.trash.values().forEach(real -> views.add(RealView.of(real)));
    views.sort(Comparator.comparingInt(RealView::index));
    return new ServiceSnapshot(service.key, service.index, inUse, views);
  }
}
