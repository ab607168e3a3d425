package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.KubernetesReport;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.director.port.DirectorInput.Kubernetes.Origin;
import dev.sluice.discovery.kubernetes.KubernetesExplainer;
import dev.sluice.discovery.kubernetes.KubernetesPlan;
import dev.sluice.discovery.kubernetes.KubernetesWatcher;
import dev.sluice.discovery.kubernetes.ServiceAddressAllocation;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.HeapLimit;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the Kubernetes integration, from which the Kubernetes parts of the status, the
 * problems and {@code sluice why} are built. The daemon's {@code KubernetesService} creates it. It
 * is immutable, so any thread may use it.
 *
 * @param allocates whether this director is the one that allocates addresses to Services
 * @param writeFault why this director cannot write to the cluster, or null if it can
 * @param portsFault why the director's own ports are open on the Services' addresses, or null if
 *     they are closed
 * @param storeFaults why the state is not stored, by file
 */
public record KubernetesReports(
    KubernetesPlan plan,
    Origin origin,
    KubernetesWatcher.State state,
    boolean allocates,
    @Nullable String writeFault,
    @Nullable String portsFault,
    Map<Path, Diagnosis> storeFaults) {

  /** Builds the Kubernetes section of the status. */
  public KubernetesReport report() {
    List<ServiceAddressAllocation> all = plan.allocations();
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

  /**
   * Returns the problems with the Kubernetes cluster, and one problem for each Service that has a
   * fault.
   */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(connection());
    if (writeFault != null && state.connected()) {
      all.add(
          ProblemCode.KUBERNETES_WRITE_FAILED.of(
              Subject.DIRECTOR, "kubernetes: cannot record addresses or Events: " + writeFault));
    }
    if (portsFault != null) {
      all.add(
          ProblemCode.KUBERNETES_PORTS_OPEN.of(
              Subject.DIRECTOR,
              "kubernetes: the director's own ports answer on the addresses of Services: "
                  + portsFault));
    }
    all.addAll(ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, storeFaults));
    for (ServiceAddressAllocation a : plan.allocations()) {
      String id = a.service().id();
      Stream<String> oversized =
          Stream.ofNullable(plan.oversized().get(id))
              .map(servers ->
                  "its %d servers (ports times nodes or pods) do not fit into %s, so it keeps those that it had"
                      .formatted(servers, HeapLimit.OF_PROCESS.describe()));
      String facts =
          Stream.concat(a.problems().stream().map(p -> p.text()), oversized)
              .collect(Collectors.joining("; "));
      if (!facts.isEmpty()) {
        all.add(
            ProblemCode.KUBERNETES_SERVICE.of(
                Subject.of(Subject.Kind.KUBERNETES_SERVICE, id),
                "kubernetes: Service " + id + ": " + facts));
      }
    }
    return all;
  }

  private List<Problem> connection() {
    return state.fault() == null
        ? List.of()
        : List.of(
            ProblemCode.KUBERNETES_UNREACHABLE.of(
                Subject.DIRECTOR,
                "kubernetes: "
                    + state.fault()
                    + (origin == Origin.NOWHERE
                        ? "; no Service is known"
                        : "; the last known Services are served")));
  }

  /**
   * Adds notes from Kubernetes to a response of {@code sluice why}. For an object that is not in
   * the service table, such as a pending Service, the notes replace the response.
   */
  public Object explain(String kind, String name, Object answer) {
    var explanations = new KubernetesExplainer(plan);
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
