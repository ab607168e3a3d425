package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link RateEstimator} for each service and real server that has had traffic, to provide
 * the counters and rates that ipvsadm shows.
 *
 * <p>An estimator is created only when its counters are not zero, and only services with recent
 * traffic are sampled. Unused services, which are the majority in a configuration of ten thousand,
 * therefore cost nothing. {@link IpvsadmService} owns the table and uses it on the core thread.
 */
final class RateEstimatorTable {
  private final Map<Target, RateEstimator> estimators = new HashMap<>();

  /**
   * The services whose counters changed in the last period, or whose averages have not yet decayed
   * to zero.
   */
  private final Set<VirtualServer.Key> activeServices = new HashSet<>();

  private int tickCount;

  /** Identifies a real server of a service, or the service itself if {@code real} is null. */
  private record Target(VirtualServer.Key service, @Nullable RealKey real) {}

  /**
   * Notes which services have changed, and updates their estimators on every second call. Called
   * once a second.
   */
  void tick(DataPlane plane) {
    activeServices.addAll(plane.changedServices());
    if (++tickCount % RateEstimator.PERIOD_SECONDS != 0 || activeServices.isEmpty()) {
      return;
    }
    List<DataPlane.ServiceCounters> counters = plane.sampledCounters(activeServices);
    if (tickCount == RateEstimator.PERIOD_SECONDS) {
      initialize(counters);
    }
    var seen = new HashSet<Target>();
    var stillActive = new HashSet<VirtualServer.Key>();
    for (DataPlane.ServiceCounters s : counters) {
      boolean active = tick(new Target(s.key(), null), s.counters(), seen);
      for (DataPlane.RealCounters r : s.reals()) {
        active |= tick(new Target(s.key(), r.key()), r.counters(), seen);
      }
      if (active) {
        stillActive.add(s.key());
      }
    }
    estimators
        .keySet()
        .removeIf(target -> activeServices.contains(target.service) && !seen.contains(target));
    activeServices.clear();
    activeServices.addAll(stillActive);
  }

  /** Updates one estimator, and returns whether any of its averages is not zero. */
  private boolean tick(Target target, DataPlane.Counters current, Set<Target> seen) {
    RateEstimator estimator = estimators.get(target);
    if (estimator == null) {
      if (current.equals(DataPlane.Counters.NONE)) {
        return false;
      }
      estimator = getOrCreate(target);
    }
    seen.add(target);
    estimator.tick(current);
    return !estimator.isIdle();
  }

  /**
   * Takes the first sample as the starting point, so that the earlier counts of a plane that was
   * taken over do not inflate the rates.
   */
  private void initialize(List<DataPlane.ServiceCounters> counters) {
    for (DataPlane.ServiceCounters s : counters) {
      initialize(new Target(s.key(), null), s.counters());
      s.reals().forEach(r -> initialize(new Target(s.key(), r.key()), r.counters()));
    }
  }

  private void initialize(Target target, DataPlane.Counters current) {
    if (!current.equals(DataPlane.Counters.NONE)) {
      getOrCreate(target).initialize(current);
    }
  }

  /** Zeroes the displayed counters of the matching services and their servers. */
  void zero(List<DataPlane.ServiceCounters> counters, Predicate<VirtualServer.Key> filter) {
    for (DataPlane.ServiceCounters s : counters) {
      if (filter.test(s.key())) {
        zero(new Target(s.key(), null), s.counters());
        s.reals().forEach(r -> zero(new Target(s.key(), r.key()), r.counters()));
      }
    }
  }

  private void zero(Target target, DataPlane.Counters current) {
    if (estimators.containsKey(target) || !current.equals(DataPlane.Counters.NONE)) {
      getOrCreate(target).zero(current);
    }
  }

  /** Returns the counters and rates of a service. */
  IpvsTable.Statistics serviceStatistics(VirtualServer.Key key, DataPlane.Counters current) {
    return statistics(new Target(key, null), current);
  }

  /** Returns the counters and rates of a real server. */
  IpvsTable.Statistics serverStatistics(
      VirtualServer.Key key, RealKey real, DataPlane.Counters current) {
    return statistics(new Target(key, real), current);
  }

  private IpvsTable.Statistics statistics(Target target, DataPlane.Counters current) {
    RateEstimator known = estimators.get(target);
    return (known == null ? new RateEstimator() : known).statistics(current);
  }

  private RateEstimator getOrCreate(Target target) {
    return estimators.computeIfAbsent(target, _ -> new RateEstimator());
  }
}
