package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * An immutable view of a service for other threads.
 *
 * @param current servers in use, in their order
 * @param all every server that may still count packets, by number
 */
public record ServiceSnapshot(
    VirtualServer.Key key, int number, List<RealView> current, List<RealView> all) {
  public ServiceSnapshot {
    current = List.copyOf(current);
    all = List.copyOf(all);
  }

  public record RealView(RealKey key, int number) {
    private static RealView of(Service.Real real) {
      return new RealView(real.key, real.number);
    }
  }

  static ServiceSnapshot of(Service s) {
    List<RealView> views = new ArrayList<>(s.reals.size());
    boolean ascending = true;
    int last = 0;
    for (Service.Real real : s.reals.values()) {
      views.add(RealView.of(real));
      ascending &= real.number > last;
      last = real.number;
    }
    List<RealView> current = List.copyOf(views);
    if (ascending && s.trash.isEmpty()) {
      return new ServiceSnapshot(s.key, s.number, current, current); // of most services
    }
    s.trash.values().forEach(real -> views.add(RealView.of(real)));
    views.sort(Comparator.comparingInt(RealView::number));
    return new ServiceSnapshot(s.key, s.number, current, views);
  }
}
