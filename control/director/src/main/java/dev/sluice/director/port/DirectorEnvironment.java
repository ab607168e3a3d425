package dev.sluice.director.port;

import dev.sluice.announce.RouteClass;
import java.net.InetAddress;
import java.util.Map;

/**
 * Facts about the host that the director needs at a start or a reload, and cannot read itself
 * because it does no I/O. They are passed in with {@link DirectorInput.Configured}.
 *
 * @param hostName the name by which the other directors know this one, unless the configuration
 *     gives it a name
 * @param predecessor the data plane that the previous daemon has left in the kernel
 * @param linkCarriesConnections false if the kernel's IPVS forwards with {@code lvs_sync_daemon},
 *     which then carries the connections in the place of {@code connection_sync}
 * @param inheritedRoutes the addresses that a killed daemon left announced, with their route
 *     classes
 */
public record DirectorEnvironment(
    String hostName,
    Predecessor predecessor,
    boolean linkCarriesConnections,
    Map<InetAddress, RouteClass> inheritedRoutes) {

  /**
   * Returns the environment of a host that has just booted, where no previous daemon has left
   * anything.
   */
  public static DirectorEnvironment booted(String hostName) {
    return new DirectorEnvironment(hostName, Predecessor.NONE, true, Map.of());
  }

  /**
   * The data plane of the previous daemon. It no longer matters once this daemon has opened its
   * own.
   *
   * @param forwards whether it is still in the kernel
   * @param adoptable whether this daemon will take it over, with its connections
   * @param otherKind whether it was eBPF while this daemon uses IPVS, or the other way round
   */
  public record Predecessor(boolean forwards, boolean adoptable, boolean otherKind) {
    /** The previous daemon has left no data plane. */
    public static final Predecessor NONE = new Predecessor(false, false, false);

    /**
     * Returns whether this daemon has services to forward, and inherits none of their connections.
     */
    public boolean leavesTableEmpty(boolean hasServices) {
      return otherKind || (hasServices && !forwards);
    }
  }
}
