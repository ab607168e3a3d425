package dev.sluice.plane.xdp.layout;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.MapType;
import java.util.HashMap;
import java.util.Map;

/**
 * Makes the plane's tables as maps in the kernel. Each is one large value, whose address is known
 * when the programs are loaded; before Linux 6.0, where a value is limited to 4 MB, an array of
 * many values ({@code include/maps.h}). Mapped memory looks the same for both.
 */
public final class KernelTables {
  /** The suffix of objects that are compiled for kernels without large values. */
  public static final String SMALL_VALUES = "_small";

  /** Larger than such kernels accept. */
  private static final int LARGE_BYTES = 16 << 20;

  /** The largest offset into a value that the verifier accepts. */
  private static final long MOST_BYTES = 512L << 20;

  private KernelTables() {}

  /**
   * Whether this kernel takes each table as one value.
   *
   * @param sizes their entries by name
   */
  public static boolean canBeWhole(Map<String, Integer> sizes) {
    for (MapShape shape : Layout.MAPS) {
      long bytes = (long) sizes.getOrDefault(shape.name(), 0) * shape.valueSize();
      if (shape.table() && bytes > MOST_BYTES) {
        return false;
      }
    }
    return takesLargeValues();
  }

  private static boolean takesLargeValues() {
    try (BpfMap _ = create("probe", LARGE_BYTES)) {
      return true;
    } catch (SyscallException e) {
      if (e.errno() == Errno.E2BIG) {
        return false;
      }
      throw e;
    }
  }

  /** Whether each table of a running plane is one value. */
  public static boolean areWhole(Map<String, BpfMap> maps) {
    return Layout.MAPS.stream()
        .filter(MapShape::table)
        .allMatch(shape -> {
          BpfMap map = maps.get(shape.name());
          return map != null && shape.isWhole(map.info());
        });
  }

  /**
   * New tables by name, all zero.
   *
   * @param sizes their entries, powers of two; names of other maps are ignored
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
    return BpfMap.create(MapType.ARRAY, name, 4, bytes, 1, BpfMap.MMAPABLE);
  }

  /** The least power of two that is not less, and not less than 16. */
  public static int power(int entries) {
    return entries <= 16 ? 16 : Integer.highestOneBit(entries - 1) * 2;
  }
}
