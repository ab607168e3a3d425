package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.cluster.VrrpInstanceSummarizer;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the <em>full priority</em> of each VRRP instance: its priority while no tracker, such as a
 * tracked script or interface, has failed. Peers compare it with the effective priority to see
 * whether the instance is <em>degraded</em>, which means that a failed tracker has reduced its
 * priority.
 *
 * <p>The full priority is the highest of the configured priority and all priorities observed so
 * far. The configured value alone is not enough, because a tracker with a positive weight adds to
 * it while the tracker succeeds. For example, priority 100 and a script with weight 20 give a full
 * priority of 120. {@link VrrpController} owns this tracker, and calls it on the core thread.
 */
final class FullPriorityTracker {
  private record Entry(VrrpInstance configured, int fullPriority) {}

  private Map<String, Entry> byName = new HashMap<>();

  /**
   * Applies a new configuration. An instance keeps its observed maximum unless its priority or its
   * trackers have changed.
   */
  void configure(Configuration next) {
    Map<String, Entry> all = new HashMap<>();
    for (VrrpInstance instance : next.vrrpInstances()) {
      Entry old = byName.get(instance.name());
      int configuredPriority = instance.election().priority();
      boolean unchanged =
          old != null
              && old.configured.election().priority() == configuredPriority
              && old.configured.tracking().equals(instance.tracking());
      all.put(
          instance.name(),
          new Entry(instance, old != null && unchanged ? old.fullPriority : configuredPriority));
    }
    byName = all;
  }

  /** Records an instance's priority. VRRP must have reported it under the current configuration. */
  void observe(Instance instance) {
    byName.computeIfPresent(
        instance.name(),
        (_, old) -> new Entry(old.configured, Math.max(old.fullPriority, instance.priority())));
  }

  /** Returns the entry to publish for an instance, with a full priority of 0 if that is unknown. */
  Router toRouter(Instance instance) {
    Router summary = VrrpInstanceSummarizer.of(instance);
    Entry entry = byName.get(instance.name());
    return new Router(
        summary.id(),
        summary.state(),
        summary.priority(),
        summary.addresses(),
        entry == null ? 0 : entry.fullPriority,
        summary.impairment(),
        summary.listsAllAddresses(),
        summary.onlyCopies());
  }
}
