package dev.sluice.report.status;

import dev.sluice.api.status.KubernetesReport;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.director.port.Input.Kubernetes.Origin;
import dev.sluice.discovery.kubernetes.Allocation;
import dev.sluice.discovery.kubernetes.ClusterPlan;
import dev.sluice.discovery.kubernetes.ClusterSource;
import dev.sluice.discovery.kubernetes.Explanations;
import java.net.InetAddress;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What reports say of a Kubernetes cluster. A value, for any thread.
 *
 * @param allocates whether this director is the one that does
 * @param writeFault why it cannot write to the cluster; null: it can
 * @param storeFaults why the state is not stored
 */
public record KubernetesReports(
    ClusterPlan plan,
    Origin origin,
    ClusterSource.State state,
    boolean allocates,
    @Nullable String writeFault,
    List<String> storeFaults) {

  /** A full pool may leave thousands pending. */
  private static final int MOST_WARNINGS = 20;

  /** The part of the status. */
  public KubernetesReport report() {
    List<Allocation> all = plan.allocations();
    Set<InetAddress> used =
        all.stream().flatMap(a -> a.served().stream()).collect(Collectors.toSet());
    return new KubernetesReport(
        state.server(),
        state.connected(),
        state.since().truncatedTo(ChronoUnit.MILLIS).toString(),
        allocates,
        all.size(),
        (int) all.stream().filter(a -> a.served().isEmpty()).count(),
        plan.scope().settings().pools().stream()
            .map(pool ->
                new KubernetesReport.Pool(
                    pool.name(),
                    pool.ranges().stream().mapToLong(Kubernetes.Range::size).sum(),
                    used.stream().filter(pool::contains).count()))
            .toList());
  }

  /** What needs a human, in sentences. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>(connection());
    if (writeFault != null && state.connected()) {
      all.add("kubernetes: cannot record addresses or Events: " + writeFault);
    }
    all.addAll(storeFaults);
    List<String> problems =
        plan.allocations().stream()
            .flatMap(a ->
                a.problems().stream()
                    .map(p -> "kubernetes: Service " + a.service().id() + ": " + p.text()))
            .toList();
    problems.stream().limit(MOST_WARNINGS).forEach(all::add);
    if (problems.size() > MOST_WARNINGS) {
      all.add(
          "kubernetes: %d more problems of Services; 'kubectl get events -A --field-selector source=sluice' lists them"
              .formatted(problems.size() - MOST_WARNINGS));
    }
    return all;
  }

  private List<String> connection() {
    return state.fault() == null
        ? List.of()
        : List.of(
            "kubernetes: "
                + state.fault()
                + (origin == Origin.NOWHERE
                    ? "; no Service is known"
                    : "; the last known Services are served"));
  }

  /**
   * Adds what the cluster says to an answer of {@code why}, or answers in its place for an object
   * that is not in the table, such as a pending Service.
   */
  public Object explain(String kind, String name, Object answer) {
    var explanations = new Explanations(plan);
    if (kind.equals("real")) {
      List<String> notes = explanations.ofServer(name);
      return notes.isEmpty()
          ? answer
          : (answer instanceof WhyReal found ? found : new WhyReal(List.of())).with(notes);
    }
    if (!kind.equals("service")) {
      return answer;
    }
    WhyService found = answer instanceof WhyService why ? why : new WhyService(List.of(), null);
    List<String> notes =
        Stream.concat(
                Stream.of(name),
                found.services().stream().flatMap(p -> Stream.ofNullable(p.service().name())))
            .distinct()
            .flatMap(id -> explanations.ofService(id, waiting()).stream())
            .toList();
    return notes.isEmpty() ? answer : found.with(notes);
  }

  private String waiting() {
    if (!state.connected()) {
      return "this director is not connected to the API server";
    }
    if (!allocates) {
      return "another director allocates addresses, and has not recorded one; see its status";
    }
    return writeFault == null ? "its address is being recorded" : writeFault;
  }
}
