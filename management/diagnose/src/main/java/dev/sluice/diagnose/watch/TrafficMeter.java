package dev.sluice.diagnose.watch;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.Attempts;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.Symptom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures what the clients of each service get on this director: how many connection attempts are
 * served, and how many fail for which reason. A service without attempts in the last minute costs
 * no time. Use it on the core thread.
 */
public final class TrafficMeter {
  /** A failure is current for this long if too few clients come afterwards to show a recovery. */
  private static final int FAILING_SECONDS = 30;

  /** A recovery takes this many seconds without a failure, and as many served clients. */
  private static final int RECOVERY = 5;

  /** The services with attempts in the last minute, which need a sample each second. */
  private final Map<VirtualServer.Key, ServiceTraffic> active = new LinkedHashMap<>();

  /** For a plane that has only counters: their values at the last sample. */
  private final Map<VirtualServer.Key, Plane.ServiceCounters> counters = new HashMap<>();

  private ServiceTable table = ServiceTable.empty();
  private Map<VirtualServer.Key, ServiceTable.Service> services = Map.of();
  private boolean seesHandshakes = true;
  private long seconds;

  /** Creates a meter that has counted nothing. */
  public TrafficMeter() {}

  /**
   * Takes a sample. Call it once after each tick of the plane.
   *
   * @param plane null if nothing is forwarded
   * @param current the plane's table
   */
  public void sample(@Nullable Plane plane, ServiceTable current) {
    seconds++;
    follow(current);
    Map<VirtualServer.Key, Attempts> attempts = plane == null ? Map.of() : attempts(plane);
    attempts.forEach((key, counted) -> {
      if (services.containsKey(key)
          && (counted.opened() + counted.completed() > 0 || !counted.drops().isEmpty())) {
        active.computeIfAbsent(key, _ -> new ServiceTraffic());
      }
    });
    boolean late = plane != null && plane.areAttemptsLate();
    active
        .entrySet()
        .removeIf(entry -> {
          VirtualServer.Key key = entry.getKey();
          ServiceTraffic traffic = entry.getValue();
          ServiceTable.Service service = services.get(key);
          Visibility visibility =
              service == null || plane == null
                  ? traffic.visibility()
                  : visibility(service, plane.isProxying(key));
          return !traffic.record(
              seconds, late ? null : attempts.getOrDefault(key, Attempts.NONE), visibility);
        });
  }

  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  private void follow(ServiceTable current) {
    if (current == table) {
      return;
    }
    table = current;
    services = HashMap.newHashMap(current.services().size());
    current.services().forEach(service -> services.put(service.key(), service));
    counters.keySet().retainAll(services.keySet());
  }

  private Visibility visibility(ServiceTable.Service service, boolean proxying) {
    VirtualServer.Key key = service.key();
    return Visibility.of(
        service, key.mark() == 0 ? key.protocol() : protocolOfMark(key), seesHandshakes, proxying);
  }

  /** The one protocol that the rules for a firewall mark match; null if there are several. */
  private @Nullable Protocol protocolOfMark(VirtualServer.Key key) {
    List<@Nullable Protocol> protocols = new ArrayList<>();
    for (ServiceTable.MarkRule rule : table.rules()) {
      if (rule.mark() == key.mark() && !protocols.contains(rule.protocol())) {
        protocols.add(rule.protocol());
      }
    }
    return protocols.size() == 1 ? protocols.getFirst() : null;
  }

  private Map<VirtualServer.Key, Attempts> attempts(Plane plane) {
    Map<VirtualServer.Key, Attempts> counted = plane.attempts();
    seesHandshakes = counted != null;
    if (counted != null) {
      return counted;
    }
    Map<VirtualServer.Key, Attempts> derived = new HashMap<>();
    for (Plane.ServiceCounters service : plane.sampledCounters(plane.changedServices())) {
      Plane.ServiceCounters before = counters.put(service.key(), service);
      // The first counters may be older than this daemon, and 'ipvsadm -Z' resets them.
      long opened =
          before == null ? -1 : service.counters().connections() - before.counters().connections();
      if (before != null && opened >= 0) {
        derived.put(
            service.key(), new Attempts(opened, 0, 0, 0, replies(before, service), Map.of()));
      }
    }
    return derived;
  }

  /**
   * As {@link Attempts#replies}. A connection from the end of the last second may be answered, too.
   */
  private static long replies(Plane.ServiceCounters before, Plane.ServiceCounters now) {
    Map<ServiceTable.RealKey, Plane.Counters> earlier = new HashMap<>();
    before.reals().forEach(real -> earlier.put(real.key(), real.counters()));
    long replies = 0;
    for (Plane.RealCounters real : now.reals()) {
      Plane.Counters then = earlier.getOrDefault(real.key(), Plane.Counters.NONE);
      long opened = Math.max(0, real.counters().connections() - then.connections());
      replies += Math.clamp(real.counters().outPackets() - then.outPackets(), 0, opened + 1);
    }
    return replies;
  }

  /** The number of samples so far, which is the clock of all histories. */
  public long seconds() {
    return seconds;
  }

  /** The services that had attempts in the last minute, including removed ones. */
  public Set<VirtualServer.Key> services() {
    return Collections.unmodifiableSet(active.keySet());
  }

  /** The sum of a service's {@link #history}. */
  public ClientCounts recent(VirtualServer.Key service, int length) {
    ServiceTraffic traffic = active.get(service);
    return traffic == null ? ClientCounts.NONE : traffic.sum(firstSecond(length), seconds);
  }

  private long firstSecond(int length) {
    return Math.max(0, seconds - Math.min(length, TrafficReport.MAX_HISTORY_SECONDS)) + 1;
  }

  /**
   * A service's attempts in each of the last seconds, oldest first. The list is shorter than {@code
   * length} if that exceeds a minute or the age of the daemon.
   */
  public List<ClientCounts> history(VirtualServer.Key service, int length) {
    ServiceTraffic traffic = active.get(service);
    return LongStream.rangeClosed(firstSecond(length), seconds)
        .mapToObj(second -> traffic == null ? ClientCounts.NONE : traffic.sum(second, second))
        .toList();
  }

  /**
   * A sentence about what this director cannot see of a service, or null if it sees all outcomes.
   */
  public @Nullable String blindSpot(VirtualServer.Key key) {
    ServiceTraffic traffic = active.get(key);
    ServiceTable.Service service = services.get(key);
    if (service != null && traffic == null) {
      return visibility(service, false).blindSpot();
    }
    return traffic == null ? null : traffic.visibility().blindSpot();
  }

  /**
   * Whether a service's clients fail now, for a reason other than the denials and limits that the
   * configuration asks for.
   */
  boolean isFailing(VirtualServer.Key service) {
    long served = 0;
    int age = 0;
    for (ClientCounts second : history(service, FAILING_SECONDS).reversed()) {
      if (second.failed() > second.denied() + second.limit()) {
        return age < RECOVERY || served < RECOVERY;
      }
      served += second.served() + second.unverified();
      age++;
    }
    return false;
  }

  /**
   * Whether the completed handshakes contradict a symptom that no client of a service is served.
   * The symptom follows from the half-open entries, which include copies of a peer's.
   */
  boolean contradicts(Symptom symptom) {
    Symptom.Tried tried =
        switch (symptom) {
          case Symptom.Unanswered s when s.scope().all() -> s.tried();
          case Symptom.Unfinished s when s.scope().all() -> s.tried();
          default -> null;
        };
    Symptom.Scope scope = ClientSymptoms.scope(symptom);
    if (tried == null || scope == null) {
      return false;
    }
    int span =
        Math.clamp(
            TimeUnit.NANOSECONDS.toSeconds(tried.nanos()), 1, TrafficReport.MAX_HISTORY_SECONDS);
    ClientCounts counts = recent(scope.service(), span);
    // Failures stay in the history longer than earlier successes, so old ones prove nothing.
    return counts.served() >= notCompleted(counts)
        || notCompleted(recent(scope.service(), FAILING_SECONDS)) == 0;
  }

  private static long notCompleted(ClientCounts counts) {
    return counts.refused() + counts.unanswered() + counts.unverified();
  }

  /** Whether the outcomes of a service with recent attempts follow from its servers' replies. */
  boolean isJudgedByReplies(VirtualServer.Key service) {
    ServiceTraffic traffic = active.get(service);
    return traffic != null && traffic.visibility().isJudgedByReplies();
  }

  /** The service as the plane has it; null if it does not. */
  ServiceTable.@Nullable Service inTable(VirtualServer.Key service) {
    return services.get(service);
  }

  /** The forwarded services that had attempts in the last {@code length} seconds. */
  public TrafficReport report(int length, NameLookup names) {
    return new TrafficReport(
        seconds,
        active.keySet().stream()
            .filter(key -> services.containsKey(key) && recent(key, length).attempts() > 0)
            .map(key ->
                new TrafficReport.Service(
                    key.toString(),
                    names.of(key, null).service(),
                    blindSpot(key),
                    history(key, length)))
            .toList());
  }
}
