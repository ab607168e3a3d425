package dev.sluice.director.election;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.cluster.Routers;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.util.HashMap;
import java.util.Map;

/**
 * The priority that each instance has while no tracker lowers it: the configured one, or the
 * highest that it has had, since a positive weight lowers it by failing.
 */
final class FullPriorities {
  private record Entry(VrrpInstance configured, int full) {}

  private Map<String, Entry> byName = new HashMap<>();

  void configure(Configuration next) {
    Map<String, Entry> all = new HashMap<>();
    for (VrrpInstance instance : next.vrrpInstances()) {
      Entry old = byName.get(instance.name());
      int base = instance.election().priority();
      boolean same =
          old != null
              && old.configured.election().priority() == base
              && old.configured.tracking().equals(instance.tracking());
      all.put(instance.name(), new Entry(instance, old != null && same ? old.full : base));
    }
    byName = all;
  }

  /** Takes a state that VRRP has reported under the present configuration. */
  void observe(Instance instance) {
    byName.computeIfPresent(
        instance.name(),
        (_, old) -> new Entry(old.configured, Math.max(old.full, instance.priority())));
  }

  Router router(Instance instance) {
    Router its = Routers.of(instance);
    Entry entry = byName.get(instance.name());
    return new Router(
        its.id(), its.state(), its.priority(), its.addresses(), entry == null ? 0 : entry.full);
  }
}
