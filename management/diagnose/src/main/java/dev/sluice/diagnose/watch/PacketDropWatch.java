package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.DropVerdict;
import dev.sluice.diagnose.symptom.DropVerdict.Fault;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.DataPlane;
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
 * Reports a problem for each service whose packets the data plane keeps dropping for a reason that
 * the configuration does not ask for. {@link DropVerdict} defines which drops count. {@link
 * ServiceDiagnostics} calls this class once a second on the core thread.
 *
 * <p>Drops are tracked in series, one for each service and verdict. A series begins with the first
 * drop above the verdict's normal share of the packets. It ends after 30 s without such a drop, or
 * sooner if its drops were frequent. A series is a problem once it has drops in enough different
 * seconds, so the size of a burst does not matter.
 */
final class PacketDropWatch {
  private static final System.Logger LOG = System.getLogger(PacketDropWatch.class.getName());

  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long MIN_QUIET_NANOS = TimeUnit.SECONDS.toNanos(6);

  /**
   * The factor by which the recent packet and drop counts decay each second, so that they cover
   * about 20 s.
   */
  private static final double DECAY = 0.95;

  private static final LvsSetting NO_EXPIRY = new LvsSetting("expire_nodest_conn", 0);

  private final DirectorView view;

  /** The latest drop counts by verdict, for each service that has ever had drops. */
  private final Map<VirtualServer.Key, Map<String, Long>> totals = new HashMap<>();

  private final Map<VirtualServer.Key, ServiceDrops> dropping = new HashMap<>();
  private Map<Problem.Key, Problem> logged = Map.of();
  private long updatedAt;

  /** A service with recent drops. */
  private static final class ServiceDrops {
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
     * Returns whether the series is over. A lasting series ends after three times its average gap
     * between drops, so a fix shows soon and rare drops do not make the problem flap.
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

  PacketDropWatch(DirectorView view) {
    this.view = view;
  }

  /** Reads the drop counters. Called once a second; a null plane clears all state. */
  void update(@Nullable DataPlane plane, long now) {
    updatedAt = now;
    if (plane == null) {
      totals.clear();
      dropping.clear();
      return;
    }
    Set<VirtualServer.Key> due = new HashSet<>(plane.changedServices());
    due.addAll(dropping.keySet());
    Map<VirtualServer.Key, Map<DropVerdict, Long>> newDrops = new HashMap<>();
    for (VirtualServer.Key service : due) {
      Map<DropVerdict, Long> faults = newFaults(service, plane.drops(service));
      if (!faults.isEmpty()) {
        newDrops.put(service, faults);
        dropping.computeIfAbsent(service, _ -> new ServiceDrops()).lastAt = now;
      }
    }
    dropping.values().removeIf(service -> now - service.lastAt >= QUIET_NANOS);
    if (!dropping.isEmpty()) {
      for (DataPlane.ServiceCounters counted : plane.counters(Set.copyOf(dropping.keySet()))) {
        ServiceDrops service = dropping.get(counted.key());
        if (service != null) {
          advance(service, counted.counters(), newDrops.getOrDefault(counted.key(), Map.of()), now);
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
    // The first counts are only a baseline, because they may include drops from before this daemon
    // started.
    if (before == null
        || before.equals(counts)
        || !ClientProblemTracker.getsClients(view, service)) {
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

  /**
   * Returns whether the drops are expected, because servers are reported as down or a setting asks
   * for them.
   */
  private boolean isExpected(DropVerdict verdict, VirtualServer.Key service) {
    ServicePool pool = view.poolOf(service);
    ServiceState state = pool == null ? ServiceState.UP : pool.state();
    if (verdict == DropVerdict.REMOVED) {
      LostServer lost =
          pool == null ? LostServer.PLANE : pool.desiredService().features().lostServer();
      return state != ServiceState.UP
          || lost == LostServer.DROP
          || (lost == LostServer.PLANE
              && view.configuration().lvs().settings().contains(NO_EXPIRY));
    }
    return verdict == DropVerdict.NO_SERVER
        && (state == ServiceState.DOWN || state == ServiceState.BELOW_QUORUM);
  }

  private static void advance(
      ServiceDrops service,
      DataPlane.Counters counters,
      Map<DropVerdict, Long> newDrops,
      long now) {
    long total = counters.inPackets() + counters.outPackets();
    service.recentPackets =
        DECAY * service.recentPackets + Math.max(0, total - service.totalPackets);
    service.totalPackets = total;
    service.recentDrops.replaceAll((_, drops) -> DECAY * drops);
    service.series.values().removeIf(series -> series.hasEnded(now));
    newDrops.forEach((verdict, packets) -> {
      double recent = service.recentDrops.merge(verdict, (double) packets, Double::sum);
      Fault fault = verdict.fault();
      if (fault != null && recent > fault.normalShare() * service.recentPackets) {
        service.series.merge(
            verdict, new Series(verdict, fault, now, now, 1, packets), Series::plus);
      }
    });
  }

  /**
   * Returns the verdict whose drops can account for this number of unanswered connections, or null
   * if none can.
   */
  @Nullable DropVerdict findExplainingVerdict(VirtualServer.Key service, long connections) {
    ServiceDrops state = dropping.get(service);
    return state == null
        ? null
        : state.series.values().stream()
            .filter(s -> s.verdict.mimicsSilentServer() && 2 * s.packets >= connections)
            .max(Comparator.comparingLong(Series::packets))
            .map(Series::verdict)
            .orElse(null);
  }

  /**
   * Returns a problem for each service with lasting drops. A verdict is left out if a problem in
   * {@code others} already reports its cause.
   */
  List<Problem> problems(List<Problem> others) {
    if (dropping.isEmpty()) {
      return List.of();
    }
    Set<Problem.Key> reported =
        others.stream()
            .map(p ->
                p.subject().kind() == Subject.Kind.SERVICE ? p.key() : directorWideKey(p.code()))
            .collect(Collectors.toSet());
    ServiceNameLookup names = view.names();
    List<Problem> all = new ArrayList<>();
    dropping.forEach((service, state) -> {
      Subject subject = names.subject(service);
      List<Series> lasting =
          state.series.values().stream()
              .filter(s -> s.isLasting() && !isAlreadyReported(reported, s.fault, subject))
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

  /**
   * Logs the beginning and the end of each problem about drops.
   *
   * @param all supplies all current problems, including those of {@link #problems}
   */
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

  private static boolean isAlreadyReported(
      Set<Problem.Key> reported, Fault fault, Subject service) {
    return fault.reportedAs().stream()
        .map(ProblemCode::wireName)
        .anyMatch(code ->
            reported.contains(directorWideKey(code))
                || reported.contains(new Problem.Key(code, service.kind(), service.id())));
  }

  /**
   * Returns the key that stands for a problem of a setting, a gateway or a server. Such a problem
   * may explain the drops of any service.
   */
  private static Problem.Key directorWideKey(String code) {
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
