package dev.sluice.director.change;

import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.override.KnownSharedChanges;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.discovery.kubernetes.KubernetesServiceIdentity;
import dev.sluice.sync.SharedChange;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Removes the runtime overrides of Kubernetes Services that were deleted or replaced.
 *
 * <p>An override identifies its service by address and port, so the next Service that gets this
 * address and port would inherit the override. This class compares the identities of the Services
 * between two updates to detect that. A drain of a whole node is kept.
 *
 * <p>{@link RuntimeChangeManager} owns the instance and uses it on the core thread.
 */
final class ReplacedServiceTracker {
  /**
   * The Kubernetes Service behind each virtual server, or null before the first update. After a
   * restart, the first update is the state that was stored on disk.
   */
  private @Nullable Map<VirtualServer.Key, KubernetesServiceIdentity> identities;

  /**
   * For the ID of each virtual server whose Service has changed, the creation time of its new
   * Service, or {@code Instant.MAX} if it has none.
   */
  private final Map<String, Instant> replacedAt = new HashMap<>();

  /**
   * Compares the cluster's Services with those of the previous update.
   *
   * @param isDefinedLocally tests whether a service comes from the configuration file or an
   *     operator; such services keep their overrides
   */
  void on(DirectorInput.Kubernetes cluster, Predicate<VirtualServer.Key> isDefinedLocally) {
    // NOWHERE means that the Services are not known yet, neither from the API server nor from disk.
    if (cluster.origin() == DirectorInput.Kubernetes.Origin.NOWHERE) {
      return;
    }
    Map<VirtualServer.Key, KubernetesServiceIdentity> before = identities;
    Map<VirtualServer.Key, KubernetesServiceIdentity> current = cluster.owners();
    identities = current;
    if (before != null && !before.equals(current)) {
      Stream.concat(before.keySet().stream(), current.keySet().stream())
          .filter(key ->
              !Objects.equals(before.get(key), current.get(key)) && !isDefinedLocally.test(key))
          .forEach(key ->
              replacedAt.put(
                  key.toString(),
                  current.containsKey(key) ? current.get(key).created() : Instant.MAX));
    }
  }

  boolean isEmpty() {
    return replacedAt.isEmpty();
  }

  /** Forgets the replaced Services after their overrides have been removed. */
  void clear() {
    replacedAt.clear();
  }

  /**
   * Returns the overrides without those of the replaced Services. A drain is kept if it comes from
   * a command that drained the server's address in all services. The caller applies the remaining
   * shared changes again afterward.
   */
  RuntimeOverrides removeStale(RuntimeOverrides overrides, List<AddressOrder> addressDrains) {
    List<ServiceOverride> kept = new ArrayList<>();
    for (ServiceOverride o : overrides.all()) {
      if (!replacedAt.containsKey(o.service())) {
        kept.add(o);
      } else if (o.admin() != null
          && addressDrains.stream()
              .anyMatch(drain -> drain.servers().contains(o.real() + " of " + o.service()))) {
        kept.add(
            new ServiceOverride(
                o.service(),
                o.real(),
                /* weight= */ null,
                o.admin(),
                o.since(),
                o.deadline(),
                o.then(),
                /* added= */ false,
                /* removed= */ false,
                /* block= */ null));
      }
    }
    return overrides
        .with(kept)
        .withClientBlocks(overrides.blocks().withoutServices(replacedAt::containsKey));
  }

  /**
   * Returns the changes that are shared with the peers, with a tombstone (a change without a value,
   * which ends an override) for each change to a replaced Service.
   *
   * <p>A peer may have seen the new Service first, and already changed it. Therefore a peer's
   * changes from after the new Service's creation are kept, and each tombstone supersedes only the
   * one change that it is made for.
   */
  KnownSharedChanges removeStale(SharedOverrides shared) {
    List<SharedChange> tombstones = new ArrayList<>();
    for (SharedChange change : shared.known().set().all()) {
      Instant created = replacedAt.get(change.item().service());
      if (created != null
          && change.value() != null
          && change.terms().covers().isEmpty()
          && change.item().appliesAt(shared.scope().site())
          && (shared.isLocalChange(change) || isBefore(change, created))) {
        tombstones.add(
            new SharedChange(
                change.item(), null, change.toSetAsideTombstone().version(), "Kubernetes"));
      }
    }
    return shared.known().with(shared.known().set().merged(tombstones));
  }

  private static boolean isBefore(SharedChange change, Instant time) {
    return Instant.ofEpochMilli(change.version().millis()).isBefore(time);
  }
}
