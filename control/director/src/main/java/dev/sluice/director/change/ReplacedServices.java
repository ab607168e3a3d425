package dev.sluice.director.change;

import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.override.KnownChanges;
import dev.sluice.director.override.Overrides;
import dev.sluice.director.port.Input;
import dev.sluice.discovery.kubernetes.ServiceIdentity;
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
 * Ends the overrides of Kubernetes Services that are gone. An override names an address and port,
 * so the next Service there would inherit it. The drain of a whole node stays.
 */
final class ReplacedServices {
  /** Null: no cluster is known yet. After a restart the stored cluster comes first. */
  private @Nullable Map<VirtualServer.Key, ServiceIdentity> owners;

  /** By the name of each service that has changed hands, when its new Service was created. */
  private final Map<String, Instant> replaced = new HashMap<>();

  /**
   * Takes the state of the cluster.
   *
   * @param isOwn whether a service is the file's, or was added by an operator
   */
  void on(Input.Kubernetes cluster, Predicate<VirtualServer.Key> isOwn) {
    if (cluster.origin() == Input.Kubernetes.Origin.NOWHERE) {
      return;
    }
    Map<VirtualServer.Key, ServiceIdentity> before = owners;
    Map<VirtualServer.Key, ServiceIdentity> now = cluster.owners();
    owners = now;
    if (before != null && !before.equals(now)) {
      Stream.concat(before.keySet().stream(), now.keySet().stream())
          .filter(key -> !Objects.equals(before.get(key), now.get(key)) && !isOwn.test(key))
          .forEach(key ->
              replaced.put(
                  key.toString(), now.containsKey(key) ? now.get(key).created() : Instant.MAX));
    }
  }

  boolean isEmpty() {
    return replaced.isEmpty();
  }

  /** The overrides have been ended. */
  void clear() {
    replaced.clear();
  }

  /** The overrides without theirs; shared changes that stay will be applied again. */
  Overrides end(Overrides overrides, List<AddressOrder> orders) {
    List<ServiceOverride> kept = new ArrayList<>();
    for (ServiceOverride o : overrides.all()) {
      if (!replaced.containsKey(o.service())) {
        kept.add(o);
      } else if (o.admin() != null
          && orders.stream()
              .anyMatch(order -> order.servers().contains(o.real() + " of " + o.service()))) {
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
    return new Overrides(
        kept, overrides.added(), overrides.blocks().withoutServices(replaced::containsKey));
  }

  /**
   * The shared changes with tombstones for theirs. A peer may have seen the new Service first, and
   * changed that one. So its later changes stay, and a tombstone wins only over its own change.
   */
  KnownChanges end(SharedOverrides shared) {
    List<SharedChange> tombstones = new ArrayList<>();
    for (SharedChange change : shared.known().set().all()) {
      Instant created = replaced.get(change.item().service());
      if (created != null
          && change.value() != null
          && change.terms().covers().isEmpty()
          && change.item().appliesAt(shared.scope().site())
          && (shared.isOwn(change) || isBefore(change, created))) {
        tombstones.add(
            new SharedChange(change.item(), null, change.setAside().version(), "Kubernetes"));
      }
    }
    return shared.known().with(shared.known().set().merged(tombstones));
  }

  private static boolean isBefore(SharedChange change, Instant time) {
    return Instant.ofEpochMilli(change.version().millis()).isBefore(time);
  }
}
