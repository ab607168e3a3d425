package dev.sluice.check;

import dev.sluice.config.model.service.VirtualServer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Histograms of the tries' durations, by service. The loop writes; any thread may read. */
final class ServiceDurations {
  private final Map<VirtualServer.Key, DurationHistogram> of = new ConcurrentHashMap<>();

  void add(VirtualServer.Key service, long nanos) {
    of.computeIfAbsent(service, _ -> new DurationHistogram()).add(nanos);
  }

  void keepOnly(Set<VirtualServer.Key> services) {
    of.keySet().retainAll(services);
  }

  Map<VirtualServer.Key, DurationHistogram> all() {
    return Map.copyOf(of);
  }
}
