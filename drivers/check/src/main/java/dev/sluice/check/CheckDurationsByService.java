package dev.sluice.check;

import dev.sluice.config.model.service.VirtualServer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a {@link DurationHistogram} of health check attempts for each service, for metrics. Only
 * the check thread writes, and any thread may read.
 */
final class CheckDurationsByService {
  private final Map<VirtualServer.Key, DurationHistogram> histograms = new ConcurrentHashMap<>();

  void add(VirtualServer.Key service, long nanos) {
    histograms.computeIfAbsent(service, _ -> new DurationHistogram()).add(nanos);
  }

  void keepOnly(Set<VirtualServer.Key> services) {
    histograms.keySet().retainAll(services);
  }

  Map<VirtualServer.Key, DurationHistogram> all() {
    return Map.copyOf(histograms);
  }
}
