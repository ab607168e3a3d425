package dev.sluice.plane.xdp;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.plane.xdp.layout.Layout;
import java.util.Map;

/**
 * How many connections, services and servers a plane can hold.
 *
 * @param connections at 32 bytes each and as many for IPv6, and half open ones in addition; rounded
 *     down to a power of two, as tables are
 * @param services removed ones with connections included
 * @param reals real servers of all services, removed ones with connections included
 * @param slots in the schedules of all services
 * @param fullNat whether there is room for the ports of {@code lb_kind FNAT}
 */
public record PlaneSize(int connections, int services, int reals, int slots, boolean fullNat) {
  public PlaneSize {
    connections = Options.power(connections);
  }

  /** Without full NAT. */
  public PlaneSize(int connections, int services, int reals, int slots) {
    this(connections, services, reals, slots, false);
  }

  static PlaneSize of(PlaneMaps maps) {
    return new PlaneSize(
        // There are two places for each.
        (int) (maps.connections.byteSize() / Layout.CONN_BYTES / 2),
        maps.serviceLimit() - 1,
        maps.realLimit() - 1,
        (int) (maps.pool.byteSize() / Integer.BYTES),
        maps.hasFullNat());
  }

  /** Whether there is no less of anything than in the other one. */
  public boolean covers(PlaneSize other) {
    return connections >= other.connections
        && services >= other.services
        && reals >= other.reals
        && slots >= other.slots
        && (fullNat || !other.fullNat);
  }

  /**
   * Whether a plane's tables are large enough.
   *
   * @param maps that plane's
   * @param wanted entries by table; where one is too small, none of the others becomes smaller than
   *     it is there
   */
  static boolean suffices(Map<String, BpfMap> maps, Map<String, Integer> wanted) {
    boolean suffices = true;
    for (Layout.MapShape shape : Layout.MAPS) {
      BpfMap map = maps.get(shape.name());
      Integer entries = wanted.get(shape.name());
      if (map != null && entries != null) {
        suffices &= entries <= shape.entries(map.info());
      }
    }
    if (!suffices) {
      for (Layout.MapShape shape : Layout.MAPS) {
        BpfMap map = maps.get(shape.name());
        if (map != null) {
          wanted.computeIfPresent(
              shape.name(), (_, entries) -> Math.max(entries, shape.entries(map.info())));
        }
      }
      PlaneMaps.matchFullNat(wanted);
    }
    return suffices;
  }
}
