package dev.sluice.director.path;

import dev.sluice.check.CheckId;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServerCheckSample;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs path probes on this director. The daemon sends their packets, and the health checks make
 * extra attempts meanwhile. A run ends with the daemon's result.
 */
final class PathProber {
  /**
   * An overloaded server answers by chance, and one attempt that hangs fails several rounds. So a
   * peer vouches only for a server that has not failed there for this long.
   */
  private static final long STEADY_NANOS = QuorumTracker.RECOVERY_HOLD_NANOS;

  private final ServiceCatalog catalog;
  private final PathScope scope;
  private final EffectOutbox out;
  private final Map<Long, Run> running = new HashMap<>();
  private long lastId;

  /** When each server's checks last failed, oldest first, for {@link #STEADY_NANOS}. */
  private final SequencedMap<Server, Long> failures = new LinkedHashMap<>();

  private record Server(VirtualServer.Key pool, InetAddress address) {}

  /** One run of some probes. */
  static final class Run {
    final long id;
    private final boolean asks;
    private final Map<PathProbe, ServerCheckSample> checks = new HashMap<>();
    private @Nullable List<Result> results;

    private Run(long id, boolean asks) {
      this.id = id;
      this.asks = asks;
    }

    /** Returns a result for each probe, or null while they run. */
    @Nullable List<Result> results() {
      return results;
    }
  }

  PathProber(ServiceCatalog catalog, PathScope scope, long seed, EffectOutbox out) {
    this.catalog = catalog;
    this.scope = scope;
    this.out = out;
    lastId = seed;
  }

  /** Starts a run that this director has decided on. */
  Run ask(List<Result> probes) {
    return start(++lastId, true, probes);
  }

  /** Starts the run that a peer asks for. */
  Run answer(long id, List<Result> probes) {
    return start(id, false, probes);
  }

  private Run start(long id, boolean asks, List<Result> probes) {
    var run = new Run(id, asks);
    Set<CheckId> checks = new LinkedHashSet<>();
    List<ProbePaths.Task> tasks = new ArrayList<>();
    for (Result one : probes) {
      PathProbe probe = one.probe();
      ServicePool pool = probe.kind() == Kind.NEIGHBORS ? null : catalog.poolOf(probe.subject());
      if (pool != null && probe.kind() == Kind.CHECKS) {
        var sample = new ServerCheckSample(pool, sample(toCheck(pool, one.addresses()), id));
        run.checks.put(probe, sample);
        checks.addAll(sample.checks());
      }
      tasks.add(
          new ProbePaths.Task(
              probe,
              scope.deviceOf(probe.subject().address()),
              one.addresses(),
              pool != null && probe.kind() == Kind.FORWARDING
                  ? sample(forwardedServers(pool, probe.subject()), id)
                  : List.of()));
    }
    running.put(id, run);
    if (!checks.isEmpty()) {
      out.add(new DirectorEffect.ProbeChecks(checks));
    }
    out.add(new ProbePaths(id, asks, tasks));
    return run;
  }

  /** Returns the servers that get new clients, or all servers while none gets any. */
  private static List<Real> candidates(ServicePool pool) {
    List<Real> active = pool.desiredService().reals().stream().filter(r -> r.weight() > 0).toList();
    return active.isEmpty() ? pool.configuredServers() : active;
  }

  /** The peer may only have been the first to notice that one of many servers is back. */
  private static List<Real> toCheck(ServicePool pool, List<InetAddress> passingAtPeer) {
    List<Real> all = candidates(pool);
    List<Real> named = all.stream().filter(r -> passingAtPeer.contains(r.key().address())).toList();
    return named.isEmpty() ? all : named;
  }

  /** Only direct routing and NAT keep the client's address. A director would answer itself. */
  private List<Real> forwardedServers(ServicePool pool, VirtualServer.Key service) {
    return candidates(pool).stream()
        .filter(r -> r.method() == ForwardingMethod.DR || r.method() == ForwardingMethod.NAT)
        .filter(r -> !scope.isDirector(r.key().address()))
        .map(r -> new Real(endpoint(pool, service, r), r.weight(), r.method()))
        .toList();
  }

  private ServiceTable.RealKey endpoint(ServicePool pool, VirtualServer.Key service, Real server) {
    return catalog.plan().groups().serverEndpoint(pool.key(), service, server.key());
  }

  /** Directors with the same servers choose the same ones, and others in each round. */
  private static List<Real> sample(List<Real> servers, long round) {
    List<Real> sorted =
        servers.stream().sorted(Comparator.comparingInt(r -> r.key().hashCode())).toList();
    int count = Math.min(PathProbe.MAX_TARGETS, sorted.size());
    List<Real> chosen = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      chosen.add(
          sorted.get(Math.floorMod(round + (long) i * sorted.size() / count, sorted.size())));
    }
    return chosen;
  }

  void on(ProbeReport report, long now) {
    if (report.kind() != ProbeReport.Kind.PASSED) {
      onFailure(report.id(), now);
    }
    running.values().forEach(run -> run.checks.values().forEach(sample -> sample.on(report)));
  }

  void onFailure(CheckId check, long now) {
    forgetOldFailures(now);
    failures.putLast(new Server(check.service(), check.address()), now);
  }

  private void forgetOldFailures(long now) {
    while (!failures.isEmpty() && now - failures.firstEntry().getValue() >= STEADY_NANOS) {
      failures.pollFirstEntry();
    }
  }

  void on(DirectorInput.PathsProbed probed, long now) {
    Run run = running.remove(probed.id());
    if (run != null) {
      forgetOldFailures(now);
      run.results = probed.results().stream().map(result -> withChecks(result, run)).toList();
    }
  }

  private Result withChecks(Result result, Run run) {
    ServerCheckSample sample = run.checks.get(result.probe());
    if (sample == null) {
      return result;
    }
    List<InetAddress> passed =
        sample.passed().stream()
            .filter(server -> run.asks || !failures.containsKey(new Server(sample.pool(), server)))
            .toList();
    return passed.isEmpty() && sample.outcome() == Outcome.PASSED
        ? Result.unknown(result.probe(), passed)
        : new Result(result.probe(), sample.outcome(), passed);
  }
}
