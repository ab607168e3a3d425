package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies a command to the runtime overrides with {@link OverrideEditor}, and records which items
 * it sets, so that they can be shared with the peer directors.
 *
 * <p>An <em>item</em> is one aspect (presence, weight or drain state) of one <em>target</em>, which
 * is a service or a server in a service. An item is recorded even if it already had the value,
 * because a peer may have another value. A null value is a tombstone, which ends the override.
 *
 * <p>The static entry point is a pure function. An instance only holds the working state of one
 * command.
 */
public final class SharedChangeRecorder {
  private final ChangeSharingContext scope;
  private final Map<VirtualServer.Key, VirtualServer> baseServices;
  private final Function<String, VirtualServer> blockParser;
  private final Instant now;
  private final SequencedMap<Item, @Nullable String> values = new LinkedHashMap<>();
  private final Map<Item, Terms> terms = new HashMap<>();
  private RuntimeOverrides overrides;

  /** The compact drains that the peers know, which lack this director's local changes. */
  private CompactDrains sharedDrains;

  private final boolean compactIsKnown;

  /**
   * The terms, or conditions, of the change that is being recorded: the address or name whose other
   * ports it covers, and the number of healthy servers that its {@code --keep} promises to leave.
   */
  private Terms currentTerms = Terms.NONE;

  /** The overrides by target. A target is represented by its {@link Aspect#ADMIN} item. */
  private Map<Item, ServiceOverride> overridesByTarget;

  /**
   * The overrides after a command, and the items to share.
   *
   * @param values the new value of each item, in the order of the changes; null ends an override
   * @param terms for each item, the address that its change covers and the {@code --keep} that it
   *     promises
   */
  public record Result(
      RuntimeOverrides overrides, Map<Item, @Nullable String> values, Map<Item, Terms> terms) {}

  private SharedChangeRecorder(
      RuntimeOverrides before,
      ChangeSharingContext scope,
      boolean compactIsKnown,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Function<String, VirtualServer> blockParser,
      Instant now) {
    this.overrides = before;
    this.sharedDrains = CompactDrains.sharedIn(scope.known());
    this.compactIsKnown = compactIsKnown;
    this.scope = scope;
    this.baseServices = baseServices;
    this.blockParser = blockParser;
    this.now = now;
    this.overridesByTarget = index();
  }

  /**
   * Applies a command's changes as {@link OverrideEditor#apply} does, and records their items.
   * Repeating a shared change is not an error, so that the change can be sent to the peers again.
   * Client blocks are left to {@link ClientBlockEditor}.
   *
   * @param compactIsKnown whether all peers are known to apply compact drains
   */
  public static Result apply(
      RuntimeOverrides before,
      List<ServiceChange> allChanges,
      ChangeSharingContext scope,
      boolean compactIsKnown,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Function<String, VirtualServer> blockParser,
      Instant now) {
    List<ServiceChange> changes =
        allChanges.stream().filter(change -> !ClientBlockEditor.isBlockOrUnblock(change)).toList();
    if (!scope.shared() && scope.known().all().isEmpty()) {
      return new Result(
          OverrideEditor.apply(before, changes, baseServices, blockParser, now),
          Map.of(),
          Map.of());
    }
    var recorder =
        new SharedChangeRecorder(
            before, scope, compactIsKnown || !scope.shared(), baseServices, blockParser, now);
    changes.forEach(recorder::apply);
    return new Result(recorder.overrides, recorder.values, recorder.terms);
  }

  private Map<Item, ServiceOverride> index() {
    Map<Item, ServiceOverride> index = new LinkedHashMap<>();
    overrides.all().forEach(o -> index.put(scope.item(o, Aspect.ADMIN), o));
    return index;
  }

  private Item targetItem(VirtualServer.Key service, @Nullable String real) {
    return new Item(scope.site(), service.toString(), real == null ? "" : real, Aspect.ADMIN);
  }

  private static Item withAspect(Item target, Aspect aspect) {
    return new Item(target.site(), target.service(), target.real(), aspect);
  }

  private void put(Item item, @Nullable String value) {
    values.putLast(item, value);
    // Only a drain for all sites covers the other ports of its address. A drain item for one site
    // is part of an addition or removal, and a drain that names a port covers nothing else.
    boolean covers = item.site().equals(Item.ANY) && !currentTerms.covers().equals(item.real());
    terms.put(
        item,
        new Terms(
            covers ? currentTerms.covers() : "",
            value == null ? 0 : currentTerms.keep(),
            false,
            currentTerms.lastResort()));
  }

  private void apply(ServiceChange change) {
    currentTerms =
        new Terms(
            change.service() == null && change.real() != null ? change.real() : "",
            Objects.requireNonNullElse(change.keep(), 0),
            false,
            change.lastResort() != null);
    Set<Item> targets = new LinkedHashSet<>();
    Set<Item> before = overridesByTarget.keySet();
    CompactDrains compactBefore = overrides.compact();
    try {
      overrides =
          OverrideEditor.apply(
              overrides,
              List.of(change),
              baseServices,
              blockParser,
              now,
              compactIsKnown,
              (key, real) -> targets.add(targetItem(key, real)));
    } catch (IllegalArgumentException refusal) {
      if (!scope.shared() || change.operation() == null || !recordRepeated(change)) {
        throw refusal;
      }
      recordCompactDrains(change, compactBefore);
      return;
    }
    recordCompactDrains(change, compactBefore);
    overridesByTarget = index();
    before.stream().filter(target -> !overridesByTarget.containsKey(target)).forEach(targets::add);
    switch (change.operation()) {
      case SET -> targets.forEach(target -> recordItem(withAspect(target, Aspect.WEIGHT)));
      case DRAIN, MAINTENANCE, UNDRAIN -> recordDrains(targets, change.service() == null);
      case ADD, REMOVE -> {
        boolean removesServer = change.operation() == Operation.REMOVE && change.real() != null;
        targets.forEach(target ->
            recordAllAspects(target, removesServer || hasDirectDrain(target) ? target : null));
      }
      case RESET -> recordReset(change, targets);
      case BLOCK, UNBLOCK -> {}
    }
  }

  /** Records what a change does to the compact drains. */
  private void recordCompactDrains(ServiceChange change, CompactDrains localBefore) {
    boolean creates = overrides.compact().holds(change);
    if (!creates
        && change.operation() != Operation.UNDRAIN
        && change.operation() != Operation.RESET) {
      return;
    }
    Supplier<Map<VirtualServer.Key, VirtualServer>> running =
        () -> overrides.applyExceptCompact(baseServices, now);
    Set<Item> named =
        creates || namesServerInManyServices(change, running)
            ? CompactDrain.items(change, running.get())
            : Set.of();
    List<CompactDrain> created =
        overrides.compact().retain(drain -> creates && named.contains(drain.item())).all();
    CompactDrains before = scope.shared() ? sharedDrains : localBefore;
    CompactDrains after = before.without(change, running).with(created);
    sharedDrains = after;
    Set<Item> items = new LinkedHashSet<>(before.differenceTo(after).byItem().keySet());
    // Even an undrain names them: a peer may have such a drain that is local, or has not arrived.
    items.addAll(named);
    Map<Item, CompactDrain> drains = after.byItem();
    for (Item item : items) {
      CompactDrain drain = drains.get(item);
      values.putLast(item, drain == null ? null : drain.value());
      boolean isNew = drain != null && created.contains(drain);
      // With the same "covers", a broken --keep cancels all drains of the command together.
      terms.put(
          item,
          new Terms(
              isNew ? currentTerms.covers() : "",
              isNew ? currentTerms.keep() : 0,
              false,
              drain != null && drain.override().lastResort() != null));
    }
    if (creates) {
      // The compact drain covers the other ports, so nobody may extend the servers' own drains.
      currentTerms = new Terms("", currentTerms.keep(), false, currentTerms.lastResort());
    }
  }

  private static boolean namesServerInManyServices(
      ServiceChange change, Supplier<Map<VirtualServer.Key, VirtualServer>> running) {
    return change.service() == null
        && change.real() != null
        && ServerInService.selectedBy(change, running.get()).size() > OverrideEditor.MANY_SERVICES;
  }

  private void recordItem(Item item) {
    Item target = withAspect(item.withSite(scope.site()), Aspect.ADMIN);
    put(item, OverrideValueCodec.encode(overridesByTarget.get(target), item.aspect()));
  }

  /**
   * Returns whether the target is a service, or a server that was drained individually. Adding any
   * other server must not record its drain state. That state would be a tombstone, which would win
   * over an earlier drain of the server's whole address, and so exempt the server from that drain.
   */
  private boolean hasDirectDrain(Item target) {
    SharedChange last = scope.known().effectiveChange(target);
    return target.real().isEmpty()
        || values.containsKey(drainItem(target))
        || (last != null
            && last.value() != null
            && !last.item().isForAllServices()
            && last.terms().covers().isEmpty());
  }

  private void recordAllAspects(Item target, @Nullable Item drain) {
    recordItem(withAspect(target, Aspect.PRESENCE));
    if (!target.real().isEmpty()) {
      recordItem(withAspect(target, Aspect.WEIGHT));
    }
    if (drain != null) {
      recordItem(drain);
    }
  }

  /**
   * Returns the item for a target's drain state. A server's drain applies at all sites, and a
   * service's drain only at this one.
   */
  private static Item drainItem(Item target) {
    return target.real().isEmpty() ? target : target.withSite(Item.ANY);
  }

  /**
   * Records the drain state of the targets. If the command names no service, a server's drain is
   * recorded for any service, because another site may have the same server behind another VIP.
   */
  private void recordDrains(Set<Item> targets, boolean anyService) {
    Set<String> inAllServices = new HashSet<>();
    if (anyService && scope.shared()) {
      targets.forEach(target -> inAllServices.add(target.real()));
      // A server's name may select it in only some of the services that have its address. Record
      // such a drain for each service.
      scope
          .drainItemsFor(overrides.applyExceptCompact(baseServices, now).values(), inAllServices)
          .stream()
          .filter(target -> !targets.contains(target))
          .forEach(target -> inAllServices.remove(target.real()));
    }
    for (Item target : targets) {
      Item item =
          inAllServices.contains(target.real())
              ? drainItem(target).withService(Item.ANY)
              : drainItem(target);
      put(item, OverrideValueCodec.encode(overridesByTarget.get(target), Aspect.ADMIN));
    }
  }

  /**
   * Records a reset. It also ends matching shared changes that are not applied on this director,
   * and a peer's local overrides of the selected targets.
   */
  private void recordReset(ServiceChange change, Set<Item> targets) {
    if (scope.shared()) {
      if (change.service() != null || change.real() != null) {
        targets.addAll(selectedTargets(change, overrides.applyExceptCompact(baseServices, now)));
      }
      Predicate<Item> matcher = itemMatcher(change);
      Stream.concat(scope.activeItems(), List.copyOf(values.keySet()).stream())
          .filter(item -> item.aspect().hasTarget() && matcher.test(item))
          .toList()
          .forEach(item -> put(item, null));
    }
    // The loop above has ended all shared changes. One target remains for the peers to confirm.
    targets.stream()
        .limit(targets.size() > OverrideEditor.MAX_BLIND_TARGETS ? 1 : targets.size())
        .forEach(target -> recordAllAspects(target, drainItem(target)));
  }

  /** Returns the services and servers that a change selects among the given services. */
  private Set<Item> selectedTargets(
      ServiceChange change, Map<VirtualServer.Key, VirtualServer> services) {
    String real = change.real();
    Set<Item> found = new LinkedHashSet<>();
    for (VirtualServer service :
        change.service() == null
            ? services.values()
            : ServiceSelectors.findServices(services, change.service())) {
      if (real == null) {
        found.add(targetItem(service.key(), null));
      }
      for (RealServer server : service.realServers()) {
        if (real == null || ServiceSelectors.matches(real, server)) {
          found.add(targetItem(service.key(), ServiceSelectors.serverId(server)));
        }
      }
    }
    return found;
  }

  /**
   * Returns a test for whether the change selects an item, even if the item's service or server
   * does not currently run.
   */
  private Predicate<Item> itemMatcher(ServiceChange change) {
    String service = change.service();
    String real = change.real();
    if (service == null && real == null) {
      return _ -> true;
    }
    var unchangedServices = new HashMap<>(baseServices);
    unchangedServices.putAll(overrides.added());
    Set<Item> selected = selectedTargets(change, unchangedServices);
    Set<String> reals = selected.stream().map(Item::real).collect(Collectors.toSet());
    Set<VirtualServer.Key> services = new HashSet<>();
    if (service != null) {
      ServiceSelectors.findServices(unchangedServices, service)
          .forEach(match -> services.add(match.key()));
    }
    return item -> {
      boolean serverMatches =
          real == null || (!item.real().isEmpty() && ServiceSelectors.matches(real, item.real()));
      if (item.isForAllServices()) {
        return service == null && (serverMatches || reals.contains(item.real()));
      }
      VirtualServer.Key key = ServiceSelectors.parseServiceId(item.service());
      return selected.contains(withAspect(item.withSite(scope.site()), Aspect.ADMIN))
          || (serverMatches
              && (service == null
                  || services.contains(key)
                  || ServiceSelectors.matches(service, key)));
    };
  }

  /**
   * Records a change that the editor has rejected because it was made before. Returns false if the
   * change is not such a repetition, so that the rejection is valid.
   */
  private boolean recordRepeated(ServiceChange change) {
    return switch (change.operation()) {
      case SET, DRAIN, MAINTENANCE, UNDRAIN, BLOCK, UNBLOCK -> false;
      case ADD ->
          change.real() == null
              ? recordRepeatedAddService(change.block())
              : recordRepeatedAddServer(change);
      case REMOVE ->
          (change.service() != null || change.real() != null) && recordRepeatedRemove(change);
      case RESET -> {
        boolean exists =
            !selectedTargets(change, overrides.applyExceptCompact(baseServices, now)).isEmpty();
        recordReset(change, new LinkedHashSet<>());
        yield exists
            || everChangedItems().anyMatch(itemMatcher(change))
            || !sharedDrains.equals(
                sharedDrains.without(
                    change, () -> overrides.applyExceptCompact(baseServices, now)));
      }
    };
  }

  private Stream<Item> everChangedItems() {
    return Stream.concat(
        scope.known().byItem().keySet().stream().filter(scope::isAboutLocalServices),
        overrides.all().stream()
            .filter(o -> o.added() || o.removed())
            .map(o -> scope.item(o, Aspect.PRESENCE)));
  }

  private boolean recordRepeatedAddService(@Nullable String block) {
    VirtualServer service = block == null ? null : blockParser.apply(block);
    ServiceOverride o =
        service == null ? null : overridesByTarget.get(targetItem(service.key(), null));
    if (o == null || !Objects.equals(block, o.block())) {
      return false;
    }
    recordItem(scope.item(o, Aspect.PRESENCE));
    return true;
  }

  private boolean recordRepeatedAddServer(ServiceChange change) {
    Set<Item> selected =
        change.service() == null
            ? Set.of()
            : selectedTargets(change, overrides.applyExceptCompact(baseServices, now));
    if (selected.size() != 1) {
      return false;
    }
    Item target = selected.iterator().next();
    Item presence = withAspect(target, Aspect.PRESENCE);
    ServiceOverride o = overridesByTarget.get(target);
    boolean same =
        Objects.equals(change.weight(), o == null ? null : o.weight())
            && Objects.equals(change.name(), o == null ? null : o.name());
    if (!same || everChangedItems().noneMatch(presence::equals)) {
      return false;
    }
    recordItem(presence);
    recordItem(withAspect(target, Aspect.WEIGHT));
    return true;
  }

  private boolean recordRepeatedRemove(ServiceChange change) {
    if (!selectedTargets(change, overrides.applyExceptCompact(baseServices, now)).isEmpty()) {
      return false;
    }
    List<Item> gone =
        everChangedItems()
            .filter(item -> item.aspect() == Aspect.PRESENCE)
            .filter(item -> item.real().isEmpty() == (change.real() == null))
            .filter(itemMatcher(change))
            .toList();
    for (Item item : gone) {
      // Without a local override, the target was either added at runtime, and its removal is a
      // tombstone, or it exists only in a peer's file, and stays removed.
      SharedChange last = scope.known().effectiveChange(item);
      ServiceOverride o = overridesByTarget.get(withAspect(item, Aspect.ADMIN));
      boolean removed =
          (o != null && o.removed())
              || (last != null && OverrideValueCodec.REMOVED.equals(last.value()));
      put(item, removed ? OverrideValueCodec.REMOVED : null);
    }
    return !gone.isEmpty();
  }
}
