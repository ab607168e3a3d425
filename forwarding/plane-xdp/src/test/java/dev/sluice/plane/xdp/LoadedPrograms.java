package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.MapType;
import dev.sluice.plane.xdp.maps.Machine;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.ProgramSource;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.options.Options;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The plane's programs in the kernel, for one test after the other: the verifier takes longer than
 * most tests. Each gets a plane of its own, with every map as it was after loading.
 */
final class LoadedPrograms implements AutoCloseable {
  /** {@code BPF_F_RDONLY_PROG}: constants, which nobody can change. */
  static final int CONSTANT = 1 << 7;

  /** Bytes of a section of global variables. */
  private static final int VARIABLES_AT_MOST = 512;

  /** What the programs depend on. Options that give the same tables share them. */
  private record Kind(
      Map<String, Integer> sizes,
      boolean fullNat,
      boolean testClock,
      boolean wholeTables,
      Machine machine) {}

  private static final Map<Kind, Deque<LoadedPrograms>> IDLE = new HashMap<>();

  private final Kind kind;
  private final PlaneMaps loaded;

  /** By their number in the kernel: the hooks share most of them, not all. */
  private final Map<Integer, BpfMap> maps = new HashMap<>();

  /** The first values of global variables. Each section of them is a map of one value. */
  private final Map<Integer, byte[]> variables = new HashMap<>();

  private LoadedPrograms(Kind kind) {
    this.kind = kind;
    ProgramSource source = new ProgramSource(kind.machine, kind.wholeTables, kind.testClock);
    loaded = PlaneMaps.make(kind.sizes, source, null, Path.of("/"), Part.everywhere());
    if (kind.fullNat) {
      loaded.programs().needFullNat();
    }
    loaded.programs().objects().stream()
        .flatMap(object -> object.maps().values().stream())
        .filter(map -> (map.info().flags() & CONSTANT) == 0)
        .forEach(map -> maps.put(map.info().id(), map));
    for (BpfMap map : maps.values()) {
      // A table is one value, too, and begins with zeros.
      if (isMapped(map) && map.info().maxEntries() == 1 && map.stride() <= VARIABLES_AT_MOST) {
        variables.put(map.info().id(), map.mmap().toArray(JAVA_BYTE));
      }
    }
  }

  /** Programs that no other test has now; {@link #close} gives them back. */
  static LoadedPrograms take(Options options, XdpPlane.Setting setting) {
    return take(options, setting, true, Machine.here());
  }

  /**
   * Takes other programs.
   *
   * @param wholeTables for tables that are one value each
   * @param machine whose programs; all run here
   */
  static LoadedPrograms take(
      Options options, XdpPlane.Setting setting, boolean wholeTables, Machine machine) {
    Kind kind =
        new Kind(
            PlaneMaps.sizes(options), options.fullNat(), setting.testClock(), wholeTables, machine);
    synchronized (IDLE) {
      Deque<LoadedPrograms> idle = IDLE.get(kind);
      if (idle != null && !idle.isEmpty()) {
        return idle.pop();
      }
    }
    return new LoadedPrograms(kind);
  }

  /** A new plane with these programs and nothing in its maps. */
  XdpPlane plane(Options options, XdpPlane.Setting setting) {
    maps.values().forEach(this::empty);
    PlaneMaps fresh = loaded.again();
    HashSeeds.write(fresh);
    return XdpPlane.with(fresh, options, setting);
  }

  /** Loads more programs, which later planes find ready. */
  void keep(Set<Part> parts) {
    loaded.programs().need(parts);
  }

  private void empty(BpfMap map) {
    int number = map.info().type();
    MapType type =
        Stream.of(MapType.values()).filter(t -> t.number() == number).findFirst().orElseThrow();
    switch (type) {
      case ARRAY -> {
        if (isMapped(map)) {
          zeroAtOnce(map);
        } else {
          zero(map, map.stride());
        }
      }
      case PERCPU_ARRAY -> zero(map, map.perCpuBytes());
      case HASH, LRU_HASH, LPM_TRIE -> removeKeys(map);
      case PROG_ARRAY -> {} // The loader entered the programs.
      case RINGBUF -> {} // A new plane discards what is there.
    }
  }

  private static boolean isMapped(BpfMap map) {
    return (map.info().flags() & BpfMap.MMAPABLE) != 0;
  }

  private void zeroAtOnce(BpfMap map) {
    try (BpfMap mapped = map.duplicate()) {
      MemorySegment values = mapped.mmap().fill((byte) 0);
      byte[] first = variables.getOrDefault(map.info().id(), new byte[0]);
      MemorySegment.copy(first, 0, values, JAVA_BYTE, 0, first.length);
    }
  }

  private static void zero(BpfMap map, long valueBytes) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(valueBytes, 8);
      for (int i = 0; i < map.info().maxEntries(); i++) {
        map.update(i, value);
      }
    }
  }

  private static void removeKeys(BpfMap map) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(map.info().keySize(), 8);
      while (map.anyKey(key)) {
        boolean _ = map.delete(key);
      }
    }
  }

  /** For the next test. */
  @Override
  public void close() {
    synchronized (IDLE) {
      IDLE.computeIfAbsent(kind, _ -> new ArrayDeque<>()).push(this);
    }
  }
}
