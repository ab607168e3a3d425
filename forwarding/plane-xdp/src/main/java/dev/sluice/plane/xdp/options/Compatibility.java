package dev.sluice.plane.xdp.options;

/**
 * Deliberate differences from the kernel's IPVS that can be turned off.
 *
 * @param newestFirst schedulers go through servers from the newest to the oldest; else in the order
 *     of the configuration
 * @param udpIsInactive connections without a state of their own do not count as active, so sed and
 *     nq send all UDP to one server; else they do
 * @param knobs the settings to begin with
 */
public record Compatibility(boolean newestFirst, boolean udpIsInactive, IpvsSysctls knobs) {
  /** The defaults, as operators expect them. */
  public static final Compatibility SLUICE = new Compatibility(false, false, IpvsSysctls.SLUICE);

  /** The kernel's behaviour. */
  public static final Compatibility IPVS = new Compatibility(true, true, IpvsSysctls.IPVS);
}
