package dev.sluice.plane.ipvs;

import dev.sluice.lvs.Plane;

/**
 * The kernel's statistics of a service or a server. Its estimator renews them every two seconds.
 *
 * @param rates averages, a second
 */
public record KernelStats(Plane.Counters totals, Plane.Counters rates) {
  /** Nothing was counted. */
  public static final KernelStats NONE = new KernelStats(Plane.Counters.NONE, Plane.Counters.NONE);
}
