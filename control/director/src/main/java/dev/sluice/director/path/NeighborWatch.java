package dev.sluice.director.path;

import dev.sluice.director.path.PathScope.Network;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks the neighbors in the VIPs' networks, at most once a second and without a peer. It remembers
 * who answers, because the kernel forgets its neighbors when they are needed most.
 */
final class NeighborWatch {
  /** The daemon needs a thread for each network. */
  private static final int MAX_NETWORKS_PER_SECOND = 16;

  private final PathScope scope;
  private final PathProber prober;
  private final SequencedSet<PathProbe> due = new LinkedHashSet<>();
  private final Map<PathProbe, Result> answering = new LinkedHashMap<>();
  private PathProber.@Nullable Run run;

  NeighborWatch(PathScope scope, PathProber prober) {
    this.scope = scope;
    this.prober = prober;
  }

  /** Forgets what belongs to another configuration. */
  void reset() {
    due.clear();
    answering.keySet().retainAll(scope.networks().stream().map(Network::probe).toList());
  }

  /** Probes these networks, after those that are still due. Call it once a second. */
  void tick(Stream<Network> networks, List<Peer> peers) {
    networks.map(Network::probe).forEach(due::add);
    if (run == null && !due.isEmpty()) {
      List<Result> probes = new ArrayList<>();
      while (!due.isEmpty() && probes.size() < MAX_NETWORKS_PER_SECOND) {
        PathProbe probe = due.removeFirst();
        probes.add(Result.unknown(probe, neighborsToAsk(probe, peers)));
      }
      run = prober.ask(probes);
    }
  }

  boolean knowsNeighbors(Network network) {
    return answering.containsKey(network.probe());
  }

  /** Returns who has answered here or on a peer. Without any, the daemon chooses. */
  private List<InetAddress> neighborsToAsk(PathProbe probe, List<Peer> peers) {
    Network network = scope.networkOf(probe.subject().address());
    return Stream.concat(
            Stream.ofNullable(answering.get(probe)),
            peers.stream()
                .flatMap(peer -> PathComparison.reportOf(peer).neighbors().stream())
                .filter(
                    r -> Objects.equals(scope.networkOf(r.probe().subject().address()), network)))
        .findFirst()
        .map(Result::addresses)
        .orElse(List.of());
  }

  /** Returns the probes that have just failed. */
  List<Result> takeFailures() {
    List<Result> results = run == null ? null : run.results();
    if (results == null) {
      return List.of();
    }
    run = null;
    List<Result> failures = new ArrayList<>();
    for (Result result : results) {
      // A VIP answers only the director that does not have it.
      List<InetAddress> hosts =
          result.addresses().stream().filter(a -> !scope.isVirtual(a)).toList();
      Result kept = withBaseline(new Result(result.probe(), result.outcome(), hosts));
      if (!hosts.isEmpty() && kept.outcome() == Outcome.PASSED) {
        answering.merge(kept.probe(), kept, (old, next) -> isRouted(next.probe()) ? next : old);
      } else if (!hosts.isEmpty() && kept.outcome() == Outcome.FAILED) {
        failures.add(kept);
      }
    }
    return failures;
  }

  /**
   * Discards the failure of a gateway that has never answered, such as a static neighbor entry. No
   * peer can show that it should answer, because each director asks its own.
   */
  Result withBaseline(Result result) {
    Result before = answering.get(result.probe());
    return result.outcome() == Outcome.FAILED
            && isRouted(result.probe())
            && (before == null || !before.addresses().equals(result.addresses()))
        ? Result.unknown(result.probe(), List.of())
        : result;
  }

  private boolean isRouted(PathProbe probe) {
    Network network = scope.networkOf(probe.subject().address());
    return probe.kind() == PathProbe.Kind.NEIGHBORS && network != null && network.isRouted();
  }

  /** Lets the next probe choose other neighbors, because these do not answer the peer either. */
  void forget(PathProbe probe) {
    if (!isRouted(probe)) {
      answering.remove(probe);
    }
  }

  /** Returns who answers in the networks that the adverts do not test. */
  List<Result> published() {
    return answering.values().stream()
        .filter(r -> scope.isUntested(r.probe().subject().address()))
        .limit(PathProbe.MAX_PROBES)
        .toList();
  }
}
