package dev.sluice.plane.xdp.sweep;

import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.plane.xdp.connection.ConnectionFilter;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.EndedServers;
import dev.sluice.plane.xdp.connection.ExpiryIndex;
import dev.sluice.plane.xdp.connection.FtpSessions;
import dev.sluice.plane.xdp.connection.IdleClients;
import dev.sluice.plane.xdp.connection.KeyCollisions;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.TableResizer;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One tick's work on the connection tables: expires entries, renews the filter, resizes, and
 * counts. It touches nothing of the plane's owner but the memory that the programs share, too.
 */
public final class Sweep implements AutoCloseable {
  /** How late a sweep of a large table may be on a busy machine. */
  private static final int SLACK_SECONDS = 5;

  /**
   * One in so many covers the whole table: a stalled processor may have written to a former place.
   */
  private static final int WHOLE_EVERY = 64;

  /**
   * What the owner decides for a sweep.
   *
   * @param timeouts in jiffies, by state
   * @param dropsEntries whether the defence {@code drop_entry} is on
   * @param revision differs after a change of services or timeouts
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  public record Settings(int[] timeouts, boolean dropsEntries, long revision) {}

  private final ConnectionTable main;
  private final ConnectionTable embryonic;
  private final TableReader readings;
  private final TrafficCounters counting;
  private final PlaneClock clock;
  private final MemorySegment recording;
  private final ConnectionFilter filter;
  private final TableResizer resizer;
  private final KeyCollisions collisions;
  private final EndedServers ended;
  private final FtpSessions sessions;
  private final IdleClients idle;
  private final LoadSurvey survey;
  private final ServiceActivity activity;
  private final SweepPace pace = new SweepPace();
  private final SweepRest rest = new SweepRest();
  private final Standby standby;
  private final AtomicBoolean handshakesCopied = new AtomicBoolean();
  private int[] timeouts = {};
  private long revision;
  private long sweeps;
  private volatile long sweptBytes;
  private boolean flooded;

  public Sweep(
      PlaneMaps maps,
      ConnectionTable main,
      ConnectionTable embryonic,
      TableReader readings,
      TrafficCounters counting,
      PlaneClock clock) {
    this.main = main;
    this.embryonic = embryonic;
    this.readings = readings;
    this.counting = counting;
    this.clock = clock;
    recording = maps.recording;
    filter = new ConnectionFilter(maps);
    standby = new Standby(times -> new ExpiryIndex(maps, main, filter, times));
    resizer = new TableResizer(maps);
    collisions = new KeyCollisions(maps.config, main);
    ended = new EndedServers(main, counting, maps.reals);
    sessions = new FtpSessions(maps, main, embryonic);
    idle = new IdleClients(main, maps);
    survey = new LoadSurvey(maps);
    activity = new ServiceActivity(maps, readings, counting, main.counts(), embryonic.counts());
  }

  /** Sweeps what is due; returns whether there are connections. */
  public boolean run(Settings settings) {
    counting.tick();
    if (activity.pollServices()) {
      survey.recordsChanged();
    }
    survey.run();
    resizer.poll();
    if (survey.loadChanged()
        || settings.revision != revision
        || settings.dropsEntries
        || !resizer.isAtRest()) {
      rest.changed();
    }
    revision = settings.revision;
    long bytes = standBy(settings);
    boolean rests = standby.replacesSweeps() || (main.entries() > 0 && rest.lasts(clock.now()));
    boolean due = (pace.isDue(survey.connections()) && !rests) || survey.timeoutsChanged();
    boolean sweepsMain = resizer.isMoving() || (due && (main.entries() > 0 || !filter.isEmpty()));
    bytes += sweepsMain ? sweepMain(settings) : 0;
    activity.beginSweep(survey.candidates());
    boolean opened = activity.hasOpened();
    boolean opening = handshakesCopied.getAndSet(false) || embryonic.entries() > 0 || opened;
    boolean inUse = sweepsMain || opening || !survey.loadedServers().isEmpty();
    if (sweepsMain || opening || (inUse && !rests)) {
      embryonic.sweep(
          embryonic.bytes(), times(settings, 0), sweepsMain ? filter::markHalfOpen : (_, _) -> {});
      bytes += embryonic.bytes();
    }
    if (sweepsMain) {
      filter.endSweep();
      resizer.tick(main.entries());
    }
    if (inUse && settings.dropsEntries) {
      int minute = 60 * clock.perSecond();
      int _ = main.thin(clock.now(), minute) + embryonic.thin(clock.now(), minute);
    }
    activity.endSweep();
    if (opened || activity.hasForwarded()) {
      standby.forwarded();
    }
    if (!standby.isOn()) {
      collisions.tick();
    }
    sweptBytes = bytes;
    return inUse;
  }

  private long standBy(Settings settings) {
    if (settings.dropsEntries
        || survey.timeoutsChanged()
        || !Arrays.equals(settings.timeouts, timeouts)
        || !resizer.fits(main.entries())) {
      standby.interrupt();
    }
    timeouts = settings.timeouts;
    long bytes =
        standby.tick(times(settings, 0), survey.shortestPersistence() != Integer.MAX_VALUE);
    if (standby.replacesSweeps()) {
      // The filter fills up meanwhile, which slows SYNs down until sweeps have renewed it.
      rest.changed();
      pace.hurry();
    }
    return bytes;
  }

  /** After {@link #run}: whether the plane only holds the connections of its peers. */
  public boolean isStandby() {
    return standby.isOn();
  }

  /** A peer's entries with these keys have been written, perhaps half-open ones. Any thread. */
  public void copied(long[] keys, boolean halfOpen) {
    standby.copied(keys);
    if (halfOpen) {
      handshakesCopied.set(true);
    }
  }

  private long sweepMain(Settings settings) {
    int skips = SweepPace.skips(main.entries(), survey.shortestPersistence() / clock.perSecond());
    filter.beginSweep(resizer.sets());
    long bytes = ++sweeps % WHOLE_EVERY == 0 ? main.bytes() : main.bytesInUse();
    long before = main.entries();
    int began = clock.now();
    // A sweep that takes more than a second makes the next ones skip ticks, too.
    main.sweep(
        bytes,
        times(settings, skips == 0 ? 0 : 2 * skips + SLACK_SECONDS),
        (key, set) -> {
          if (!filter.mark(key, set)) {
            resizer.misplaced(set);
          }
        });
    rest.swept(
        began,
        Math.min(
            main.quietJiffies(),
            SweepRest.longest(survey.shortestPersistence(), clock.perSecond())));
    pace.swept(main.entries() < before / 2 ? 0 : skips, main.entries(), survey.connections());
    return bytes;
  }

  private ConnectionTable.Times times(Settings settings, int aheadSeconds) {
    return new ConnectionTable.Times(
        clock.now(), settings.timeouts, clock.perSecond(), aheadSeconds * clock.perSecond());
  }

  /** After {@link #run}: the probes for idle clients whose server is lost, or past its deadline. */
  public List<TcpProbe> probeClients() {
    var probes = new ArrayList<>(endConnections());
    probes.addAll(idle.tick(survey.loadedServers(), number -> readings.names().service(number)));
    return probes;
  }

  private List<TcpProbe> endConnections() {
    if (!ended.isDue(survey.loadedServers())) {
      return List.of();
    }
    standby.interrupt();
    List<TcpProbe> probes = ended.end(number -> readings.names().service(number));
    if (!probes.isEmpty()) {
      // Their answers have no entry, and must not wait for a record.
      SharedMemory.putInt(recording, Layout.SyncState.ENDED_AT, clock.now() | 1);
    }
    return probes;
  }

  /** After {@link #run}: lets the clients of drained FTP servers go that are not logged in. */
  public void releaseFtpClients() {
    // A backup may get a template before its connection, and entries that move may be missed.
    if (!standby.isOn() && !resizer.isMoving()) {
      sessions.release(survey.loadedServers(), clock.now(), clock.perSecond());
    }
  }

  /** To be called by the plane's owner between two runs. */
  public void publish() {
    activity.publish();
    flooded = survey.flooded();
  }

  /** The published results. */
  public ServiceActivity activity() {
    return activity;
  }

  /** Whether a service has had a SYN flood lately, as published. */
  public boolean flooded() {
    return flooded;
  }

  /** How much of the tables the last run has read. */
  public long sweptBytes() {
    return sweptBytes;
  }

  /** After the last run. */
  @Override
  public void close() {
    standby.interrupt();
  }
}
