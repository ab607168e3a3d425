package dev.sluice.plane.xdp.layout;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.MapType;

/**
 * A map as the programs declare it.
 *
 * @param pin the name of the map's file
 * @param valueSize bytes of a value; for a table, of an entry
 * @param table whether all entries are one value of the map; if the kernel takes no large values,
 *     each is a value
 */
public record MapShape(
    String name, String pin, MapType type, int keySize, int valueSize, int flags, boolean table) {
  static MapShape of(String name, MapType type, int keySize, int valueSize, int flags) {
    return new MapShape(name, name, type, keySize, valueSize, flags, false);
  }

  static MapShape table(String name, int entryBytes) {
    return new MapShape(name, name, MapType.ARRAY, 4, entryBytes, BpfMap.MMAPABLE, true);
  }

  /** A global variable in a section of its own, {@code .data.NAME}. */
  static MapShape variable(String section, int bytes) {
    String pin = section.substring(".data.".length());
    return new MapShape(section, pin, MapType.ARRAY, 4, bytes, BpfMap.MMAPABLE, false);
  }

  public boolean matches(BpfMap.MapInfo info) {
    return info.type() == type.number()
        && info.keySize() == keySize
        && (info.valueSize() == valueSize || isWhole(info))
        && info.flags() == flags;
  }

  /** Whether this map of the kernel's has the whole table in one value. */
  public boolean isWhole(BpfMap.MapInfo info) {
    return table && info.maxEntries() == 1 && info.valueSize() % valueSize == 0;
  }

  public int entries(BpfMap.MapInfo info) {
    return isWhole(info) ? info.valueSize() / valueSize : info.maxEntries();
  }

  /**
   * The map's name in libbpf: for a whole table the section's, in as many letters as the kernel
   * takes.
   */
  public String name(boolean whole) {
    String section = ".bss." + name;
    return table && whole
        ? section.substring(0, Math.min(section.length(), BpfMap.NAME_AT_MOST))
        : name;
  }
}
