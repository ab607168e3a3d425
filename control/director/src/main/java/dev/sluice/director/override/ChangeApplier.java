package dev.sluice.director.override;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.ServiceBlock;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChanges;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the overrides follow the shared changes, as far as this director has their services and
 * servers. An item that no shared change is about stays as it is. Pure.
 */
public final class ChangeApplier {
  private final ChangeScope scope;
  private final Set<Item> local;
  private final Map<VirtualServer.Key, VirtualServer> file;
  private final Map<VirtualServer.Key, VirtualServer> added;

  /** By the names of service and server. */
  private final Map<List<String>, ServiceOverride> all = new LinkedHashMap<>();

  private final Map<Item, String> skipped = new HashMap<>();
  private final Set<String> authors = new LinkedHashSet<>();

  /**
   * The outcome.
   *
   * @param skipped the changes that were not applied, with the reason
   * @param authors of the changes that made a difference
   */
  public record Result(Overrides overrides, Map<Item, String> skipped, Set<String> authors) {}

  private ChangeApplier(
      Overrides before,
      ChangeScope scope,
      Set<Item> local,
      Map<VirtualServer.Key, VirtualServer> file) {
    this.scope = scope;
    this.local = local;
    this.file = file;
    this.added = new HashMap<>(before.added());
    before.all().forEach(o -> all.put(key(scope.item(o, Aspect.ADMIN)), o));
  }

  /**
   * The overrides with all shared changes.
   *
   * @param local the items that were changed with {@code --local} since their last shared change
   * @param file the services without overrides
   */
  public static Result apply(
      Overrides before,
      ChangeScope scope,
      Set<Item> local,
      Map<VirtualServer.Key, VirtualServer> file,
      Instant now) {
    var applier = new ChangeApplier(before, scope, local, file);
    // A server needs its service, and a weight its server.
    applier.follow(item -> item.aspect() == Aspect.PRESENCE && item.real().isEmpty());
    applier.follow(item -> item.aspect() == Aspect.PRESENCE && !item.real().isEmpty());
    applier.follow(item -> item.aspect() == Aspect.WEIGHT || item.aspect() == Aspect.ADMIN);
    ClientBlocks blocks =
        BlockEditor.follow(
            before.blocks(),
            scope,
            item -> local.contains(item.at(scope.site())),
            now,
            applier.skipped,
            applier.authors);
    return new Result(
        new Overrides(List.copyOf(applier.all.values()), applier.added, blocks),
        applier.skipped,
        applier.authors);
  }

  private static List<String> key(Item item) {
    return List.of(item.service(), item.real());
  }

  private void follow(Predicate<Item> which) {
    Set<Item> targets = new LinkedHashSet<>();
    for (ServiceOverride o : all.values()) {
      Stream.of(Aspect.values()).map(a -> scope.item(o, a)).filter(which).forEach(targets::add);
    }
    Map<String, Item> ofAnyService = new HashMap<>();
    for (Item item : scope.active().filter(which).toList()) {
      if (item.isOfAnyService()) {
        ofAnyService.put(item.real(), item);
        skipped.put(item, SharedChanges.ABSENT);
      } else {
        targets.add(item.at(scope.site()));
      }
    }
    if (!ofAnyService.isEmpty()) {
      Map<VirtualServer.Key, VirtualServer> services = file;
      if (!added.isEmpty()) {
        services = new LinkedHashMap<>(file);
        services.putAll(added);
      }
      targets.addAll(scope.servers(services.values(), ofAnyService.keySet()));
    }
    for (Item target : targets) {
      boolean exists = exists(target);
      if (exists && ofAnyService.containsKey(target.real())) {
        skipped.remove(ofAnyService.get(target.real()), SharedChanges.ABSENT);
      }
      follow(target, exists);
    }
  }

  private void follow(Item target, boolean exists) {
    SharedChange change = scope.known().decisive(target);
    if (change == null || local.contains(target)) {
      return;
    }
    String value = change.value();
    if (value != null && !exists) {
      if (!change.item().isOfAnyService()) {
        skipped.put(change.item(), SharedChanges.ABSENT);
      }
      value = null;
    }
    ServiceOverride before = all.get(key(target));
    if (Objects.equals(value, OverrideValues.of(before, target.aspect()))) {
      return;
    }
    try {
      Instant since = Instant.ofEpochMilli(change.version().millis());
      replace(target, OverrideValues.with(before, target, value, since));
      authors.add(change.author());
    } catch (IllegalArgumentException e) {
      skipped.put(change.item(), String.valueOf(e.getMessage()));
    }
  }

  private void replace(Item target, @Nullable ServiceOverride next) {
    VirtualServer.Key service = ServiceNames.key(target.service());
    if (target.aspect() == Aspect.PRESENCE && target.real().isEmpty()) {
      String block = next == null ? null : next.block();
      if (block == null) {
        added.remove(service);
      } else {
        added.put(service, parse(block, service));
      }
    } else if (target.aspect() == Aspect.PRESENCE && next != null && next.added()) {
      VirtualServer written = Objects.requireNonNull(written(service));
      ServerAddresses.requireAddable(written, ServerAddresses.parse(target.real(), 0));
    }
    if (next == null) {
      all.remove(key(target));
    } else {
      all.put(key(target), next);
    }
  }

  /** A peer is trusted no more than a client of HTTP. */
  private static VirtualServer parse(String block, VirtualServer.Key expected) {
    VirtualServer service =
        switch (ServiceBlock.parse("the added block", block)) {
          case ServiceBlock.Accepted accepted -> accepted.service();
          case ServiceBlock.Refused(String reason) -> throw new IllegalArgumentException(reason);
        };
    if (!service.key().equals(expected)) {
      throw new IllegalArgumentException("the added block is that of " + service.key());
    }
    ServerAddresses.requireUnicast(service);
    return service;
  }

  private @Nullable VirtualServer written(VirtualServer.Key service) {
    return added.containsKey(service) ? added.get(service) : file.get(service);
  }

  /** Whether there is something to apply the item's change to. */
  private boolean exists(Item target) {
    VirtualServer.Key key = ServiceNames.key(target.service());
    SharedChange change = scope.known().decisive(target);
    boolean isPresence = target.aspect() == Aspect.PRESENCE;
    boolean adds = isPresence && change != null && !OverrideValues.REMOVED.equals(change.value());
    VirtualServer service = written(key);
    if (target.real().isEmpty()) {
      return isPresence ? adds || file.containsKey(key) : service != null;
    }
    ServiceOverride o = all.get(key(target));
    return service != null
        && (adds
            || (!isPresence && o != null && o.added())
            || ServerAddresses.has(service, ServiceNames.endpoint(target.real(), 0)));
  }
}
