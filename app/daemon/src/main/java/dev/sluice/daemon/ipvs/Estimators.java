package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The estimators of all services and real servers that were ever used. Unused ones, most of ten
 * thousand, cost nothing.
 */
final class Estimators {
  private final Map<Place, Estimator> all = new HashMap<>();

  /** Services whose counters changed in the last period, or whose averages are not 0 yet. */
  private final Set<VirtualServer.Key> moving = new HashSet<>();

  private int seconds;

  /** Identifies a service, or one of its servers. */
  private record Place(VirtualServer.Key service, @Nullable RealKey real) {}

  /** Updates the estimators; called once a second. */
  void tick(Plane plane) {
    moving.addAll(plane.changedServices());
    if (++seconds % Estimator.PERIOD_SECONDS != 0 || moving.isEmpty()) {
      return;
    }
    List<Plane.ServiceCounters> counters = plane.sampledCounters(moving);
    if (seconds == Estimator.PERIOD_SECONDS) {
      begin(counters);
    }
    var seen = new HashSet<Place>();
    var still = new HashSet<VirtualServer.Key>();
    for (Plane.ServiceCounters s : counters) {
      boolean moves = tick(new Place(s.key(), null), s.counters(), seen);
      for (Plane.RealCounters r : s.reals()) {
        moves |= tick(new Place(s.key(), r.key()), r.counters(), seen);
      }
      if (moves) {
        still.add(s.key());
      }
    }
    all.keySet().removeIf(place -> moving.contains(place.service) && !seen.contains(place));
    moving.clear();
    moving.addAll(still);
  }

  /** Updates one estimator; returns whether its averages are not 0. */
  private boolean tick(Place place, Plane.Counters now, Set<Place> seen) {
    Estimator estimator = all.get(place);
    if (estimator == null) {
      if (now.equals(Plane.Counters.NONE)) {
        return false;
      }
      estimator = at(place);
    }
    seen.add(place);
    estimator.tick(now);
    return !estimator.idle();
  }

  /** Excludes the earlier counts of a plane that was taken over from the rates. */
  private void begin(List<Plane.ServiceCounters> counters) {
    for (Plane.ServiceCounters s : counters) {
      begin(new Place(s.key(), null), s.counters());
      s.reals().forEach(r -> begin(new Place(s.key(), r.key()), r.counters()));
    }
  }

  private void begin(Place place, Plane.Counters now) {
    if (!now.equals(Plane.Counters.NONE)) {
      at(place).begin(now);
    }
  }

  /** Sets the counters of some services to zero. */
  void zero(List<Plane.ServiceCounters> counters, Predicate<VirtualServer.Key> which) {
    for (Plane.ServiceCounters s : counters) {
      if (which.test(s.key())) {
        zero(new Place(s.key(), null), s.counters());
        s.reals().forEach(r -> zero(new Place(s.key(), r.key()), r.counters()));
      }
    }
  }

  private void zero(Place place, Plane.Counters now) {
    if (all.containsKey(place) || !now.equals(Plane.Counters.NONE)) {
      at(place).zero(now);
    }
  }

  /** A service's numbers. */
  IpvsTable.Statistics service(VirtualServer.Key key, Plane.Counters now) {
    return shown(new Place(key, null), now);
  }

  /** A real server's numbers. */
  IpvsTable.Statistics real(VirtualServer.Key key, RealKey real, Plane.Counters now) {
    return shown(new Place(key, real), now);
  }

  private IpvsTable.Statistics shown(Place place, Plane.Counters now) {
    Estimator known = all.get(place);
    return (known == null ? new Estimator() : known).shown(now);
  }

  private Estimator at(Place place) {
    return all.computeIfAbsent(place, _ -> new Estimator());
  }
}
