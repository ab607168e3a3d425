package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;

/**
 * A real server as the kernel has it: a destination, in its words.
 *
 * @param upperThreshold gets no new connections while it has as many; 0: no limit
 * @param lowerThreshold gets new ones again when it has fewer; not above the upper one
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

  /** What the kernel lists when it has this server. */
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
        // The kernel refuses a greater one, also where there is no limit.
        Math.min(real.lowerThreshold(), real.upperThreshold()),
        method == Method.TUNNEL ? real.tunnel() : Tunnel.ipip());
  }
}
