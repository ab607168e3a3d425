package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.diagnose.symptom.DropVerdict.Fault;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reports the services whose packets the plane keeps dropping although nobody has asked for that.
 *
 * <p>A series of drops begins with the first one above the verdict's normal share, and ends after
 * 30 s without one, or sooner if its drops were frequent. It is a problem once it has drops in
 * enough different seconds, so the size of a burst does not matter.
 */
final class DropWatch {
  private static final System.Logger LOG = System.getLogger(DropWatch.class.getName());

  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long MIN_QUIET_NANOS = TimeUnit.SECONDS.toNanos(6);

  /** The weight of a second's packets in the next one's share, which so covers about 20 s. */
  private static final double MEMORY = 0.95;

  private static final LvsSetting NO_EXPIRY = new LvsSetting("expire_nodest_conn", 0);

  private final DirectorView view;

  /** The last counts of the services that have ever had drops. */
  private final Map<VirtualServer.Key, Map<String, Long>> totals = new HashMap<>();

  private final Map<VirtualServer.Key, Dropping> dropping = new HashMap<>();
  private Map<Problem.Key, Problem> logged = Map.of();
  private long updatedAt;

  /** A service with recent drops. */
  private static final class Dropping {
    final Map<DropVerdict, Double> recentDrops = new EnumMap<>(DropVerdict.class);
    final Map<DropVerdict, Series> series = new EnumMap<>(DropVerdict.class);
    double recentPackets;
    long totalPackets = Long.MAX_VALUE;
    long lastAt;
  }

  private record Series(
      DropVerdict verdict, Fault fault, long firstAt, long lastAt, int seconds, long packets) {
    boolean isLasting() {
      return seconds >= fault.seconds();
    }

    /**
     * A problem ends after three of its usual gaps, so a fix shows soon and rare drops do not flap.
     */
    boolean hasEnded(long now) {
      long quiet =
          isLasting()
              ? Math.clamp(3 * (lastAt - firstAt) / seconds, MIN_QUIET_NANOS, QUIET_NANOS)
              : QUIET_NANOS;
      return now - lastAt >= quiet;
    }

    Series plus(Series next) {
      return new Series(verdict, fault, firstAt, next.lastAt, seconds + 1, packets + next.packets);
    }
  }

  DropWatch(DirectorView view) {
    this.view = view;
  }

  /** Reads the counters; once a second. Without a plane nothing is dropped. */
  void update(@Nullable Plane plane, long now) {
    updatedAt = now;
    if (plane == null) {
      totals.clear();
      dropping.clear();
      return;
    }
    Set<VirtualServer.Key> due = new HashSet<>(plane.changedServices());
    due.addAll(dropping.keySet());
    Map<VirtualServer.Key, Map<DropVerdict, Long>> news = new HashMap<>();
    for (VirtualServer.Key service : due) {
      Map<DropVerdict, Long> faults = newFaults(service, plane.drops(service));
      if (!faults.isEmpty()) {
        news.put(service, faults);
        dropping.computeIfAbsent(service, _ -> new Dropping()).lastAt = now;
      }
    }
    dropping.values().removeIf(service -> now - service.lastAt >= QUIET_NANOS);
    if (!dropping.isEmpty()) {
      for (Plane.ServiceCounters counted : plane.counters(Set.copyOf(dropping.keySet()))) {
        Dropping service = dropping.get(counted.key());
        if (service != null) {
          advance(service, counted.counters(), news.getOrDefault(counted.key(), Map.of()), now);
        }
      }
    }
  }

  private Map<DropVerdict, Long> newFaults(VirtualServer.Key service, Map<String, Long> counts) {
    if (counts.isEmpty()) {
      totals.remove(service);
      dropping.remove(service);
      return Map.of();
    }
    Map<String, Long> before = totals.put(service, counts);
    // The first counts may be older than this daemon.
    if (before == null || before.equals(counts) || !ClientProblems.getsClients(view, service)) {
      return Map.of();
    }
    Map<DropVerdict, Long> faults = new EnumMap<>(DropVerdict.class);
    counts.forEach((label, count) -> {
      DropVerdict verdict = DropVerdict.named(label);
      long more = count - before.getOrDefault(label, 0L);
      if (more > 0 && verdict != null && verdict.fault() != null && !isExpected(verdict, service)) {
        faults.put(verdict, more);
      }
    });
    return faults;
  }

  /** Whether the drops follow from servers that are reported as down, or from a setting. */
  private boolean isExpected(DropVerdict verdict, VirtualServer.Key service) {
    ServicePool pool = view.poolOf(service);
    ServiceState state = pool == null ? ServiceState.UP : pool.state();
    if (verdict == DropVerdict.REMOVED) {
      LostServer lost = pool == null ? LostServer.PLANE : pool.desired().features().lostServer();
      return state != ServiceState.UP
          || lost == LostServer.DROP
          || (lost == LostServer.PLANE
              && view.configuration().lvs().settings().contains(NO_EXPIRY));
    }
    return verdict == DropVerdict.NO_SERVER
        && (state == ServiceState.DOWN || state == ServiceState.BELOW_QUORUM);
  }

  private static void advance(
      Dropping service, Plane.Counters counters, Map<DropVerdict, Long> news, long now) {
    long total = counters.inPackets() + counters.outPackets();
    service.recentPackets =
        MEMORY * service.recentPackets + Math.max(0, total - service.totalPackets);
    service.totalPackets = total;
    service.recentDrops.replaceAll((_, drops) -> MEMORY * drops);
    service.series.values().removeIf(series -> series.hasEnded(now));
    news.forEach((verdict, packets) -> {
      double recent = service.recentDrops.merge(verdict, (double) packets, Double::sum);
      Fault fault = verdict.fault();
      if (fault != null && recent > fault.normalShare() * service.recentPackets) {
        service.series.merge(
            verdict, new Series(verdict, fault, now, now, 1, packets), Series::plus);
      }
    });
  }

  /** The verdict whose drops account for so many unanswered connections; null: none does. */
  @Nullable DropVerdict explaining(VirtualServer.Key service, long connections) {
    Dropping its = dropping.get(service);
    return its == null
        ? null
        : its.series.values().stream()
            .filter(s -> s.verdict.looksLikeSilentServer() && 2 * s.packets >= connections)
            .max(Comparator.comparingLong(Series::packets))
            .map(Series::verdict)
            .orElse(null);
  }

  /** A problem for each service, without the verdicts whose cause one of the others reports. */
  List<Problem> problems(List<Problem> others) {
    if (dropping.isEmpty()) {
      return List.of();
    }
    Set<Problem.Key> reported =
        others.stream()
            .map(p -> p.subject().kind() == Subject.Kind.SERVICE ? p.key() : ofAll(p.code()))
            .collect(Collectors.toSet());
    NameLookup names = view.names();
    List<Problem> all = new ArrayList<>();
    dropping.forEach((service, its) -> {
      Subject subject = names.subject(service);
      List<Series> lasting =
          its.series.values().stream()
              .filter(s -> s.isLasting() && !isIn(reported, s.fault, subject))
              .sorted(Comparator.comparingLong(Series::packets).reversed())
              .toList();
      if (!lasting.isEmpty()) {
        all.add(
            ProblemCode.PACKETS_DROPPED.of(
                subject,
                names.label(service)
                    + ": this director dropped "
                    + lasting.stream().map(this::describe).collect(Collectors.joining("; and ")),
                lasting.stream().map(s -> s.fault.remedy()).collect(Collectors.joining("; "))));
      }
    });
    return all;
  }

  /** Logs the beginning and the end of each problem; {@code all} has those of {@link #problems}. */
  void log(Supplier<List<Problem>> all) {
    Map<Problem.Key, Problem> now = new HashMap<>();
    if (dropping.values().stream()
        .anyMatch(service -> service.series.values().stream().anyMatch(Series::isLasting))) {
      all.get().stream()
          .filter(p -> p.is(ProblemCode.PACKETS_DROPPED))
          .forEach(p -> now.put(p.key(), p));
    }
    now.forEach((key, problem) -> {
      if (!logged.containsKey(key)) {
        LOG.log(System.Logger.Level.WARNING, "{0}", problem.sentence());
      }
    });
    logged.keySet().stream()
        .filter(key -> !now.containsKey(key))
        .forEach(
            key -> LOG.log(System.Logger.Level.INFO, "{0}: packets_dropped has ended", key.id()));
    logged = now;
  }

  private static boolean isIn(Set<Problem.Key> reported, Fault fault, Subject service) {
    return fault.reportedAs().stream()
        .map(ProblemCode::word)
        .anyMatch(code ->
            reported.contains(ofAll(code))
                || reported.contains(new Problem.Key(code, service.kind(), service.id())));
  }

  /** Stands for a problem of a setting, a gateway or a server, which any service may share. */
  private static Problem.Key ofAll(String code) {
    return new Problem.Key(code, Subject.Kind.DIRECTOR, "");
  }

  private String describe(Series series) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(updatedAt - series.firstAt) + 1;
    return "%d packets in the last %s (%s): %s"
        .formatted(
            series.packets,
            seconds < 120 ? seconds + " s" : seconds / 60 + " min",
            series.verdict.label(),
            series.fault.cause());
  }
}
