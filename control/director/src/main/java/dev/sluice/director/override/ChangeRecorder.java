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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link OverrideEditor}, and records the items that each change is about, also those that
 * had the value already: a peer may have another one. Pure.
 */
public final class ChangeRecorder {
  private final ChangeScope scope;
  private final Map<VirtualServer.Key, VirtualServer> file;
  private final Function<String, VirtualServer> reader;
  private final Instant now;
  private final SequencedMap<Item, @Nullable String> values = new LinkedHashMap<>();
  private final Map<Item, Terms> terms = new HashMap<>();
  private Overrides overrides;

  /** Those of the change that is being recorded. */
  private Terms current = Terms.NONE;

  /** The overrides by their item of {@link Aspect#ADMIN}. */
  private Map<Item, ServiceOverride> byObject;

  /**
   * The outcome.
   *
   * @param values in the order of the changes; null ends an override
   */
  public record Result(
      Overrides overrides, Map<Item, @Nullable String> values, Map<Item, Terms> terms) {}

  private ChangeRecorder(
      Overrides before,
      ChangeScope scope,
      Map<VirtualServer.Key, VirtualServer> file,
      Function<String, VirtualServer> reader,
      Instant now) {
    this.overrides = before;
    this.scope = scope;
    this.file = file;
    this.reader = reader;
    this.now = now;
    this.byObject = index();
  }

  /**
   * As {@link OverrideEditor#change}; a shared change that is repeated is not refused. It leaves
   * blocks to {@link BlockEditor}.
   */
  public static Result change(
      Overrides before,
      List<ServiceChange> all,
      ChangeScope scope,
      Map<VirtualServer.Key, VirtualServer> file,
      Function<String, VirtualServer> reader,
      Instant now) {
    List<ServiceChange> changes = all.stream().filter(c -> !BlockEditor.isOfClients(c)).toList();
    if (!scope.shared() && scope.known().all().isEmpty()) {
      return new Result(
          OverrideEditor.change(before, changes, file, reader, now), Map.of(), Map.of());
    }
    var recorder = new ChangeRecorder(before, scope, file, reader, now);
    changes.forEach(recorder::change);
    return new Result(recorder.overrides, recorder.values, recorder.terms);
  }

  private Map<Item, ServiceOverride> index() {
    Map<Item, ServiceOverride> index = new LinkedHashMap<>();
    overrides.all().forEach(o -> index.put(scope.item(o, Aspect.ADMIN), o));
    return index;
  }

  private Item object(VirtualServer.Key service, @Nullable String real) {
    return new Item(scope.site(), service.toString(), real == null ? "" : real, Aspect.ADMIN);
  }

  private static Item of(Item object, Aspect aspect) {
    return new Item(object.site(), object.service(), object.real(), aspect);
  }

  private void put(Item item, @Nullable String value) {
    values.putLast(item, value);
    // A drain for one site is part of an addition or removal, and one with a port needs no cover.
    boolean covers = item.site().equals(Item.ANY) && !current.covers().equals(item.real());
    terms.put(
        item, new Terms(covers ? current.covers() : "", value == null ? 0 : current.keep(), false));
  }

  private void change(ServiceChange c) {
    current =
        new Terms(
            c.service() == null && c.real() != null ? c.real() : "",
            Objects.requireNonNullElse(c.keep(), 0),
            false);
    Set<Item> objects = new LinkedHashSet<>();
    Set<Item> before = byObject.keySet();
    try {
      overrides =
          OverrideEditor.change(
              overrides,
              List.of(c),
              file,
              reader,
              now,
              (key, real) -> objects.add(object(key, real)));
    } catch (IllegalArgumentException refusal) {
      if (!scope.shared() || c.operation() == null || !repeat(c)) {
        throw refusal;
      }
      return;
    }
    byObject = index();
    before.stream().filter(object -> !byObject.containsKey(object)).forEach(objects::add);
    switch (c.operation()) {
      case SET -> objects.forEach(object -> record(of(object, Aspect.WEIGHT)));
      case DRAIN, MAINTENANCE, UNDRAIN -> recordDrains(objects, c.service() == null);
      case ADD, REMOVE -> {
        boolean removesServer = c.operation() == Operation.REMOVE && c.real() != null;
        objects.forEach(
            object -> recordAll(object, removesServer || hasOwnDrain(object) ? object : null));
      }
      case RESET -> recordReset(c, objects);
      case BLOCK, UNBLOCK -> {}
    }
  }

  private void record(Item item) {
    Item object = of(item.at(scope.site()), Aspect.ADMIN);
    put(item, OverrideValues.of(byObject.get(object), item.aspect()));
  }

  /** Else a tombstone would only exempt the server from an order for its address. */
  private boolean hasOwnDrain(Item object) {
    SharedChange last = scope.known().decisive(object);
    return object.real().isEmpty()
        || values.containsKey(drainOf(object))
        || (last != null
            && last.value() != null
            && !last.item().isOfAnyService()
            && last.terms().covers().isEmpty());
  }

  private void recordAll(Item object, @Nullable Item drain) {
    record(of(object, Aspect.PRESENCE));
    if (!object.real().isEmpty()) {
      record(of(object, Aspect.WEIGHT));
    }
    if (drain != null) {
      record(drain);
    }
  }

  /** A server's drain goes to all sites. */
  private static Item drainOf(Item object) {
    return object.real().isEmpty() ? object : object.at(Item.ANY);
  }

  /** Without a service it is one for any: another site may have the server at another address. */
  private void recordDrains(Set<Item> objects, boolean anyService) {
    Set<String> wide = new HashSet<>();
    if (anyService && scope.shared()) {
      objects.forEach(object -> wide.add(object.real()));
      // A name may select a server in only some of the services that have its address.
      scope.servers(overrides.over(file, now).values(), wide).stream()
          .filter(object -> !objects.contains(object))
          .forEach(object -> wide.remove(object.real()));
    }
    for (Item object : objects) {
      Item item = wide.contains(object.real()) ? drainOf(object).in(Item.ANY) : drainOf(object);
      put(item, OverrideValues.of(byObject.get(object), Aspect.ADMIN));
    }
  }

  /** Also ends shared changes that are not applied here, and a peer's own of the named objects. */
  private void recordReset(ServiceChange c, Set<Item> objects) {
    if (scope.shared()) {
      if (c.service() != null || c.real() != null) {
        objects.addAll(named(c, overrides.over(file, now)));
      }
      Predicate<Item> meant = meant(c);
      Stream.concat(scope.active(), List.copyOf(values.keySet()).stream())
          .filter(meant)
          .toList()
          .forEach(item -> put(item, null));
    }
    objects.forEach(object -> recordAll(object, drainOf(object)));
  }

  /** The services and servers that a change names. */
  private Set<Item> named(ServiceChange c, Map<VirtualServer.Key, VirtualServer> in) {
    String real = c.real();
    Set<Item> found = new LinkedHashSet<>();
    for (VirtualServer service :
        c.service() == null ? in.values() : ServiceNames.services(in, c.service())) {
      if (real == null) {
        found.add(object(service.key(), null));
      }
      for (RealServer server : service.realServers()) {
        if (real == null || ServiceNames.means(real, server)) {
          found.add(object(service.key(), ServiceNames.of(server)));
        }
      }
    }
    return found;
  }

  /** Whether a change is about an item, whose object need not run. */
  private Predicate<Item> meant(ServiceChange c) {
    String service = c.service();
    String real = c.real();
    if (service == null && real == null) {
      return _ -> true;
    }
    var written = new HashMap<>(file);
    written.putAll(overrides.added());
    Set<Item> named = named(c, written);
    Set<String> reals = named.stream().map(Item::real).collect(Collectors.toSet());
    Set<VirtualServer.Key> services = new HashSet<>();
    if (service != null) {
      ServiceNames.services(written, service).forEach(one -> services.add(one.key()));
    }
    return item -> {
      boolean server =
          real == null || (!item.real().isEmpty() && ServiceNames.means(real, item.real()));
      if (item.isOfAnyService()) {
        return service == null && (server || reals.contains(item.real()));
      }
      VirtualServer.Key key = ServiceNames.key(item.service());
      return named.contains(of(item.at(scope.site()), Aspect.ADMIN))
          || (server
              && (service == null || services.contains(key) || ServiceNames.means(service, key)));
    };
  }

  /** Records a change that was refused because it has been made already; false: it has not. */
  private boolean repeat(ServiceChange c) {
    return switch (c.operation()) {
      case SET, DRAIN, MAINTENANCE, UNDRAIN, BLOCK, UNBLOCK -> false;
      case ADD -> c.real() == null ? repeatAddService(c.block()) : repeatAddServer(c);
      case REMOVE -> (c.service() != null || c.real() != null) && repeatRemove(c);
      case RESET -> {
        boolean exists = !named(c, overrides.over(file, now)).isEmpty();
        recordReset(c, new LinkedHashSet<>());
        yield exists || everChanged().anyMatch(meant(c));
      }
    };
  }

  private Stream<Item> everChanged() {
    return Stream.concat(
        scope.known().byItem().keySet().stream().filter(scope::isOfOwnServices),
        overrides.all().stream()
            .filter(o -> o.added() || o.removed())
            .map(o -> scope.item(o, Aspect.PRESENCE)));
  }

  private boolean repeatAddService(@Nullable String block) {
    VirtualServer service = block == null ? null : reader.apply(block);
    ServiceOverride o = service == null ? null : byObject.get(object(service.key(), null));
    if (o == null || !Objects.equals(block, o.block())) {
      return false;
    }
    record(scope.item(o, Aspect.PRESENCE));
    return true;
  }

  private boolean repeatAddServer(ServiceChange c) {
    Set<Item> named = c.service() == null ? Set.of() : named(c, overrides.over(file, now));
    if (named.size() != 1) {
      return false;
    }
    Item object = named.iterator().next();
    Item presence = of(object, Aspect.PRESENCE);
    ServiceOverride o = byObject.get(object);
    boolean same =
        Objects.equals(c.weight(), o == null ? null : o.weight())
            && Objects.equals(c.name(), o == null ? null : o.name());
    if (!same || everChanged().noneMatch(presence::equals)) {
      return false;
    }
    record(presence);
    record(of(object, Aspect.WEIGHT));
    return true;
  }

  private boolean repeatRemove(ServiceChange c) {
    if (!named(c, overrides.over(file, now)).isEmpty()) {
      return false;
    }
    List<Item> gone =
        everChanged()
            .filter(item -> item.aspect() == Aspect.PRESENCE)
            .filter(item -> item.real().isEmpty() == (c.real() == null))
            .filter(meant(c))
            .toList();
    for (Item item : gone) {
      // Without an override it was an added one, or only a peer's file has it.
      SharedChange last = scope.known().decisive(item);
      ServiceOverride o = byObject.get(of(item, Aspect.ADMIN));
      boolean removed =
          (o != null && o.removed())
              || (last != null && OverrideValues.REMOVED.equals(last.value()));
      put(item, removed ? OverrideValues.REMOVED : null);
    }
    return !gone.isEmpty();
  }
}
