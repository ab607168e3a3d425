package dev.sluice.sim.cluster;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServicePlan;

/** A configuration and its services. Immutable, so that many runs can share it. */
public record Setup(Configuration configuration, ServicePlan plan) {

  /** With VRRP and services, as {@code sluice run} has them. */
  public static Setup of(Configuration configuration) {
    return new Setup(
        configuration, ServicePlan.of(configuration, /* vrrp= */ true, /* services= */ true));
  }
}
