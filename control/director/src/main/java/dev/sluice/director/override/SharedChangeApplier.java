package dev.sluice.director.override;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangesReport;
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
 * Applies the changes that directors share with each other ({@code share_changes}) to this
 * director's {@link RuntimeOverrides}.
 *
 * <p>A shared change sets one <em>item</em>: one aspect (presence, weight, drain state or client
 * block) of one service, server or network. The drain state is called {@code ADMIN}, and an item
 * whose {@code real} is empty is about the service itself. For each item, the winning change is
 * applied if this director has its service and server, and is reported as skipped otherwise. An
 * item without a shared change, or with a later {@code --local} change, stays as it is.
 *
 * <p>{@link #apply} is a pure function, which {@link KnownSharedChanges} calls. An instance only
 * holds the working state of one call.
 */
public final class SharedChangeApplier {
  private final ChangeSharingContext scope;
  private final Set<Item> localItems;
  private final Map<VirtualServer.Key, VirtualServer> baseServices;
  private final Map<VirtualServer.Key, VirtualServer> added;

  /** The overrides, by the IDs of their service and server. */
  private final Map<List<String>, ServiceOverride> overrides = new LinkedHashMap<>();

  private final Map<Item, String> skipped = new HashMap<>();
  private final Set<String> authors = new LinkedHashSet<>();

  /**
   * The overrides after the shared changes have been applied.
   *
   * @param skipped the changes that were not applied, each with the reason
   * @param authors the authors of the changes that made a difference
   */
  public record Result(
      RuntimeOverrides overrides, Map<Item, String> skipped, Set<String> authors) {}

  private SharedChangeApplier(
      RuntimeOverrides before,
      ChangeSharingContext scope,
      Set<Item> localItems,
      Map<VirtualServer.Key, VirtualServer> baseServices) {
    this.scope = scope;
    this.localItems = localItems;
    this.baseServices = baseServices;
    this.added = new HashMap<>(before.added());
    before.all().forEach(o -> overrides.put(key(scope.item(o, Aspect.ADMIN)), o));
  }

  /**
   * Returns the overrides with all shared changes applied.
   *
   * @param localItems the items that were changed with {@code --local} since their last shared
   *     change
   * @param baseServices the services without overrides
   */
  public static Result apply(
      RuntimeOverrides before,
      ChangeSharingContext scope,
      Set<Item> localItems,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    var applier = new SharedChangeApplier(before, scope, localItems, baseServices);
    // The order matters: a server needs its service, and a weight or a drain needs its server.
    applier.applyItems(item -> item.aspect() == Aspect.PRESENCE && item.real().isEmpty());
    applier.applyItems(item -> item.aspect() == Aspect.PRESENCE && !item.real().isEmpty());
    applier.applyItems(item -> item.aspect() == Aspect.WEIGHT || item.aspect() == Aspect.ADMIN);
    ClientBlocks blocks =
        ClientBlockEditor.applySharedChanges(
            before.blocks(),
            scope,
            item -> localItems.contains(item.withSite(scope.site())),
            now,
            applier.skipped,
            applier.authors);
    var single =
        new RuntimeOverrides(
            List.copyOf(applier.overrides.values()), applier.added, blocks, CompactDrains.NONE);
    CompactDrains compact =
        before
            .compact()
            .withShared(
                scope.known(),
                item -> localItems.contains(item.withSite(scope.site())),
                () -> single.applyTo(baseServices, now).values(),
                applier.skipped,
                applier.authors);
    return new Result(single.with(compact), applier.skipped, applier.authors);
  }

  private static List<String> key(Item item) {
    return List.of(item.service(), item.real());
  }

  private void applyItems(Predicate<Item> filter) {
    Set<Item> targets = new LinkedHashSet<>();
    for (ServiceOverride o : overrides.values()) {
      Stream.of(Aspect.values()).map(a -> scope.item(o, a)).filter(filter).forEach(targets::add);
    }
    Map<String, Item> ofAnyService = new HashMap<>();
    for (Item item : scope.activeItems().filter(filter).toList()) {
      if (item.isForAllServices()) {
        // A drain for all services counts as skipped until a service with this server is found
        // below.
        ofAnyService.put(item.real(), item);
        skipped.put(item, SharedChangesReport.REASON_NOT_CONFIGURED);
      } else {
        targets.add(item.withSite(scope.site()));
      }
    }
    if (!ofAnyService.isEmpty()) {
      Map<VirtualServer.Key, VirtualServer> services = baseServices;
      if (!added.isEmpty()) {
        services = new LinkedHashMap<>(baseServices);
        services.putAll(added);
      }
      targets.addAll(scope.drainItemsFor(services.values(), ofAnyService.keySet()));
    }
    for (Item target : targets) {
      boolean exists = targetExists(target);
      if (exists && ofAnyService.containsKey(target.real())) {
        skipped.remove(ofAnyService.get(target.real()), SharedChangesReport.REASON_NOT_CONFIGURED);
      }
      applyItems(target, exists);
    }
  }

  private void applyItems(Item target, boolean exists) {
    SharedChange change = scope.known().effectiveChange(target);
    if (change == null || localItems.contains(target)) {
      return;
    }
    String value = change.value();
    // The change cannot be applied here, so treat it as null, which removes any earlier override.
    if (value != null && !exists) {
      if (!change.item().isForAllServices()) {
        skipped.put(change.item(), SharedChangesReport.REASON_NOT_CONFIGURED);
      }
      value = null;
    }
    ServiceOverride before = overrides.get(key(target));
    boolean wasLastResort = before != null && before.lastResort() != null;
    boolean lastResort =
        target.aspect() == Aspect.ADMIN
            ? value != null && change.terms().lastResort()
            : wasLastResort;
    // A shared weight survives a reboot, even if ipvsadm has set the same one.
    boolean ofIpvsadm =
        target.aspect() == Aspect.WEIGHT && before != null && before.fileWeight() != null;
    if (lastResort == wasLastResort
        && !ofIpvsadm
        && Objects.equals(value, OverrideValueCodec.encode(before, target.aspect()))) {
      return;
    }
    try {
      Instant since = Instant.ofEpochMilli(change.version().millis());
      ServiceOverride next = OverrideValueCodec.withValue(before, target, value, since);
      replace(target, next == null ? null : next.withLastResort(lastResort));
      authors.add(change.author());
    } catch (IllegalArgumentException e) {
      skipped.put(change.item(), String.valueOf(e.getMessage()));
    }
  }

  private void replace(Item target, @Nullable ServiceOverride next) {
    VirtualServer.Key service = ServiceSelectors.parseServiceId(target.service());
    if (target.aspect() == Aspect.PRESENCE && target.real().isEmpty()) {
      String block = next == null ? null : next.block();
      if (block == null) {
        added.remove(service);
      } else {
        added.put(service, parse(block, service));
      }
    } else if (target.aspect() == Aspect.PRESENCE && next != null && next.added()) {
      VirtualServer baseService = Objects.requireNonNull(baseServiceOf(service));
      AddedServerValidator.requireAddable(
          baseService, AddedServerValidator.parse(target.real(), 0));
    }
    if (next == null) {
      overrides.remove(key(target));
    } else {
      overrides.put(key(target), next);
    }
  }

  /**
   * Parses and validates the {@code virtual_server} block of a service that a peer has added. A
   * peer is trusted no more than a client of the HTTP API.
   */
  private static VirtualServer parse(String block, VirtualServer.Key expected) {
    VirtualServer service =
        switch (ParsedServiceBlock.parse("the added block", block)) {
          case ParsedServiceBlock.Accepted accepted -> accepted.service();
          case ParsedServiceBlock.Refused(String reason) ->
              throw new IllegalArgumentException(reason);
        };
    if (!service.key().equals(expected)) {
      throw new IllegalArgumentException("the added block is that of " + service.key());
    }
    AddedServerValidator.requireUnicast(service);
    return service;
  }

  /**
   * Returns the service as its added block or the base services define it, or null if neither does.
   */
  private @Nullable VirtualServer baseServiceOf(VirtualServer.Key service) {
    return added.containsKey(service) ? added.get(service) : baseServices.get(service);
  }

  /** Returns whether the service or server exists to which the item's change applies. */
  private boolean targetExists(Item target) {
    VirtualServer.Key key = ServiceSelectors.parseServiceId(target.service());
    SharedChange change = scope.known().effectiveChange(target);
    boolean isPresence = target.aspect() == Aspect.PRESENCE;
    boolean adds =
        isPresence && change != null && !OverrideValueCodec.REMOVED.equals(change.value());
    VirtualServer service = baseServiceOf(key);
    if (target.real().isEmpty()) {
      return isPresence ? adds || baseServices.containsKey(key) : service != null;
    }
    ServiceOverride o = overrides.get(key(target));
    return service != null
        && (adds
            || (!isPresence && o != null && o.added())
            || AddedServerValidator.hasServer(
                service, ServiceSelectors.parseEndpoint(target.real(), 0)));
  }
}
