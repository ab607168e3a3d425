package dev.sluice.plane.xdp.sweep;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.DataPlane;
import dev.sluice.plane.xdp.connection.ConnectionBloomFilter;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.DrainDeadlineEnforcer;
import dev.sluice.plane.xdp.connection.ExpiredConnectionTracker;
import dev.sluice.plane.xdp.connection.ExpiryIndex;
import dev.sluice.plane.xdp.connection.FtpTemplateCleaner;
import dev.sluice.plane.xdp.connection.IdleClientProber;
import dev.sluice.plane.xdp.connection.KeyCollisionMonitor;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.ConnectionTableResizer;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The garbage collector of the connection tables. Once a second, {@link #run} deletes expired
 * entries, counts the remaining entries for each server, rebuilds the Bloom filter in front of the
 * main table, and advances a resize of that table. There are two tables: the main table, and a
 * smaller one for half-open connections.
 *
 * <p>Reading a large table is expensive, so a run often skips the main table. {@link
 * SweepIdleTimer} skips it while nothing has changed and nothing can expire. {@link SweepThrottle}
 * sweeps a large table less often. On a backup director, {@link BackupConnectionExpirer} replaces
 * sweeps with an index. Skipping is safe, because the BPF programs ignore expired entries.
 *
 * <p>{@link SweepScheduler} runs this class on the sweep thread. A run touches no state of the core
 * thread, only memory that is shared with the BPF programs. The core thread passes its input as
 * {@link Settings}, and takes the results with {@link #publish} between two runs.
 */
public final class ConnectionTableSweep implements AutoCloseable {
  /** The time by which the sweep of a large table may be late on a busy host. */
  private static final int SLACK_SECONDS = 5;

  /**
   * One in this many sweeps covers the whole table, and not only the part in use. A CPU that
   * stalled during a resize may have written an entry to its former location.
   */
  private static final int FULL_TABLE_INTERVAL_SWEEPS = 64;

  /**
   * The input that the core thread passes to one run.
   *
   * @param timeouts the timeout of each connection state, in jiffies
   * @param dropsEntries whether the defense {@code drop_entry} is active
   * @param revision a counter that changes whenever the services or the timeouts change
   */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  public record Settings(int[] timeouts, boolean dropsEntries, long revision) {}

  private final ConnectionTable mainTable;
  private final ConnectionTable halfOpenTable;
  private final MapReportReader tableReader;
  private final TrafficCounters trafficCounters;
  private final PlaneClock clock;
  private final MemorySegment syncState;
  private final ConnectionBloomFilter filter;
  private final ConnectionTableResizer resizer;
  private final KeyCollisionMonitor collisions;
  private final DrainDeadlineEnforcer endedServers;
  private final FtpTemplateCleaner ftpSessions;
  private final IdleClientProber idleClients;
  private final ExpiredConnectionTracker expired;
  private final ServerLoadScanner loadScanner;
  private final ServiceActivity activity;
  private final SweepThrottle throttle = new SweepThrottle();
  private final SweepIdleTimer idleTimer = new SweepIdleTimer();
  private final BackupConnectionExpirer backupExpiry;
  private final AtomicBoolean peerHandshakesWritten = new AtomicBoolean();
  private int[] timeouts = {};
  private long revision;
  private long sweepCount;
  private volatile long sweptBytes;
  private boolean flooded;

  public ConnectionTableSweep(
      PlaneMaps maps,
      ConnectionTable mainTable,
      ConnectionTable halfOpenTable,
      MapReportReader tableReader,
      TrafficCounters trafficCounters,
      PlaneClock clock) {
    this.mainTable = mainTable;
    this.halfOpenTable = halfOpenTable;
    this.tableReader = tableReader;
    this.trafficCounters = trafficCounters;
    this.clock = clock;
    syncState = maps.syncRecordConfig;
    filter = new ConnectionBloomFilter(maps);
    backupExpiry =
        new BackupConnectionExpirer(times -> new ExpiryIndex(maps, mainTable, filter, times));
    resizer = new ConnectionTableResizer(maps);
    collisions = new KeyCollisionMonitor(maps.config, mainTable);
    endedServers = new DrainDeadlineEnforcer(mainTable, trafficCounters, maps.reals);
    ftpSessions = new FtpTemplateCleaner(maps, mainTable, halfOpenTable);
    idleClients = new IdleClientProber(mainTable, maps);
    expired =
        new ExpiredConnectionTracker(
            mainTable,
            maps.reals,
            index -> tableReader.keyLookup().service(index),
            backupExpiry::holdsOnlyPeerConnections);
    loadScanner = new ServerLoadScanner(maps);
    activity =
        new ServiceActivity(
            maps, tableReader, trafficCounters, mainTable.counts(), halfOpenTable.counts());
  }

  /**
   * Does one tick's work, and sweeps the tables that are due. Returns whether there may be any
   * connections.
   */
  public boolean run(Settings settings) {
    trafficCounters.tick();
    if (activity.pollServices()) {
      loadScanner.onRecordsChanged();
      expired.retain(service -> tableReader.keyLookup().snapshot(service) != null);
    }
    loadScanner.scan();
    resizer.poll();
    if (loadScanner.loadChanged()
        || settings.revision != revision
        || settings.dropsEntries
        || !resizer.isSettled()) {
      idleTimer.onChange();
    }
    revision = settings.revision;
    long bytes = tickBackupExpiry(settings);
    boolean canSkip =
        backupExpiry.replacesSweeps() || (mainTable.entries() > 0 && idleTimer.isIdle(clock.now()));
    boolean sweepDue =
        (throttle.isDue(loadScanner.connections()) && !canSkip) || loadScanner.timeoutsChanged();
    boolean sweepsMain =
        resizer.isResizing() || (sweepDue && (mainTable.entries() > 0 || !filter.isEmpty()));
    bytes += sweepsMain ? sweepMain(settings) : 0;
    activity.beginSweep(loadScanner.candidates());
    boolean opened = activity.hasNewConnections();
    boolean mayHaveHalfOpen =
        peerHandshakesWritten.getAndSet(false) || halfOpenTable.entries() > 0 || opened;
    boolean inUse = sweepsMain || mayHaveHalfOpen || !loadScanner.loadedServers().isEmpty();
    if (sweepsMain || mayHaveHalfOpen || (inUse && !canSkip)) {
      halfOpenTable.sweep(
          halfOpenTable.bytes(),
          times(settings, 0),
          sweepsMain ? filter::markHalfOpen : (_, _) -> {});
      bytes += halfOpenTable.bytes();
    }
    if (sweepsMain) {
      filter.endSweep();
      resizer.tick(mainTable.entries());
    }
    if (inUse && settings.dropsEntries) {
      int minute = 60 * clock.jiffiesPerSecond();
      int _ =
          mainTable.dropRandomEntries(clock.now(), minute)
              + halfOpenTable.dropRandomEntries(clock.now(), minute);
    }
    activity.endSweep();
    if (opened || activity.hasForwarded()) {
      backupExpiry.onForwarded();
    }
    if (!backupExpiry.holdsOnlyPeerConnections()) {
      collisions.tick();
    }
    sweptBytes = bytes;
    return inUse || expired.hasProbes();
  }

  /**
   * Lets the expiry index of a backup do its work, unless something requires real sweeps. Returns
   * the number of bytes that were read.
   */
  private long tickBackupExpiry(Settings settings) {
    if (settings.dropsEntries
        || loadScanner.timeoutsChanged()
        || !Arrays.equals(settings.timeouts, timeouts)
        || !resizer.fits(mainTable.entries())) {
      backupExpiry.interrupt();
    }
    timeouts = settings.timeouts;
    long bytes =
        backupExpiry.tick(
            times(settings, 0), loadScanner.shortestPersistence() != Integer.MAX_VALUE);
    if (backupExpiry.replacesSweeps()) {
      // Without sweeps the Bloom filter fills up, which slows SYNs down. When sweeps resume, the
      // first ones must run without delay, so that they rebuild the filter.
      idleTimer.onChange();
      throttle.forceSweeps();
    }
    return bytes;
  }

  /** Returns whether the plane only holds its peers' connections, as of the last {@link #run}. */
  public boolean holdsOnlyPeerConnections() {
    return backupExpiry.holdsOnlyPeerConnections();
  }

  /**
   * Notes the keys of entries that were just written for a peer. May be called on any thread.
   *
   * @param halfOpen whether some of the entries are half open
   */
  public void onPeerEntriesWritten(long[] keys, boolean halfOpen) {
    backupExpiry.onPeerEntriesWritten(keys);
    if (halfOpen) {
      peerHandshakesWritten.set(true);
    }
  }

  private long sweepMain(Settings settings) {
    int skipTicks =
        SweepThrottle.ticksToSkip(
            mainTable.entries(), loadScanner.shortestPersistence() / clock.jiffiesPerSecond());
    filter.beginSweep(resizer.sets());
    long bytes =
        ++sweepCount % FULL_TABLE_INTERVAL_SWEEPS == 0 ? mainTable.bytes() : mainTable.bytesInUse();
    long entriesBefore = mainTable.entries();
    int startJiffies = clock.now();
    // Prolong templates for twice the skipped time plus some slack, because a sweep that takes more
    // than a second delays the following sweeps, too.
    mainTable.sweep(
        bytes,
        times(settings, skipTicks == 0 ? 0 : 2 * skipTicks + SLACK_SECONDS),
        (key, set) -> {
          if (!filter.mark(key, set)) {
            resizer.misplaced(set);
          }
        });
    idleTimer.onSwept(
        startJiffies,
        Math.min(
            mainTable.quietJiffies(),
            SweepIdleTimer.maxIdleJiffies(
                loadScanner.shortestPersistence(), clock.jiffiesPerSecond())));
    throttle.onSwept(
        mainTable.entries() < entriesBefore / 2 ? 0 : skipTicks,
        mainTable.entries(),
        loadScanner.connections());
    return bytes;
  }

  private ConnectionTable.SweepTimes times(Settings settings, int aheadSeconds) {
    return new ConnectionTable.SweepTimes(
        clock.now(),
        settings.timeouts,
        clock.jiffiesPerSecond(),
        aheadSeconds * clock.jiffiesPerSecond());
  }

  /**
   * Returns the TCP probes to send to idle clients whose entry has expired, or whose server has
   * failed or has passed its drain deadline. A probe makes the client send a segment, which is
   * answered with a reset. Call it after {@link #run}.
   */
  public List<TcpAckProbe> probeClients() {
    var probes = new ArrayList<>(endConnections());
    probes.addAll(expired.tick());
    probes.addAll(
        idleClients.tick(
            loadScanner.loadedServers(),
            serviceIndex -> tableReader.keyLookup().service(serviceIndex)));
    return probes;
  }

  private List<TcpAckProbe> endConnections() {
    if (!endedServers.hasConnectionsToEnd(loadScanner.loadedServers())) {
      return List.of();
    }
    backupExpiry.interrupt();
    List<TcpAckProbe> probes =
        endedServers.endConnections(serviceIndex -> tableReader.keyLookup().service(serviceIndex));
    if (!probes.isEmpty()) {
      // The clients' responses to the probes match no entry. Record the time, so that the programs
      // reset them at once instead of waiting for a peer's sync record.
      SharedMemory.putInt(syncState, Layout.SyncState.ENDED_AT, clock.now() | 1);
    }
    return probes;
  }

  /**
   * Deletes the persistence templates of clients that have no session with their drained FTP
   * server, so that they go to another server. Call it after {@link #run}.
   */
  public void releaseFtpClients() {
    // Skip this on a backup, which may receive a template before its connection, and during a
    // resize, in which moving entries may be missed.
    if (!backupExpiry.holdsOnlyPeerConnections() && !resizer.isResizing()) {
      ftpSessions.releaseClients(
          loadScanner.loadedServers(), clock.now(), clock.jiffiesPerSecond());
    }
  }

  /** Publishes the results of the last run. The core thread calls it between two runs. */
  public void publish() {
    activity.publish();
    flooded = loadScanner.flooded();
  }

  /** Implements {@link DataPlane#expiredConnections}. */
  public DataPlane.@Nullable ExpiredConnections expiredConnections(VirtualServer.Key service) {
    return expired.of(service);
  }

  /** Implements {@link DataPlane#incompleteHandshakes}. */
  public List<DataPlane.Handshake> incompleteHandshakes(Set<VirtualServer.Key> services) {
    return HandshakeSampler.sample(
        halfOpenTable,
        services.stream()
            .map(service -> tableReader.keyLookup().snapshot(service))
            .filter(Objects::nonNull)
            .toList(),
        clock);
  }

  /** Returns the statistics, whose public methods give the published results. */
  public ServiceActivity activity() {
    return activity;
  }

  /**
   * Returns whether any service has recently been under a SYN flood, as of the last {@link
   * #publish}.
   */
  public boolean flooded() {
    return flooded;
  }

  /** Returns the number of bytes of the tables that the last run has read. */
  public long sweptBytes() {
    return sweptBytes;
  }

  /** Frees the expiry index. Call it only after the last run has ended. */
  @Override
  public void close() {
    backupExpiry.interrupt();
  }
}
