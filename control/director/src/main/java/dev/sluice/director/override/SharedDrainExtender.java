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
 * Extends a drain or undrain that directors share, and that names a server without a port, to all
 * ports of the server's address.
 *
 * <p>Shared changes are stored per address and port. A change from such a command remembers the
 * address or name that the operator typed in {@code terms().covers()}, and its value is null for an
 * undrain. If a reload or service discovery later adds the same address with another port, this
 * class creates a copy of the original change for that port. A copy has the version of its
 * original. Therefore all directors create the same copy, a later command supersedes it, and older
 * releases apply it like any other change.
 *
 * <p>{@link KnownSharedChanges} calls this class, and {@link AddressWideDrains} does the same job
 * for drains that are not shared. All methods are pure functions.
 */
final class SharedDrainExtender {
  private SharedDrainExtender() {}

  /**
   * Returns the copies that the known changes still lack.
   *
   * @param before the current overrides, which still include those of servers that have just been
   *     removed
   * @param running supplies the running services; it is called only if there is a drain to extend
   */
  static List<SharedChange> missingCopies(
      ChangeSharingContext scope,
      RuntimeOverrides before,
      Supplier<Collection<VirtualServer>> running) {
    Set<String> drained =
        scope.activeItems().filter(Item::isServerDrain).map(Item::host).collect(Collectors.toSet());
    Map<InetAddress, Map<String, SharedChange>> addressWide = new HashMap<>();
    for (SharedChange change : scope.known().all()) {
      Item item = change.item();
      if (!change.terms().covers().isEmpty()
          && item.isServerDrain()
          && drained.contains(item.host())) {
        addressWide
            .computeIfAbsent(ServerInService.parseAddress(item.real()), _ -> new TreeMap<>())
            .merge(
                change.terms().covers(),
                change,
                (first, second) -> first.supersedes(second) ? first : second);
      }
    }
    if (addressWide.isEmpty()) {
      return List.of();
    }
    Map<String, List<Item>> overridden =
        before.all().stream()
            .map(o -> scope.item(o, Aspect.ADMIN))
            .collect(Collectors.groupingBy(Item::host));
    List<SharedChange> copies = new ArrayList<>();
    ServerInService.findByAddress(addressWide.keySet(), running.get())
        .forEach((address, members) -> {
          List<SharedChange> active =
              addressWide.getOrDefault(address, Map.of()).values().stream()
                  .filter(original ->
                      isStillActive(
                          original,
                          scope,
                          members,
                          overridden.getOrDefault(original.item().host(), List.of())))
                  .toList();
          for (ServerInService member : members) {
            active.stream()
                .filter(original -> member.matches(original.terms().covers()))
                .max(Comparator.comparing(SharedChange::version))
                .filter(original ->
                    supersedes(
                        original, scope.known().effectiveChange(member.drainItem(scope.site()))))
                .ifPresent(original -> copies.add(copy(original, member)));
          }
        });
    return copies;
  }

  /**
   * Returns whether the original change should still be extended. That is not so for a drain that
   * the operator has since ended in each service separately. Such a drain is no longer visible in
   * any status, and must not come back on a new port.
   */
  private static boolean isStillActive(
      SharedChange original,
      ChangeSharingContext scope,
      List<ServerInService> members,
      List<Item> overridden) {
    List<SharedChange> deciding =
        Stream.concat(
                members.stream()
                    .filter(m -> m.matches(original.terms().covers()))
                    .map(m -> m.drainItem(scope.site())),
                overridden.stream())
            .map(scope.known()::effectiveChange)
            .filter(Objects::nonNull)
            .toList();
    return original.value() == null
        || deciding.stream().anyMatch(change -> change.value() != null)
        || deciding.stream().noneMatch(change -> change.supersedes(original));
  }

  private static boolean supersedes(SharedChange original, @Nullable SharedChange current) {
    return current == null
        ? original.value() != null
        : original.supersedes(current) && !Objects.equals(original.value(), current.value());
  }

  /**
   * Returns the copy for one server. It has no {@code --keep}, because the command promised nothing
   * about a service that did not exist yet.
   */
  private static SharedChange copy(SharedChange original, ServerInService member) {
    Terms terms = original.terms();
    Item item = member.drainItem(Item.ANY);
    // A drain by name is copied for this service only, because another service may have the same
    // address and port under another name.
    boolean byName = terms.covers().equals(member.server().name());
    return new SharedChange(
        byName ? item : item.withService(Item.ANY),
        original.value(),
        original.version(),
        original.author(),
        new Terms(terms.covers(), 0, terms.setAside(), terms.lastResort()));
  }
}
