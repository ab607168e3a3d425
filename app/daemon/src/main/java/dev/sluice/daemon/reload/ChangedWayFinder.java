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
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the real servers that one service would reach for the first time, or in a new way. A health
 * check goes from the director's own address to the server's, so it shows neither that the server
 * accepts the VIP, nor that its replies come back with NAT. A rollout's trial probes these ways.
 */
final class ChangedWayFinder {
  /** Limits the witnesses: servers that the service reaches already, and that serve to compare. */
  private static final int MAX_WITNESSES = 8;

  private final PlanDifference plans;
  private final VirtualServer.Key key;
  private final VirtualServer pool;
  private final Set<InetAddress> directors;

  /**
   * One server of the service.
   *
   * @param port the port at which the clients' packets arrive on the server
   * @param idle whether the server has weight 0, and so gets no clients yet
   */
  private record Use(InetAddress server, int port, Forwarding forwarding, boolean idle) {
    Use asActive() {
      return new Use(server, port, forwarding, false);
    }
  }

  /** What the servers of one {@link VipUse} have in common. */
  private record Group(@Nullable String obstacle, VipProbe.@Nullable Way way, int port) {}

  private ChangedWayFinder(
      PlanDifference plans, PlanDifference.Planned service, Set<InetAddress> directors) {
    this.plans = plans;
    this.key = service.key();
    this.pool = service.pool();
    this.directors = directors;
  }

  /**
   * Returns the new ways of all services.
   *
   * @param directors the addresses of the directors in the {@code cluster} block
   */
  static List<VipUse> find(
      PlanDifference plans,
      ReplacedFiles replaced,
      Set<InetAddress> directors,
      RecentClients clients) {
    List<VipUse> all = new ArrayList<>();
    for (PlanDifference.Planned service : plans.planned) {
      boolean newLocal = plans.changesLocalAddresses(service.key(), service.pool());
      if (newLocal
          || !service.pool().equals(service.old())
          || service.pool().sources().stream().anyMatch(replaced::areReadBy)) {
        all.addAll(
            new ChangedWayFinder(plans, service, directors)
                .compare(service.old(), newLocal, replaced, clients));
      }
    }
    return all;
  }

  private List<VipUse> compare(
      @Nullable VirtualServer old,
      boolean newLocal,
      ReplacedFiles replaced,
      RecentClients clients) {
    Set<Use> known = old == null ? new LinkedHashSet<>() : uses(plans.before, old);
    known.removeIf(use -> newLocal && use.forwarding.method() == ForwardingMethod.FULLNAT);
    Map<Group, Set<String>> groups = new LinkedHashMap<>();
    for (Use use : uses(plans.next, pool)) {
      if (!known.contains(use) && !known.contains(use.asActive())) {
        groups
            .computeIfAbsent(group(use), _ -> new LinkedHashSet<>())
            .add(Addresses.text(use.server));
      }
    }
    List<Group> discovering =
        pool.sources().stream()
            .filter(source -> newLocal || replaced.areReadBy(source) || !hasSource(old, source))
            .map(this::group)
            .toList();
    discovering.forEach(group -> groups.putIfAbsent(group, new LinkedHashSet<>()));
    List<VipUse> all = new ArrayList<>();
    groups.forEach((group, servers) -> {
      List<String> witnesses = witnesses(known, group);
      // A server with direct routing shows at least that the VIP admits this director.
      boolean direct = witnesses.isEmpty() && (group.way == null || !group.way.translates());
      VipProbe.Way way =
          VipProbe.Way.NAT.equals(group.way) && group.obstacle == null
              ? VipProbe.Way.nat(busiest(clients.of(key)))
              : group.way;
      all.add(
          new VipUse(
              PlanDifference.name(pool.key()),
              key.toString(),
              Addresses.text(key.address()),
              group.port,
              List.copyOf(servers),
              discovering.contains(group),
              direct ? witnesses(known, new Group(null, null, group.port)) : witnesses,
              group.obstacle,
              way,
              direct ? null : way));
    });
    return all;
  }

  private List<String> witnesses(Set<Use> known, Group like) {
    var wanted = new Group(null, like.way, like.port);
    return known.stream()
        .filter(use -> !use.idle && group(use).equals(wanted))
        .limit(MAX_WITNESSES)
        .map(use -> Addresses.text(use.server))
        .toList();
  }

  private List<String> busiest(RecentClients.OfService clients) {
    return clients.byAddress.entrySet().stream()
        .sorted(Map.Entry.<InetAddress, Integer>comparingByValue().reversed())
        .map(Map.Entry::getKey)
        .filter(client -> ClientLossForecast.admits(pool.limits(), client))
        .limit(VipProbe.MAX_CLIENTS)
        .map(Addresses::text)
        .toList();
  }

  private Set<Use> uses(ServicePlan plan, VirtualServer of) {
    Set<Use> uses = new LinkedHashSet<>();
    for (RealServer real : of.realServers()) {
      if (real.weight() > 0 || !real.forwarding().method().translates()) {
        uses.add(
            use(
                plan,
                of,
                new RealKey(real.address(), real.port()),
                real.forwarding(),
                real.weight() == 0));
      }
    }
    Stream.ofNullable(of.pool().sorryServer())
        .forEach(sorry ->
            uses.add(
                use(
                    plan,
                    of,
                    new RealKey(sorry.address(), sorry.port()),
                    sorry.forwarding(),
                    false)));
    return uses;
  }

  private Use use(
      ServicePlan plan, VirtualServer of, RealKey server, Forwarding forwarding, boolean idle) {
    int port =
        forwarding.method().translates()
            ? PlanDifference.serverOf(plan, of, key, server).port()
            : 0;
    return new Use(server.address(), port == 0 ? key.port() : port, forwarding, idle);
  }

  private Group group(Use use) {
    return new Group(obstacle(use.forwarding.method(), use.server), way(use.forwarding), use.port);
  }

  private Group group(ServerSource source) {
    RealServer template = source.template();
    ForwardingMethod method = template.forwarding().method();
    var server = new RealKey(template.address(), template.port());
    return new Group(
        method.translates()
                && !source.fixedPort()
                && source.origin().kind() != ServerSource.Kind.DNS
            ? "its port comes from discovery"
            : obstacle(method, null),
        way(template.forwarding()),
        use(plans.next, pool, server, template.forwarding(), false).port);
  }

  private static VipProbe.@Nullable Way way(Forwarding forwarding) {
    Tunnel tunnel = forwarding.tunnel();
    return switch (forwarding.method()) {
      case DR -> null;
      case NAT -> VipProbe.Way.NAT;
      case FULLNAT -> VipProbe.Way.FULL_NAT;
      case TUN ->
          new VipProbe.Way(
              VipProbe.Method.valueOf(tunnel.type().name()),
              tunnel.port(),
              tunnel.checksum() != Tunnel.Checksum.NONE,
              List.of(),
              null);
    };
  }

  private static boolean hasSource(@Nullable VirtualServer old, ServerSource source) {
    return old != null
        && old.sources().stream()
            .anyMatch(s ->
                s.origin().label().equals(source.origin().label())
                    && s.template().port() == source.template().port()
                    && s.template().forwarding().equals(source.template().forwarding()));
  }

  /**
   * Returns why a server cannot be probed, or null if it can. {@code server} is null for the
   * servers of a discovery source.
   */
  private @Nullable String obstacle(ForwardingMethod method, @Nullable InetAddress server) {
    if (method != ForwardingMethod.FULLNAT
        && server != null
        && server instanceof Inet6Address != key.ipv6()) {
      return "it has another IP version than the service";
    }
    if (key.mark() != 0 || key.port() == 0) {
      return "the service has no single address and port to probe";
    }
    if (key.protocol() != Protocol.TCP) {
      return "only TCP can be probed";
    }
    if (method == ForwardingMethod.NAT && plans.next.owners().announced().contains(key.address())) {
      return "its replies for an announced VIP may come back through any director";
    }
    // A master would load-balance a probe for the VIP like any client's packet.
    return !method.translates() && server != null && directors.contains(server)
        ? "it is a director"
        : null;
  }
}
