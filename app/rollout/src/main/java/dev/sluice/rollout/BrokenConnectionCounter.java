package dev.sluice.rollout;

import dev.sluice.api.rollout.Departure;
import dev.sluice.api.rollout.SideEffects.Broken;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the established connections that a new configuration would break, by matching the servers
 * that it takes away (the {@link Departure}s) against the daemon's status. {@link RolloutAgent}
 * reports the counts before the new files are activated, and the rollout prints them.
 */
final class BrokenConnectionCounter {
  private BrokenConnectionCounter() {}

  /**
   * Returns the affected servers, busiest first. A backup's connections are skipped, because they
   * are copies of those that the master counts.
   */
  static List<Broken> of(List<Departure> departures, List<StatusReport.Service> services) {
    Map<String, Departure> byService = new HashMap<>();
    departures.forEach(departure -> byService.put(departure.service(), departure));
    List<Broken> all = new ArrayList<>();
    for (StatusReport.Service service : services) {
      Departure departure =
          byService.get(
              Addresses.endpoint(service.vip(), service.port()) + "/" + service.protocol());
      if (departure == null || service.clientsStayAway()) {
        continue;
      }
      for (StatusReport.Real real : service.reals()) {
        if (real.active() > 0
            && departure.covers(Addresses.endpoint(real.address(), real.port()))) {
          all.add(new Broken(real.label(), service.label(), real.active()));
        }
      }
    }
    all.sort(Comparator.comparingLong(Broken::connections).reversed());
    return all;
  }
}
