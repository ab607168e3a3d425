package dev.sluice.plane.xdp.options;

/**
 * How many connections, services and servers a plane can hold.
 *
 * @param connections at 32 bytes each and as many for IPv6, and half open ones in addition; rounded
 *     down to a power of two, as tables are
 * @param services removed ones with connections included
 * @param reals real servers of all services, removed ones with connections included
 * @param slots in the schedules of all services
 * @param fullNat whether there is room for the ports of {@code lb_kind FNAT}
 * @param ipv6 whether there is room for the addresses of IPv6 clients
 */
public record PlaneSize(
    int connections, int services, int reals, int slots, boolean fullNat, boolean ipv6) {
  public PlaneSize {
    connections = Options.power(connections);
  }

  /** Without full NAT and IPv6. */
  public PlaneSize(int connections, int services, int reals, int slots) {
    this(connections, services, reals, slots, /* fullNat= */ false, /* ipv6= */ false);
  }

  /** Whether there is no less of anything than in the other one. */
  public boolean covers(PlaneSize other) {
    return connections >= other.connections
        && services >= other.services
        && reals >= other.reals
        && slots >= other.slots
        && (fullNat || !other.fullNat)
        && (ipv6 || !other.ipv6);
  }
}
