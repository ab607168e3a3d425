package dev.sluice.director.path;

import dev.sluice.check.CheckTarget;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Directors that exchange their summaries, and the network that their path probes find. */
final class ProbedCluster {
  private static final long STEP_MILLIS = 50;
  private static final long PROBE_MILLIS = ProbePaths.DURATION.toMillis();

  long syncDelayMillis;
  private final List<Node> nodes = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private long millis;

  private record Run(Node node, ProbePaths probes, long began) {}

  static final class Node {
    final TestDirector director;
    final List<ProbePaths.Task> tasks = new ArrayList<>();
    final List<DirectorEffect.MoveInstances> moves = new ArrayList<>();

    /** The directors to which this one's servers cannot reply. */
    final Set<Node> unreachable = new HashSet<>();

    boolean forwards = true;
    boolean checksPass = true;
    boolean gatewayAnswers = true;
    Set<VirtualServer.Key> served = Set.of();
    Set<VirtualServer.Key> unserved = Set.of();

    private final String name;
    private final InetAddress address;
    private final TreeMap<Long, DirectorSummary> summaries = new TreeMap<>();

    private Node(String name, String address) {
      this.name = name;
      this.address = Blocks.ip(address);
      director = new TestDirector(name, DirectorOptions.DEFAULT);
      director.addresses = new HostAddresses(Set.of(Blocks.VIP), Set.of(Blocks.VIP), Set.of());
    }

    /** Starts or reloads, and lets all checks pass. */
    void configure(String text) {
      Configuration file =
          ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofDirector(name)).configuration();
      director.give(
          new DirectorInput.Configured(
              file, ServicePlan.of(file, true, true), Map.of(), director.environment));
      director.check(true, Blocks.ONE, Blocks.TWO);
    }

    void failClients(Set<VirtualServer.Key> services) {
      served = Set.of();
      unserved = services;
    }
  }

  Node add(String name, String address, String file) {
    var node = new Node(name, address);
    node.configure(file);
    nodes.add(node);
    return node;
  }

  void pass(long duration) {
    for (long end = millis + duration; millis < end; millis += STEP_MILLIS) {
      nodes.forEach(node -> node.summaries.put(millis, node.director.told()));
      runs.removeIf(run -> millis - run.began > 2 * PROBE_MILLIS);
      nodes.forEach(this::step);
    }
  }

  private void step(Node node) {
    TestDirector director = node.director;
    director.hear(nodes.stream().filter(n -> n != node).map(this::asPeer).toArray(Peer[]::new));
    if (millis % 1_000 == 0) {
      director.give(new DirectorInput.Clients(node.served, node.unserved));
    }
    for (Run run : runs) {
      if (run.node == node && millis == run.began + PROBE_MILLIS) {
        List<Result> results = run.probes.tasks().stream().map(t -> result(run, t)).toList();
        director.give(new DirectorInput.PathsProbed(run.probes.id(), results));
      }
    }
    director.pass(STEP_MILLIS);
    for (ProbePaths probes : director.all(ProbePaths.class)) {
      runs.add(new Run(node, probes, millis));
      node.tasks.addAll(probes.tasks());
    }
    node.moves.addAll(director.all(DirectorEffect.MoveInstances.class));
    var checks = director.all(DirectorEffect.ProbeChecks.class);
    director.forget();
    for (DirectorEffect.ProbeChecks probe : checks) {
      director.give(
          director.last(DirectorEffect.RunChecks.class).targets().stream()
              .filter(target -> probe.checks().contains(target.id()))
              .map(target -> attempt(target, node.checksPass))
              .toArray(DirectorInput[]::new));
    }
  }

  private static DirectorInput attempt(CheckTarget target, boolean passes) {
    var kind = passes ? ProbeReport.Kind.PASSED : ProbeReport.Kind.FAILED;
    return new DirectorInput.Probed(
        new ProbeReport(target.id(), target.checker(), kind, "", 0, passes));
  }

  private Peer asPeer(Node node) {
    var sent = node.summaries.floorEntry(millis - syncDelayMillis);
    Peer like = TestDirector.peer(Stage.IN_STEP, sent == null ? null : sent.getValue());
    return SamplePeers.peer(
        node.address, true, like.inbound(), like.outbound(), 0, 0, like.summary());
  }

  private Result result(Run run, ProbePaths.Task task) {
    return switch (task.probe().kind()) {
      case NEIGHBORS ->
          new Result(
              task.probe(), outcome(run.node.gatewayAnswers), List.of(Blocks.ip("10.0.0.1")));
      case CHECKS -> Result.unknown(task.probe(), List.of());
      case FORWARDING ->
          new Result(
              task.probe(),
              task.servers().isEmpty() || task.addresses().isEmpty()
                  ? Outcome.UNKNOWN
                  : outcome(runs.stream().anyMatch(other -> receives(run, other, task))),
              task.servers().isEmpty() ? List.of() : List.of(run.node.address));
    };
  }

  private static boolean receives(Run run, Run other, ProbePaths.Task task) {
    return other.node != run.node
        && other.probes.id() == run.probes.id()
        && Math.abs(other.began - run.began) < PROBE_MILLIS
        && other.node.forwards
        && !other.node.unreachable.contains(run.node)
        && other.probes.tasks().stream()
            .anyMatch(t ->
                t.probe().equals(task.probe())
                    && !t.servers().isEmpty()
                    && t.addresses().contains(run.node.address));
  }

  private static Outcome outcome(boolean passed) {
    return passed ? Outcome.PASSED : Outcome.FAILED;
  }
}
