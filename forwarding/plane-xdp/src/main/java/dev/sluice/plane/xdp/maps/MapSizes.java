package dev.sluice.plane.xdp.maps;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.MapShape;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.util.Map;
import java.util.function.ToIntFunction;

/** Reads how much a plane's existing maps can hold. */
public final class MapSizes {
  private MapSizes() {}

  public static PlaneSize of(PlaneMaps maps) {
    return new PlaneSize(
        // There are two places for each.
        (int) (maps.connections.byteSize() / Layout.Conn.SIZE / 2),
        maps.serviceLimit() - 1,
        maps.realLimit() - 1,
        (int) (maps.pool.byteSize() / Integer.BYTES),
        maps.hasFullNat(),
        maps.hasIpv6());
  }

  /** These options, with the room that a plane of another layout has grown to. */
  static Options atLeast(Options wanted, Map<String, BpfMap> old) {
    Map<String, Integer> entries = PlaneMaps.entries(old);
    // Its records may have had another length.
    ToIntFunction<String> had = name -> Integer.highestOneBit(entries.getOrDefault(name, 0));
    return wanted
        .withTables(
            Math.max(wanted.connections(), had.applyAsInt(Layout.CONNS_MAP) * (Layout.WAYS / 2)),
            Math.max(wanted.embryonic(), had.applyAsInt(Layout.EMBRYOS_MAP) * Layout.WAYS))
        .withLimits(
            Math.clamp(
                had.applyAsInt(Layout.SERVICES_MAP) - 1L, wanted.services(), Options.MOST_SERVICES),
            Math.clamp(had.applyAsInt(Layout.REALS_MAP) - 1L, wanted.reals(), Options.MOST_REALS),
            Math.max(wanted.poolPicks(), had.applyAsInt(Layout.POOL_MAP) * Layout.POOL_LINE),
            wanted.ringPicks())
        .withFullNat(wanted.fullNat() || had.applyAsInt(Layout.SOURCES_MAP) > PlaneMaps.UNUSED)
        .withIpv6(wanted.ipv6() || had.applyAsInt(Layout.CLIENTS6_MAP) > PlaneMaps.UNUSED);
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
    for (MapShape shape : Layout.MAPS) {
      BpfMap map = maps.get(shape.name());
      Integer entries = wanted.get(shape.name());
      if (map != null && entries != null) {
        suffices &= entries <= shape.entries(map.info());
      }
    }
    if (!suffices) {
      for (MapShape shape : Layout.MAPS) {
        BpfMap map = maps.get(shape.name());
        if (map != null) {
          wanted.computeIfPresent(
              shape.name(), (_, entries) -> Math.max(entries, shape.entries(map.info())));
        }
      }
      PlaneMaps.matchFullNat(wanted);
      PlaneMaps.matchIpv6(wanted, wanted.getOrDefault(Layout.CLIENTS6_MAP, 0) > PlaneMaps.UNUSED);
      PlaneMaps.matchProcessors(
          wanted, wanted.getOrDefault(Layout.OWNS_MAP, 0) / Layout.PERCPU_SLOTS);
    }
    return suffices;
  }
}
