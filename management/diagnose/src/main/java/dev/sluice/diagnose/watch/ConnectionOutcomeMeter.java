package dev.sluice.diagnose.watch;

import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.Symptom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the outcome of each service's connection attempts on this director: how many are served,
 * and how many fail for which reason. It samples the data plane once a second, and keeps a minute
 * of history in a {@link ServiceOutcomeHistory} for each service. A service without attempts in the
 * last minute costs no time.
 *
 * <p>{@link ServiceDiagnostics} owns the meter. The detectors of this package, the status reports
 * and the check for lost clients after a reload read it. Use it on the core thread only.
 */
public final class ConnectionOutcomeMeter {
  /**
   * The time for which a failure counts as current if too few clients follow to show a recovery.
   */
  private static final int FAILING_SECONDS = 30;

  /** A recovery needs this many seconds without a failure, and this many served clients. */
  private static final int RECOVERY = 5;

  /** The services with attempts in the last minute, which need a sample each second. */
  private final Map<VirtualServer.Key, ServiceOutcomeHistory> active = new LinkedHashMap<>();

  /**
   * The counters at the last sample, for a data plane such as IPVS that does not count attempts.
   */
  private final Map<VirtualServer.Key, DataPlane.ServiceCounters> counters = new HashMap<>();

  private ServiceTable table = ServiceTable.empty();
  private Map<VirtualServer.Key, ServiceTable.Service> services = Map.of();
  private boolean seesHandshakes = true;
  private long seconds;

  /** Creates a meter that has counted nothing. */
  public ConnectionOutcomeMeter() {}

  /**
   * Takes a sample. Call it once after each tick of the plane.
   *
   * @param plane null if nothing is forwarded
   * @param current the plane's table
   */
  public void sample(@Nullable DataPlane plane, ServiceTable current) {
    seconds++;
    adoptTable(current);
    Map<VirtualServer.Key, ConnectionAttempts> attempts =
        plane == null ? Map.of() : attempts(plane);
    attempts.forEach((key, counted) -> {
      if (services.containsKey(key)
          && (counted.opened() + counted.completed() > 0 || !counted.drops().isEmpty())) {
        active.computeIfAbsent(key, _ -> new ServiceOutcomeHistory());
      }
    });
    boolean late = plane != null && plane.areAttemptsLate();
    active
        .entrySet()
        .removeIf(entry -> {
          VirtualServer.Key key = entry.getKey();
          ServiceOutcomeHistory traffic = entry.getValue();
          ServiceTable.Service service = services.get(key);
          OutcomeVisibility visibility =
              service == null || plane == null
                  ? traffic.visibility()
                  : visibility(service, plane.isProxying(key));
          return !traffic.record(
              seconds,
              late ? null : attempts.getOrDefault(key, ConnectionAttempts.NONE),
              visibility);
        });
  }

  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  private void adoptTable(ServiceTable current) {
    if (current == table) {
      return;
    }
    table = current;
    services = HashMap.newHashMap(current.services().size());
    current.services().forEach(service -> services.put(service.key(), service));
    counters.keySet().retainAll(services.keySet());
  }

  private OutcomeVisibility visibility(ServiceTable.Service service, boolean proxying) {
    VirtualServer.Key key = service.key();
    return OutcomeVisibility.of(
        service, key.mark() == 0 ? key.protocol() : protocolOfMark(key), seesHandshakes, proxying);
  }

  /**
   * Returns the only protocol that the rules for a firewall mark match, or null if they do not
   * match exactly one.
   */
  private @Nullable Protocol protocolOfMark(VirtualServer.Key key) {
    List<@Nullable Protocol> protocols = new ArrayList<>();
    for (ServiceTable.MarkRule rule : table.rules()) {
      if (rule.mark() == key.mark() && !protocols.contains(rule.protocol())) {
        protocols.add(rule.protocol());
      }
    }
    return protocols.size() == 1 ? protocols.getFirst() : null;
  }

  private Map<VirtualServer.Key, ConnectionAttempts> attempts(DataPlane plane) {
    Map<VirtualServer.Key, ConnectionAttempts> counted = plane.attempts();
    seesHandshakes = counted != null;
    if (counted != null) {
      return counted;
    }
    Map<VirtualServer.Key, ConnectionAttempts> derived = new HashMap<>();
    for (DataPlane.ServiceCounters service : plane.sampledCounters(plane.changedServices())) {
      DataPlane.ServiceCounters before = counters.put(service.key(), service);
      // The first counters may be older than this daemon, and 'ipvsadm -Z' resets them.
      long opened =
          before == null ? -1 : service.counters().connections() - before.counters().connections();
      if (before != null && opened >= 0) {
        derived.put(
            service.key(),
            new ConnectionAttempts(opened, 0, 0, 0, replies(before, service), Map.of()));
      }
    }
    return derived;
  }

  /**
   * Estimates {@link ConnectionAttempts#replies} from packet counters. Each server is allowed one
   * reply more than it has new connections, because a connection from the end of the previous
   * second may be answered, too.
   */
  private static long replies(DataPlane.ServiceCounters before, DataPlane.ServiceCounters now) {
    Map<ServiceTable.RealKey, DataPlane.Counters> earlier = new HashMap<>();
    before.reals().forEach(real -> earlier.put(real.key(), real.counters()));
    long replies = 0;
    for (DataPlane.RealCounters real : now.reals()) {
      DataPlane.Counters then = earlier.getOrDefault(real.key(), DataPlane.Counters.NONE);
      long opened = Math.max(0, real.counters().connections() - then.connections());
      replies += Math.clamp(real.counters().outPackets() - then.outPackets(), 0, opened + 1);
    }
    return replies;
  }

  /** Returns the number of samples so far, which is the clock of all histories. */
  public long seconds() {
    return seconds;
  }

  /** The services that had attempts in the last minute, including removed ones. */
  public Set<VirtualServer.Key> services() {
    return Collections.unmodifiableSet(active.keySet());
  }

  /** Returns the sum of a service's counts over the last {@code length} seconds. */
  public ClientCounts recent(VirtualServer.Key service, int length) {
    ServiceOutcomeHistory traffic = active.get(service);
    return traffic == null ? ClientCounts.NONE : traffic.sum(firstSecond(length), seconds);
  }

  /** Returns which services have served a client in the last second, and which have only tried. */
  DirectorInput.Clients lastSecond() {
    Set<VirtualServer.Key> served = new HashSet<>();
    Set<VirtualServer.Key> unserved = new HashSet<>();
    active.forEach((service, traffic) -> {
      ClientCounts counts = traffic.sum(seconds, seconds);
      if (counts.served() + counts.unverified() > 0) {
        served.add(service);
      } else if (traffic.hasUndecided() || counts.failed() > counts.denied() + counts.limit()) {
        unserved.add(service);
      }
    });
    return new DirectorInput.Clients(served, unserved);
  }

  private long firstSecond(int length) {
    return Math.max(0, seconds - Math.min(length, TrafficReport.MAX_HISTORY_SECONDS)) + 1;
  }

  /**
   * A service's attempts in each of the last seconds, oldest first. The list is shorter than {@code
   * length} if that exceeds a minute or the age of the daemon.
   */
  public List<ClientCounts> history(VirtualServer.Key service, int length) {
    ServiceOutcomeHistory traffic = active.get(service);
    return LongStream.rangeClosed(firstSecond(length), seconds)
        .mapToObj(second -> traffic == null ? ClientCounts.NONE : traffic.sum(second, second))
        .toList();
  }

  /**
   * Returns a sentence that says which outcomes of a service this director cannot see, or null if
   * it sees all of them.
   */
  public @Nullable String blindSpot(VirtualServer.Key key) {
    ServiceOutcomeHistory traffic = active.get(key);
    ServiceTable.Service service = services.get(key);
    if (service != null && traffic == null) {
      return visibility(service, false).blindSpot();
    }
    return traffic == null ? null : traffic.visibility().blindSpot();
  }

  /**
   * Returns whether a service's clients are currently failing, for a reason other than the denials
   * and limits that the configuration asks for.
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
   * Returns whether the completed handshakes contradict a symptom that no client of a service is
   * served. Such a symptom is derived from half-open connection entries, which include copies
   * synced from a peer.
   */
  boolean contradicts(Symptom symptom) {
    Symptom.FailedAttempts tried =
        switch (symptom) {
          case Symptom.Unanswered s when s.scope().all() -> s.tried();
          case Symptom.Unfinished s when s.scope().all() -> s.tried();
          default -> null;
        };
    Symptom.Scope scope = SymptomDetector.scope(symptom);
    if (tried == null || scope == null) {
      return false;
    }
    int span =
        Math.clamp(
            TimeUnit.NANOSECONDS.toSeconds(tried.durationNanos()),
            1,
            TrafficReport.MAX_HISTORY_SECONDS);
    ClientCounts counts = recent(scope.service(), span);
    // Failures stay in the history longer than the successes before them, so old failures prove
    // nothing.
    return counts.served() >= notCompleted(counts)
        || notCompleted(recent(scope.service(), FAILING_SECONDS)) == 0;
  }

  private static long notCompleted(ClientCounts counts) {
    return counts.refused() + counts.unanswered() + counts.unverified();
  }

  /**
   * Returns whether the outcomes of a service with recent attempts are derived from its servers'
   * replies.
   */
  boolean isMeasuredByReplies(VirtualServer.Key service) {
    ServiceOutcomeHistory traffic = active.get(service);
    return traffic != null && traffic.visibility().isMeasuredByReplies();
  }

  /** Returns the service's entry in the data plane's table, or null if it has none. */
  ServiceTable.@Nullable Service inTable(VirtualServer.Key service) {
    return services.get(service);
  }

  /**
   * Returns a report on the forwarded services that had attempts in the last {@code length}
   * seconds.
   */
  public TrafficReport report(int length, ServiceNameLookup names) {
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
