package dev.sluice.discovery.kubernetes;

import dev.sluice.discovery.kubernetes.ClusterService.Ingress;
import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Records allocations in the status of Services, and problems as their Events. It sets no
 * finalizer, so a Service can be deleted when no director runs any more. For one thread.
 */
final class StatusWriter {
  private static final System.Logger LOG = System.getLogger(StatusWriter.class.getName());

  /** The API server forgets an Event after an hour. */
  private static final long REPEAT_NANOS = Duration.ofMinutes(30).toNanos();

  /** Statuses that were written and have not come back by the watch yet, by uid. */
  private final Map<String, ClusterService> written = new HashMap<>();

  private final Map<Reported, Long> reported = new HashMap<>();
  private Map<String, List<InetAddress>> earlier = Map.of();

  private record Reported(String uid, Problem problem) {}

  /** Notes the addresses that Services have, on a director that may have to write them again. */
  void remember(Cluster cluster) {
    Map<String, List<InetAddress>> next = new HashMap<>();
    for (ClusterService service : cluster.services().values()) {
      next.put(
          service.uid(),
          service.ingress().isEmpty()
              ? earlier.getOrDefault(service.uid(), List.of())
              : service.ingress().stream().map(Ingress::address).toList());
    }
    earlier = next;
  }

  /**
   * Writes what is due.
   *
   * @param allocates whether this director still is the one that does
   * @throws IOException the first failure; one Service that is refused does not hold up the others
   */
  void write(ClusterApi api, Scope scope, Cluster cluster, BooleanSupplier allocates, long now)
      throws IOException {
    List<Allocation> all =
        Allocator.allocate(scope, withWritten(cluster), cluster.nodes().values(), earlier);
    Set<Reported> present = new HashSet<>();
    IOException failure = null;
    for (Allocation allocation : all) {
      if (!allocates.getAsBoolean()) {
        return;
      }
      try {
        write(api, allocation, present, now);
      } catch (IOException e) {
        failure = failure == null ? e : failure;
      }
    }
    reported.keySet().retainAll(present);
    if (failure != null) {
      throw failure;
    }
  }

  /** Without them an address that was just given would count as free. */
  private List<ClusterService> withWritten(Cluster cluster) {
    List<ClusterService> services = new ArrayList<>();
    Map<String, ClusterService> unseen = new HashMap<>();
    for (ClusterService service : cluster.services().values()) {
      ClusterService ours = written.get(service.uid());
      if (ours != null && ours.version().equals(service.version())) {
        unseen.put(service.uid(), ours);
      }
      services.add(unseen.getOrDefault(service.uid(), service));
    }
    written.keySet().retainAll(unseen.keySet());
    return services;
  }

  /** Versions of another connection mean nothing: a backup may have been restored. */
  void reconnected() {
    written.clear();
  }

  private void write(ClusterApi api, Allocation allocation, Set<Reported> present, long now)
      throws IOException {
    ClusterService service = allocation.service();
    allocation.problems().forEach(problem -> present.add(new Reported(service.uid(), problem)));
    boolean changes = !allocation.isRecorded();
    if (changes) {
      if (!api.setStatus(service, allocation.status())) {
        return;
      }
      written.put(service.uid(), service.with(allocation.status()));
    }
    for (Problem problem : allocation.problems()) {
      var key = new Reported(service.uid(), problem);
      Long last = reported.get(key);
      if (last == null || now - last >= REPEAT_NANOS) {
        api.addEvent(service, true, problem.reason(), problem.text());
        reported.put(key, now);
      }
    }
    if (changes && !allocation.status().isEmpty()) {
      String addresses =
          allocation.status().stream()
              .map(i -> Addresses.text(i.address()))
              .collect(Collectors.joining(", "));
      LOG.log(System.Logger.Level.INFO, "kubernetes: {0} is assigned {1}", service.id(), addresses);
      api.addEvent(service, false, "EnsuredLoadBalancer", "assigned " + addresses);
    }
  }
}
