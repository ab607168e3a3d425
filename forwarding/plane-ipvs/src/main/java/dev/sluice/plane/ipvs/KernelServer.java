package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;

/**
 * A real server as IPVS stores it, which the kernel calls a destination. The record has only the
 * fields that IPVS knows, so {@code equals} shows whether a server in the kernel matches the
 * desired one.
 *
 * @param upperThreshold the number of connections at which the server stops getting new ones; 0 for
 *     no limit
 * @param lowerThreshold the number of connections below which the server gets new ones again; must
 *     not exceed the upper threshold
 */
public record KernelServer(
    RealKey key,
    Method method,
    int weight,
    long upperThreshold,
    long lowerThreshold,
    Tunnel tunnel) {

  /** How packets reach it: IP_VS_CONN_F_* of linux/ip_vs.h. */
  public enum Method {
    MASQ,
    LOCAL,
    TUNNEL,
    ROUTE,
    BYPASS
  }

  /**
   * A server in the kernel's list.
   *
   * @param active connections
   * @param inactive connections
   * @param persistent templates that lead to it
   */
  public record Listed(
      KernelServer server, long active, long inactive, long persistent, KernelStats stats) {}

  /** Converts a desired server into the form in which the kernel would list it. */
  static KernelServer of(ServiceTable.Real real) {
    Method method =
        switch (real.method()) {
          case NAT -> Method.MASQ;
          case TUN -> Method.TUNNEL;
          case DR -> Method.ROUTE;
          case FULLNAT -> throw new IllegalArgumentException("IPVS has no full NAT: " + real.key());
        };
    return new KernelServer(
        real.key(),
        method,
        real.weight(),
        real.upperThreshold(),
        // The kernel refuses a lower threshold above the upper one, even if the upper one is 0.
        Math.min(real.lowerThreshold(), real.upperThreshold()),
        method == Method.TUNNEL ? real.tunnel() : Tunnel.ipip());
  }
}
