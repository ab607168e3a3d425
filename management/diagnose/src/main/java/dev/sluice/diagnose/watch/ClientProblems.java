package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.Serving;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.diagnose.symptom.SymptomText;
import dev.sluice.director.DirectorView;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.Symptom;
import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The problems behind symptoms. A symptom also disappears when clients pause, when it changes its
 * kind or scope, and when its servers leave the table. Its problem stays until there is evidence.
 *
 * <pre>
 *   critical  clients come here, and {@link TrafficMeter} sees them fail
 *   warning   none fails, and the blamed servers have not been cleared
 *   resolved  they are cleared or no longer configured, and there was no symptom for 5 s (probes: 10 s)
 *   dropped   no evidence can come (backup, SYN proxy), and no failure was seen for 10 min
 * </pre>
 */
final class ClientProblems {
  /** Longer than a symptom takes to return while clients fail. */
  static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Longer than the interval of probes during a fault. */
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long UNOBSERVED_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Has either a service or an address. */
  private record Key(
      ProblemCode code, VirtualServer.@Nullable Key service, @Nullable InetAddress address) {}

  private static final class Open {
    final Instant since;
    final SuspectServers suspects = new SuspectServers();
    final Map<Object, ActiveSymptom> logged = new LinkedHashMap<>();
    ActiveSymptom latest;
    long seenAt;
    int signs;
    long hiddenAt;
    long failedAt;
    boolean othersServe;

    Open(ActiveSymptom first, long now) {
      since = first.since();
      failedAt = now;
      latest = first;
      seenAt = now;
      hiddenAt = now;
    }
  }

  private final DirectorView view;
  private final TrafficMeter traffic;
  private final Consumer<JournalEvent> journal;
  private final Map<Key, Open> open = new LinkedHashMap<>();
  private long updatedAt;

  ClientProblems(DirectorView view, TrafficMeter traffic, Consumer<JournalEvent> journal) {
    this.traffic = traffic;
    this.view = view;
    this.journal = journal;
  }

  /** Whether the clients of a service come to this director. */
  static boolean getsClients(DirectorView view, VirtualServer.Key service) {
    Serving serving = view.serving(service);
    return serving.isHere() || serving == Serving.LOCAL;
  }

  /** The servers of a service that have no weight because they are down or drained. */
  static Set<RealKey> takenOut(DirectorView view, ServiceTable.Service service) {
    ServicePool pool = view.poolOf(service.key());
    if (pool == null) {
      return Set.of();
    }
    return pool.status().reals().stream()
        .filter(real ->
            real.weight() == 0 && (!real.alive() || view.drain(pool.key(), real.key()) != null))
        .map(real -> view.place(pool.key(), service.key(), real.key()))
        .collect(Collectors.toSet());
  }

  /** Takes the present symptoms; once a second. */
  void update(List<ActiveSymptom> signs, @Nullable Plane plane, long now) {
    updatedAt = now;
    NameLookup names = view.names();
    signs.forEach(sign -> onSymptom(sign, names, now));
    if (plane != null && !open.isEmpty()) {
      count(plane, now);
    }
    open.entrySet().removeIf(e -> ends(e.getKey(), e.getValue(), plane, names));
  }

  /**
   * Clears servers that accept connections again. A scheduler such as {@code wlc} may send them no
   * client until the refused connections have expired, so their counters would show it much later.
   */
  void onRestarted(Symptom.Scope servers) {
    Open problem = open.get(new Key(ProblemCode.CLIENTS_UNANSWERED, servers.service(), null));
    if (problem != null) {
      // Only the first server of a symptom is probed.
      problem.suspects.clearIf(servers.servers().getFirst()::equals);
      problem.seenAt = Math.min(problem.seenAt, updatedAt - RECOVERY_NANOS);
    }
  }

  private void onSymptom(ActiveSymptom active, NameLookup names, long now) {
    Symptom sign = active.sign();
    Symptom.Scope scope = ClientSymptoms.scope(sign);
    var key =
        new Key(
            code(sign),
            scope == null ? null : scope.service(),
            sign instanceof Symptom.AddressTaken taken ? taken.vip() : null);
    Open problem = open.computeIfAbsent(key, _ -> new Open(active, now));
    if (problem.seenAt != now) {
      problem.latest = active;
      problem.seenAt = now;
      problem.signs = 0;
    }
    problem.signs++;
    if (scope != null) {
      problem.suspects.blame(scope);
    }
    if (problem.logged.putIfAbsent(sign.subject(), active) == null) {
      journal.accept(new JournalEvent.SignSeen(active.explanation(names)));
    }
  }

  private static ProblemCode code(Symptom sign) {
    return switch (sign) {
      // One outage changes between these, by which packets happened to pass lately.
      case Symptom.Unanswered _, Symptom.Unfinished _, Symptom.Refused _ ->
          ProblemCode.CLIENTS_UNANSWERED;
      case Symptom.NoPort _ -> ProblemCode.LOCAL_PORTS_EXHAUSTED;
      case Symptom.Returning _ -> ProblemCode.SERVER_LOOPS;
      case Symptom.BehindRouter _ -> ProblemCode.SERVER_BEHIND_ROUTER;
      case Symptom.AddressTaken _ -> ProblemCode.ADDRESS_TAKEN;
    };
  }

  private void count(Plane plane, long now) {
    Map<VirtualServer.Key, Map<ProblemCode, Open>> byService = new HashMap<>();
    open.forEach((key, problem) -> {
      if (key.service != null) {
        byService.computeIfAbsent(key.service, _ -> new HashMap<>()).put(key.code, problem);
      }
    });
    Map<VirtualServer.Key, List<Plane.Handshakes>> totals = plane.handshakes(byService.keySet());
    for (ServiceTable.Service service : view.inForce().services()) {
      Map<ProblemCode, Open> its = byService.getOrDefault(service.key(), Map.of());
      its.forEach((code, problem) -> {
        problem.othersServe = !problem.suspects.areAlone(service);
        if (traffic.recent(service.key(), 1).failed() > 0) {
          problem.failedAt = now;
        }
        if (code == ProblemCode.SERVER_BEHIND_ROUTER) {
          // Only the table's servers are probed, and any other symptom hides this one.
          if (its.size() > 1 || problem.seenAt == now || !problem.suspects.areAllIn(service)) {
            problem.hiddenAt = now;
          } else if (now - problem.hiddenAt >= SETTLE_NANOS) {
            problem.suspects.clearIf(_ -> true);
          }
        } else if (plane.isProxying(service.key())) {
          problem.suspects.forgetCounts(); // the proxy completes handshakes by itself
        } else {
          problem.suspects.count(service, totals.getOrDefault(service.key(), List.of()), now);
        }
      });
    }
  }

  private boolean ends(Key key, Open problem, @Nullable Plane plane, NameLookup names) {
    boolean probed = key.service == null || key.code == ProblemCode.SERVER_BEHIND_ROUTER;
    if (updatedAt - problem.seenAt < (probed ? SETTLE_NANOS : RECOVERY_NANOS)) {
      return false;
    }
    VirtualServer.Key service = key.service;
    if (service != null) {
      problem.suspects.clearIf(server ->
          view.configured(service) ? !view.has(service, server) : view.lacks(service, server));
      if (!problem.suspects.isEmpty()) {
        boolean unobserved =
            !getsClients(view, service) || (plane != null && plane.isProxying(service));
        return unobserved && updatedAt - problem.failedAt >= UNOBSERVED_NANOS;
      }
    }
    problem
        .logged
        .values()
        .forEach(sign -> journal.accept(new JournalEvent.SignGone(sign.explanation(names))));
    return true;
  }

  List<Problem> problems() {
    NameLookup names = view.names();
    return open.entrySet().stream()
        .map(e -> problem(e.getKey(), e.getValue(), names).begunAt(e.getValue().since))
        .toList();
  }

  private Problem problem(Key key, Open problem, NameLookup names) {
    Diagnosis said = SymptomText.diagnosis(problem.latest.explanation(names));
    String summary =
        said.fact()
            + (problem.signs > 1
                ? "; 'sluice why' shows " + (problem.signs - 1) + " more like it"
                : "")
            + (problem.seenAt == updatedAt ? "" : " (seen earlier; a fix is not confirmed yet)");
    VirtualServer.Key service = key.service;
    if (service == null) {
      InetAddress vip = Objects.requireNonNull(key.address);
      return key.code
          .of(Subject.address(vip), summary, said.remedy())
          .criticalIf(view.held().contains(vip));
    }
    // A server that loops gets no clients.
    boolean harmless =
        key.code == ProblemCode.SERVER_BEHIND_ROUTER
            || (key.code == ProblemCode.SERVER_LOOPS && problem.othersServe);

    return key.code
        .of(names.subject(service), summary, said.remedy())
        .criticalIf(!harmless && traffic.isFailing(service) && getsClients(view, service));
  }
}
