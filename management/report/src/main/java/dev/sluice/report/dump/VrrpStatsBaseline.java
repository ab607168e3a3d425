package dev.sluice.report.dump;

import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the values of the VRRP counters at the time when an operator cleared the statistics, so
 * that later dumps can count from zero. The real counters are never reset, because the status and
 * the metrics must not see a counter decrease. {@link KeepalivedDumpWriter} owns the baseline, and
 * uses it on one thread.
 */
final class VrrpStatsBaseline {
  private final Map<Router, Map<VrrpCounter, Long>> cleared = new HashMap<>();

  /** Identifies a VRRP instance independently of its name, which a reload may change. */
  private record Router(int id, String interfaceName, @Nullable InetAddress source) {
    static Router of(VrrpSnapshot.Instance instance) {
      return new Router(instance.virtualRouterId(), instance.interfaceName(), instance.source());
    }
  }

  /** Returns an instance's counters since the statistics were last cleared. */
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
          // A value below the baseline belongs to a new instance that has replaced the old one.
          result.put(counter, value < then ? value : value - then);
        });
    return result;
  }

  /** Makes the current values the baseline, so that later dumps count from zero. */
  void clear(VrrpSnapshot vrrp) {
    cleared.clear();
    vrrp.instances().forEach(i -> cleared.put(Router.of(i), i.counters()));
  }
}
