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
 * Extends a local drain of a server to the services and ports in which that server appears later.
 *
 * <p>A drain or maintenance command that names no service is <em>address-wide</em>, and is
 * remembered as an {@link AddressOrder}. If a reload or service discovery later adds a matching
 * server, that server is drained too. The drain is applied to each server only once, so an undrain
 * in one service lasts. The address-wide drain ends when none of its servers is drained any more.
 *
 * <p>This class handles drains that are not shared with the peers; {@link SharedDrainExtender}
 * handles shared ones. It borrows two types from sharing: an {@link Item} identifies one property
 * of one server, and the property {@link Aspect#ADMIN} is its drain state. All methods are pure
 * functions.
 */
public final class AddressWideDrains {
  private AddressWideDrains() {}

  /**
   * The result of {@link AddressWideDrains#apply}.
   *
   * @param addressDrains the address-wide drains that remain
   * @param covered the servers that have just been drained
   */
  public record Result(
      RuntimeOverrides overrides, List<AddressOrder> addressDrains, List<Item> covered) {}

  /**
   * Validates an address-wide drain that was read from disk.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public static void validate(AddressOrder drain) {
    InetAddress _ = ServerInService.parseAddress(drain.address());
    var _ =
        OverrideValueCodec.withValue(
            null, new Item("", "", drain.real(), Aspect.ADMIN), drain.value(), Instant.EPOCH);
  }

  /**
   * Returns the address-wide drains after a command, the newest first.
   *
   * @param before the overrides before the command
   * @param after the overrides after the command
   * @param baseServices the services without overrides
   */
  public static List<AddressOrder> afterCommand(
      List<AddressOrder> drains,
      List<ServiceChange> changes,
      RuntimeOverrides before,
      RuntimeOverrides after,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    List<String> selectors =
        changes.stream()
            .filter(c -> c.operation() == Operation.DRAIN || c.operation() == Operation.MAINTENANCE)
            .filter(c -> c.service() == null && !after.compact().holds(c))
            .map(ServiceChange::real)
            .toList();
    List<AddressOrder> next = new ArrayList<>(drains);
    next.removeIf(drain -> changes.stream().anyMatch(change -> isEndedBy(change, drain, after)));
    if (selectors.isEmpty()) {
      return next;
    }

    Map<String, ServiceOverride> overrides = index(after);
    // Use the command's final result, because a later change in the same command may have undrained
    // a server, or added one.
    Map<VirtualServer.Key, VirtualServer> old = before.applyExceptCompact(baseServices, now);
    Map<VirtualServer.Key, VirtualServer> running = after.applyExceptCompact(baseServices, now);
    for (String selector : selectors) {
      Map<String, String> values = new LinkedHashMap<>();
      Map<String, List<String>> servers = new HashMap<>();
      ServiceSelectors.forEachServer(
          running.values(),
          selector,
          (service, server) -> {
            Item item = new ServerInService(service.key(), server).drainItem("");
            String value = OverrideValueCodec.encode(overrides.get(item.subject()), Aspect.ADMIN);
            VirtualServer previous = old.get(service.key());
            if (value != null) {
              values.putIfAbsent(item.host(), value);
            }
            if (value != null
                || (previous != null
                    && AddedServerValidator.hasServer(
                        previous, ServiceSelectors.parseEndpoint(item.real(), 0)))) {
              servers.computeIfAbsent(item.host(), _ -> new ArrayList<>()).add(item.subject());
            }
          });
      next.removeIf(drain -> drain.real().equals(selector));
      values.forEach((host, value) ->
          next.addFirst(
              new AddressOrder(
                  selector, host, value, servers.getOrDefault(host, List.of()), null)));
    }
    return next;
  }

  private static boolean isEndedBy(
      ServiceChange change, AddressOrder drain, RuntimeOverrides after) {
    String real = change.real();
    return (change.operation() == Operation.UNDRAIN
            || change.operation() == Operation.RESET
            || after.compact().holds(change))
        && change.service() == null
        && (real == null
            || real.equals(drain.real())
            || ServiceSelectors.matches(real, drain.address() + ":0"));
  }

  /**
   * Drains the matching servers to which each address-wide drain has not been applied yet, and
   * drops the drains that have ended.
   */
  public static Result apply(
      List<AddressOrder> drains,
      RuntimeOverrides before,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      Instant now) {
    if (drains.isEmpty()) {
      return new Result(before, drains, List.of());
    }
    Map<String, ServiceOverride> all = index(before);
    Predicate<String> isDrained =
        server -> OverrideValueCodec.encode(all.get(server), Aspect.ADMIN) != null;
    Map<InetAddress, List<ServerInService>> members =
        ServerInService.findByAddress(
            drains.stream()
                .map(drain -> ServerInService.parseAddress(drain.address()))
                .collect(Collectors.toSet()),
            before.applyExceptCompact(baseServices, now).values());
    List<AddressOrder> next = new ArrayList<>();
    List<Item> covered = new ArrayList<>();
    for (AddressOrder drain : drains) {
      if (drain.servers().stream().noneMatch(isDrained)) {
        continue;
      }
      Set<String> alreadyApplied = new HashSet<>(drain.servers());
      Set<String> servers = new TreeSet<>(alreadyApplied);
      servers.retainAll(all.keySet());
      for (ServerInService member :
          members.getOrDefault(ServerInService.parseAddress(drain.address()), List.of())) {
        if (!member.matches(drain.real())) {
          continue;
        }
        // The site is empty, because the item is used only on this director.
        Item item = member.drainItem("");
        String server = item.subject();
        servers.add(server);
        if (!alreadyApplied.contains(server) && !isDrained.test(server)) {
          all.compute(server, (_, o) -> OverrideValueCodec.withValue(o, item, drain.value(), now));
          covered.add(item);
        }
      }
      next.add(
          new AddressOrder(
              drain.real(), drain.address(), drain.value(), List.copyOf(servers), null));
    }
    return new Result(before.with(List.copyOf(all.values())), next, covered);
  }

  /** Returns the overrides by {@code SERVER of SERVICE}. */
  static Map<String, ServiceOverride> index(RuntimeOverrides overrides) {
    Map<String, ServiceOverride> all = new LinkedHashMap<>();
    overrides.all().forEach(o -> all.put(o.real() + " of " + o.service(), o));
    return all;
  }
}
