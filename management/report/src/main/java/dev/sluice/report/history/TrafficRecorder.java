package dev.sluice.report.history;

import dev.sluice.api.status.TrafficHistory;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.Counters;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the last hour of traffic in steps of ten seconds, for all services together and for each
 * of the 200 busiest ones. The daemon calls {@link #tick} once a second, and serves the result as a
 * {@link TrafficHistory}. Only services with traffic cost time or memory. All methods run on the
 * core thread.
 */
public final class TrafficRecorder {
  /** The length of a step. */
  static final int STEP_SECONDS = 10;

  /** The maximum number of services with a series of their own. A series takes about 4 kB. */
  static final int MAX_SERVICES = 200;

  private final Map<VirtualServer.Key, Counters> lastCounters = new HashMap<>();
  private final Map<VirtualServer.Key, TrafficSeries> busiest = new HashMap<>();
  private final TrafficSeries all = new TrafficSeries(0);

  /** Services whose counters changed since the last step. */
  private final Set<VirtualServer.Key> changedServices = new HashSet<>();

  private int seconds;

  /** The number of completed steps. */
  private long steps;

  private Instant until = Instant.EPOCH;

  public TrafficRecorder() {}

  /**
   * Notes which services have traffic, and completes a step on every tenth call; called once a
   * second.
   *
   * @param plane the data plane, or null if nothing is forwarded
   */
  public void tick(@Nullable DataPlane plane, Instant now) {
    if (plane != null) {
      changedServices.addAll(plane.changedServices());
    }
    if (++seconds % STEP_SECONDS != 0) {
      until = steps == 0 ? now : until;
      return;
    }
    var got = new HashMap<VirtualServer.Key, Counters>();
    Counters sum = Counters.NONE;
    if (plane != null && !changedServices.isEmpty()) {
      for (DataPlane.ServiceCounters s : plane.sampledCounters(changedServices)) {
        Counters before = lastCounters.put(s.key(), s.counters());
        // The first sample only sets the baseline, because the counters may be older than this
        // daemon.
        Counters more = before == null ? Counters.NONE : since(before, s.counters());
        got.put(s.key(), more);
        sum = sum(sum, more);
      }
      changedServices.clear();
    }
    all.set(steps, sum);
    got.forEach(this::admit);
    busiest.forEach((key, series) -> series.set(steps, got.getOrDefault(key, Counters.NONE)));
    steps++;
    until = now;
  }

  /**
   * Gives a service its own series. At the limit, the service replaces the one with the lowest
   * average, provided that it had more packets than that.
   */
  private void admit(VirtualServer.Key key, Counters got) {
    if (busiest.containsKey(key) || got.inPackets() == 0) {
      return;
    }
    if (busiest.size() >= MAX_SERVICES) {
      VirtualServer.Key least = null;
      double packets = Double.MAX_VALUE;
      for (Map.Entry<VirtualServer.Key, TrafficSeries> s : busiest.entrySet()) {
        double average = s.getValue().average(steps);
        if (average < packets) {
          packets = average;
          least = s.getKey();
        }
      }
      if (got.inPackets() <= packets) {
        return;
      }
      busiest.remove(least);
    }
    var series = new TrafficSeries(steps);
    series.set(steps, got);
    busiest.put(key, series);
  }

  private static Counters since(Counters before, Counters now) {
    // The counters of a service that was removed and added again restart at zero.
    return now.inPackets() < before.inPackets()
        ? now
        : new Counters(
            now.connections() - before.connections(),
            now.inPackets() - before.inPackets(),
            now.outPackets() - before.outPackets(),
            now.inBytes() - before.inBytes(),
            now.outBytes() - before.outBytes());
  }

  private static Counters sum(Counters a, Counters b) {
    return new Counters(
        a.connections() + b.connections(),
        a.inPackets() + b.inPackets(),
        a.outPackets() + b.outPackets(),
        a.inBytes() + b.inBytes(),
        a.outBytes() + b.outBytes());
  }

  /** Returns the last hour of traffic of all services together. */
  public TrafficHistory all() {
    return history(null, all);
  }

  /** Returns the history of the service with this name, or null if it is not among the busiest. */
  public @Nullable TrafficHistory of(String name) {
    for (Map.Entry<VirtualServer.Key, TrafficSeries> s : busiest.entrySet()) {
      if (s.getKey().toString().equals(name)) {
        return history(name, s.getValue());
      }
    }
    return null;
  }

  /** Returns the combined history of the services that share one configured name. */
  public TrafficHistory sum(String name, List<VirtualServer.Key> services) {
    List<TrafficSeries> parts =
        services.stream().map(busiest::get).filter(Objects::nonNull).toList();
    return parts.isEmpty() ? emptyHistory(name) : history(name, TrafficSeries.sum(parts));
  }

  /** Returns an empty history, for a service that is not among the busiest. */
  public TrafficHistory emptyHistory(String name) {
    return new TrafficHistory(
        name, STEP_SECONDS, until.toString(), List.of(), List.of(), List.of());
  }

  private TrafficHistory history(@Nullable String name, TrafficSeries series) {
    long from = Math.max(0, steps - TrafficSeries.STEPS);
    return new TrafficHistory(
        name,
        STEP_SECONDS,
        until.toString(),
        series.connections(from, steps, STEP_SECONDS),
        series.packets(from, steps, STEP_SECONDS),
        series.bytes(from, steps, STEP_SECONDS));
  }
}
