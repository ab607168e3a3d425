package dev.sluice.discovery.kubernetes;

import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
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
 * Writes allocated addresses to the status of Kubernetes Services, and reports their problems as
 * Events. Before it assigns a new address, it checks with an {@link AddressConflictProbe} that no
 * other host uses the address. It sets no finalizer, so a Service can be deleted even if no
 * director is running.
 *
 * <p>Only the {@code sluice-allocator} thread of {@link KubernetesWatcher} uses it.
 */
final class KubernetesStatusWriter {
  private static final System.Logger LOG = System.getLogger(KubernetesStatusWriter.class.getName());

  /**
   * The interval at which the Event of a lasting problem is repeated, because the API server
   * deletes an Event after an hour.
   */
  private static final long REPEAT_NANOS = Duration.ofMinutes(30).toNanos();

  /**
   * The number of addresses that are probed at once. Each takes an entry in the kernel's neighbor
   * table.
   */
  private static final int PROBE_BATCH = 32;

  /**
   * If more pool addresses than this respond to probes, one host is assumed to respond for all of
   * them, as with proxy ARP.
   */
  private static final int MAX_IN_USE_ELSEWHERE = 512;

  /** The Services whose status was written but has not come back through the watch yet, by UID. */
  private final Map<String, LoadBalancerService> written = new HashMap<>();

  private final Map<Reported, Long> reported = new HashMap<>();
  private Map<String, List<InetAddress>> previousAddresses = Map.of();

  /** The UIDs of the Services that were served at the last write. */
  private Set<String> served = Set.of();

  /**
   * Why each Service has lost an address, by UID. The reasons are kept until their Events are
   * written, because they cannot be derived from the new status.
   */
  private final Map<String, List<KubernetesServiceProblem>> pendingEvents = new HashMap<>();

  private final AddressConflictProbe probe;
  private Set<InetAddress> inUseElsewhere = Set.of();

  private record Reported(String uid, KubernetesServiceProblem problem) {}

  KubernetesStatusWriter(AddressConflictProbe probe) {
    this.probe = probe;
  }

  /** Returns the addresses that the last write skipped, because other hosts use them. */
  Set<InetAddress> inUseElsewhere() {
    return inUseElsewhere;
  }

  /**
   * Remembers the Services' addresses, so that this director can restore them if a status is lost.
   */
  void remember(KubernetesSnapshot cluster) {
    Map<String, List<InetAddress>> next = new HashMap<>();
    for (LoadBalancerService service : cluster.services().values()) {
      next.put(
          service.uid(),
          service.ingress().isEmpty()
              ? previousAddresses.getOrDefault(service.uid(), List.of())
              : service.ingress().stream().map(Ingress::address).toList());
    }
    previousAddresses = next;
  }

  /**
   * Allocates addresses, and writes the statuses and Events that are outstanding.
   *
   * @param allocates returns whether this is still the director that allocates
   * @throws IOException the first failure, after the other Services have been written
   */
  void write(
      ClusterApi api,
      KubernetesAddressPolicy scope,
      KubernetesSnapshot cluster,
      BooleanSupplier allocates,
      long now)
      throws IOException {
    Set<InetAddress> probed = new HashSet<>();
    // Do not probe addresses that are already assigned: the directors themselves would respond.
    previousAddresses.values().forEach(probed::addAll);
    written.values().forEach(service -> service.ingress().forEach(i -> probed.add(i.address())));
    inUseElsewhere = Set.of();
    List<ServiceAddressAllocation> all = allocate(scope, cluster);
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
    pendingEvents.keySet().retainAll(previousAddresses.keySet());
    reportNoLongerServed(api, scope, cluster);
    served =
        all.stream()
            .filter(a -> !a.served().isEmpty())
            .map(a -> a.service().uid())
            .collect(Collectors.toSet());
    if (failure != null) {
      throw failure;
    }
  }

  private List<ServiceAddressAllocation> allocate(
      KubernetesAddressPolicy scope, KubernetesSnapshot cluster) {
    return ServiceAddressAllocator.allocate(
        scope,
        withPendingWrites(cluster),
        cluster.nodes().values(),
        previousAddresses,
        inUseElsewhere);
  }

  /**
   * Probes a batch of upcoming addresses if the first allocation has one that has not been probed.
   * Returns whether any of them is in use.
   */
  private boolean findsUsedAddress(List<ServiceAddressAllocation> next, Set<InetAddress> probed)
      throws IOException {
    if (next.getFirst().status().stream().allMatch(i -> probed.contains(i.address()))) {
      return false;
    }
    if (inUseElsewhere.size() > MAX_IN_USE_ELSEWHERE) {
      throw new IOException(
          "other machines answer ARP or neighbor discovery for more than "
              + MAX_IN_USE_ELSEWHERE
              + " addresses of the pools; turn off proxy ARP, or narrow the pools");
    }
    List<InetAddress> batch =
        next.stream()
            .flatMap(a -> a.status().stream())
            .map(Ingress::address)
            .filter(a -> !probed.contains(a))
            .distinct()
            .limit(PROBE_BATCH)
            .toList();
    Set<InetAddress> used = probe.inUse(batch);
    probed.addAll(batch);
    inUseElsewhere =
        Stream.concat(inUseElsewhere.stream(), used.stream()).collect(Collectors.toSet());
    return !used.isEmpty();
  }

  private void reportNoLongerServed(
      ClusterApi api, KubernetesAddressPolicy scope, KubernetesSnapshot cluster)
      throws IOException {
    for (LoadBalancerService service : cluster.services().values()) {
      if (served.contains(service.uid()) && !service.belongsTo(scope.settings())) {
        api.addEvent(
            service,
            true,
            "NoLongerServed",
            "the director no longer serves its loadBalancerClass; see load_balancer_class and also_without_class in the kubernetes block");
      }
    }
  }

  /**
   * Returns the Services with the written statuses that the watch has not delivered yet. Without
   * these, an address that was just assigned would count as free.
   */
  private List<LoadBalancerService> withPendingWrites(KubernetesSnapshot cluster) {
    List<LoadBalancerService> services = new ArrayList<>();
    Map<String, LoadBalancerService> unseen = new HashMap<>();
    for (LoadBalancerService service : cluster.services().values()) {
      LoadBalancerService lastWritten = written.get(service.uid());
      if (lastWritten != null && lastWritten.version().equals(service.version())) {
        unseen.put(service.uid(), lastWritten);
      }
      services.add(unseen.getOrDefault(service.uid(), service));
    }
    written.keySet().retainAll(unseen.keySet());
    return services;
  }

  /**
   * Forgets the pending writes. Resource versions from an earlier connection cannot be compared,
   * because the cluster may have been restored from a backup.
   */
  void reconnected() {
    written.clear();
  }

  private void write(
      ClusterApi api, ServiceAddressAllocation allocation, Set<Reported> present, long now)
      throws IOException {
    LoadBalancerService service = allocation.service();
    allocation.problems().forEach(problem -> present.add(new Reported(service.uid(), problem)));
    boolean changes = !allocation.status().equals(service.ingress());
    if (!allocation.isRecorded()) {
      if (!api.setStatus(service, allocation.status(), allocation.grant())) {
        return;
      }
      written.put(service.uid(), allocation.withNewStatus());
    }
    for (Ingress old : service.ingress()) {
      if (allocation.status().stream().noneMatch(i -> i.address().equals(old.address()))) {
        pendingEvents.put(service.uid(), allocation.problems());
        LOG.log(
            System.Logger.Level.WARNING,
            "kubernetes: {0} no longer has {1}",
            service.id(),
            Addresses.text(old.address()));
      }
    }
    for (KubernetesServiceProblem problem :
        Stream.concat(
                pendingEvents.getOrDefault(service.uid(), List.of()).stream(),
                allocation.problems().stream())
            .toList()) {
      var key = new Reported(service.uid(), problem);
      Long last = reported.get(key);
      if (last == null || now - last >= REPEAT_NANOS) {
        api.addEvent(service, true, problem.reason(), problem.text());
        reported.put(key, now);
      }
    }
    pendingEvents.remove(service.uid());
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
