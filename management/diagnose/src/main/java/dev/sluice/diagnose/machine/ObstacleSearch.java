package dev.sluice.diagnose.machine;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.MachineFault;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.pool.ServicePool;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link MachineRules} to the plane's table, and adds what only a daemon can observe: dead
 * gateways, and clients without a route. The services are only searched again when they or the
 * kernel's answers have changed.
 */
final class ObstacleSearch {
  /** Unassigned addresses, whose route is the default route. Nothing is sent to them. */
  private static final InetAddress ANY_IPV4 = InetAddress.ofLiteral("192.88.99.254");

  private static final InetAddress ANY_IPV6 = InetAddress.ofLiteral("2000::1");

  /** Room in the cache of routes for local addresses, and for servers that have left. */
  private static final int SPARE_ROUTES = 10_000;

  private static final BinaryOperator<MachineFault> SUREST =
      BinaryOperator.minBy(Comparator.comparing(MachineFault::kind));

  private final DirectorView view;
  private final Kernel kernel;
  private final DeadHops dead = new DeadHops();
  private final StrandedClients stranded;
  private Configuration configuration = EmptyConfiguration.get();
  private MasterRoutes routes = new MasterRoutes(configuration);
  private boolean started;
  private Pass last;

  ObstacleSearch(DirectorView view, Kernel kernel, Executor sampler) {
    this.stranded = new StrandedClients(sampler);
    this.view = view;
    this.kernel = kernel;
    this.last = new Pass(ServiceTable.empty(), false);
  }

  /** The rules, with the settings that the last search has read. */
  MachineRules rules() {
    return last.rules;
  }

  /** The services of each obstacle. It is the same object until they are searched again. */
  Map<Obstacle, List<VirtualServer.Key>> found() {
    return last.found;
  }

  /** An obstacle of each service, or else the default route that it may miss. */
  Map<VirtualServer.Key, MachineFault> faults() {
    return last.faults;
  }

  /** The services by a firewall mark that no rule sets. */
  List<VirtualServer.Key> unmarked() {
    return last.unmarked;
  }

  /** Whether more than weights have changed, which can wait for the next tick. */
  boolean hasNewServices() {
    return !view.inForce().hasSameRoutes(last.table);
  }

  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
  void tick(Plane plane, long now) {
    boolean changed = routes.haveChanged(last.evidence.values().stream(), kernel);
    if (changed) {
      routes.forgetAbove(0);
    }
    changed |= last.rules.settingsHaveChanged();
    changed |= !last.doubts.isEmpty() && last.policyRouting != kernel.hasPolicyRouting();
    changed |= dead.update(last.hops, kernel, now);
    Set<NextHop> defaults =
        last.defaults.values().stream().filter(dead::contains).collect(Collectors.toSet());
    changed |=
        stranded.update(
            defaults.isEmpty() || kernel.hasPolicyRouting() ? Set.of() : defaults,
            plane,
            routes,
            kernel,
            now);
    if (changed || view.inForce() != last.table || view.configuration() != configuration) {
      search(plane, now);
    }
  }

  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
  void search(Plane plane, long now) {
    if (view.configuration() != configuration) {
      configuration = view.configuration();
      routes = new MasterRoutes(configuration);
    }
    Supplier<Pass> run = () -> new Pass(view.inForce(), plane.behindFirewall()).run();
    Pass next = run.get();
    if (!started && !next.table.services().isEmpty()) {
      started = true;
      if (dead.start(next.hops, kernel, now)) {
        next = run.get();
      }
    } else if (!last.found.keySet().containsAll(next.found.keySet())
        && routes.haveChanged(next.evidence.values().stream(), kernel)) {
      // A new obstacle must not rest on an outdated route.
      routes.forgetAbove(0);
      next = run.get();
    }
    routes.forgetAbove(next.serverCount + SPARE_ROUTES);
    last = next;
  }

  /** One pass over all services: what it found, and what that depends on. */
  private final class Pass {
    final ServiceTable table;
    final boolean ipvs;
    final MachineRules rules;
    final Map<Obstacle, List<VirtualServer.Key>> found = new LinkedHashMap<>();
    final Map<VirtualServer.Key, MachineFault> faults = new HashMap<>();
    final List<VirtualServer.Key> unmarked = new ArrayList<>();

    /** The services with an obstacle that affects all their servers. */
    final Set<VirtualServer.Key> stopped = new HashSet<>();

    /** For each obstacle, an address whose route shows it. */
    final Map<Obstacle, InetAddress> evidence = new HashMap<>();

    /** The key says whether it is IPv6. */
    final Map<Boolean, NextHop> defaults = new HashMap<>();

    final Set<NextHop> hops = new HashSet<>();
    long serverCount;
    boolean policyRouting;

    /** One object for all services that a default route may fail. */
    final Map<Obstacle, MachineFault> doubts = new HashMap<>();

    /** For the entries of groups; filled when it is first needed. */
    private final Map<VirtualServer.Key, ServicePool> pools = new HashMap<>();

    Pass(ServiceTable table, boolean ipvs) {
      this.table = table;
      this.ipvs = ipvs;
      this.rules = new MachineRules(routes, kernel, ipvs);
    }

    Pass run() {
      for (ServiceTable.Service service : table.services()) {
        VirtualServer.Key key = service.key();
        if (!ipvs && !MachineRules.reached(key, table.rules())) {
          unmarked.add(key);
          continue;
        }
        List<Real> servers = servers(service);
        serverCount += servers.size();
        if (servers.stream().anyMatch(server -> server.method().translates())) {
          rules
              .check(key, servers)
              .forEach(v -> add(key, v.obstacle(), v.evidence(), v.allServers()));
          checkDefaultRoute(key);
        }
        // A pod's gateway is its node, whose failure says nothing about this machine.
        if (!view.isFromCluster(key)) {
          checkGateways(key, servers);
        }
      }
      policyRouting = !doubts.isEmpty() && kernel.hasPolicyRouting();
      if (policyRouting) {
        faults.values().removeIf(fault -> !fault.kind().failsClients());
      }
      found.forEach((obstacle, services) -> {
        MachineFault fault = obstacle.fault(true);
        var partial = new MachineFault(fault.kind(), fault.diagnosis(), true);
        services.forEach(
            service -> faults.merge(service, stopped.contains(service) ? fault : partial, SUREST));
      });
      return this;
    }

    /** Those that get new clients; while all are down, those that will. */
    private List<Real> servers(ServiceTable.Service service) {
      List<Real> active = service.reals().stream().filter(real -> real.weight() > 0).toList();
      ServicePool pool = active.isEmpty() ? poolOf(service.key()) : null;
      return pool == null ? active : pool.configured();
    }

    private @Nullable ServicePool poolOf(VirtualServer.Key service) {
      ServicePool own = view.pool(service);
      if (own == null && pools.isEmpty()) {
        view.all()
            .forEach(pool ->
                view.members(pool.key()).forEach(member -> pools.putIfAbsent(member, pool)));
      }
      return own == null ? pools.get(service) : own;
    }

    private void checkDefaultRoute(VirtualServer.Key service) {
      InetAddress any = service.ipv6() ? ANY_IPV6 : ANY_IPV4;
      NextHop hop = defaults.computeIfAbsent(service.ipv6(), _ -> routes.cached(any, kernel));
      hops.add(hop);
      if (!dead.contains(hop)) {
        return;
      }
      Obstacle obstacle =
          hop instanceof NextHop.Gateway gateway
              ? new Obstacle.DeadGateway(gateway)
              : new Obstacle.NoDefaultRoute(service.ipv6());
      if (stranded.has(service)) {
        add(service, obstacle, any, false); // clients in our own subnets need no default route
      } else {
        faults.putIfAbsent(service, doubts.computeIfAbsent(obstacle, _ -> obstacle.fault(false)));
        evidence.putIfAbsent(obstacle, any);
      }
    }

    /** While one server can be reached, the others are a matter for their health checks. */
    private void checkGateways(VirtualServer.Key service, List<Real> servers) {
      NextHop.Gateway blamed = null;
      for (Real server : servers) {
        if (!(routes.cached(server.key().address(), kernel) instanceof NextHop.Gateway gateway)) {
          return;
        }
        hops.add(gateway);
        if (!dead.contains(gateway)) {
          return;
        }
        blamed = gateway;
      }
      if (blamed != null) {
        add(service, new Obstacle.DeadGateway(blamed), servers.getLast().key().address(), true);
      }
    }

    private void add(
        VirtualServer.Key service, Obstacle obstacle, InetAddress address, boolean all) {
      if (all) {
        stopped.add(service);
      }
      List<VirtualServer.Key> services = found.computeIfAbsent(obstacle, _ -> new ArrayList<>());
      if (services.isEmpty() || !services.getLast().equals(service)) {
        services.add(service);
      }
      evidence.putIfAbsent(obstacle, address);
    }
  }
}
