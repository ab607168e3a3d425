package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PlanePrograms.Part;
import dev.sluice.plane.xdp.service.ServiceSnapshot;
import dev.sluice.plane.xdp.transfer.ConnectionImporter.ServerIndexes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Inserts sync records into the connection tables directly on the thread that receives them,
 * without waiting for the core thread. A sync record is a peer's notification of one new TCP
 * connection, and has to be in the table before a takeover.
 *
 * <p>That thread must not touch the plane's mutable services, so the importer resolves servers in
 * the snapshots that the core thread publishes. Records whose server is not in use there are
 * returned to the caller, who passes them to the core thread. A snapshot may be slightly outdated.
 * That is safe, because a removed server keeps its index for minutes.
 */
final class SyncRecordImporter {
  private final PlaneMaps maps;
  private final MapReportReader tableReader;
  private final ConnectionImporter importer;
  private final IntSupplier clock;

  /**
   * The server indexes of each service for which records have arrived. The cache is valid for
   * {@link #names}.
   */
  private final Map<VirtualServer.Key, Map<RealKey, Integer>> realIndexes = new HashMap<>();

  private MapReportReader.@Nullable KeyLookup names;
  private boolean suspended;

  /**
   * Creates an importer for a plane.
   *
   * @param importer an instance that no other thread uses
   * @param clock returns the current time in jiffies
   */
  SyncRecordImporter(
      PlaneMaps maps, MapReportReader tableReader, ConnectionImporter importer, IntSupplier clock) {
    this.maps = maps;
    this.tableReader = tableReader;
    this.importer = importer;
    this.clock = clock;
  }

  /**
   * Suspends or resumes the importer, after waiting for a running insertion. A suspended importer
   * does not touch the tables.
   */
  synchronized void setSuspended(boolean on) {
    suspended = on;
  }

  /**
   * Inserts the records that this thread can handle, and returns the others.
   *
   * @param prepare runs before the insertion, unless the importer is suspended or its BPF program
   *     is not loaded yet
   */
  synchronized List<SyncedConnection> insert(
      List<SyncedConnection> handshakes, LongSupplier waitedNanos, Runnable prepare) {
    if (suspended || !maps.programs().isLoaded(Part.MIGRATION)) {
      return handshakes;
    }
    prepare.run();
    boolean canInsertPorts = !maps.hasFullNat() || maps.programs().isLoaded(Part.MIGRATION_PORTS);
    IdentityHashMap<Server, ServerIndexes> indexesByServer = new IdentityHashMap<>();
    Function<Server, ServerIndexes> resolver = this::resolve;
    List<SyncedConnection> insertable = new ArrayList<>(handshakes.size());
    List<SyncedConnection> deferred = new ArrayList<>();
    for (SyncedConnection c : handshakes) {
      boolean canInsert =
          indexesByServer.computeIfAbsent(c.server(), resolver).real() >= 0
              && (canInsertPorts || !(c.detail() instanceof LocalPort));
      (canInsert ? insertable : deferred).add(c);
    }
    int now = clock.getAsInt();
    var _ =
        importer.insert(
            SyncedConnection.afterWaiting(insertable, waitedNanos.getAsLong()),
            server -> indexesByServer.getOrDefault(server, ServerIndexes.UNKNOWN_SERVICE),
            now);
    return deferred;
  }

  private ServerIndexes resolve(Server server) {
    MapReportReader.KeyLookup current = tableReader.keyLookup();
    if (names != current) {
      names = current;
      realIndexes.clear();
    }
    ServiceSnapshot service = current.snapshot(server.service());
    Integer real =
        service == null
            ? null
            : realIndexes
                .computeIfAbsent(service.key(), _ -> realIndexesOf(service))
                .get(server.real());
    if (service == null || real == null) {
      return ServerIndexes.UNKNOWN_SERVICE;
    }
    long offset = (long) service.index() * Layout.Service.SIZE;
    return new ServerIndexes(
        service.index(),
        real,
        SharedMemory.getInt(maps.services, offset + Layout.Service.PERSISTENCE) != 0,
        Byte.toUnsignedInt(maps.services.get(JAVA_BYTE, offset + Layout.Service.CLIENT_PREFIX)));
  }

  private static Map<RealKey, Integer> realIndexesOf(ServiceSnapshot service) {
    Map<RealKey, Integer> found = HashMap.newHashMap(service.realsInUse().size());
    service.realsInUse().forEach(real -> found.put(real.key(), real.index()));
    return found;
  }
}
