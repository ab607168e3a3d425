package dev.sluice.sim.cluster;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;

/**
 * A director's parsed configuration, together with the service plan that is derived from it. It is
 * immutable, so many simulation runs can share one instance.
 */
public record ConfigurationWithPlan(Configuration configuration, ServicePlan plan) {

  /** Derives the plan with both VRRP and the services enabled, as {@code sluice run} does. */
  public static ConfigurationWithPlan of(Configuration configuration) {
    return new ConfigurationWithPlan(
        configuration,
        ServicePlan.of(configuration, /* vrrpEnabled= */ true, /* servicesEnabled= */ true));
  }
}
