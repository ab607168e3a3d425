package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.MapSizes;
import dev.sluice.plane.xdp.maps.MigratedTotals;
import dev.sluice.plane.xdp.maps.OldPlane;
import dev.sluice.plane.xdp.maps.OldPlane.Connection;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs;
import dev.sluice.plane.xdp.maps.TableResizer;
import dev.sluice.plane.xdp.options.PlaneSize;
import dev.sluice.plane.xdp.service.Service;
import dev.sluice.plane.xdp.service.ServiceTables;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Migrates connections from a plane with another layout to the new one, whose own program enters
 * them ({@code datapath/sync/migrate.h}).
 *
 * <pre>
 *   expected -> copied    all connections, while the old programs forward; on any thread
 *   copied   -> entered   with the first table: the new plane is pinned
 *   entered  -> done      the new programs are attached: connections that began meanwhile
 * </pre>
 *
 * The old plane stays pinned until its connections are entered, so that the next daemon finds them
 * if this one ends before.
 */
public final class Migration {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** Jiffies by which a packet's time may be older than the moment it is written. */
  private static final int SLACK = 2;

  /** Local ports of a server that the old programs may give before the new ones are attached. */
  private static final int PORTS_MEANWHILE = 4096;

  private final PlaneMaps maps;
  private final @Nullable BpfFs fs;
  private final Path directory;
  private final IntSupplier clock;
  private boolean expected;
  private @Nullable OldPlane oldPlane;
  private @Nullable MigratedTotals totals;

  /**
   * Every map of the old plane. The kernel empties a program array that only programs refer to, and
   * tail calls of the old programs would fail.
   */
  private final List<BpfMap> held = new ArrayList<>();

  /** By the real's number there. */
  private Map<Integer, Place> places = Map.of();

  /** New numbers of services by old ones. */
  private Map<Integer, Integer> services = Map.of();

  /** When the last walk began. */
  private int walked;

  /** Whether {@link #complete} has something to do. */
  private boolean entered;

  private boolean prepared;

  /** A server's place in our tables. */
  private record Place(int service, int real) {}

  /**
   * @param fs where both planes are pinned; null: nowhere
   * @param clock jiffies
   */
  public Migration(PlaneMaps maps, @Nullable BpfFs fs, Path directory, IntSupplier clock) {
    this.maps = maps;
    this.fs = fs;
    this.directory = directory;
    this.clock = clock;
    expected = maps.replaces();
  }

  /** Opens the old plane, and finds its servers in the tables; on the thread that changes them. */
  public void prepare(ServiceTables tables) {
    BpfFs pins = fs;
    if (!expected || pins == null) {
      return;
    }
    prepared = true;
    PlaneMaps.pins(pins, directory).stream()
        .filter(pin -> !Programs.isPin(pin))
        .forEach(pin -> pins.get(pin).ifPresent(fd -> held.add(BpfMap.adopt(fd))));
    oldPlane = OldPlane.open(pins, directory).orElse(null);
    withOldPlane(from -> settle(from, tables));
  }

  /**
   * After {@link #prepare}: copies the connections.
   *
   * @param stopSweeps keeps the old plane from moving entries behind the last walks
   */
  public void copy(ServiceTables tables, Runnable stopSweeps) {
    withOldPlane(from -> {
      if (maps.hasFullNat()) {
        // The last walk runs beside the plane's owner, and so must not load it.
        maps.programs().need(Set.of(Programs.Part.MIGRATION_PORTS));
      }
      TableResizer.begin(maps, from.entries());
      tell(walk(from, tables, null));
      from.notes(maps).enter(reals(), services);
      stopSweeps.run();
      // Hardly anything is new now, so the next walk will be short, too.
      var _ = walk(from, tables, walked);
    });
  }

  private void withOldPlane(Consumer<OldPlane> work) {
    OldPlane from = oldPlane;
    if (from != null) {
      safely(() -> work.accept(from));
    }
  }

  /**
   * Before the new programs are on the devices.
   *
   * @param tables with the first table, where the connections' servers are; those that are gone are
   *     remembered there as if they had been removed now
   */
  public void enter(ServiceTables tables) {
    BpfFs pins = fs;
    if (!expected || pins == null) {
      return;
    }
    if (prepared) {
      withOldPlane(from -> settle(from, tables)); // servers may have come since
    } else {
      prepare(tables);
      copy(tables, () -> {});
    }
    expected = false;
    entered = true;
    withOldPlane(from -> {
      continuePorts(from, tables);
      totals = from.totals(maps).orElse(null);
      enterTotals(from);
    });
    maps.pinInPlace(pins, directory);
    withOldPlane(from -> {
      await();
      from.await();
    });
  }

  /** When they are there: has the executor copy the last connections, and close the old plane. */
  public void complete(ServiceTables tables, Executor executor) {
    if (!entered) {
      return;
    }
    entered = false;
    try {
      withOldPlane(this::enterTotals);
    } finally {
      executor.execute(() -> finish(tables));
    }
  }

  private void finish(ServiceTables tables) {
    try {
      withOldPlane(from -> {
        int lost = walk(from, tables, walked).entries.homeless();
        from.notes(maps).enter(reals(), services);
        if (lost > 0) {
          LOG.log(
              System.Logger.Level.WARNING,
              "{0} recent connections of the previous plane did not fit into the new one",
              lost);
        }
      });
    } finally {
      SharedMemory.changeBits(maps.config, Layout.Config.KNOBS, Layout.KNOB_MIGRATING, 0);
      close();
    }
  }

  /** Lets go of the old plane. */
  public void close() {
    withOldPlane(OldPlane::close);
    oldPlane = null;
    places = Map.of();
    services = Map.of();
    totals = null;
    held.forEach(BpfMap::close);
    held.clear();
  }

  /**
   * Packets that seem to belong to nothing are dropped from now on, and come again; else they would
   * be refused, or begin a connection to another server.
   */
  private void await() {
    SharedMemory.changeBits(maps.config, Layout.Config.KNOBS, 0, Layout.KNOB_MIGRATING);
  }

  /** A plane without them is better than none. */
  private static void safely(Runnable walk) {
    try {
      walk.run();
    } catch (BpfException | SyscallException | IndexOutOfBoundsException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "connections of the previous plane are lost: {0}",
          e instanceof IndexOutOfBoundsException ? "its tables cannot be read" : e.getMessage());
    }
  }

  /** Finds out where the old plane's services and servers are here. */
  private void settle(OldPlane from, ServiceTables tables) {
    Map<Integer, OldPlane.Server> servers = from.servers();
    int now = clock.getAsInt();
    Map<OldPlane.Server, Place> here = here(tables);
    servers.forEach((number, server) -> {
      if (!here.containsKey(server)) {
        tables.remember(server.service(), server.key(), from.method(number), now);
      }
    });
    Map<OldPlane.Server, Place> all = here(tables);
    places = new HashMap<>();
    servers.forEach((number, server) -> {
      Place place = all.get(server);
      if (place != null) {
        places.put(number, place);
      }
    });
    Map<VirtualServer.Key, Integer> numbers = new HashMap<>();
    tables.services().forEach(service -> numbers.put(service.key, service.number));
    services = new HashMap<>();
    from.services()
        .forEach((number, key) -> {
          Integer ours = numbers.get(key);
          if (ours != null) {
            services.put(number, ours);
          }
        });
  }

  private static Map<OldPlane.Server, Place> here(ServiceTables tables) {
    Map<OldPlane.Server, Place> here = new HashMap<>();
    for (Service service : tables.services()) {
      for (Service.Real real : service.allReals().values()) {
        here.put(
            new OldPlane.Server(service.key, real.key), new Place(service.number, real.number));
      }
    }
    return here;
  }

  /** The ports that have rested longest come next; a few more may be given until ours are. */
  private void continuePorts(OldPlane from, ServiceTables tables) {
    if (maps.hasFullNat()) {
      places.forEach((number, place) -> {
        int turn = from.portTurn(number);
        if (turn != 0) {
          tables.portTurn(place.real, turn + PORTS_MEANWHILE);
        }
      });
    }
  }

  /** New numbers of servers by old ones. */
  private Map<Integer, Integer> reals() {
    Map<Integer, Integer> reals = new HashMap<>();
    places.forEach((number, place) -> reals.put(number, place.real));
    return reals;
  }

  private void enterTotals(OldPlane from) {
    MigratedTotals counted = totals;
    if (counted != null) {
      from.collectDrops();
      counted.enter(reals(), services);
    }
  }

  private Batch walk(OldPlane from, ServiceTables tables, @Nullable Integer since) {
    walked = clock.getAsInt() - SLACK;
    try (Arena arena = Arena.ofConfined()) {
      Batch batch = new Batch(from, tables, arena);
      from.walk(since, batch::add);
      batch.entries.flush();
      return batch;
    }
  }

  private void tell(Batch all) {
    PlaneSize size = MapSizes.of(maps);
    int homeless = all.entries.homeless() + all.entries.clashes().size();
    LOG.log(
        System.Logger.Level.INFO,
        "the forwarding plane was replaced by one for {0} connections, {1} services"
            + " and {2} real servers: {3} connections were kept, {4} did not fit",
        size.connections(),
        size.services(),
        size.reals(),
        all.entered - homeless,
        all.orphans + homeless);
  }

  /** Connections on their way into the tables. */
  private final class Batch {
    private final ConnectionWriter entries;
    private int entered;
    private int orphans;

    /** A template's key, and its call. */
    private final MemorySegment key;

    private final MemorySegment call;
    private final OldPlane from;

    Batch(OldPlane from, ServiceTables tables, Arena arena) {
      this.from = from;
      entries = new ConnectionWriter(maps, tables, arena);
      key = arena.allocate(JAVA_LONG);
      call = arena.allocate(Layout.SipCallId.SIZE, 8);
    }

    boolean add(Connection c) {
      Place place = places.get(c.real());
      if (place == null) {
        orphans++;
        return false;
      }
      if (c.call() != 0) {
        enterCall(c.call(), place.service);
      }
      entries.add(
          c.client(),
          c.clientRest(),
          c.port(),
          place.service,
          place.real,
          c.state(),
          c.seen(),
          c.halfOpen() ? ConnectionWriter.Kind.HALF_OPEN : ConnectionWriter.Kind.ESTABLISHED,
          c.local());
      entered++;
      return true;
    }

    /** For those who list templates: the same key, of the service's number here. */
    private void enterCall(long template, int service) {
      key.set(JAVA_LONG, 0, template);
      if (from.call(key, call)) {
        long flow = template & (1L << Layout.SERVICE_SHIFT) - 1;
        key.set(JAVA_LONG, 0, flow | (long) service << Layout.SERVICE_SHIFT);
        maps.map(Layout.CALLS_MAP).update(key, call);
      }
    }
  }
}
