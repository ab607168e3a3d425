package dev.sluice.report.history;

import dev.sluice.api.status.TrafficHistory;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.Plane.Counters;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the traffic of the last hour: that of all services together, and of the busiest ones. Only
 * services with traffic cost anything. On the core thread.
 */
public final class TrafficRecorder {
  /** The length of a step. */
  static final int STEP_SECONDS = 10;

  /** Services with a series of their own, about 4 kB each. */
  static final int MOST_SERVICES = 200;

  private final Map<VirtualServer.Key, Counters> last = new HashMap<>();
  private final Map<VirtualServer.Key, Series> busiest = new HashMap<>();
  private final Series all = new Series(0);

  /** Services whose counters changed since the last step. */
  private final Set<VirtualServer.Key> moving = new HashSet<>();

  private int seconds;

  /** Completed steps. */
  private long steps;

  private Instant until = Instant.EPOCH;

  /** Creates one in its initial state. */
  public TrafficRecorder() {}

  /**
   * Looks at the counters; called each second.
   *
   * @param plane null: nothing is forwarded
   */
  public void tick(@Nullable Plane plane, Instant now) {
    if (plane != null) {
      moving.addAll(plane.changedServices());
    }
    if (++seconds % STEP_SECONDS != 0) {
      until = steps == 0 ? now : until;
      return;
    }
    var got = new HashMap<VirtualServer.Key, Counters>();
    Counters sum = Counters.NONE;
    if (plane != null && !moving.isEmpty()) {
      for (Plane.ServiceCounters s : plane.sampledCounters(moving)) {
        Counters before = last.put(s.key(), s.counters());
        // What was counted before the first look may be older than this daemon.
        Counters more = before == null ? Counters.NONE : since(before, s.counters());
        got.put(s.key(), more);
        sum = sum(sum, more);
      }
      moving.clear();
    }
    all.set(steps, sum);
    got.forEach(this::admit);
    busiest.forEach((key, series) -> series.set(steps, got.getOrDefault(key, Counters.NONE)));
    steps++;
    until = now;
  }

  /** Gives a service a series if there is room, or if it has more than another one's average. */
  private void admit(VirtualServer.Key key, Counters got) {
    if (busiest.containsKey(key) || got.inPackets() == 0) {
      return;
    }
    if (busiest.size() >= MOST_SERVICES) {
      VirtualServer.Key least = null;
      double packets = Double.MAX_VALUE;
      for (Map.Entry<VirtualServer.Key, Series> s : busiest.entrySet()) {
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
    var series = new Series(steps);
    series.set(steps, got);
    busiest.put(key, series);
  }

  private static Counters since(Counters before, Counters now) {
    // A service that was removed and made again begins at zero.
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

  /** The last hour of all services together. */
  public TrafficHistory all() {
    return history(null, all);
  }

  /** That of the service with this name; null: it is none of the busiest. */
  public @Nullable TrafficHistory of(String name) {
    for (Map.Entry<VirtualServer.Key, Series> s : busiest.entrySet()) {
      if (s.getKey().toString().equals(name)) {
        return history(name, s.getValue());
      }
    }
    return null;
  }

  /** That of the services of one configured name together. */
  public TrafficHistory sum(String name, List<VirtualServer.Key> services) {
    List<Series> parts = services.stream().map(busiest::get).filter(Objects::nonNull).toList();
    return parts.isEmpty() ? none(name) : history(name, Series.sum(parts));
  }

  /** That of a service that is none of the busiest. */
  public TrafficHistory none(String name) {
    return new TrafficHistory(
        name, STEP_SECONDS, until.toString(), List.of(), List.of(), List.of());
  }

  private TrafficHistory history(@Nullable String name, Series series) {
    long from = Math.max(0, steps - Series.STEPS);
    return new TrafficHistory(
        name,
        STEP_SECONDS,
        until.toString(),
        series.connections(from, steps, STEP_SECONDS),
        series.packets(from, steps, STEP_SECONDS),
        series.bytes(from, steps, STEP_SECONDS));
  }
}
