package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.Kubernetes.Pool;
import dev.sluice.config.model.service.Kubernetes.Range;
import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns addresses from the configured pools to Kubernetes Services of type LoadBalancer. It does
 * no I/O and is deterministic, so every director computes the same result. {@link KubernetesPlan}
 * uses the result to decide what to serve, and {@link KubernetesStatusWriter} to update the
 * Services.
 *
 * <p>Allocation has three rounds, each from the oldest Service to the newest:
 *
 * <ol>
 *   <li>Services keep the addresses in their status.
 *   <li>Services get the addresses that they request, or that they had before their status was
 *       lost.
 *   <li>The remaining Services get free addresses.
 * </ol>
 *
 * <p>A request therefore never takes an address from another Service. Services may share an address
 * if their annotations have the same <em>sharing key</em> and their ports do not overlap. An edit
 * of the key or the ports can break that. The Service that has not been edited since its allocation
 * then keeps the address, and otherwise the older one. To detect an edit, each Service's status
 * records an {@link AddressGrant}, which describes the request for which the addresses were
 * allocated.
 */
final class ServiceAddressAllocator {
  private final KubernetesAddressPolicy scope;

  /** For each address, the Services that have it or are about to get it. */
  private final Map<InetAddress, List<Claim>> claimsByAddress = new LinkedHashMap<>();

  private final Map<String, Set<InetAddress>> bySharingKey = new HashMap<>();

  /**
   * The addresses of nodes, other hosts and other load balancers' Services, each with a description
   * of its user.
   */
  private final Map<InetAddress, String> foreign = new HashMap<>();

  /** For each range, the index below which nothing is free. */
  private final Map<Range, Integer> cursors = new HashMap<>();

  /**
   * The allocation of one Service while it is being computed. The maps are keyed by address family,
   * which is the address width in bits, 32 or 128.
   *
   * @param served the addresses that the Service already has and may keep, which every director
   *     serves
   * @param status the addresses that the Service's status should have, including newly assigned
   *     ones
   */
  private record Claim(
      LoadBalancerService service,
      KubernetesServiceOptions options,
      Map<Integer, InetAddress> served,
      Map<Integer, InetAddress> status,
      Map<Integer, KubernetesServiceProblem> problems) {

    /**
     * Returns whether the Service's sharing settings differ from those recorded when its address
     * was allocated.
     */
    boolean hasChangedSharing() {
      String granted = service.grant().sharing();
      return !granted.isEmpty() && !granted.equals(AddressGrant.sharingOf(service, options));
    }

    /**
     * Returns whether the Service explicitly requests the address and already has it in its status.
     */
    boolean hasAsRequested(InetAddress address) {
      return address.equals(requested(Addresses.width(address)))
          && service.ingress().stream().anyMatch(i -> i.address().equals(address));
    }

    @Nullable InetAddress requested(int family) {
      List<InetAddress> all = options.addresses();
      return all == null
          ? null
          : all.stream().filter(a -> Addresses.width(a) == family).findFirst().orElse(null);
    }
  }

  private ServiceAddressAllocator(KubernetesAddressPolicy scope) {
    this.scope = scope;
  }

  /**
   * Returns the allocations of the Services that sluice is responsible for, oldest first.
   *
   * @param earlier previous addresses by Service UID. A Service whose status has lost its
   *     addresses, for example when a backup was restored, gets them again
   * @param inUseElsewhere addresses that other hosts on the network use
   */
  static List<ServiceAddressAllocation> allocate(
      KubernetesAddressPolicy scope,
      Collection<LoadBalancerService> services,
      Collection<KubernetesNode> nodes,
      Map<String, List<InetAddress>> earlier,
      Set<InetAddress> inUseElsewhere) {
    var allocator = new ServiceAddressAllocator(scope);
    inUseElsewhere.forEach(a -> allocator.foreign.put(a, "a machine on the director's network"));
    for (KubernetesNode node : nodes) {
      node.addresses().forEach(a -> allocator.foreign.put(a, "node " + node.name()));
    }
    List<Claim> claims = new ArrayList<>();
    for (LoadBalancerService service :
        services.stream().sorted(LoadBalancerService.BY_AGE).toList()) {
      if (service.belongsTo(scope.settings())) {
        claims.add(
            new Claim(
                service,
                KubernetesServiceOptions.of(service, scope.settings()),
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>()));
      } else {
        service
            .ingress()
            .forEach(i ->
                allocator.foreign.put(i.address(), service.id() + ", of another load balancer"));
      }
    }
    claims.stream()
        .sorted(Comparator.comparing(Claim::hasChangedSharing))
        .forEachOrdered(allocator::keepExisting);
    claims.forEach(claim ->
        allocator.grantRequested(claim, earlier.getOrDefault(claim.service.uid(), List.of())));
    claims.forEach(allocator::assignFree);
    return claims.stream().map(allocator::result).toList();
  }

  private void keepExisting(Claim claim) {
    for (Ingress ingress : claim.service.ingress()) {
      InetAddress address = ingress.address();
      int family = Addresses.width(address);
      if (!claim.service.families().contains(family) || claim.status.containsKey(family)) {
        continue;
      }
      String refusal = scope.refusal(address);
      String conflict = conflict(claim, address);
      if (refusal != null) {
        // Keep the address in the status: a mistake in the pools must not renumber Services.
        claim.status.put(family, address);
        claim.problems.put(
            family,
            new KubernetesServiceProblem(
                "AddressNotInPool",
                "its address %s %s, and is not served; change the pools, or ask for another address or a pool by annotation"
                    .formatted(Addresses.text(address), refusal)));
      } else if (conflict != null) {
        claim.problems.put(
            family,
            new KubernetesServiceProblem(
                "AddressConflict",
                "its address %s %s; %s"
                    .formatted(
                        Addresses.text(address),
                        conflict,
                        claim.hasChangedSharing()
                            ? "this Service was edited, so the other one keeps it"
                            : "the older Service keeps it")));
      } else {
        claim.served.put(family, address);
        assign(claim, address);
        String limit = namespaceLimit(claim, address);
        if (limit != null) {
          claim.problems.put(
              family,
              new KubernetesServiceProblem(
                  "NamespaceNotAllowed",
                  "its address %s %s; it is served until the Service is deleted or asks for another pool"
                      .formatted(Addresses.text(address), limit)));
        }
      }
    }
  }

  private void grantRequested(Claim claim, List<InetAddress> earlier) {
    for (int family : claim.service.families()) {
      InetAddress requested = claim.requested(family);
      if (requested == null) {
        earlier.stream()
            .filter(a -> Addresses.width(a) == family && !claim.status.containsKey(family))
            .filter(a -> unavailableReason(claim, a) == null)
            .findFirst()
            .ifPresent(a -> assign(claim, a));
      } else if (!requested.equals(claim.served.get(family))) {
        String reason = unavailableReason(claim, requested);
        if (reason == null) {
          claim.problems.remove(family);
          assign(claim, requested);
        } else {
          claim.problems.put(
              family,
              new KubernetesServiceProblem(
                  "AddressUnavailable",
                  "the requested address %s %s; ask for another one"
                      .formatted(Addresses.text(requested), reason)));
        }
      }
    }
  }

  private void assignFree(Claim claim) {
    String name = claim.options.pool();
    List<Pool> pools =
        scope.settings().pools().stream()
            .filter(p -> name.isEmpty() ? !p.onRequest() : p.name().equals(name))
            .sorted(Comparator.comparing(p -> p.namespaces().isEmpty()))
            .toList();
    for (int family : claim.service.families()) {
      InetAddress present = claim.status.get(family);
      boolean stays =
          present != null
              && (name.isEmpty()
                  || (scope.refusal(present) == null
                      && pools.stream().anyMatch(p -> p.contains(present))));
      if (stays || claim.options.addresses() == null || claim.requested(family) != null) {
        continue;
      }
      if (present != null && name.equals(claim.service.grant().pool())) {
        // The Service still requests the pool that the address came from, so it is the pools that
        // were edited.
        claim.problems.putIfAbsent(
            family,
            new KubernetesServiceProblem(
                "AddressNotInPool",
                "its address %s is no longer in pool %s, and is still served; change the pools, or the Service's annotation"
                    .formatted(Addresses.text(present), KubernetesServiceProblem.quote(name))));
        continue;
      }
      List<Range> ranges =
          pools.stream()
              .filter(p -> p.admits(claim.service.namespace()))
              .flatMap(p -> p.ranges().stream())
              .filter(r -> Addresses.width(r.first()) == family)
              .toList();
      InetAddress address = choose(claim, ranges);
      boolean optional =
          family != claim.service.families().getFirst() && !claim.service.needsAllFamilies();
      if (address != null) {
        assign(claim, address);
      } else if (!(optional && ranges.isEmpty())) {
        claim.problems.put(family, noAddressProblem(claim, pools, ranges, family));
      }
    }
  }

  private KubernetesServiceProblem noAddressProblem(
      Claim claim, List<Pool> pools, List<Range> ranges, int family) {
    String requested = claim.options.pool();
    String version = family == 32 ? "IPv4" : "IPv6";
    if (pools.isEmpty()) {
      return new KubernetesServiceProblem(
          "UnknownPool",
          (requested.isEmpty()
                  ? "it asks for no pool"
                  : "there is no pool " + KubernetesServiceProblem.quote(requested))
              + "; ask for one of "
              + names(scope.settings().pools()));
    }
    String namespace = claim.service.namespace();
    List<Pool> allowed = pools.stream().filter(p -> p.admits(namespace)).toList();
    if (allowed.isEmpty()) {
      return new KubernetesServiceProblem(
          "NamespaceNotAllowed",
          "pool %s is not for the namespace %s; ask for another pool, or add the namespace to it"
              .formatted(names(pools), KubernetesServiceProblem.quote(namespace)));
    }

    return new KubernetesServiceProblem(
        "PoolExhausted",
        "pool %s has no %s address; add a range to it"
            .formatted(names(allowed), ranges.isEmpty() ? version : "free " + version));
  }

  private static String names(List<Pool> pools) {
    return pools.stream().map(Pool::name).collect(Collectors.joining(", "));
  }

  /**
   * Returns an address that the Service can share, or else the first free address. Returns null if
   * there is neither.
   */
  private @Nullable InetAddress choose(Claim claim, List<Range> ranges) {
    for (InetAddress shared : bySharingKey.getOrDefault(claim.options.sharingKey(), Set.of())) {
      if (ranges.stream().anyMatch(r -> r.contains(shared))
          && unavailableReason(claim, shared) == null) {
        return shared;
      }
    }
    for (Range range : ranges) {
      int size = range.size();
      for (int i = cursors.getOrDefault(range, 0); i < size; i++) {
        InetAddress address = range.get(i);
        cursors.put(range, i + 1);
        if (!claimsByAddress.containsKey(address) && unavailableReason(claim, address) == null) {
          return address;
        }
      }
    }
    return null;
  }

  private void assign(Claim claim, InetAddress address) {
    claim.status.put(Addresses.width(address), address);
    claimsByAddress.computeIfAbsent(address, _ -> new ArrayList<>()).add(claim);
    if (!claim.options.sharingKey().isEmpty()) {
      bySharingKey
          .computeIfAbsent(claim.options.sharingKey(), _ -> new LinkedHashSet<>())
          .add(address);
    }
  }

  /** Returns why the address cannot be newly assigned to the Service, or null if it can. */
  private @Nullable String unavailableReason(Claim claim, InetAddress address) {
    String refusal = scope.refusal(address);
    if (refusal != null) {
      return refusal;
    }
    String limit = namespaceLimit(claim, address);
    if (limit != null) {
      return limit;
    }
    String other = foreign.get(address);
    return other != null ? "is used by " + other : conflict(claim, address);
  }

  private @Nullable String namespaceLimit(Claim claim, InetAddress address) {
    Pool pool = scope.settings().poolOf(address);
    String namespace = claim.service.namespace();
    return pool == null || pool.admits(namespace)
        ? null
        : "is in pool "
            + pool.name()
            + ", which is not for the namespace "
            + KubernetesServiceProblem.quote(namespace);
  }

  /** Returns why the Service cannot share the address with its other users, or null if it can. */
  private @Nullable String conflict(Claim claim, InetAddress address) {
    String key = claim.options.sharingKey();
    for (Claim other : claimsByAddress.getOrDefault(address, List.of())) {
      boolean sameKey = !key.isEmpty() && key.equals(other.options.sharingKey());
      // kube-vip shares an address without a key; moving from it must not take the address away.
      if (!sameKey && !(claim.hasAsRequested(address) && other.hasAsRequested(address))) {
        return "is used by " + other.service.id();
      }
      for (LoadBalancerService.Port port : claim.service.ports()) {
        if (other.service.ports().stream()
            .anyMatch(p -> p.port() == port.port() && p.protocol() == port.protocol())) {
          return "is used with port %d/%s by %s"
              .formatted(port.port(), port.protocol(), other.service.id());
        }
      }
    }
    return null;
  }

  private ServiceAddressAllocation result(Claim claim) {
    List<Ingress> status = new ArrayList<>();
    for (int family : claim.service.families()) {
      InetAddress address = claim.status.get(family);
      if (address != null) {
        // Another load balancer may serve an address that sluice cannot use, so leave its ipMode
        // unchanged.
        boolean proxy =
            scope.refusal(address) == null
                ? claim.options.proxyProtocol().isHeader()
                : claim.service.ingress().contains(new Ingress(address, true));
        status.add(new Ingress(address, proxy));
      }
    }
    return new ServiceAddressAllocation(
        claim.service,
        claim.options,
        List.copyOf(claim.served.values()),
        List.copyOf(status),
        status.isEmpty() ? AddressGrant.NONE : granted(claim),
        Stream.concat(claim.problems.values().stream(), claim.options.problems().stream())
            .distinct()
            .toList());
  }

  private AddressGrant granted(Claim claim) {
    String name = claim.options.pool();
    boolean fromPool =
        name.equals(claim.service.grant().pool())
            || scope.settings().pools().stream()
                .anyMatch(p ->
                    p.name().equals(name) && claim.status.values().stream().allMatch(p::contains));
    return new AddressGrant(
        fromPool ? name : "", AddressGrant.sharingOf(claim.service, claim.options));
  }
}
