package dev.sluice.director.override;

import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Extends drains that are not shared to servers that are added later; {@link SharedCover} does that
 * for shared ones. An order is applied to each server once, so an undrain in one service lasts. It
 * ends when none of its servers is drained any more. Pure.
 */
public final class AddressOrders {
  private AddressOrders() {}

  /**
   * The outcome.
   *
   * @param covered the drains that are new
   */
  public record Result(Overrides overrides, List<AddressOrder> orders, List<Item> covered) {}

  /**
   * Checks a stored order.
   *
   * @throws IllegalArgumentException it makes no sense
   */
  public static void check(AddressOrder order) {
    InetAddress _ = Member.address(order.address());
    var _ =
        OverrideValues.with(
            null, new Item("", "", order.real(), Aspect.ADMIN), order.value(), Instant.EPOCH);
  }

  /** The orders after a command that has made {@code after} of {@code before}; the newest first. */
  public static List<AddressOrder> with(
      List<AddressOrder> orders,
      List<ServiceChange> changes,
      Overrides before,
      Overrides after,
      Map<VirtualServer.Key, VirtualServer> file,
      Instant now) {
    List<String> reals =
        changes.stream()
            .filter(c -> c.operation() == Operation.DRAIN || c.operation() == Operation.MAINTENANCE)
            .filter(c -> c.service() == null)
            .map(ServiceChange::real)
            .toList();
    List<AddressOrder> next = new ArrayList<>(orders);
    next.removeIf(order -> changes.stream().anyMatch(change -> ends(change, order)));
    if (reals.isEmpty()) {
      return next;
    }

    Map<String, ServiceOverride> overrides = index(after);
    // A later change of the same command may have exempted a server, or added one.
    Map<VirtualServer.Key, VirtualServer> old = before.over(file, now);
    Map<VirtualServer.Key, VirtualServer> running = after.over(file, now);
    for (String real : reals) {
      Map<String, String> values = new LinkedHashMap<>();
      Map<String, List<String>> servers = new HashMap<>();
      ServiceNames.forEachServer(
          running.values(),
          real,
          (service, server) -> {
            Item item = new Member(service.key(), server).drain("");
            String value = OverrideValues.of(overrides.get(item.subject()), Aspect.ADMIN);
            VirtualServer was = old.get(service.key());
            if (value != null) {
              values.putIfAbsent(item.host(), value);
            }
            if (value != null
                || (was != null
                    && ServerAddresses.has(was, ServiceNames.endpoint(item.real(), 0)))) {
              servers.computeIfAbsent(item.host(), _ -> new ArrayList<>()).add(item.subject());
            }
          });
      next.removeIf(order -> order.real().equals(real));
      values.forEach((host, value) ->
          next.addFirst(
              new AddressOrder(real, host, value, servers.getOrDefault(host, List.of()))));
    }
    return next;
  }

  private static boolean ends(ServiceChange change, AddressOrder order) {
    String real = change.real();
    return (change.operation() == Operation.UNDRAIN || change.operation() == Operation.RESET)
        && change.service() == null
        && (real == null
            || real.equals(order.real())
            || ServiceNames.means(real, order.address() + ":0"));
  }

  /** Applies the orders to the servers that are new to them. */
  public static Result apply(
      List<AddressOrder> orders,
      Overrides before,
      Map<VirtualServer.Key, VirtualServer> file,
      Instant now) {
    if (orders.isEmpty()) {
      return new Result(before, orders, List.of());
    }
    Map<String, ServiceOverride> all = index(before);
    Predicate<String> drained = server -> OverrideValues.of(all.get(server), Aspect.ADMIN) != null;
    Map<InetAddress, List<Member>> members =
        Member.at(
            orders.stream()
                .map(order -> Member.address(order.address()))
                .collect(Collectors.toSet()),
            before.over(file, now).values());
    List<AddressOrder> next = new ArrayList<>();
    List<Item> covered = new ArrayList<>();
    for (AddressOrder order : orders) {
      if (order.servers().stream().noneMatch(drained)) {
        continue;
      }
      Set<String> known = new HashSet<>(order.servers());
      Set<String> servers = new TreeSet<>(known);
      servers.retainAll(all.keySet());
      for (Member member : members.getOrDefault(Member.address(order.address()), List.of())) {
        if (!member.isMeantBy(order.real())) {
          continue;
        }
        Item item = member.drain("");
        String server = item.subject();
        servers.add(server);
        if (!known.contains(server) && !drained.test(server)) {
          all.compute(server, (_, o) -> OverrideValues.with(o, item, order.value(), now));
          covered.add(item);
        }
      }
      next.add(
          new AddressOrder(order.real(), order.address(), order.value(), List.copyOf(servers)));
    }
    return new Result(
        new Overrides(List.copyOf(all.values()), before.added(), before.blocks()), next, covered);
  }

  private static Map<String, ServiceOverride> index(Overrides overrides) {
    Map<String, ServiceOverride> all = new LinkedHashMap<>();
    overrides.all().forEach(o -> all.put(o.real() + " of " + o.service(), o));
    return all;
  }
}
