package dev.sluice.plane.xdp.options;

/**
 * The capacity of an eBPF data plane's tables. The package {@code growth} compares sizes to decide
 * when a plane has to be replaced by a larger one.
 *
 * @param connections the number of connections, not counting half-open ones, rounded down to a
 *     power of two like the table itself. Each takes 32 bytes, and another 32 bytes with IPv6
 * @param services the number of services, including removed services that still have connections
 * @param reals the number of real servers of all services, including removed servers that still
 *     have connections
 * @param slots the number of slots for the schedules of all services
 * @param fullNat whether the plane has the tables for the local ports of {@code lb_kind FNAT}
 * @param ipv6 whether the plane has the tables for the addresses of IPv6 clients
 */
public record PlaneSize(
    int connections, int services, int reals, int slots, boolean fullNat, boolean ipv6) {
  public PlaneSize {
    connections = PlaneOptions.roundDownToPowerOfTwo(connections);
  }

  /** Creates a size without the tables for full NAT and IPv6. */
  public PlaneSize(int connections, int services, int reals, int slots) {
    this(connections, services, reals, slots, /* fullNat= */ false, /* ipv6= */ false);
  }

  /** Returns whether this size is at least as large as the other size in every respect. */
  public boolean covers(PlaneSize other) {
    return connections >= other.connections
        && services >= other.services
        && reals >= other.reals
        && slots >= other.slots
        && (fullNat || !other.fullNat)
        && (ipv6 || !other.ipv6);
  }
}
