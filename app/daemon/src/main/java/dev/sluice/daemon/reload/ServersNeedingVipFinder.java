package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the real servers that a new configuration would, for the first time, send packets for a VIP
 * by direct routing or through a tunnel. These methods leave the VIP as the destination, so the
 * server must be set up to accept it. {@code apply --all} uses the result to probe the servers
 * before the change. This class does no I/O.
 */
final class ServersNeedingVipFinder {
  /**
   * Limits the reference servers per service. A reference server already receives packets for the
   * VIP, so its response to a probe serves for comparison.
   */
  private static final int MAX_REFERENCE_SERVERS = 8;

  /**
   * The result of {@link #probeBlocker} for a server that can be probed. A blocker is a reason why
   * a server cannot be probed.
   */
  private static final String NO_BLOCKER = "";

  private final Set<InetAddress> directors;
  private final List<VipUse> all = new ArrayList<>();

  /**
   * One server of a service, with its forwarding method.
   *
   * @param idle whether the server has weight 0, and so gets no clients yet
   */
  private record Use(InetAddress server, ForwardingMethod method, boolean idle) {
    Use asActive() {
      return new Use(server, method, false);
    }
  }

  private ServersNeedingVipFinder(Set<InetAddress> directors) {
    this.directors = directors;
  }

  /**
   * Returns the new uses of VIPs, grouped by service and by the reason, if any, why the servers
   * cannot be probed.
   *
   * @param directors the addresses of the directors in the {@code cluster} block
   */
  static List<VipUse> between(ServicePlan before, ServicePlan next, Set<InetAddress> directors) {
    Map<VirtualServer.Key, VirtualServer> old = new HashMap<>();
    before.pools().forEach((key, pool) -> before.members(key).forEach(m -> old.put(m, pool)));
    var uses = new ServersNeedingVipFinder(directors);
    next.pools()
        .forEach((key, pool) -> {
          for (VirtualServer.Key member : next.members(key)) {
            if (!pool.equals(old.get(member))) {
              uses.compare(member, old.get(member), pool);
            }
          }
        });
    return uses.all;
  }

  private void compare(VirtualServer.Key key, @Nullable VirtualServer old, VirtualServer pool) {
    Set<Use> oldUses = old == null ? Set.of() : uses(old);
    Map<String, Set<String>> serversByBlocker = new LinkedHashMap<>();
    for (Use use : uses(pool)) {
      if (!oldUses.contains(use) && !oldUses.contains(use.asActive())) {
        serversByBlocker
            .computeIfAbsent(probeBlocker(key, use.method, use.server), _ -> new LinkedHashSet<>())
            .add(Addresses.text(use.server));
      }
    }
    List<String> discoveryBlockers =
        pool.sources().stream()
            .filter(source -> preservesVip(method(source)) && !hasSource(old, source))
            .map(source -> probeBlocker(key, method(source), null))
            .toList();
    discoveryBlockers.forEach(
        blocker -> serversByBlocker.putIfAbsent(blocker, new LinkedHashSet<>()));
    List<String> referenceServers =
        oldUses.stream()
            .filter(use -> !use.idle && probeBlocker(key, use.method, use.server).isEmpty())
            .limit(MAX_REFERENCE_SERVERS)
            .map(use -> Addresses.text(use.server))
            .toList();
    serversByBlocker.forEach((blocker, servers) ->
        all.add(
            new VipUse(
                ChangedServers.serviceName(pool),
                key.toString(),
                Addresses.text(key.address()),
                key.port(),
                List.copyOf(servers),
                discoveryBlockers.contains(blocker),
                referenceServers,
                blocker.isEmpty() ? null : blocker)));
  }

  private static Set<Use> uses(VirtualServer pool) {
    Set<Use> uses = new LinkedHashSet<>();
    for (RealServer server : pool.realServers()) {
      uses.add(new Use(server.address(), server.forwarding().method(), server.weight() == 0));
    }
    Stream.ofNullable(pool.pool().sorryServer())
        .forEach(sorry -> uses.add(new Use(sorry.address(), sorry.forwarding().method(), false)));
    uses.removeIf(use -> !preservesVip(use.method));
    return uses;
  }

  private static boolean preservesVip(ForwardingMethod method) {
    return method == ForwardingMethod.DR || method == ForwardingMethod.TUN;
  }

  private static ForwardingMethod method(ServerSource source) {
    return source.template().forwarding().method();
  }

  private static boolean hasSource(@Nullable VirtualServer old, ServerSource source) {
    return old != null
        && old.sources().stream()
            .anyMatch(s ->
                s.origin().label().equals(source.origin().label()) && method(s) == method(source));
  }

  /**
   * Returns why a server cannot be probed, or an empty string if it can. {@code server} is null for
   * the servers of a discovery source.
   */
  private String probeBlocker(
      VirtualServer.Key key, ForwardingMethod method, @Nullable InetAddress server) {
    if (method == ForwardingMethod.TUN) {
      return "no probe is sent through a tunnel";
    }
    if (key.mark() != 0 || key.port() == 0) {
      return "the service has no single address and port to probe";
    }
    if (key.protocol() != Protocol.TCP) {
      return "only TCP can be probed";
    }
    // A server that is also a director cannot be probed, because a master would load-balance the
    // probe like any client's packet.
    return server != null && directors.contains(server) ? "it is a director" : NO_BLOCKER;
  }
}
