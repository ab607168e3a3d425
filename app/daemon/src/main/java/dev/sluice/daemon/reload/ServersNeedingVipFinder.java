package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Inspection.VipUse;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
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
  static final int MAX_REFERENCE_SERVERS = 8;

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
  private record Use(InetAddress server, Forwarding forwarding, boolean idle) {
    Use asActive() {
      return new Use(server, forwarding, false);
    }
  }

  /** What the servers of one {@link VipUse} have in common. */
  private record Group(String blocker, VipProbe.@Nullable Way way) {}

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
    Map<Group, Set<String>> groups = new LinkedHashMap<>();
    for (Use use : uses(pool)) {
      if (!oldUses.contains(use) && !oldUses.contains(use.asActive())) {
        groups
            .computeIfAbsent(group(key, use.forwarding, use.server), _ -> new LinkedHashSet<>())
            .add(Addresses.text(use.server));
      }
    }
    List<Group> discovering =
        pool.sources().stream()
            .filter(source -> preservesVip(forwarding(source)) && !hasSource(old, source))
            .map(source -> group(key, forwarding(source), null))
            .toList();
    discovering.forEach(group -> groups.putIfAbsent(group, new LinkedHashSet<>()));
    groups.forEach((group, servers) -> {
      List<String> sameWay = referenceServers(key, oldUses, group.way);
      all.add(
          new VipUse(
              ChangedServers.serviceName(pool),
              key.toString(),
              Addresses.text(key.address()),
              key.port(),
              List.copyOf(servers),
              discovering.contains(group),
              sameWay.isEmpty() ? referenceServers(key, oldUses, null) : sameWay,
              group.blocker.isEmpty() ? null : group.blocker,
              group.way,
              sameWay.isEmpty() ? null : group.way));
    });
  }

  private List<String> referenceServers(
      VirtualServer.Key key, Set<Use> oldUses, VipProbe.@Nullable Way way) {
    var wanted = new Group(NO_BLOCKER, way);
    return oldUses.stream()
        .filter(use -> !use.idle && group(key, use.forwarding, use.server).equals(wanted))
        .limit(MAX_REFERENCE_SERVERS)
        .map(use -> Addresses.text(use.server))
        .toList();
  }

  private Group group(VirtualServer.Key key, Forwarding forwarding, @Nullable InetAddress server) {
    Tunnel tunnel = forwarding.tunnel();
    return new Group(
        probeBlocker(key, server),
        forwarding.method() == ForwardingMethod.DR
            ? null
            : new VipProbe.Way(
                VipProbe.Method.valueOf(tunnel.type().name()),
                tunnel.port(),
                tunnel.checksum() != Tunnel.Checksum.NONE,
                List.of()));
  }

  private static Set<Use> uses(VirtualServer pool) {
    Set<Use> uses = new LinkedHashSet<>();
    for (RealServer server : pool.realServers()) {
      uses.add(new Use(server.address(), server.forwarding(), server.weight() == 0));
    }
    Stream.ofNullable(pool.pool().sorryServer())
        .forEach(sorry -> uses.add(new Use(sorry.address(), sorry.forwarding(), false)));
    uses.removeIf(use -> !preservesVip(use.forwarding));
    return uses;
  }

  private static boolean preservesVip(Forwarding forwarding) {
    return forwarding.method() == ForwardingMethod.DR
        || forwarding.method() == ForwardingMethod.TUN;
  }

  private static Forwarding forwarding(ServerSource source) {
    return source.template().forwarding();
  }

  private static boolean hasSource(@Nullable VirtualServer old, ServerSource source) {
    return old != null
        && old.sources().stream()
            .anyMatch(s ->
                s.origin().label().equals(source.origin().label())
                    && forwarding(s).equals(forwarding(source)));
  }

  /**
   * Returns why a server cannot be probed, or an empty string if it can. {@code server} is null for
   * the servers of a discovery source.
   */
  private String probeBlocker(VirtualServer.Key key, @Nullable InetAddress server) {
    if (server != null && server instanceof Inet6Address != key.ipv6()) {
      return "it has another IP version than the service";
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
