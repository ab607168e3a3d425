package dev.sluice.plane.xdp.sweep;

import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.plane.xdp.connection.ConnectionFilter;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.EndedServers;
import dev.sluice.plane.xdp.connection.KeyCollisions;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.TableResizer;
import dev.sluice.plane.xdp.service.TrafficCounters;
import java.util.List;

/**
 * One tick's work on the connection tables: expires entries, renews the filter, resizes, and
 * counts. It touches nothing of the plane's owner but the memory that the programs share, too.
 */
public final class Sweep {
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
  private final ConnectionFilter filter;
  private final TableResizer resizer;
  private final KeyCollisions collisions;
  private final EndedServers ended;
  private final LoadSurvey survey;
  private final ServiceActivity activity;
  private final SweepPace pace = new SweepPace();
  private final SweepRest rest = new SweepRest();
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
    filter = new ConnectionFilter(maps);
    resizer = new TableResizer(maps);
    collisions = new KeyCollisions(maps.config, main);
    ended = new EndedServers(main, counting, maps.reals);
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
    boolean rests = main.entries() > 0 && rest.lasts(clock.now());
    boolean due = (pace.isDue(survey.connections()) && !rests) || survey.persistenceChanged();
    boolean sweepsMain = resizer.isMoving() || (due && (main.entries() > 0 || !filter.isEmpty()));
    long bytes = sweepsMain ? sweepMain(settings) : 0;
    activity.beginSweep(survey.candidates());
    boolean opening = embryonic.entries() > 0 || activity.hasOpened();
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
    collisions.tick();
    sweptBytes = bytes;
    return inUse;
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

  /** After {@link #run}: ends the connections of servers whose drain deadline is over. */
  public List<TcpProbe> endConnections() {
    return ended.end(survey.loadedServers(), number -> readings.names().service(number));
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
}
