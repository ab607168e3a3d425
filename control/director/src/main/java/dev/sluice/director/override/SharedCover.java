package dev.sluice.director.override;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChange.Terms;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Extends a shared drain or undrain that names no port to the other ports of its address, by a copy
 * for each. A copy has the version of its original: directors agree on it, a later order wins over
 * it, and a released version applies it as any other change. Pure.
 */
final class SharedCover {
  private SharedCover() {}

  /**
   * The copies that are missing.
   *
   * @param before still has the overrides of servers that have just gone
   * @param running asked only if there is such an order
   */
  static List<SharedChange> copies(
      ChangeScope scope, Overrides before, Supplier<Collection<VirtualServer>> running) {
    Set<String> drained =
        scope.active().filter(Item::isServerDrain).map(Item::host).collect(Collectors.toSet());
    Map<InetAddress, Map<String, SharedChange>> orders = new HashMap<>();
    for (SharedChange change : scope.known().all()) {
      Item item = change.item();
      if (!change.terms().covers().isEmpty()
          && item.isServerDrain()
          && drained.contains(item.host())) {
        orders
            .computeIfAbsent(Member.address(item.real()), _ -> new TreeMap<>())
            .merge(change.terms().covers(), change, (one, other) -> one.beats(other) ? one : other);
      }
    }
    if (orders.isEmpty()) {
      return List.of();
    }
    Map<String, List<Item>> overridden =
        before.all().stream()
            .map(o -> scope.item(o, Aspect.ADMIN))
            .collect(Collectors.groupingBy(Item::host));
    List<SharedChange> copies = new ArrayList<>();
    Member.at(orders.keySet(), running.get())
        .forEach((address, members) -> {
          List<SharedChange> standing =
              orders.getOrDefault(address, Map.of()).values().stream()
                  .filter(order ->
                      stands(
                          order,
                          scope,
                          members,
                          overridden.getOrDefault(order.item().host(), List.of())))
                  .toList();
          for (Member member : members) {
            standing.stream()
                .filter(order -> member.isMeantBy(order.terms().covers()))
                .max(Comparator.comparing(SharedChange::version))
                .filter(
                    order -> replaces(order, scope.known().decisive(member.drain(scope.site()))))
                .ifPresent(order -> copies.add(copy(order, member)));
          }
        });
    return copies;
  }

  /** A drain that was ended service by service shows nowhere, and must not come back. */
  private static boolean stands(
      SharedChange order, ChangeScope scope, List<Member> members, List<Item> overridden) {
    List<SharedChange> deciding =
        Stream.concat(
                members.stream()
                    .filter(m -> m.isMeantBy(order.terms().covers()))
                    .map(m -> m.drain(scope.site())),
                overridden.stream())
            .map(scope.known()::decisive)
            .filter(Objects::nonNull)
            .toList();
    return order.value() == null
        || deciding.stream().anyMatch(change -> change.value() != null)
        || deciding.stream().noneMatch(change -> change.beats(order));
  }

  private static boolean replaces(SharedChange order, @Nullable SharedChange own) {
    return own == null
        ? order.value() != null
        : order.beats(own) && !Objects.equals(order.value(), own.value());
  }

  /** {@code --keep} promised nothing about a service that did not exist. */
  private static SharedChange copy(SharedChange order, Member to) {
    Terms terms = order.terms();
    Item item = to.drain(Item.ANY);
    // Another service may have the same address and port under another name.
    boolean byName = terms.covers().equals(to.server().name());
    return new SharedChange(
        byName ? item : item.in(Item.ANY),
        order.value(),
        order.version(),
        order.author(),
        new Terms(terms.covers(), 0, terms.setAside()));
  }
}
