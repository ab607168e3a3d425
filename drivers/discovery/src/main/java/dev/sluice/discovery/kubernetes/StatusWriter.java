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
import java.util.stream.Stream;

/**
 * Records allocations in the status of Services, and problems as their Events. It sets no
 * finalizer, so a Service can be deleted when no director runs any more. For one thread.
 */
final class StatusWriter {
  private static final System.Logger LOG = System.getLogger(StatusWriter.class.getName());

  /** The API server forgets an Event after an hour. */
  private static final long REPEAT_NANOS = Duration.ofMinutes(30).toNanos();

  /** Addresses that are probed at once; each takes an entry of the kernel's neighbour table. */
  private static final int PROBE_BATCH = 32;

  /** Where more addresses of the pools answer than this, one machine answers for all. */
  private static final int MOST_ANSWERING = 512;

  /** Statuses that were written and have not come back by the watch yet, by uid. */
  private final Map<String, ClusterService> written = new HashMap<>();

  private final Map<Reported, Long> reported = new HashMap<>();
  private Map<String, List<InetAddress>> earlier = Map.of();

  /** The uids of the Services that were served at the last write. */
  private Set<String> served = Set.of();

  /** By uid, why a Service has lost an address, until that is an Event: its new status hides it. */
  private final Map<String, List<Problem>> unannounced = new HashMap<>();

  private final ConflictProbe probe;
  private Set<InetAddress> answering = Set.of();

  private record Reported(String uid, Problem problem) {}

  StatusWriter(ConflictProbe probe) {
    this.probe = probe;
  }

  /** The addresses that the last write passed over, because other machines have them. */
  Set<InetAddress> answering() {
    return answering;
  }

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
    Set<InetAddress> probed = new HashSet<>();
    // The directors themselves answer for these.
    earlier.values().forEach(probed::addAll);
    written.values().forEach(service -> service.ingress().forEach(i -> probed.add(i.address())));
    answering = Set.of();
    List<Allocation> all = allocate(scope, cluster);
    Set<Reported> present = new HashSet<>();
    IOException failure = null;
    for (int i = 0; i < all.size(); i++) {
      while (allocates.getAsBoolean() && findsUsedAddress(all.subList(i, all.size()), probed)) {
        all = allocate(scope, cluster);
      }
      if (!allocates.getAsBoolean()) {
        return;
      }
      try {
        write(api, all.get(i), present, now);
      } catch (IOException e) {
        failure = failure == null ? e : failure;
      }
    }
    reported.keySet().retainAll(present);
    unannounced.keySet().retainAll(earlier.keySet());
    reportDisowned(api, scope, cluster);
    served =
        all.stream()
            .filter(a -> !a.served().isEmpty())
            .map(a -> a.service().uid())
            .collect(Collectors.toSet());
    if (failure != null) {
      throw failure;
    }
  }

  private List<Allocation> allocate(Scope scope, Cluster cluster) {
    return Allocator.allocate(
        scope, withWritten(cluster), cluster.nodes().values(), earlier, answering);
  }

  /**
   * Probes the next addresses if the first allocation has a new one; says whether any is in use.
   */
  private boolean findsUsedAddress(List<Allocation> next, Set<InetAddress> probed)
      throws IOException {
    if (next.getFirst().status().stream().allMatch(i -> probed.contains(i.address()))) {
      return false;
    }
    if (answering.size() > MOST_ANSWERING) {
      throw new IOException(
          "other machines answer ARP or neighbor discovery for more than "
              + MOST_ANSWERING
              + " addresses of the pools; turn off proxy ARP, or narrow the pools");
    }
    List<InetAddress> asked =
        next.stream()
            .flatMap(a -> a.status().stream())
            .map(Ingress::address)
            .filter(a -> !probed.contains(a))
            .distinct()
            .limit(PROBE_BATCH)
            .toList();
    Set<InetAddress> used = probe.inUse(asked);
    probed.addAll(asked);
    answering = Stream.concat(answering.stream(), used.stream()).collect(Collectors.toSet());
    return !used.isEmpty();
  }

  private void reportDisowned(ClusterApi api, Scope scope, Cluster cluster) throws IOException {
    for (ClusterService service : cluster.services().values()) {
      if (served.contains(service.uid()) && !service.belongsTo(scope.settings())) {
        api.addEvent(
            service,
            true,
            "NoLongerServed",
            "the director no longer serves its loadBalancerClass; see load_balancer_class and also_without_class in the kubernetes block");
      }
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
    boolean changes = !allocation.status().equals(service.ingress());
    if (!allocation.isRecorded()) {
      if (!api.setStatus(service, allocation.status(), allocation.grant())) {
        return;
      }
      written.put(service.uid(), allocation.recorded());
    }
    for (Ingress old : service.ingress()) {
      if (allocation.status().stream().noneMatch(i -> i.address().equals(old.address()))) {
        unannounced.put(service.uid(), allocation.problems());
        LOG.log(
            System.Logger.Level.WARNING,
            "kubernetes: {0} no longer has {1}",
            service.id(),
            Addresses.text(old.address()));
      }
    }
    for (Problem problem :
        Stream.concat(
                unannounced.getOrDefault(service.uid(), List.of()).stream(),
                allocation.problems().stream())
            .toList()) {
      var key = new Reported(service.uid(), problem);
      Long last = reported.get(key);
      if (last == null || now - last >= REPEAT_NANOS) {
        api.addEvent(service, true, problem.reason(), problem.text());
        reported.put(key, now);
      }
    }
    unannounced.remove(service.uid());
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
