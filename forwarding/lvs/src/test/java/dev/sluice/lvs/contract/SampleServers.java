package dev.sluice.lvs.contract;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;

/** Real servers with thresholds, for the tests of planes. */
public final class SampleServers {
  private SampleServers() {}

  public static Real of(RealKey key, int weight, ForwardingMethod method, long upper, long lower) {
    return of(key, weight, method, upper, lower, Tunnel.ipip());
  }

  public static Real of(
      RealKey key, int weight, ForwardingMethod method, long upper, long lower, Tunnel tunnel) {
    return new Real(key, weight, method, upper, lower, tunnel, FullNat.PLAIN, Exclusion.NONE);
  }
}
