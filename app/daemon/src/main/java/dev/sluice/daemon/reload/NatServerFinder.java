package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the real servers that a running TCP service would reach by NAT for the first time. Their
 * replies must come back through the director, which a health check from the director's own address
 * cannot show. The result names some {@link RecentClients} for which the trial probes that route.
 */
final class NatServerFinder {
  private NatServerFinder() {}

  static List<VipUse> between(ServicePlan before, ServicePlan next, RecentClients clients) {
    List<VipUse> all = new ArrayList<>();
    next.pools()
        .forEach((key, pool) -> {
          VirtualServer old = before.pools().get(key);
          // The replies for an announced VIP may come back through any of the directors.
          if (old != null
              && !old.equals(pool)
              && key.protocol() == Protocol.TCP
              && !next.owners().announced().contains(key.address())) {
            all.addAll(between(key, old, pool, clients));
          }
        });
    return all;
  }

  private static List<VipUse> between(
      VirtualServer.Key key, VirtualServer old, VirtualServer pool, RecentClients clients) {
    Set<InetAddress> known = natServers(old).map(RealServer::address).collect(Collectors.toSet());
    Map<Integer, List<String>> serversByPort = new TreeMap<>();
    natServers(pool)
        .filter(server -> !known.contains(server.address()))
        .forEach(server ->
            serversByPort
                .computeIfAbsent(server.port(), _ -> new ArrayList<>())
                .add(Addresses.text(server.address())));
    List<String> sources = serversByPort.isEmpty() ? List.of() : sources(pool, clients.of(key));
    if (sources.isEmpty()) {
      return List.of();
    }
    List<String> witnesses =
        known.stream()
            .limit(ServersNeedingVipFinder.MAX_REFERENCE_SERVERS)
            .map(Addresses::text)
            .toList();
    var way = VipProbe.Way.nat(sources);
    List<VipUse> uses = new ArrayList<>();
    serversByPort.forEach((port, servers) ->
        uses.add(
            new VipUse(
                ChangedServers.serviceName(pool),
                key.toString(),
                Addresses.text(key.address()),
                port,
                servers,
                false,
                witnesses,
                null,
                way,
                way)));
    return uses;
  }

  private static List<String> sources(VirtualServer pool, RecentClients.OfService clients) {
    return clients.byAddress.entrySet().stream()
        .sorted(Map.Entry.<InetAddress, Integer>comparingByValue().reversed())
        .map(Map.Entry::getKey)
        .filter(client -> ClientLossForecast.admits(pool.limits(), client))
        .limit(VipProbe.MAX_CLIENTS)
        .map(Addresses::text)
        .toList();
  }

  private static Stream<RealServer> natServers(VirtualServer pool) {
    return pool.realServers().stream()
        .filter(server -> server.forwarding().method() == ForwardingMethod.NAT)
        .filter(server -> server.weight() > 0 && server.port() != 0);
  }
}
