package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.transfer.ConnectionIntake.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enters records on a thread other than the plane's, by the servers that the plane has published as
 * being in use. The list may be outdated by a moment. That is safe, because a removed server keeps
 * its number for minutes.
 */
final class RecordIntake {
  private final PlaneMaps maps;
  private final TableReader readings;
  private final ConnectionIntake intake;
  private final IntSupplier clock;

  /** The numbers of the servers of each service that has had records, as of {@link #names}. */
  private final Map<VirtualServer.Key, Map<RealKey, Integer>> numbers = new HashMap<>();

  private TableReader.@Nullable Names names;
  private boolean suspended;

  /**
   * Creates it.
   *
   * @param intake one that nobody else uses
   * @param clock jiffies
   */
  RecordIntake(PlaneMaps maps, TableReader readings, ConnectionIntake intake, IntSupplier clock) {
    this.maps = maps;
    this.readings = readings;
    this.intake = intake;
    this.clock = clock;
  }

  /**
   * Waits for records that are being entered. While it is suspended, it does not use the tables.
   */
  synchronized void suspend(boolean on) {
    suspended = on;
  }

  /**
   * Enters those that it can, and returns the others.
   *
   * @param prepare runs first, unless it is suspended
   */
  synchronized List<SharedConnection> enter(List<SharedConnection> handshakes, Runnable prepare) {
    if (suspended || !maps.programs().isThere(Part.MIGRATION)) {
      return handshakes;
    }
    prepare.run();
    boolean takesPorts = !maps.hasFullNat() || maps.programs().isThere(Part.MIGRATION_PORTS);
    IdentityHashMap<Server, Place> places = new IdentityHashMap<>();
    Function<Server, Place> lookUp = this::place;
    List<SharedConnection> known = new ArrayList<>(handshakes.size());
    List<SharedConnection> others = new ArrayList<>();
    for (SharedConnection c : handshakes) {
      boolean possible =
          places.computeIfAbsent(c.server(), lookUp).real() >= 0
              && (takesPorts || !(c.detail() instanceof LocalPort));
      (possible ? known : others).add(c);
    }
    var _ =
        intake.enter(known, server -> places.getOrDefault(server, Place.NONE), clock.getAsInt());
    return others;
  }

  private Place place(Server server) {
    TableReader.Names current = readings.names();
    if (names != current) {
      names = current;
      numbers.clear();
    }
    ServiceSnapshot service = current.snapshot(server.service());
    Integer real =
        service == null
            ? null
            : numbers.computeIfAbsent(service.key(), _ -> numbersOf(service)).get(server.real());
    if (service == null || real == null) {
      return Place.NONE;
    }
    long at = (long) service.number() * Layout.Service.SIZE;
    return new Place(
        service.number(),
        real,
        SharedMemory.getInt(maps.services, at + Layout.Service.PERSISTENCE) != 0,
        Byte.toUnsignedInt(maps.services.get(JAVA_BYTE, at + Layout.Service.CLIENT_PREFIX)));
  }

  private static Map<RealKey, Integer> numbersOf(ServiceSnapshot service) {
    Map<RealKey, Integer> found = HashMap.newHashMap(service.current().size());
    service.current().forEach(real -> found.put(real.key(), real.number()));
    return found;
  }
}
