package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The plane's programs, in parts that are needed apart from each other. The kernel takes longer to
 * verify them than everything else at a start, so a part is loaded when somebody first needs it,
 * and not at all where the very same one is still pinned: its pin's name has the digest of all that
 * went into it ({@link ProgramSource}).
 *
 * <pre>
 *   absent -> there    taken over from its pins, when every one of its programs has one
 *   absent -> there    loaded, and pinned when the tables are
 * </pre>
 */
public final class Programs implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * The prefix of the files of pinned programs. It begins like that of maps, so that versions
   * before this one remove them with the plane.
   */
  private static final String PIN = PlaneMaps.PIN + "program-";

  /** Programs that are of use only together. */
  @SuppressWarnings("ImmutableEnumChecker") // its lists cannot be modified
  public enum Part {
    /** At XDP: the first program, and IPv4's stages in the order of {@code include/hook.h}. */
    XDP(
        "sluice_xdp",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_IPV4,
        List.of("sluice_xdp4", "sluice_xdp_icmp"),
        "sluice_xdp"),
    /** The same at tc. */
    TC(
        "sluice_tc",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_IPV4,
        List.of("sluice_tc4", "sluice_tc_icmp", "sluice_tc")),
    /** IPv6's stages for {@link #XDP}. Without them the tail call fails, and the packet passes. */
    XDP6(
        "sluice_xdp",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_IPV6,
        List.of("sluice_xdp6", "sluice_xdp_icmp6")),
    /** The same for {@link #TC}. */
    TC6(
        "sluice_tc",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_IPV6,
        List.of("sluice_tc6", "sluice_tc_icmp6")),
    /** Behind XDP, on the same device; it leads to {@link #TC}. */
    SENDER("sluice_tc", "sluice_send"),
    /** On a device without Ethernet; it leads to the stages of {@link #TC}. */
    BARE("sluice_tc", "sluice_bare"),
    /** For clients on this machine; it leads to the stages of {@link #TC}, once there is one. */
    CLIENTS("sluice_tc", "sluice_own"),
    /** For servers on this machine; it leads to the stages of {@link #TC}. */
    SERVERS("sluice_tc", "sluice_out", "sluice_bare_out"),
    /** Asks conntrack for {@link #XDP}, behind its stages; kernels before 5.18 refuse it. */
    TRACKED_XDP(
        "sluice_tracked",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_KERNEL_CT,
        List.of("sluice_tracked_xdp")),
    /** Asks conntrack for {@link #TC}. */
    TRACKED_TC(
        "sluice_tracked",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_KERNEL_CT,
        List.of("sluice_tracked_tc")),
    /** Full NAT for {@link #XDP}, behind its stages. */
    FULL_XDP(
        "sluice_xdp",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_FNAT_REQUEST,
        List.of(
            "sluice_xdp_source4",
            "sluice_xdp_source6",
            "sluice_xdp_return4",
            "sluice_xdp_return6",
            "sluice_xdp_tell")),
    /** Full NAT for {@link #TC}. */
    FULL_TC(
        "sluice_tc",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_FNAT_REQUEST,
        List.of(
            "sluice_tc_source4",
            "sluice_tc_source6",
            "sluice_tc_return4",
            "sluice_tc_return6",
            "sluice_tc_tell")),
    /** The SYN proxy for {@link #XDP}. Kernels before 6.0 refuse it. */
    PROXY_XDP(
        "sluice_xdp",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_SYNPROXY_COOKIE,
        List.of(
            "sluice_xdp_cookie4", "sluice_xdp_cookie6", "sluice_xdp_call4", "sluice_xdp_call6")),
    /** The SYN proxy for {@link #TC}, and for both what becomes of a server's answer. */
    PROXY_TC(
        "sluice_tc",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_SYNPROXY_COOKIE,
        List.of(
            "sluice_tc_cookie4",
            "sluice_tc_cookie6",
            "sluice_tc_call4",
            "sluice_tc_call6",
            "sluice_tc_answer4",
            "sluice_tc_answer6"),
        "sluice_resend4",
        "sluice_resend6"),
    /** Sends a refused SYN again, for {@link #XDP}. Kernels before 5.18 refuse it. */
    REPLAY_XDP(
        "sluice_xdp",
        Layout.FAMILIES_XDP_MAP,
        Layout.PROGRAM_SYN_REPLAY,
        List.of("sluice_xdp_replay4", "sluice_xdp_replay6")),
    /** The same for {@link #TC}. */
    REPLAY_TC(
        "sluice_tc",
        Layout.FAMILIES_TC_MAP,
        Layout.PROGRAM_SYN_REPLAY,
        List.of("sluice_tc_replay4", "sluice_tc_replay6")),
    /** Makes the records of new connections for other directors. */
    RECORDS("sluice_tc", "sluice_record", "sluice_probe"),
    /** In place of {@link #XDP} on a device that has fallen back to tc. */
    IDLE("sluice_xdp", "sluice_idle"),
    CLOCK("sluice_xdp", "sluice_clock"),
    MOVER("sluice_xdp", "sluice_move"),
    /** For a plane that replaces another one. */
    MIGRATION("sluice_xdp", "sluice_inherit"),
    /** For connections with full NAT of another plane, or of another director. */
    MIGRATION_PORTS("sluice_xdp", "sluice_inherit_ports"),
    TOTALS("sluice_xdp", "sluice_totals"),
    /** Says which server an IPv4 client would get; loaded when somebody asks. */
    WHICH("sluice_which", "sluice_which4"),
    /** The same for IPv6. */
    WHICH6("sluice_which", "sluice_which6");

    final String object;
    private final @Nullable String stagesMap;
    private final int firstStage;
    private final List<String> stages;
    final List<String> programs;

    Part(String object, String... programs) {
      this(object, null, 0, List.of(), programs);
    }

    Part(
        String object,
        @Nullable String stagesMap,
        int firstStage,
        List<String> stages,
        String... others) {
      this.object = object;
      this.stagesMap = stagesMap;
      this.firstStage = firstStage;
      this.stages = stages;
      programs = Stream.concat(Stream.of(others), stages.stream()).toList();
    }

    /** All that packets need, and no kernel has reason to refuse. */
    public static Set<Part> everywhere() {
      return EnumSet.complementOf(
          EnumSet.of(
              TRACKED_XDP,
              TRACKED_TC,
              WHICH,
              WHICH6,
              FULL_XDP,
              FULL_TC,
              PROXY_XDP,
              PROXY_TC,
              REPLAY_XDP,
              REPLAY_TC,
              RECORDS,
              MIGRATION_PORTS));
    }

    /** These parts, and IPv6's stages for the hooks among them. */
    public static Set<Part> withIpv6(Set<Part> parts) {
      Set<Part> all = EnumSet.noneOf(Part.class);
      all.addAll(parts);
      if (parts.contains(XDP)) {
        all.add(XDP6);
      }
      if (parts.contains(TC)) {
        all.add(TC6);
      }
      return all;
    }

    private static Part of(String program) {
      return Stream.of(values())
          .filter(part -> part.programs.contains(program))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("no program " + program));
    }
  }

  private final ProgramSource source;
  private final Map<String, BpfMap> maps;
  private final Map<String, BpfProgram> programs = new ConcurrentHashMap<>(); // sweeps read it

  /** With the maps that only their own programs use. */
  private final List<BpfObject> objects = new ArrayList<>();

  /** By the object's name. */
  private final Map<String, String> digests = new HashMap<>();

  private volatile boolean ipv6;
  private volatile boolean fullNat;
  private volatile boolean synProxy;
  private volatile boolean replay;
  private @Nullable BpfFs fs;
  private @Nullable Path directory;

  /** Tests: loads in our place, and keeps the programs for later planes. */
  private @Nullable Programs lender;

  /**
   * @param maps by the names of {@link Layout#MAPS}; they outlive this object
   */
  Programs(ProgramSource source, Map<String, BpfMap> maps) {
    this.source = source;
    this.maps = maps;
  }

  /**
   * A program, which is loaded now where it was not needed before.
   *
   * @throws BpfException when the kernel refuses it
   */
  BpfProgram get(String name) {
    BpfProgram there = programs.get(name);
    if (there == null) {
      need(EnumSet.of(Part.of(name)));
      there = programs.get(name);
    }
    if (there == null) {
      throw new AssertionError(name);
    }
    return there;
  }

  /**
   * From now on each hook has IPv6's stages, too.
   *
   * @throws BpfException when the kernel refuses them
   */
  public void needIpv6() {
    Set<Part> only = Part.withIpv6(stages());
    // With the hooks, what the kernel has refused behind them would be tried again.
    only.removeAll(stages());
    need(only);
    ipv6 = true;
  }

  /**
   * Keeps IPv6 in an adopted plane that has its stages. They may be another version's, which must
   * not stay behind our first program.
   */
  void adoptIpv6() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment number = arena.allocateFrom(JAVA_INT, Layout.PROGRAM_IPV6);
      MemorySegment there = arena.allocate(JAVA_INT);
      ipv6 =
          stagesMap(Layout.FAMILIES_XDP_MAP).lookup(number, there)
              || stagesMap(Layout.FAMILIES_TC_MAP).lookup(number, there);
    }
  }

  /** From now on the stages have those of full NAT behind them. */
  public void needFullNat() {
    fullNat = true;
    need(stages());
  }

  /**
   * The same for the SYN proxy, which needs full NAT.
   *
   * @throws BpfException when the kernel has no cookies for it
   */
  public void needSynProxy() {
    if (synProxy) {
      return;
    }
    synProxy = true;
    try {
      need(stages());
    } catch (BpfException e) {
      synProxy = false;
      throw e;
    }
  }

  /** From now on a refused SYN is sent again at once. */
  public void needReplay() {
    replay = true;
    need(stages());
  }

  /** Loads what another plane has behind its stages; another thread may own that plane. */
  public void needLike(Programs other) {
    ipv6 = other.ipv6;
    synProxy = other.synProxy;
    fullNat = other.fullNat;
    replay = other.replay;
    Set<Part> parts = stages();
    Stream.of(Part.RECORDS, Part.MIGRATION_PORTS).filter(other::isThere).forEach(parts::add);
    need(parts);
  }

  private Set<Part> stages() {
    return Stream.of(Part.XDP, Part.TC)
        .filter(this::isThere)
        .collect(Collectors.toCollection(() -> EnumSet.noneOf(Part.class)));
  }

  /** With what is behind the stages. */
  private Set<Part> whole(Set<Part> parts) {
    boolean xdp = parts.contains(Part.XDP);
    boolean tc = parts.contains(Part.TC);
    Set<Part> all = EnumSet.noneOf(Part.class);
    all.addAll(ipv6 ? Part.withIpv6(parts) : parts);
    if (fullNat && xdp) {
      all.add(Part.FULL_XDP);
    }
    if (fullNat && (tc || (xdp && synProxy))) {
      all.add(Part.FULL_TC);
    }
    if (replay && xdp && KernelVersion.current().atLeast(5, 18)) {
      all.add(Part.REPLAY_XDP);
    }
    if (replay && tc) {
      all.add(Part.REPLAY_TC);
    }
    if (synProxy && xdp) {
      all.add(Part.PROXY_XDP);
    }
    if (synProxy && (xdp || tc)) {
      all.add(Part.PROXY_TC);
    }
    return all;
  }

  /** Has these parts ready. */
  public void need(Set<Part> parts) {
    Map<String, List<Part>> missing = new HashMap<>();
    for (Part part : whole(parts)) {
      if (!isThere(part) && !takeOver(part) && !borrow(part)) {
        missing.computeIfAbsent(part.object, _ -> new ArrayList<>()).add(part);
      }
    }
    missing.forEach((object, these) -> {
      requireGoingOn();
      add(source.load(object, maps, these), these);
    });
  }

  /** Stops an interrupted thread here, as the next part may take a second. */
  public static void requireGoingOn() {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException("interrupted while loading programs");
    }
  }

  /** Whether a part is loaded. Any thread may ask. */
  public boolean isThere(Part part) {
    return programs.containsKey(part.programs.getFirst());
  }

  /** Takes in what was loaded with the first object, which made the maps. */
  void add(BpfObject object, Collection<Part> parts) {
    objects.add(object);
    programs.putAll(object.programs());
    for (Part part : parts) {
      enterStages(part);
      pin(part);
    }
    releaseUnusedMaps();
  }

  private boolean takeOver(Part part) {
    BpfFs pins = fs;
    if (pins == null) {
      return false;
    }
    Map<String, BpfProgram> found = new HashMap<>();
    try {
      for (String name : part.programs) {
        OptionalInt fd = pins.get(pin(part, name));
        if (fd.isEmpty()) {
          break;
        }
        found.put(name, BpfProgram.adopt(fd.getAsInt()));
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "{0} is loaded again: {1}", part, e.getMessage());
    }
    if (found.size() < part.programs.size()) {
      found.values().forEach(BpfProgram::close);
      return false;
    }
    programs.putAll(found);
    enterStages(part);
    return true;
  }

  private boolean borrow(Part part) {
    Programs from = lender;
    if (from == null) {
      return false;
    }
    part.programs.forEach(name -> programs.put(name, from.get(name).duplicate()));
    enterStages(part);
    pin(part);
    return true;
  }

  /**
   * Makes tail calls lead to this part's stages, even if others were entered since they were
   * pinned.
   */
  private void enterStages(Part part) {
    if (part.stagesMap == null) {
      return;
    }
    BpfMap list = stagesMap(part.stagesMap);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment number = arena.allocate(JAVA_INT);
      MemorySegment there = arena.allocate(JAVA_INT);
      for (int i = 0; i < part.stages.size(); i++) {
        BpfProgram stage = get(part.stages.get(i));
        int at = part.firstStage + i;
        number.set(JAVA_INT, 0, at);
        if (!list.lookup(number, there) || there.get(JAVA_INT, 0) != stage.info().id()) {
          there.set(JAVA_INT, 0, stage.fd());
          list.update(at, there);
        }
      }
    }
  }

  private BpfMap stagesMap(String name) {
    BpfMap list = maps.get(name);
    if (list == null) {
      throw new IllegalStateException("no map " + name);
    }
    return list;
  }

  /**
   * Sets the directory of the tables' pins: from now on programs are looked for there, and pinned.
   *
   * @param fs null: nowhere
   */
  void pinnedIn(@Nullable BpfFs fs, Path directory) {
    this.fs = fs;
    this.directory = directory;
    Stream.of(Part.values()).filter(this::isThere).forEach(this::pin);
    releaseUnusedMaps();
  }

  /**
   * Each load creates all of an object's scratch maps, for every possible processor. The kernel
   * keeps those that its programs use. Only tests read them, in planes that are not pinned.
   */
  private void releaseUnusedMaps() {
    if (fs != null) {
      objects.forEach(object -> object.maps().values().forEach(BpfMap::close));
      objects.clear();
    }
  }

  /** Pins a part. A missing pin only makes the next start slower. */
  private void pin(Part part) {
    BpfFs pins = fs;
    if (pins == null) {
      return;
    }
    try {
      for (String name : part.programs) {
        Path at = pin(part, name);
        for (Path old : pins(pins, name)) {
          boolean _ = pins.unpin(old);
        }
        pins.pin(get(name).fd(), at);
      }
    } catch (SyscallException | BpfException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the next start takes longer, as its programs must be loaded again: {0}",
          e.getMessage());
    }
  }

  /** The pins with the program's name, whatever their digest. */
  private List<Path> pins(BpfFs fs, String program) {
    Path in = inDirectory();
    return fs.list(in).stream()
        .filter(file -> file.startsWith(PIN) && file.endsWith("-" + program))
        .map(in::resolve)
        .toList();
  }

  private Path pin(Part part, String program) {
    String digest = digests.computeIfAbsent(part.object, object -> source.digest(object, maps));
    return inDirectory().resolve(PIN + digest + "-" + program);
  }

  private Path inDirectory() {
    Path in = directory;
    if (in == null) {
      throw new IllegalStateException("pinned nowhere");
    }
    return in;
  }

  /** Whether a pin of the plane's is a program's. */
  public static boolean isPin(Path pin) {
    return String.valueOf(pin.getFileName()).startsWith(PIN);
  }

  /** The kernel's information about the loaded programs, by name. */
  public List<BpfProgram.ProgramInfo> infos() {
    return programs.values().stream()
        .map(BpfProgram::info)
        .sorted(
            Comparator.comparing(BpfProgram.ProgramInfo::name)
                .thenComparingInt(BpfProgram.ProgramInfo::id))
        .toList();
  }

  /** The objects that were loaded here, with the maps that only their own programs use. */
  public List<BpfObject> objects() {
    return List.copyOf(objects);
  }

  /**
   * An object without programs, which takes each part from this one when it needs it.
   *
   * @param same the same maps
   */
  Programs borrower(Map<String, BpfMap> same) {
    Programs borrower = new Programs(source, same);
    borrower.lender = this;
    return borrower;
  }

  /** Closes descriptors; what is pinned or attached stays in the kernel. */
  @Override
  public void close() {
    programs.values().forEach(BpfProgram::close);
    objects.forEach(object -> object.maps().values().forEach(BpfMap::close));
  }
}
