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

/** Finds the servers that another configuration would newly send a VIP by DR or a tunnel. Pure. */
final class NewVipUses {
  private static final int MOST_WITNESSES = 8;
  private static final String NO_OBSTACLE = "";

  private final Set<InetAddress> directors;
  private final List<VipUse> all = new ArrayList<>();

  /** A server of a service; {@code idle}: its weight gives it no clients yet. */
  private record Use(InetAddress server, ForwardingMethod method, boolean idle) {
    Use active() {
      return new Use(server, method, false);
    }
  }

  private NewVipUses(Set<InetAddress> directors) {
    this.directors = directors;
  }

  /**
   * All of them.
   *
   * @param directors the addresses of the {@code cluster} block
   */
  static List<VipUse> between(ServicePlan before, ServicePlan next, Set<InetAddress> directors) {
    Map<VirtualServer.Key, VirtualServer> old = new HashMap<>();
    before.pools().forEach((key, pool) -> before.members(key).forEach(m -> old.put(m, pool)));
    var uses = new NewVipUses(directors);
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
    Set<Use> known = old == null ? Set.of() : uses(old);
    Map<String, Set<String>> byObstacle = new LinkedHashMap<>();
    for (Use use : uses(pool)) {
      if (!known.contains(use) && !known.contains(use.active())) {
        byObstacle
            .computeIfAbsent(obstacle(key, use.method, use.server), _ -> new LinkedHashSet<>())
            .add(Addresses.text(use.server));
      }
    }
    List<String> discovering =
        pool.sources().stream()
            .filter(source -> keepsVip(method(source)) && !hasSource(old, source))
            .map(source -> obstacle(key, method(source), null))
            .toList();
    discovering.forEach(obstacle -> byObstacle.putIfAbsent(obstacle, new LinkedHashSet<>()));
    List<String> witnesses =
        known.stream()
            .filter(use -> !use.idle && obstacle(key, use.method, use.server).isEmpty())
            .limit(MOST_WITNESSES)
            .map(use -> Addresses.text(use.server))
            .toList();
    byObstacle.forEach((obstacle, servers) ->
        all.add(
            new VipUse(
                ChangedServers.name(pool),
                key.toString(),
                Addresses.text(key.address()),
                key.port(),
                List.copyOf(servers),
                discovering.contains(obstacle),
                witnesses,
                obstacle.isEmpty() ? null : obstacle)));
  }

  private static Set<Use> uses(VirtualServer pool) {
    Set<Use> uses = new LinkedHashSet<>();
    for (RealServer server : pool.realServers()) {
      uses.add(new Use(server.address(), server.forwarding().method(), server.weight() == 0));
    }
    Stream.ofNullable(pool.pool().sorryServer())
        .forEach(sorry -> uses.add(new Use(sorry.address(), sorry.forwarding().method(), false)));
    uses.removeIf(use -> !keepsVip(use.method));
    return uses;
  }

  private static boolean keepsVip(ForwardingMethod method) {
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

  private String obstacle(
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
    // The master would balance the probe like any client.
    return server != null && directors.contains(server) ? "it is a director" : NO_OBSTACLE;
  }
}
