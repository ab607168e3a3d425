package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.MapShape;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TableDescription;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tables of a pinned plane with another layout, as its {@link TableDescription} says.
 * Packets may go on meanwhile.
 */
public final class OldPlane implements AutoCloseable {
  private static final List<String> TABLES =
      List.of("services", "reals", "conns", "clients6", "embryos", "embryos6", "config");

  private final TableDescription description;
  private final Map<String, MemorySegment> tables;
  private final List<BpfMap> maps;
  private final @Nullable ConnectionState[] states;
  private final int connBytes;
  private final int keyAt;
  private final int metaAt;
  private final int seenAt;
  private final int portShift;
  private final int serviceShift;
  private final long serviceMask;
  private final long lock;
  private final int realMask;
  private final int stateShift;
  private final int stateMask;
  private final int clientBytes;
  private final AddressBytes.Secrets secrets;

  /** SIP's calls by the keys of their templates; null: only that plane could read them. */
  private final @Nullable BpfMap calls;

  /** Packets by verdict. */
  private final @Nullable BpfMap counters;

  /** The maps that {@link MigratedLookups} reads, by name. */
  private final Map<String, BpfMap> notes;

  private final Arena arena = Arena.ofShared();

  /** For each of the two tables, a hash of each entry as it was last visited. */
  private final Map<Boolean, MemorySegment> visited = new HashMap<>();

  /**
   * @param tables their memory by name
   * @param maps closed with this
   * @throws NoSuchElementException when the description lacks something
   */
  private OldPlane(
      TableDescription description,
      Map<String, MemorySegment> tables,
      List<BpfMap> maps,
      Others others) {
    this.calls = others.calls;
    this.counters = others.counters;
    this.notes = others.notes;
    this.description = description;
    this.tables = Map.copyOf(tables);
    this.maps = List.copyOf(maps);
    connBytes = description.small("conn.bytes");
    keyAt = description.small("conn.key");
    metaAt = description.small("conn.meta");
    seenAt = description.small("conn.seen");
    portShift = description.small("conn.key.port.shift");
    serviceShift = description.small("conn.key.service.shift");
    serviceMask = description.number("conn.key.service.mask");
    lock = 1L << description.small("conn.key.lock.shift");
    realMask = description.small("conn.meta.real.mask");
    stateShift = description.small("conn.meta.state.shift");
    stateMask = description.small("conn.meta.state.mask");
    clientBytes = description.small("client.bytes");
    secrets = AddressBytes.Secrets.of(table("config"), description.number("client.hash.factors"));
    states = new ConnectionState[stateMask + 1];
    description.states().forEach((number, state) -> states[number & stateMask] = state);
  }

  /** What full NAT needs, from the first version on that has it. */
  private static final List<String> FULL_NAT =
      List.of("sources", "given_ports", "given_embryos", "local_ports", "local_addresses");

  /** Maps that cannot be mapped into memory. */
  private record Others(
      @Nullable BpfMap calls, @Nullable BpfMap counters, Map<String, BpfMap> notes) {}

  /** The pinned plane; empty: it has no description, or this version cannot read it. */
  public static Optional<OldPlane> open(BpfFs fs, Path directory) {
    List<BpfMap> maps = new ArrayList<>();
    try {
      Map<String, MemorySegment> tables = new HashMap<>();
      for (String name : TABLES) {
        tables.put(name, map(fs, directory, name, maps));
      }
      TableDescription description =
          TableDescription.read(map(fs, directory, Layout.PORTRAIT_MAP, maps))
              .of(map(fs, directory, "config", maps).get(JAVA_INT, Layout.Config.LAYOUT));
      if (description.has("traffic.bytes")) {
        tables.put("traffic", map(fs, directory, "traffic", maps));
      }
      if (description.has("drops.bytes")) {
        tables.put("drops", map(fs, directory, "drops", maps));
      }
      if (description.has("owns.form") && description.number("owns.form") == 1) {
        tables.put("owns", map(fs, directory, "owns", maps));
      }
      if (description.has("local.port.bytes")) {
        for (String name : FULL_NAT) {
          tables.put(name, map(fs, directory, name, maps));
        }
      }
      if (description.has("proxied.port.bytes")) {
        tables.put("proxied_ports", map(fs, directory, "proxied_ports", maps));
      }
      Others others =
          new Others(
              description.has("call.seed")
                  ? other(fs, directory, "calls", Layout.SipCallId.SIZE, maps)
                  : null,
              other(fs, directory, "counters", Long.BYTES, maps),
              notes(fs, directory, maps));
      OldPlane found = new OldPlane(description, tables, maps, others);
      var _ = found.servers();
      return Optional.of(found);
    } catch (NoSuchElementException
        | IllegalArgumentException
        | ArithmeticException
        | IndexOutOfBoundsException e) {
      maps.forEach(BpfMap::close);
      return Optional.empty();
    }
  }

  /** Whether {@link #open} finds one. */
  public static boolean isReadable(BpfFs fs, Path directory) {
    Optional<OldPlane> there = open(fs, directory);
    there.ifPresent(OldPlane::close);
    return there.isPresent();
  }

  private static MemorySegment map(BpfFs fs, Path directory, String name, List<BpfMap> maps) {
    OptionalInt fd = fs.get(PlaneMaps.pin(directory, name));
    BpfMap map = BpfMap.adopt(fd.orElseThrow());
    maps.add(map);
    if ((map.info().flags() & BpfMap.MMAPABLE) == 0) {
      throw new NoSuchElementException(name);
    }
    return map.mmap();
  }

  private static Map<String, BpfMap> notes(BpfFs fs, Path directory, List<BpfMap> maps) {
    Map<String, BpfMap> notes = new HashMap<>();
    for (MapShape shape : Layout.MAPS) {
      if (shape.name().equals("askers") || shape.name().equals("fragments")) {
        BpfMap map = other(fs, directory, shape.name(), shape.valueSize(), maps);
        if (map != null && map.info().keySize() == shape.keySize()) {
          notes.put(shape.name(), map);
        }
      }
    }
    return notes;
  }

  /** A map with such values; null: there is none. */
  private static @Nullable BpfMap other(
      BpfFs fs, Path directory, String name, int valueBytes, List<BpfMap> maps) {
    OptionalInt fd = fs.get(PlaneMaps.pin(directory, name));
    if (fd.isEmpty()) {
      return null;
    }
    BpfMap map = BpfMap.adopt(fd.getAsInt());
    maps.add(map);
    return map.info().valueSize() == valueBytes ? map : null;
  }

  private MemorySegment table(String name) {
    MemorySegment table = tables.get(name);
    if (table == null) {
      throw new NoSuchElementException(name);
    }
    return table;
  }

  /**
   * Copies the secrets that clients and calls are hashed with: without them the new plane could not
   * recognise a call.
   */
  static void copySecrets(BpfFs fs, Path directory, PlaneMaps newPlane) {
    OldPlane from = open(fs, directory).orElse(null);
    if (from != null) {
      from.copySecrets(newPlane);
      from.close();
    }
  }

  private void copySecrets(PlaneMaps newPlane) {
    if (calls != null) {
      MemorySegment config = table("config");
      newPlane.config.set(JAVA_LONG, Layout.Config.SEED, config.get(JAVA_LONG, at("call.seed")));
      long factors = at("client.hash.factors");
      MemorySegment.copy(
          config,
          factors,
          newPlane.config,
          Layout.Config.HASH_FACTOR,
          Layout.Config.SETS_IN_USE - Layout.Config.HASH_FACTOR);
    }
  }

  private long at(String name) {
    return description.number(name);
  }

  /** Adds the dropped packets that the old plane's processors still hold to its counters. */
  public void collectDrops() {
    MemorySegment owns = tables.get("owns");
    if (owns != null) {
      HeldCounts.collectDrops(owns, table("drops"), description.number("drops.bytes"));
    }
  }

  /** The old plane's totals; empty: its description has none. */
  public Optional<MigratedTotals> totals(PlaneMaps newPlane) {
    MemorySegment traffic = tables.get("traffic");
    int reals = (int) (table("reals").byteSize() / description.number("real.bytes"));
    return traffic == null
        ? Optional.empty()
        : Optional.of(
            new MigratedTotals(
                description,
                traffic,
                table("services"),
                tables.get("drops"),
                reals,
                counters,
                newPlane));
  }

  /** The old plane's look-ups, which are not connections. */
  public MigratedLookups notes(PlaneMaps newPlane) {
    return new MigratedLookups(description, notes, newPlane);
  }

  /**
   * Makes it drop packets of unknown connections instead of refusing them: while some devices still
   * have its programs and others the new ones, a reply may belong to a connection of the new plane.
   */
  public void await() {
    if (description.has("knobs")) {
      SharedMemory.changeBits(table("config"), at("knobs"), 0, description.small("knobs.inherits"));
    }
  }

  /**
   * The SIP call of the template with this key, as {@code struct sip_call_id}.
   *
   * @return false: it is no longer known
   */
  public boolean call(MemorySegment key, MemorySegment call) {
    return calls != null && calls.lookup(key, call);
  }

  /** A real server of a service. */
  public record Server(VirtualServer.Key service, RealKey key) {}

  /** How answers of this server come by the director; {@code DR}: they do not. */
  public ForwardingMethod method(int real) {
    MemorySegment reals = table("reals");
    long line = real * description.number("real.bytes");
    if (!description.has("real.method")
        || reals.get(JAVA_BYTE, line + at("real.method")) != at("real.method.nat")) {
      return ForwardingMethod.DR;
    }
    return description.has("real.flag.full.nat")
            && (reals.get(JAVA_BYTE, line + at("real.flags")) & at("real.flag.full.nat")) != 0
        ? ForwardingMethod.FULLNAT
        : ForwardingMethod.NAT;
  }

  /** With full NAT: the turn of the server's next local port; 0: not known. */
  public int portTurn(int real) {
    MemorySegment sources = tables.get("sources");
    long line = sources == null ? 0 : real * at("source.bytes");
    return sources == null || line >= sources.byteSize()
        ? 0
        : sources.get(JAVA_INT, line + at("source.turn"));
  }

  /** The local ports of its connections as they are now; null: this plane has no full NAT. */
  private @Nullable PortIndex ports(Arena index) {
    return description.has("local.port.bytes")
        ? new PortIndex(
            new PortTable(
                description,
                table("given_ports"),
                table("given_embryos"),
                table("local_ports"),
                tables.get("proxied_ports"),
                table("local_addresses")),
            index)
        : null;
  }

  /** The old plane's servers by number, including removed ones that still have connections. */
  public Map<Integer, Server> servers() {
    Map<Integer, VirtualServer.Key> services = services();
    MemorySegment reals = table("reals");
    Map<Integer, Server> servers = new HashMap<>();
    for (int n : used("reals", "real")) {
      long at = n * description.number("real.bytes");
      int port = reals.get(JAVA_SHORT, at + description.number("real.port")) & 0xffff;
      int family = reals.get(JAVA_BYTE, at + description.number("real.family"));
      RealKey key =
          new RealKey(
              AddressBytes.read(reals, at + description.number("real.address"), family),
              ServiceIndex.port(port));
      VirtualServer.Key service =
          services.get(reals.get(JAVA_INT, at + description.number("real.service")));
      if (service != null) {
        servers.put(n, new Server(service, key));
      }
    }
    return servers;
  }

  /** The old plane's services by number, including removed ones that still have connections. */
  public Map<Integer, VirtualServer.Key> services() {
    Map<Integer, VirtualServer.Key> services = new HashMap<>();
    for (int n : used("services", "service")) {
      services.put(n, service(n));
    }
    return services;
  }

  /** Numbers of the lines that stand for something; 0 never does. */
  private List<Integer> used(String name, String kind) {
    MemorySegment table = table(name);
    long bytes = description.number(kind + ".bytes");
    long flags = description.number(kind + ".flags");
    long flag = description.number(kind + ".flag.used");
    List<Integer> numbers = new ArrayList<>();
    for (int n = 1; n < table.byteSize() / bytes; n++) {
      // The flag lies in the first byte, of however many the field has.
      if ((table.get(JAVA_BYTE, n * bytes + flags) & flag) != 0) {
        numbers.add(n);
      }
    }
    return numbers;
  }

  private VirtualServer.Key service(int number) {
    MemorySegment services = table("services");
    long at = number * description.number("service.bytes");
    int family = services.get(JAVA_BYTE, at + description.number("service.family"));
    int mark = services.get(JAVA_INT, at + description.number("service.mark"));
    if (mark != 0) {
      return VirtualServer.Key.ofMark(
          Integer.toUnsignedLong(mark), family == Layout.FAMILY_IPV6 ? 6 : 4);
    }
    int port = services.get(JAVA_SHORT, at + description.number("service.port")) & 0xffff;
    return new VirtualServer.Key(
        AddressBytes.read(services, at + description.number("service.address"), family),
        ServiceIndex.port(port),
        Protocol.of(services.get(JAVA_BYTE, at + description.number("service.protocol")) & 0xff));
  }

  /**
   * An entry of one of the old plane's tables.
   *
   * @param client the address's first eight bytes; with IPv4 four bytes, and zeros
   * @param clientRest the others
   * @param port as it lies in memory
   * @param real the server's number there
   * @param seen when the last packet came
   * @param halfOpen only a SYN was seen
   * @param call the key of a template that stands for a SIP call; else 0
   * @param local from where its server sees it; null: from the client
   */
  public record Connection(
      long client,
      long clientRest,
      short port,
      int real,
      ConnectionState state,
      int seen,
      boolean halfOpen,
      long call,
      @Nullable LocalPort local) {}

  /** Receives connections. */
  public interface Visitor {
    /** False: the next walk shall offer it again. */
    boolean visit(Connection connection);
  }

  /** Entries of its main table. */
  public long entries() {
    MemorySegment table = table("conns");
    long entries = 0;
    for (long at = keyAt; at < table.byteSize(); at += connBytes) {
      entries += table.get(JAVA_LONG, at) != 0 ? 1 : 0;
    }
    return entries;
  }

  /**
   * Every connection that has had a packet since then, and every entry that has changed since the
   * last walk. One that a peer has sent, or that was moved, has an old time.
   *
   * @param since jiffies; null: since ever
   */
  public void walk(@Nullable Integer since, Visitor visitor) {
    try (Arena index = Arena.ofConfined()) {
      Kinds kinds = new Kinds(index);
      walk(table("conns"), table("clients6"), false, kinds, since, visitor);
      walk(table("embryos"), table("embryos6"), true, kinds, since, visitor);
    }
  }

  /** The properties of services that the meaning of entries depends on, by the service's number. */
  private final class Kinds {
    private final boolean[] ipv6;
    private final boolean[] calls;
    private final @Nullable PortIndex ports;

    Kinds(Arena index) {
      ports = ports(index);
      MemorySegment services = table("services");
      long bytes = description.number("service.bytes");
      int count = (int) Math.min(serviceMask + 1, services.byteSize() / bytes);
      ipv6 = new boolean[count];
      calls = new boolean[count];
      for (int n = 0; n < count; n++) {
        int family = services.get(JAVA_BYTE, n * bytes + description.number("service.family"));
        int flags = services.get(JAVA_INT, n * bytes + description.number("service.flags"));
        ipv6[n] = family == Layout.FAMILY_IPV6;
        calls[n] = (flags & description.number("service.flag.calls")) != 0;
      }
    }
  }

  private void walk(
      MemorySegment table,
      MemorySegment clients,
      boolean halfOpen,
      Kinds kinds,
      @Nullable Integer since,
      Visitor visitor) {
    long entries = table.byteSize() / connBytes;
    int from = since == null ? 0 : since;
    MemorySegment hashes =
        visited.computeIfAbsent(halfOpen, _ -> arena.allocate(JAVA_INT, entries));
    for (long n = 0; n < entries; n++) {
      long at = n * connBytes;
      long key = SharedMemory.getLong(table, at + keyAt);
      if (key == 0 || (key & lock) != 0) {
        continue;
      }
      int seen = SharedMemory.getInt(table, at + seenAt);
      int service = (int) (key >>> serviceShift & serviceMask);
      if (service >= kinds.ipv6.length) {
        continue;
      }
      int meta = SharedMemory.getInt(table, at + metaAt);
      ConnectionState state = states[meta >>> stateShift & stateMask];
      int hash =
          Long.hashCode(
                  (key * Layout.SECOND_HASH + ((long) meta << 32) + seen) * Layout.SECOND_HASH)
              | 1;
      boolean known = since != null && hashes.getAtIndex(JAVA_INT, n) == hash;
      if (state == null || (known && (state.template() || seen - from < 0))) {
        continue;
      }
      // The key of a call's template has a hash that only our secrets can make.
      long call = state.template() && kinds.calls[service] ? key : 0;
      if (call != 0 && calls == null) {
        continue;
      }
      long client = key & 0xffff_ffffL;
      long rest = 0;
      if (kinds.ipv6[service]) {
        client = clients.get(JAVA_LONG, n * clientBytes);
        rest = clients.get(JAVA_LONG, n * clientBytes + Long.BYTES);
        if (halfOpen && AddressBytes.clientHash(client, rest, secrets) != (int) key) {
          continue; // in a flood nobody writes them down
        }
      }
      SharedMemory.keepReadsInOrder();
      if (SharedMemory.getLong(table, at + keyAt) == key) {
        short port = (short) (key >>> portShift);
        int real = meta & realMask;
        LocalPort local =
            kinds.ports == null ? null : kinds.ports.of(key, halfOpen, n, family(real));
        var found = new Connection(client, rest, port, real, state, seen, halfOpen, call, local);
        hashes.setAtIndex(JAVA_INT, n, visitor.visit(found) ? hash : 0);
      }
    }
  }

  private int family(int real) {
    return table("reals").get(JAVA_BYTE, real * at("real.bytes") + at("real.family"));
  }

  @Override
  public void close() {
    arena.close();
    maps.forEach(BpfMap::close);
  }
}
