package dev.sluice.sim.cluster;

import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Carries the packets of the directors' path probes. */
final class SimulatedPathProbes {
  private static final long DURATION_NANOS = ProbePaths.DURATION.toNanos();
  private static final InetAddress GATEWAY = InetAddress.ofLiteral("192.0.2.254");

  private record Run(SimulatedHost host, ProbePaths probes, long beganAt) {}

  private final SimulatedCluster cluster;
  private final List<Run> recent = new ArrayList<>();

  SimulatedPathProbes(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  void probe(SimulatedHost host, ProbePaths probes, Consumer<DirectorInput> done) {
    var run = new Run(host, probes, cluster.now());
    recent.removeIf(other -> run.beganAt - other.beganAt > 2 * DURATION_NANOS);
    recent.add(run);
    cluster.scheduler.after(
        DURATION_NANOS,
        () -> {
          List<Result> results = probes.tasks().stream().map(task -> result(run, task)).toList();
          done.accept(new DirectorInput.PathsProbed(probes.id(), results));
        });
  }

  private Result result(Run run, ProbePaths.Task task) {
    return switch (task.probe().kind()) {
      case NEIGHBORS ->
          new Result(
              task.probe(),
              outcome(cluster.reachability.reachesGateway(run.host)),
              List.of(GATEWAY));
      case CHECKS -> Result.unknown(task.probe(), List.of());
      case FORWARDING -> {
        boolean received = recent.stream().anyMatch(other -> receives(run, other, task));
        yield task.servers().isEmpty()
            ? Result.unknown(task.probe(), List.of())
            : new Result(
                task.probe(),
                task.addresses().isEmpty() ? Outcome.UNKNOWN : outcome(received),
                run.host.spec().addresses().stream().limit(1).toList());
      }
    };
  }

  private static Outcome outcome(boolean passed) {
    return passed ? Outcome.PASSED : Outcome.FAILED;
  }

  /** Returns whether a server answers the other director's SYN while this one listens. */
  private boolean receives(Run run, Run other, ProbePaths.Task task) {
    return other.probes.id() == run.probes.id()
        && other.probes.asks() != run.probes.asks()
        && Math.abs(other.beganAt - run.beganAt) < DURATION_NANOS
        && cluster.reachability.passesForeignSources(other.host)
        && other.probes.tasks().stream()
            .filter(theirs -> theirs.probe().equals(task.probe()) && !theirs.addresses().isEmpty())
            .flatMap(theirs -> theirs.servers().stream())
            .map(server -> server.key().address())
            .anyMatch(server -> reaches(other.host, server) && reaches(run.host, server));
  }

  private boolean reaches(SimulatedHost host, InetAddress server) {
    return cluster.refuses(host, server)
        || (host.linked() && cluster.reachability.reachesServer(host, server));
  }
}
