package dev.sluice.director.override;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.ChangeSet;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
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
 * Where a director's changes go, and what it knows of those of the others.
 *
 * @param shared whether they go to the peers
 * @param site the director's; empty: it has none
 */
public record ChangeScope(boolean shared, String site, ChangeSet known) {
  /** The same for a change with {@code --local}. */
  public ChangeScope local() {
    return new ChangeScope(false, site, known);
  }

  Item item(ServiceOverride o, Aspect aspect) {
    return new Item(site, o.service(), Objects.requireNonNullElse(o.real(), ""), aspect);
  }

  /** Whether an item is about services or servers of this site; a block is about clients. */
  boolean isOfOwnServices(Item item) {
    return item.aspect() != Aspect.BLOCK && item.appliesAt(site);
  }

  /** Those of them that a shared change overrides. */
  Stream<Item> active() {
    return known.all().stream()
        .filter(change -> change.value() != null && isOfOwnServices(change.item()))
        .map(SharedChange::item);
  }

  /** The services in which no other change has replaced this one. */
  List<VirtualServer> decidedBy(
      SharedChange change, Map<VirtualServer.Key, VirtualServer> services) {
    Item item = change.item();
    if (item.aspect() == Aspect.BLOCK) {
      return List.of();
    }
    List<Item> targets =
        item.isOfAnyService()
            ? servers(services.values(), Set.of(item.real()))
            : List.of(item.at(site));
    return targets.stream()
        .filter(target -> change.equals(known.decisive(target)))
        .map(target -> services.get(ServiceNames.key(target.service())))
        .filter(Objects::nonNull)
        .toList();
  }

  /** The servers of these services that a change is about. */
  public List<ServerUse.ServerId> serversOf(
      SharedChange change, Map<VirtualServer.Key, VirtualServer> services) {
    String real = change.item().real();
    return decidedBy(change, services).stream()
        .flatMap(service ->
            ServerSelection.of(services, service.key().toString(), real.isEmpty() ? null : real)
                .stream())
        .toList();
  }

  /** The drains of some servers in each service that has them; makes no text of other servers. */
  List<Item> servers(Collection<VirtualServer> services, Set<String> reals) {
    Map<InetSocketAddress, String> wanted = new HashMap<>();
    reals.forEach(real -> wanted.put(ServiceNames.endpoint(real, 0), real));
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
