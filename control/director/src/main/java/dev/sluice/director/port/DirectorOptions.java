package dev.sluice.director.port;

/**
 * The settings from the daemon's command line that a director, the daemon's decision-making core,
 * keeps for its lifetime. A reload does not change them.
 *
 * @param vrrp whether VRRP instances run
 * @param services whether services are forwarded and checked
 * @param plane when to load a data plane, the kernel code (eBPF or IPVS) that forwards packets
 * @param nativeXdp whether native XDP is requested for all interfaces
 */
public record DirectorOptions(
    boolean vrrp, boolean services, PlanePolicy plane, boolean nativeXdp) {
  /** The options of a plain {@code sluice run}. */
  public static final DirectorOptions DEFAULT =
      new DirectorOptions(true, true, PlanePolicy.IF_NEEDED);

  /** Creates options without native XDP. */
  public DirectorOptions(boolean vrrp, boolean services, PlanePolicy plane) {
    this(vrrp, services, plane, false);
  }

  /** When a data plane is loaded: never, once it is needed, or even if there are no services. */
  public enum PlanePolicy {
    NEVER,
    IF_NEEDED,
    ALWAYS
  }
}
