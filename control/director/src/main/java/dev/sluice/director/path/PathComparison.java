package dev.sluice.director.path;

import dev.sluice.check.CheckResult;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.cluster.ConnectionSyncPolicy;
import dev.sluice.director.cluster.PeerServingAbility;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.path.ProbeTrial.Stage;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import dev.sluice.sync.PathReport;
import dev.sluice.sync.PathReport.Round;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares suspect probes with a peer, in <em>rounds</em>. This director publishes a request, both
 * run its probes at once, and the peer publishes its results. A probe that keeps failing here and
 * passing there is a fault of this director, which {@link PlaneState} gets.
 */
public final class PathComparison {
  /** A later report may describe another state of the network than this director's probes. */
  private static final long ROUND_TIMEOUT_NANOS = 3 * ClockReading.SECOND / 2;

  /** If a round takes longer, the two directors may not have listened at the same time. */
  private static final long OVERLAP_NANOS = 2 * ProbePaths.DURATION.toNanos();

  private final ServiceCatalog catalog;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final ConnectionSyncPolicy syncPolicy;
  private final PathScope scope = new PathScope();
  private final PathSuspects suspects;
  private final PathProber prober;
  private final NeighborWatch neighbors;
  private final Witnesses witnesses;
  private final Map<PathProbe, ProbeTrial> trials = new LinkedHashMap<>();

  /** When the services lost their last server, while their refusals may still be held back. */
  private final Map<VirtualServer.Key, Long> serverlessSince = new HashMap<>();

  /** The runs for the peers' current requests. */
  private Map<Long, PathProber.Run> answers = Map.of();

  private @Nullable OwnRound round;

  private record OwnRound(Round request, List<ProbeTrial> trials, PathProber.Run run, long began) {
    long deadline() {
      return began + ROUND_TIMEOUT_NANOS;
    }
  }

  /**
   * Creates the comparison, which does nothing without a {@code cluster} block.
   *
   * @param seed a number that is unique among the directors
   */
  public PathComparison(
      ServiceCatalog catalog,
      VipOwnershipTable addresses,
      PlaneState plane,
      PeerTracker peers,
      ConnectionSyncPolicy syncPolicy,
      long seed,
      EffectOutbox out) {
    this.catalog = catalog;
    this.plane = plane;
    this.peers = peers;
    this.syncPolicy = syncPolicy;
    suspects = new PathSuspects(addresses, scope);
    prober = new PathProber(catalog, scope, seed, out);
    neighbors = new NeighborWatch(scope, prober);
    witnesses = new Witnesses(scope, peers);
  }

  public void configure(Configuration next) {
    scope.configure(next);
    neighbors.reset();
    witnesses.reset(probe -> isIn(Stage.FAULT, probe));
  }

  public void on(DirectorInput.Clients clients, ClockReading now) {
    suspects.on(clients);
    if (trials.values().stream().noneMatch(t -> t.stage == Stage.BASELINE)) {
      witnesses
          .takeBaselines(suspects.forwarding().filter(p -> !trials.containsKey(p)), now.nanos())
          .forEach(trial -> trials.put(trial.probe, trial));
    }
  }

  public void on(CheckResult result, ClockReading now) {
    if (result.outcome() != null && !result.outcome().passed()) {
      prober.onFailure(result.id(), now.nanos());
    }
  }

  public void on(ProbeReport report, ClockReading now) {
    prober.on(report, now.nanos());
  }

  public void on(DirectorInput.PathsProbed probed, ClockReading now) {
    prober.on(probed, now.nanos());
  }

  /** Notes the table that the data plane is about to get, and holds refusals back before it. */
  public void onTable(ServiceTable table, ClockReading now) {
    if (scope.name() != null) {
      // The hold concerns all services, so a further one must not prolong it.
      long since = serverlessSince.values().stream().reduce(now.nanos(), Math::min);
      suspects.onTable(table).forEach(service -> serverlessSince.put(service, since));
      syncPolicy.holdRefusals(holdsRefusals());
    }
  }

  /** Watches the networks. The director calls this once a second. */
  public void tick() {
    List<PathScope.Network> networks = suspects.takeNetworks(neighbors::knowsNeighbors);
    if (witnesses.exist()) {
      neighbors.tick(networks.stream(), peers.electionPeers());
    }
  }

  /** Answers the peers, and advances this director's own comparison. */
  public void reconcile(ClockReading now) {
    long nanos = now.nanos();
    answerPeers();
    suspects.takeProbes().forEach(probe -> suspect(probe, List.of(), nanos));
    neighbors.takeFailures().forEach(failed -> suspect(failed.probe(), failed.addresses(), nanos));
    if (round != null) {
      finishRound(round, nanos);
    }
    trials.values().removeIf(trial -> isOver(trial, nanos));
    serverlessSince.values().removeIf(since -> nanos - since >= ProbeTrial.MAX_COMPARISON_NANOS);
    if (round == null && !trials.isEmpty()) {
      startRound(nanos);
    }
    reportFaults();
    syncPolicy.holdRefusals(holdsRefusals());
  }

  private void answerPeers() {
    Map<Long, PathProber.Run> next = new LinkedHashMap<>();
    for (Peer peer : peers.all()) {
      Round request = reportOf(peer).request();
      if (request != null && request.director().equals(scope.name())) {
        PathProber.Run run = answers.get(request.id());
        next.put(request.id(), run == null ? prober.answer(request.id(), request.results()) : run);
      }
    }
    answers = next;
  }

  private void suspect(PathProbe probe, List<InetAddress> addresses, long now) {
    ProbeTrial trial = trials.get(probe);
    if ((trial == null || trial.stage == Stage.BASELINE) && !witnesses.of(probe).isEmpty()) {
      trials.put(probe, new ProbeTrial(probe, addresses, now));
    }
  }

  private boolean isOver(ProbeTrial trial, long now) {
    List<InetAddress> vips = suspects.vipsOf(trial.probe);
    boolean disproved = trial.stage != Stage.BASELINE && suspects.isDisproved(trial.probe);
    if (disproved) {
      trial.onPassed(now);
    }
    trial.onTime(now);
    return vips.isEmpty()
        || (trial.probe.kind() != Kind.NEIGHBORS && catalog.poolOf(trial.probe.subject()) == null)
        || trial.stage == Stage.OVER
        || (trial.stage == Stage.FAULT ? trial.isPassing() && !anyPeerForwards(vips) : disproved);
  }

  private boolean anyPeerForwards(List<InetAddress> vips) {
    return peers.all().stream()
        .anyMatch(p -> PeerServingAbility.of(p.summary(), vips).canForward());
  }

  /** Asks the peer that the most urgent trial needs, also for the other trials that need it. */
  private void startRound(long now) {
    List<ProbeTrial> due =
        trials.values().stream().filter(t -> t.isDue(now)).sorted(ProbeTrial.URGENCY).toList();
    if (due.isEmpty()) {
      return;
    }
    String peer = peerFor(due.getFirst());
    List<ProbeTrial> chosen =
        due.stream().filter(t -> peerFor(t).equals(peer)).limit(PathProbe.MAX_PROBES).toList();
    chosen.forEach(trial -> trial.onAsked(peer, now));
    PathProber.Run run = prober.ask(chosen.stream().map(ProbeTrial::here).toList());
    var request = new Round(run.id, peer, chosen.stream().map(ProbeTrial::there).toList());
    round = new OwnRound(request, chosen, run, now);
  }

  private String peerFor(ProbeTrial trial) {
    return trial.choose(witnesses.of(trial.probe));
  }

  private void finishRound(OwnRound own, long now) {
    List<Result> results = own.run.results();
    Round answer = now < own.deadline() && results != null ? answerTo(own.request) : null;
    if (now < own.deadline() && answer == null) {
      return;
    }
    round = null;
    for (ProbeTrial trial : own.trials) {
      PathProbe probe = trial.probe;
      if (results == null) {
        trial.onTimeout();
        continue;
      }
      Result local = neighbors.withBaseline(resultIn(results, probe));
      Result remote = answer == null ? null : resultIn(answer.results(), probe);
      if (answer != null && remote != null && probe.kind() == Kind.FORWARDING) {
        if (remote.outcome() == Outcome.PASSED) {
          witnesses.onForwarded(probe, own.request.director());
        } else if (local.outcome() == Outcome.FAILED && now - own.began >= OVERLAP_NANOS) {
          remote = null;
        }
        local = withPeersChecks(local, answer);
      }
      trial.onRound(local, remote, witnesses.of(probe).size(), now);
      if (remote != null
          && local.outcome() != Outcome.PASSED
          && remote.outcome() != Outcome.PASSED) {
        neighbors.forget(probe);
      }
    }
  }

  /** This director's SYNs have the peer's address, so they fail if the servers reject that. */
  private static Result withPeersChecks(Result local, Round answer) {
    var checks = new PathProbe(Kind.CHECKS, local.probe().subject());
    return resultIn(answer.results(), checks).outcome() == Outcome.FAILED
        ? new Result(local.probe(), Outcome.FAILED, local.addresses())
        : local;
  }

  private @Nullable Round answerTo(Round request) {
    return peers.all().stream()
        .flatMap(peer -> reportOf(peer).answers().stream())
        .filter(answer -> answer.id() == request.id())
        .findFirst()
        .orElse(null);
  }

  private static Result resultIn(List<Result> results, PathProbe probe) {
    return results.stream()
        .filter(result -> result.probe().equals(probe))
        .findFirst()
        .orElse(Result.unknown(probe, List.of()));
  }

  static PathReport reportOf(Peer peer) {
    PathReport report = peer.summary() == null ? null : peer.summary().paths();
    return report == null ? PathReport.NONE : report;
  }

  private void reportFaults() {
    Map<InetAddress, Diagnosis> networks = new HashMap<>();
    Map<VirtualServer.Key, Diagnosis> services = new HashMap<>();
    for (ProbeTrial trial : trials.values()) {
      if (trial.stage == Stage.FAULT) {
        VirtualServer.Key subject = trial.probe.subject();
        Diagnosis fault =
            PathFaultText.of(
                trial,
                Objects.requireNonNull(scope.name()),
                catalog.names().label(subject),
                scope.deviceOf(subject.address()));
        if (trial.probe.kind() == Kind.NEIGHBORS) {
          suspects.vipsOf(trial.probe).forEach(vip -> networks.put(vip, fault));
        } else {
          services.putIfAbsent(subject, fault);
        }
      }
    }
    plane.setPathFaults(networks, services);
  }

  /**
   * Returns whether the plane should drop the SYNs that it would refuse, because a service has just
   * lost its last server, and a peer may yet get the clients.
   */
  private boolean holdsRefusals() {
    return serverlessSince.keySet().stream()
            .filter(service -> suspects.isServerless(service) && suspects.isServedHere(service))
            .map(service -> new PathProbe(Kind.CHECKS, service))
            .anyMatch(probe -> !suspects.vipsOf(probe).isEmpty() && !isIn(Stage.RESTING, probe))
        && witnesses.exist();
  }

  private boolean isIn(Stage stage, PathProbe probe) {
    ProbeTrial trial = trials.get(probe);
    return trial != null && trial.stage == stage;
  }

  /** Returns the report for the peers, or null without a {@code cluster} block. */
  public @Nullable PathReport published() {
    String name = scope.name();
    if (name == null) {
      return null;
    }
    List<Round> finished = new ArrayList<>();
    answers.forEach((id, run) -> {
      List<Result> results = run.results();
      if (results != null) {
        finished.add(new Round(id, name, results));
      }
    });
    return new PathReport(round == null ? null : round.request, finished, neighbors.published());
  }

  /** Returns when a round times out, or refusals are no longer held back. */
  public long nextDeadline() {
    return serverlessSince.values().stream()
        .map(since -> since + ProbeTrial.MAX_COMPARISON_NANOS)
        .reduce(round == null ? ClockReading.NEVER : round.deadline(), Math::min);
  }
}
