package dev.sluice.plane.xdp.layout;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfMapType;
import java.util.HashMap;
import java.util.Map;

/**
 * Creates the BPF maps for the plane's large tables, and detects which of two forms the kernel
 * supports ({@code include/maps.h}).
 *
 * <p>In the preferred <em>single-value</em> form, a whole table is the only value of an array map.
 * Its address is known when the programs are loaded, so they need no map lookup. Before Linux 6.0 a
 * value is limited to 4 MB, and a table is an ordinary array map with one value per entry. Both
 * forms look the same when they are mapped into memory.
 *
 * <p>{@code PlaneMaps} calls this class on the thread that opens the plane.
 */
public final class BpfTableFactory {
  /** The name suffix of the BPF objects that are compiled for kernels without large map values. */
  public static final String SMALL_VALUES_SUFFIX = "_small";

  /** A value size that kernels without large map values reject. */
  private static final int PROBE_VALUE_BYTES = 16 << 20;

  /** The largest offset into a map value that the verifier accepts. */
  private static final long MAX_VALUE_BYTES = 512L << 20;

  private BpfTableFactory() {}

  /**
   * Returns whether this kernel accepts each table as a single map value.
   *
   * @param sizes the number of entries of each table, by name
   */
  public static boolean canUseSingleValues(Map<String, Integer> sizes) {
    for (MapShape shape : Layout.MAPS) {
      long bytes = (long) sizes.getOrDefault(shape.name(), 0) * shape.valueSize();
      if (shape.table() && bytes > MAX_VALUE_BYTES) {
        return false;
      }
    }
    return supportsLargeValues();
  }

  private static boolean supportsLargeValues() {
    try (BpfMap _ = create("probe", PROBE_VALUE_BYTES)) {
      return true;
    } catch (SyscallException e) {
      if (e.errno() == Errno.E2BIG) {
        return false;
      }
      throw e;
    }
  }

  /** Returns whether each table among the maps of a running plane is a single value. */
  public static boolean areSingleValues(Map<String, BpfMap> maps) {
    return Layout.MAPS.stream()
        .filter(MapShape::table)
        .allMatch(shape -> {
          BpfMap map = maps.get(shape.name());
          return map != null && shape.isSingleValue(map.info());
        });
  }

  /**
   * Creates zero-filled single-value tables, and returns them by name.
   *
   * @param sizes the number of entries of each table, a power of two. Names of maps that are not
   *     tables are ignored
   */
  public static Map<String, BpfMap> create(Map<String, Integer> sizes) {
    Map<String, BpfMap> tables = new HashMap<>();
    try {
      for (MapShape shape : Layout.MAPS) {
        Integer entries = sizes.get(shape.name());
        if (shape.table() && entries != null) {
          tables.put(
              shape.name(), create(shape.name(), Math.multiplyExact(entries, shape.valueSize())));
        }
      }
      return tables;
    } catch (RuntimeException e) {
      tables.values().forEach(BpfMap::close);
      throw e;
    }
  }

  private static BpfMap create(String name, int bytes) {
    return BpfMap.create(BpfMapType.ARRAY, name, 4, bytes, 1, BpfMap.MMAPABLE);
  }

  /** Rounds up to a power of two that is at least 16. */
  public static int roundUpToPowerOfTwo(int entries) {
    return entries <= 16 ? 16 : Integer.highestOneBit(entries - 1) * 2;
  }
}
