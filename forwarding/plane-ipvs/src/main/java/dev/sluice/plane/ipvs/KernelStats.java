package dev.sluice.plane.ipvs;

import dev.sluice.lvs.DataPlane;

/**
 * The traffic statistics that IPVS keeps for a service or a real server. The kernel's estimator
 * updates them every two seconds.
 *
 * @param totals the running totals
 * @param rates the average rates per second
 */
public record KernelStats(DataPlane.Counters totals, DataPlane.Counters rates) {
  /** Nothing was counted. */
  public static final KernelStats NONE =
      new KernelStats(DataPlane.Counters.NONE, DataPlane.Counters.NONE);
}
