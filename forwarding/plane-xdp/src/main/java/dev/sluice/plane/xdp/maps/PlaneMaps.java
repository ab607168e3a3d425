package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.BpfSpec;
import dev.sluice.linux.bpf.OnlineCpus;
import dev.sluice.plane.xdp.layout.KernelTables;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.MapShape;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.TableDescription;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.options.Options;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** The plane's maps and programs, newly made or taken over from the pins of a running plane. */
public final class PlaneMaps implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The prefix of the files of pinned maps. */
  static final String PIN = "map-";

  /** Entries of the tables of full NAT and IPv6 where no service needs them. */
  static final int UNUSED = 16;

  /** So a lock is as seldom taken with many processors as with few. */
  private static final int LOCKS_PER_PROCESSOR = 2048;

  /** By the names of {@link Layout#MAPS}. */
  private final Map<String, BpfMap> maps;

  private final Programs programs;
  private final boolean adopted;
  private final boolean replaces;

  public final MemorySegment serviceTable;
  public final MemorySegment natTable;
  public final MemorySegment services;
  public final MemorySegment drops;
  public final MemorySegment pool;
  public final MemorySegment reals;
  public final MemorySegment tunnels;
  public final MemorySegment loads;
  public final MemorySegment owns;
  public final MemorySegment traffic;
  public final MemorySegment connections;
  public final MemorySegment embryos;
  public final MemorySegment presence;
  public final MemorySegment clients6;
  public final MemorySegment embryos6;
  public final MemorySegment devices;
  public final MemorySegment sources;
  public final MemorySegment localAddresses;
  public final MemorySegment rules;
  public final MemorySegment recording;
  public final MemorySegment config;
  public final ChangeFlags changes;

  private PlaneMaps(
      Map<String, BpfMap> maps, Programs programs, boolean adopted, boolean replaces) {
    this.maps = maps;
    this.programs = programs;
    this.adopted = adopted;
    this.replaces = replaces;
    serviceTable = map(Layout.SERVICE_TABLE_MAP).mmap();
    natTable = map(Layout.NAT_TABLE_MAP).mmap();
    services = map(Layout.SERVICES_MAP).mmap();
    drops = map(Layout.DROPS_MAP).mmap();
    pool = map(Layout.POOL_MAP).mmap();
    reals = map(Layout.REALS_MAP).mmap();
    tunnels = map(Layout.TUNNELS_MAP).mmap();
    loads = map(Layout.LOADS_MAP).mmap();
    owns = map(Layout.OWNS_MAP).mmap();
    traffic = map(Layout.TRAFFIC_MAP).mmap();
    connections = map(Layout.CONNS_MAP).mmap();
    embryos = map(Layout.EMBRYOS_MAP).mmap();
    presence = map(Layout.PRESENCE_MAP).mmap();
    clients6 = map(Layout.CLIENTS6_MAP).mmap();
    embryos6 = map(Layout.EMBRYOS6_MAP).mmap();
    devices = map(Layout.DEVICES_MAP).mmap();
    sources = map(Layout.SOURCES_MAP).mmap();
    localAddresses = map(Layout.LOCAL_ADDRESSES_MAP).mmap();
    rules = map(Layout.RULES_MAP).mmap();
    recording = map(Layout.RECORDING_MAP).mmap();
    config = map(Layout.CONFIG_MAP).mmap();
    changes =
        new ChangeFlags(
            map(Layout.WAY_FLAGS_MAP).mmap(), map(Layout.BLOCK_FLAGS_MAP).mmap(), config);
  }

  /** Makes new tables, as {@link #load} does. Tests bring some whose programs are loaded. */
  public interface Maker {
    PlaneMaps make(
        Map<String, Integer> sizes, ProgramSource source, Set<Part> needed, boolean replaces);
  }

  /**
   * Takes over the plane that runs here, or makes one.
   *
   * @param fs null: nothing is pinned
   * @param parts what is needed at once; all else is loaded when it is asked for
   */
  public static PlaneMaps open(
      Options options,
      boolean testClock,
      @Nullable BpfFs fs,
      Path directory,
      Set<Part> parts,
      Maker maker) {
    Map<String, Integer> sizes = sizes(options);
    if (fs != null) {
      Map<String, BpfMap> pinned = pinned(fs, directory, options, sizes);
      if (!pinned.isEmpty()) {
        return adopt(pinned, testClock, fs, directory, parts);
      }
    }
    ProgramSource small = new ProgramSource(Machine.here(), false, testClock);
    if (!KernelTables.canBeWhole(sizes)) {
      return make(sizes, small, fs, directory, parts, maker);
    }
    try {
      ProgramSource whole = new ProgramSource(Machine.here(), true, testClock);
      return make(sizes, whole, fs, directory, withDoubtful(parts), maker);
    } catch (BpfException e) {
      // Before Linux 6.9 the verifier counts the stack in larger steps, and may find it too small.
      PlaneMaps slower = make(sizes, small, fs, directory, parts, maker);
      LOG.log(
          System.Logger.Level.WARNING,
          "the plane forwards with its slower programs, as this kernel refuses the others: {0};"
              + " Linux 6.9 or later should take them",
          e.getMessage());
      return slower;
    }
  }

  /**
   * Programs that the kernel may refuse have to be tried while the tables can still become others.
   */
  private static Set<Part> withDoubtful(Set<Part> parts) {
    return KernelVersion.current().atLeast(6, 9) ? parts : Part.everywhere();
  }

  private static PlaneMaps adopt(
      Map<String, BpfMap> pinned, boolean testClock, BpfFs fs, Path directory, Set<Part> parts) {
    ProgramSource source =
        new ProgramSource(Machine.here(), KernelTables.areWhole(pinned), testClock);
    PlaneMaps made =
        new PlaneMaps(
            pinned, new Programs(source, pinned), /* adopted= */ true, /* replaces= */ false);
    try {
      made.programs.pinnedIn(fs, directory);
      made.programs.adoptIpv6();
      made.programs.need(parts);
      return made;
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  /**
   * Makes new tables.
   *
   * @param sizes their entries by name
   * @param source how they and their programs are made
   */
  private static PlaneMaps make(
      Map<String, Integer> sizes,
      ProgramSource source,
      @Nullable BpfFs fs,
      Path directory,
      Set<Part> parts,
      Maker maker) {
    boolean replaces = fs != null && !pins(fs, directory).isEmpty();
    // Every plane needs the mover, and a load of its own would read the whole object again.
    Set<Part> needed = EnumSet.of(Part.CLOCK, Part.MOVER);
    needed.addAll(parts);
    if (replaces) {
      needed.add(Part.MIGRATION);
      needed.add(Part.TOTALS);
    }
    PlaneMaps made = maker.make(sizes, source, needed, replaces);
    try {
      made.programs.need(needed);
      if (fs != null && !replaces) {
        made.pin(fs, directory);
      } else if (fs != null) {
        OldPlane.copySecrets(fs, directory, made);
      }
      return made;
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  /**
   * Makes tables that are pinned nowhere. The first object makes all maps but the large tables, so
   * it has what is needed of it, which is at least {@link Part#CLOCK}.
   */
  public static PlaneMaps load(
      Map<String, Integer> sizes, ProgramSource source, Set<Part> needed, boolean replaces) {
    Map<String, BpfMap> tables = source.whole() ? KernelTables.create(sizes) : Map.of();
    try {
      BpfSpec spec = withMaps(source.spec(Part.CLOCK.object), tables);
      for (var size : sizes.entrySet()) {
        if (!tables.containsKey(size.getKey())) {
          spec = spec.withMaxEntries(size.getKey(), size.getValue());
        }
      }
      List<Part> first =
          needed.stream().filter(part -> part.object.equals(Part.CLOCK.object)).toList();
      BpfObject object = masks(spec, sizes).withPrograms(ProgramSource.names(first)).load();
      Map<String, BpfMap> maps = new HashMap<>();
      for (MapShape shape : Layout.MAPS) {
        maps.put(shape.name(), object.map(shape.name()).duplicate());
      }
      Programs programs = new Programs(source, maps);
      programs.add(object, first);
      return new PlaneMaps(maps, programs, false, replaces).initialise();
    } finally {
      tables.values().forEach(BpfMap::close);
    }
  }

  /** Tests: the same maps, once they are emptied, for a new plane that borrows our programs. */
  public PlaneMaps again(boolean replacing) {
    Map<String, BpfMap> same = new HashMap<>();
    maps.forEach((name, map) -> same.put(name, map.duplicate()));
    return new PlaneMaps(same, programs.borrower(same), false, replacing).initialise();
  }

  /** Programs for tables that exist. */
  static BpfSpec reuse(BpfSpec spec, Map<String, BpfMap> existing) {
    return masks(withMaps(spec, existing), entries(existing));
  }

  /** With existing maps in place of new ones. */
  private static BpfSpec withMaps(BpfSpec spec, Map<String, BpfMap> existing) {
    BpfSpec result = spec;
    for (MapShape shape : Layout.MAPS) {
      BpfMap map = existing.get(shape.name());
      if (map != null && has(spec, shape)) {
        result = result.withMap(shape.name(shape.isWhole(map.info())), map);
      }
    }
    return result;
  }

  private static boolean has(BpfSpec spec, MapShape shape) {
    // The variable in the section of the settings has a name of its own.
    return spec.hasMap(shape.name()) || shape.name().equals(Layout.CONFIG_MAP);
  }

  /** How many entries tables have, by name. */
  static Map<String, Integer> entries(Map<String, BpfMap> maps) {
    Map<String, Integer> entries = new HashMap<>();
    for (MapShape shape : Layout.MAPS) {
      BpfMap map = maps.get(shape.name());
      if (map != null) {
        entries.put(shape.name(), shape.entries(map.info()));
      }
    }
    return entries;
  }

  /** Programs that work on this plane's tables, where they have maps of the same names. */
  public BpfSpec share(BpfSpec spec) {
    BpfSpec result = spec;
    Map<String, Integer> sizes = new HashMap<>();
    for (MapShape shape : Layout.MAPS) {
      if (has(spec, shape)) {
        BpfMap map = map(shape.name());
        result = result.withMap(shape.name(shape.isWhole(map.info())), map);
        sizes.put(shape.name(), shape.entries(map.info()));
      }
    }
    return masks(result, sizes);
  }

  /**
   * The tables' sizes for the programs; of those that are not named the least. An object gets only
   * the constants that it has.
   */
  public static BpfSpec masks(BpfSpec spec, Map<String, Integer> sizes) {
    BpfSpec result = spec;
    for (var constant : constants(sizes).entrySet()) {
      if (spec.hasMap(constant.getKey())) {
        result = result.withConstant(constant.getKey(), constant.getValue());
      }
    }
    return result;
  }

  /** The constants by their names in {@code include/maps.h}. */
  static Map<String, Long> constants(Map<String, Integer> sizes) {
    int reals = sizes.getOrDefault(Layout.REALS_MAP, 16);
    Map<String, Long> constants = new HashMap<>();
    constants.put("service_mask", sizes.getOrDefault(Layout.SERVICE_TABLE_MAP, 16) - 1L);
    constants.put("nat_mask", sizes.getOrDefault(Layout.NAT_TABLE_MAP, 16) - 1L);
    constants.put("services_mask", sizes.getOrDefault(Layout.SERVICES_MAP, 16) - 1L);
    constants.put("pool_mask", sizes.getOrDefault(Layout.POOL_MAP, 16) - 1L);
    constants.put("real_mask", reals - 1L);
    constants.put("traffic_row", (long) reals * Layout.Traffic.SIZE);
    constants.put("processor_mask", sizes.getOrDefault(Layout.TRAFFIC_MAP, 2 * reals) / reals - 2L);
    constants.put("own_mask", sizes.getOrDefault(Layout.OWNS_MAP, 16) - 1L);
    constants.put("lock_mask", sizes.getOrDefault(Layout.LOCKS_MAP, 16) - 1L);
    constants.put("conn_mask", sizes.getOrDefault(Layout.CONNS_MAP, 16) - 1L);
    constants.put("presence_mask", sizes.getOrDefault(Layout.PRESENCE_MAP, 16) - 1L);
    constants.put("way_flags_mask", sizes.getOrDefault(Layout.WAY_FLAGS_MAP, 16) - 1L);
    constants.put("embryo_mask", sizes.getOrDefault(Layout.EMBRYOS_MAP, 16) - 1L);
    constants.put("client6_mask", sizes.getOrDefault(Layout.CLIENTS6_MAP, 16) - 1L);
    constants.put("embryo6_mask", sizes.getOrDefault(Layout.EMBRYOS6_MAP, 16) - 1L);
    constants.put("source_mask", sizes.getOrDefault(Layout.SOURCES_MAP, 16) - 1L);
    constants.put("given_mask", sizes.getOrDefault(Layout.GIVEN_PORTS_MAP, 16) - 1L);
    constants.put("given_embryo_mask", sizes.getOrDefault(Layout.GIVEN_EMBRYOS_MAP, 16) - 1L);
    constants.put("local_mask", sizes.getOrDefault(Layout.LOCAL_PORTS_MAP, 16) - 1L);
    return constants;
  }

  /** Entries of the tables by name. */
  public static Map<String, Integer> sizes(Options o) {
    Map<String, Integer> sizes = new LinkedHashMap<>();
    sizes.put(Layout.SERVICE_TABLE_MAP, ServiceIndex.bucketsFor(o.services()));
    sizes.put(Layout.NAT_TABLE_MAP, ServiceIndex.bucketsFor(o.reals()));
    int reals = KernelTables.power(o.reals() + 1);
    sizes.put(Layout.SERVICES_MAP, KernelTables.power(o.services() + 1));
    sizes.put(Layout.DROPS_MAP, KernelTables.power(o.services() + 1));
    sizes.put(Layout.POOL_MAP, KernelTables.power(o.poolPicks() / Layout.POOL_LINE));
    sizes.put(Layout.REALS_MAP, reals);
    sizes.put(Layout.TUNNELS_MAP, reals);
    sizes.put(Layout.LOADS_MAP, reals);
    sizes.put(Layout.STREAKS_MAP, reals);
    sizes.put(Layout.HANDSHAKES_MAP, Layout.HANDSHAKES);
    sizes.put(Layout.BUSY_MARKS_MAP, Layout.PERCPU_SLOTS);
    matchProcessors(sizes, Integer.highestOneBit(2 * OnlineCpus.limit() - 1));
    // Two places for each connection: then hardly any finds both of its sets full.
    sizes.put(Layout.CONNS_MAP, 2 * o.connections() / Layout.WAYS);
    sizes.put(Layout.EMBRYOS_MAP, o.embryonic() / Layout.WAYS);
    // Two filters, a byte for each set, in words.
    sizes.put(Layout.PRESENCE_MAP, 2 * (2 * o.connections() / Layout.WAYS) / Long.BYTES);
    sizes.put(Layout.WAY_FLAGS_MAP, KernelTables.power(2 * o.connections() / Long.SIZE));
    sizes.put(Layout.BLOCK_FLAGS_MAP, Layout.BLOCK_WORDS);
    sizes.put(Layout.HINTS_MAP, o.connections() / Layout.WAYS);
    matchIpv6(sizes, o.ipv6());
    sizes.put(Layout.USED_HOPS_MAP, Layout.USED_HOPS);
    sizes.put(Layout.DEVICES_MAP, Layout.DEVICES);
    sizes.put(Layout.SOURCES_MAP, o.fullNat() ? reals : UNUSED);
    sizes.put(Layout.LOCAL_ADDRESSES_MAP, Layout.MAX_LOCAL_ADDRS);
    matchFullNat(sizes);
    return sizes;
  }

  /**
   * Sizes the tables that have a row for each processor.
   *
   * @param processors a power of two; any that are added later share one more row of the totals
   */
  public static void matchProcessors(Map<String, Integer> sizes, int processors) {
    sizes.put(
        Layout.TRAFFIC_MAP,
        Math.multiplyExact(sizes.getOrDefault(Layout.REALS_MAP, 16), processors + 1));
    sizes.put(Layout.OWNS_MAP, Layout.PERCPU_SLOTS * processors);
    sizes.put(Layout.LOCKS_MAP, LOCKS_PER_PROCESSOR * processors);
  }

  /** How many processors have rows of their own. */
  public int processors() {
    return (int) (owns.byteSize() / Layout.PercpuSlot.SIZE / Layout.PERCPU_SLOTS);
  }

  /** Gives the tables of full NAT the sizes that belong to the others', if there is any. */
  static void matchFullNat(Map<String, Integer> sizes) {
    boolean any = sizes.getOrDefault(Layout.SOURCES_MAP, 0) > UNUSED;
    int sets = sizes.getOrDefault(Layout.CONNS_MAP, 16);
    sizes.put(Layout.SOURCES_MAP, any ? sizes.getOrDefault(Layout.REALS_MAP, 16) : UNUSED);
    sizes.put(Layout.GIVEN_PORTS_MAP, any ? sets : UNUSED);
    sizes.put(Layout.GIVEN_EMBRYOS_MAP, any ? sizes.getOrDefault(Layout.EMBRYOS_MAP, 16) : UNUSED);
    int ports = any ? sets * Layout.WAYS / 2 : UNUSED;
    sizes.put(Layout.LOCAL_PORTS_MAP, ports);
    sizes.put(Layout.PROXIED_PORTS_MAP, ports);
  }

  /** Sizes the tables of IPv6 clients, which have an entry beside each of a connection. */
  static void matchIpv6(Map<String, Integer> sizes, boolean any) {
    sizes.put(Layout.CLIENTS6_MAP, any ? sizes.getOrDefault(Layout.CONNS_MAP, 16) : UNUSED);
    sizes.put(Layout.EMBRYOS6_MAP, any ? sizes.getOrDefault(Layout.EMBRYOS_MAP, 16) : UNUSED);
  }

  /** The memory that the tables of such a plane take. */
  public static long bytes(Options options) {
    Map<String, Integer> sizes = sizes(options);
    return Layout.MAPS.stream()
        .mapToLong(shape -> (long) sizes.getOrDefault(shape.name(), 0) * shape.valueSize())
        .sum();
  }

  /**
   * The maps of a running plane that our programs can work with; empty: there is none, or it has
   * other tables, or smaller ones. Then it stays pinned until ours replaces it.
   *
   * @param sizes what ours need; where it has to be replaced for one of them, no other becomes
   *     smaller than it is there
   */
  private static Map<String, BpfMap> pinned(
      BpfFs fs, Path directory, Options options, Map<String, Integer> sizes) {
    Map<String, BpfMap> found = new LinkedHashMap<>();
    String obstacle = null;
    for (MapShape shape : Layout.MAPS) {
      OptionalInt fd = fs.get(pin(directory, shape.pin()));
      if (fd.isPresent()) {
        BpfMap map = BpfMap.adopt(fd.getAsInt());
        found.put(shape.name(), map);
        if (!shape.matches(map.info())) {
          obstacle = "its map " + shape.name() + " has a different layout";
        }
      } else {
        obstacle = "its map " + shape.name() + " is missing";
      }
    }
    if (found.isEmpty()) {
      return found;
    }
    BpfMap config = found.get(Layout.CONFIG_MAP);
    if (obstacle == null && config != null) {
      MemorySegment c = config.mmap();
      int version = c.get(JAVA_INT, Layout.Config.LAYOUT);
      if (c.get(JAVA_INT, Layout.Config.MAGIC) != Layout.SLUICE_MAGIC
          || version != Layout.SLUICE_LAYOUT) {
        obstacle = "its tables have layout " + version + ", ours have " + Layout.SLUICE_LAYOUT;
      }
    }
    if (obstacle == null && MapSizes.suffices(found, sizes)) {
      return found;
    }
    if (obstacle != null) {
      sizes.putAll(sizes(MapSizes.atLeast(options, found)));
    }
    found.values().forEach(BpfMap::close);
    if (obstacle == null) {
      LOG.log(System.Logger.Level.DEBUG, "the running plane is replaced by a larger one");
    } else if (OldPlane.isReadable(fs, directory)) {
      LOG.log(
          System.Logger.Level.INFO,
          "the running plane will be replaced when the services are first loaded: {0}",
          obstacle);
    } else {
      LOG.log(
          System.Logger.Level.WARNING,
          "the running plane cannot be adopted and is replaced: {0}; its connections are" + " lost",
          obstacle);
    }
    return Map.of();
  }

  public static Path pin(Path directory, String name) {
    return directory.resolve(PIN + name);
  }

  /** Takes the place of the plane that is pinned there. */
  public void pinInPlace(BpfFs fs, Path directory) {
    unpin(fs, directory);
    pin(fs, directory);
  }

  private void pin(BpfFs fs, Path directory) {
    for (MapShape shape : Layout.MAPS) {
      fs.pin(map(shape.name()).fd(), pin(directory, shape.pin()));
    }
    programs.pinnedIn(fs, directory);
  }

  /** Removes the pins of maps and programs, also of those that only another version has. */
  public static void unpin(BpfFs fs, Path directory) {
    for (Path pin : pins(fs, directory)) {
      boolean _ = fs.unpin(pin);
    }
  }

  /** The files of pinned maps, from any version. */
  public static List<Path> pins(BpfFs fs, Path directory) {
    return fs.list(directory).stream()
        .filter(file -> file.startsWith(PIN))
        .map(directory::resolve)
        .toList();
  }

  private PlaneMaps initialise() {
    config.set(JAVA_INT, Layout.Config.MAGIC, Layout.SLUICE_MAGIC);
    config.set(JAVA_INT, Layout.Config.LAYOUT, Layout.SLUICE_LAYOUT);
    config.set(JAVA_LONG, Layout.Config.SEED, ThreadLocalRandom.current().nextLong());
    drawFactors();
    TableResizer.begin(this, 0);
    TableDescription.ours().write(map(Layout.PORTRAIT_MAP).mmap());
    return this;
  }

  /** Draws the factors for the hashes of clients, which decide where connections lie. */
  public void drawFactors() {
    for (long at = Layout.Config.HASH_FACTOR; at < Layout.Config.SETS_IN_USE; at += Long.BYTES) {
      config.set(JAVA_LONG, at, ThreadLocalRandom.current().nextLong() | 1);
    }
  }

  /** Whether a running plane was taken over. */
  public boolean adopted() {
    return adopted;
  }

  /** Whether another plane is pinned in our place, until ours has its first table. */
  public boolean replaces() {
    return replaces;
  }

  /** A program; one that nobody needed before is loaded now, which may take a second. */
  public BpfProgram program(String name) {
    return programs.get(name);
  }

  public Programs programs() {
    return programs;
  }

  public BpfMap map(String name) {
    BpfMap map = maps.get(name);
    if (map == null) {
      throw new IllegalArgumentException("no map " + name);
    }
    return map;
  }

  /** Whether there is room for the ports of full NAT. */
  public boolean hasFullNat() {
    return sources.byteSize() == (long) realLimit() * Layout.FnatSource.SIZE;
  }

  /** Whether there is room for the addresses of IPv6 clients. */
  public boolean hasIpv6() {
    return clients6.byteSize() / Layout.ClientSet.SIZE
        == connections.byteSize() / Layout.ConnSet.SIZE;
  }

  public int serviceLimit() {
    return (int) (services.byteSize() / Layout.Service.SIZE);
  }

  public int realLimit() {
    return (int) (reals.byteSize() / Layout.Real.SIZE);
  }

  @Override
  public void close() {
    programs.close();
    maps.values().forEach(BpfMap::close);
  }
}
