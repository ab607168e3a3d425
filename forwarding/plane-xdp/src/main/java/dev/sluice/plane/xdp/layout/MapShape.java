package dev.sluice.plane.xdp.layout;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfMapType;

/**
 * The declaration of a BPF map, as the C code has it. {@code Layout.MAPS} lists the shapes of all
 * shared maps. They are used to create and pin the maps, and to check whether the pinned maps of a
 * running plane can be adopted.
 *
 * @param pin the name under which the map is pinned
 * @param valueSize the bytes of one value; for a table, the bytes of one entry
 * @param table whether the map is a table, which stores all entries in a single value. If the
 *     kernel does not accept large values, each entry is a value ({@link BpfTableFactory})
 */
public record MapShape(
    String name,
    String pin,
    BpfMapType type,
    int keySize,
    int valueSize,
    int flags,
    boolean table) {
  static MapShape of(String name, BpfMapType type, int keySize, int valueSize, int flags) {
    return new MapShape(name, name, type, keySize, valueSize, flags, false);
  }

  static MapShape table(String name, int entryBytes) {
    return new MapShape(name, name, BpfMapType.ARRAY, 4, entryBytes, BpfMap.MMAPABLE, true);
  }

  /** Returns the shape of a global variable that has its own ELF section, {@code .data.NAME}. */
  static MapShape variable(String section, int bytes) {
    String pin = section.substring(".data.".length());
    return new MapShape(section, pin, BpfMapType.ARRAY, 4, bytes, BpfMap.MMAPABLE, false);
  }

  public boolean matches(BpfMap.MapInfo info) {
    return info.type() == type.number()
        && info.keySize() == keySize
        && (info.valueSize() == valueSize || isSingleValue(info))
        && info.flags() == flags;
  }

  /** Returns whether this map in the kernel stores the whole table in a single value. */
  public boolean isSingleValue(BpfMap.MapInfo info) {
    return table && info.maxEntries() == 1 && info.valueSize() % valueSize == 0;
  }

  public int entries(BpfMap.MapInfo info) {
    return isSingleValue(info) ? info.valueSize() / valueSize : info.maxEntries();
  }

  /**
   * Returns the map's name in libbpf. A single-value table is named after its ELF section, cut to
   * the length that the kernel allows.
   */
  public String name(boolean singleValue) {
    String section = ".bss." + name;
    return table && singleValue
        ? section.substring(0, Math.min(section.length(), BpfMap.MAX_NAME_LENGTH))
        : name;
  }
}
