package dev.sluice.plane.xdp.options;

/**
 * Selects whether the eBPF data plane follows the kernel's IPVS in the places where sluice
 * deliberately behaves differently by default.
 *
 * @param newestFirst if true, schedulers go through the servers from the newest to the oldest, as
 *     IPVS does; otherwise they use the order of the configuration
 * @param udpIsInactive if true, stateless connections (UDP flows) do not count as active, as in
 *     IPVS, so the schedulers sed and nq send all UDP traffic to one server
 * @param sysctls the initial values of the IPVS sysctls
 */
public record IpvsCompatibility(boolean newestFirst, boolean udpIsInactive, IpvsSysctls sysctls) {
  /** The defaults of sluice, which behave as operators expect. */
  public static final IpvsCompatibility SLUICE =
      new IpvsCompatibility(false, false, IpvsSysctls.SLUICE);

  /** The behavior of the kernel's IPVS. */
  public static final IpvsCompatibility IPVS = new IpvsCompatibility(true, true, IpvsSysctls.IPVS);
}
