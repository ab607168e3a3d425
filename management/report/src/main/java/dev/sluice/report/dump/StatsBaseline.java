package dev.sluice.report.dump;

import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How the counters stood when they were cleared. Only dumps count from there on: the status and
 * metrics must never see a counter go back. Used by one thread.
 */
final class StatsBaseline {
  private final Map<Router, Map<VrrpCounter, Long>> cleared = new HashMap<>();

  /** An instance, whatever it is called. */
  private record Router(int id, String interfaceName, @Nullable InetAddress source) {
    static Router of(VrrpSnapshot.Instance instance) {
      return new Router(instance.virtualRouterId(), instance.interfaceName(), instance.source());
    }
  }

  /** The counters of an instance since then. */
  Map<VrrpCounter, Long> since(VrrpSnapshot.Instance instance) {
    Map<VrrpCounter, Long> from = cleared.get(Router.of(instance));
    if (from == null) {
      return instance.counters();
    }
    Map<VrrpCounter, Long> result = new EnumMap<>(VrrpCounter.class);
    instance
        .counters()
        .forEach((counter, value) -> {
          long then = from.getOrDefault(counter, 0L);
          // Smaller than at the clearing: it is another instance in its place.
          result.put(counter, value < then ? value : value - then);
        });
    return result;
  }

  /** Everything counts from zero again. */
  void clear(VrrpSnapshot vrrp) {
    cleared.clear();
    vrrp.instances().forEach(i -> cleared.put(Router.of(i), i.counters()));
  }
}
