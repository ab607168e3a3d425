package dev.sluice.director.override;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The context in which a director makes and applies runtime changes, such as drains and weights:
 * whether it shares them with its peers, its site, and the shared changes that it knows.
 *
 * <p>A shared change sets one {@link Item}, which is one aspect (presence, weight, drain state or
 * client block) of one service, server or network. An item may have wildcards for the site and the
 * service. The methods resolve such items to this director's services and servers.
 *
 * @param shared whether new changes are sent to the peers
 * @param site the name of this director's site (data center), or empty if it has none
 * @param known the winning shared change for each item
 */
public record ChangeSharingContext(boolean shared, String site, SharedChangeSet known) {
  /** Returns this context for a change with {@code --local}, which is not sent to the peers. */
  public ChangeSharingContext asLocal() {
    return new ChangeSharingContext(false, site, known);
  }

  Item item(ServiceOverride o, Aspect aspect) {
    return new Item(site, o.service(), Objects.requireNonNullElse(o.real(), ""), aspect);
  }

  /** Returns whether an item is about one service or server of this site. */
  boolean isAboutLocalServices(Item item) {
    return item.aspect().hasTarget() && item.appliesAt(site);
  }

  /**
   * Returns the items of this site's services and servers that a shared change currently overrides.
   * A change whose value is null has ended its override, and is left out.
   */
  Stream<Item> activeItems() {
    return known.all().stream()
        .filter(change -> change.value() != null && isAboutLocalServices(change.item()))
        .map(SharedChange::item);
  }

  /**
   * Returns the services to which a change applies, and in which no other change has superseded it.
   */
  List<VirtualServer> servicesDecidedBy(
      SharedChange change, Map<VirtualServer.Key, VirtualServer> services) {
    Item item = change.item();
    if (item.aspect() == Aspect.BLOCK) {
      return List.of();
    }
    if (item.aspect() == Aspect.COMPACT_DRAIN) {
      return serversOf(change, services).stream()
          .map(DrainedServerUsage.ServerId::service)
          .distinct()
          .map(key -> Objects.requireNonNull(services.get(key)))
          .toList();
    }
    List<Item> targets =
        item.isForAllServices()
            ? drainItemsFor(services.values(), Set.of(item.real()))
            : List.of(item.withSite(site));
    return targets.stream()
        .filter(target -> change.equals(known.effectiveChange(target)))
        .map(target -> services.get(ServiceSelectors.parseServiceId(target.service())))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns the servers of these services to which a change applies. */
  public List<DrainedServerUsage.ServerId> serversOf(
      SharedChange change, Map<VirtualServer.Key, VirtualServer> services) {
    Item item = change.item();
    if (item.aspect() == Aspect.COMPACT_DRAIN) {
      InetAddress address = CompactDrain.addressOf(item);
      return change.equals(known.effectiveChange(item))
          ? ServerSelection.of(services, null, CompactDrain.selectorOf(item)).stream()
              .filter(id -> id.server().address().equals(address))
              .toList()
          : List.of();
    }
    String real = item.real();
    return servicesDecidedBy(change, services).stream()
        .flatMap(service ->
            ServerSelection.of(services, service.key().toString(), real.isEmpty() ? null : real)
                .stream())
        .toList();
  }

  /**
   * Returns the drain item of each given server in each service that has it. For speed, it builds
   * no strings for other servers.
   */
  List<Item> drainItemsFor(Collection<VirtualServer> services, Set<String> reals) {
    Map<InetSocketAddress, String> wanted = new HashMap<>();
    reals.forEach(real -> wanted.put(ServiceSelectors.parseEndpoint(real, 0), real));
    Set<InetAddress> addresses = new HashSet<>();
    wanted.keySet().forEach(server -> addresses.add(server.getAddress()));
    List<Item> found = new ArrayList<>();
    services.forEach(service -> {
      for (RealServer server : service.realServers()) {
        String real =
            addresses.contains(server.address())
                ? wanted.get(new InetSocketAddress(server.address(), server.port()))
                : null;
        if (real != null) {
          found.add(new Item(site, service.key().toString(), real, Aspect.ADMIN));
        }
      }
    });
    return found;
  }
}
