package dev.sluice.diagnose.host;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.HostFault;
import dev.sluice.lvs.DataPlane;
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
 * Scans the active service table for host faults: settings of this host that keep it from
 * forwarding. It applies {@link HostFaultRules} to each service, and adds what only a running
 * daemon can observe: dead gateways, and clients without a route.
 *
 * <p>The services are scanned again only when they have changed, or when a route, sysctl or gateway
 * that the last scan depended on has changed. {@link HostFaultWatch} calls this class on the core
 * thread.
 */
final class HostFaultScanner {
  /**
   * Spare capacity in the route cache, for local addresses and for servers that have been removed.
   */
  private static final int SPARE_ROUTES = 10_000;

  private static final BinaryOperator<HostFault> BY_CERTAINTY =
      BinaryOperator.minBy(Comparator.comparing(HostFault::kind));

  private final DirectorView view;
  private final HostNetworkState kernel;
  private final DeadHopTracker dead = new DeadHopTracker();
  private final UnroutableClientDetector stranded;
  private Configuration configuration = EmptyConfiguration.get();
  private MasterRoutePredictor routes = new MasterRoutePredictor(configuration);
  private boolean started;

  /** Whether the last tick has thrown, perhaps after it had consumed a change. */
  private boolean tickInterrupted;

  private Pass lastPass;

  HostFaultScanner(DirectorView view, HostNetworkState kernel, Executor sampler) {
    this.stranded = new UnroutableClientDetector(sampler);
    this.view = view;
    this.kernel = kernel;
    this.lastPass = new Pass(ServiceTable.empty(), false);
  }

  /** Returns the rules of the last scan, with the sysctls that they have cached. */
  HostFaultRules rules() {
    return lastPass.rules;
  }

  /** Returns the affected services by fault. The map is the same object until the next scan. */
  Map<HostFaultCause, List<VirtualServer.Key>> found() {
    return lastPass.found;
  }

  /**
   * Returns a host fault for each affected service. Without a certain fault, that may be a failed
   * default route which the service might need.
   */
  Map<VirtualServer.Key, HostFault> faults() {
    return lastPass.faults;
  }

  /** Returns the services by firewall mark whose mark no rule sets. */
  List<VirtualServer.Key> unmarked() {
    return lastPass.unmarked;
  }

  /**
   * Returns whether the table has changed in more than its weights. A change of weights can wait
   * for the next tick.
   */
  boolean hasNewServices() {
    return !view.activeTable().hasSameRoutes(lastPass.table);
  }

  @SuppressWarnings("ReferenceEquality") // an unchanged table or configuration is the same object
  void tick(DataPlane plane, long now) {
    boolean changed = tickInterrupted;
    tickInterrupted = true;
    changed |= routes.haveChanged(lastPass.evidence.values().stream(), kernel);
    if (changed) {
      routes.clearCacheIfLargerThan(0);
    }
    changed |= lastPass.rules.settingsHaveChanged();
    changed |=
        !lastPass.possibleFaults.isEmpty() && lastPass.policyRouting != kernel.hasPolicyRouting();
    changed |= dead.update(lastPass.hops, kernel, now);
    Set<NextHop> defaults =
        lastPass.defaults.values().stream().filter(dead::contains).collect(Collectors.toSet());
    changed |=
        stranded.update(
            defaults.isEmpty() || kernel.hasPolicyRouting() ? Set.of() : defaults,
            plane,
            routes,
            kernel,
            now);
    if (changed || view.activeTable() != lastPass.table || view.configuration() != configuration) {
      scan(plane, now);
    }
    tickInterrupted = false;
  }

  @SuppressWarnings("ReferenceEquality") // an unchanged configuration is the same object
  void scan(DataPlane plane, long now) {
    if (view.configuration() != configuration) {
      configuration = view.configuration();
      routes = new MasterRoutePredictor(configuration);
    }
    Supplier<Pass> run = () -> new Pass(view.activeTable(), plane.isBehindFirewall()).run();
    Pass next = run.get();
    if (!started && !next.table.services().isEmpty()) {
      started = true;
      if (dead.start(next.hops, kernel, now)) {
        next = run.get();
      }
    } else if (!lastPass.found.keySet().containsAll(next.found.keySet())
        && routes.haveChanged(next.evidence.values().stream(), kernel)) {
      // A new fault must not be based on an outdated cached route.
      routes.clearCacheIfLargerThan(0);
      next = run.get();
    }
    routes.clearCacheIfLargerThan(next.serverCount + SPARE_ROUTES);
    lastPass = next;
  }

  /** One pass over all services: what it found, and what that depends on. */
  private final class Pass {
    final ServiceTable table;
    final boolean ipvs;
    final HostFaultRules rules;
    final Map<HostFaultCause, List<VirtualServer.Key>> found = new LinkedHashMap<>();
    final Map<VirtualServer.Key, HostFault> faults = new HashMap<>();
    final List<VirtualServer.Key> unmarked = new ArrayList<>();

    /** The services with a fault that affects all their servers. */
    final Set<VirtualServer.Key> stopped = new HashSet<>();

    /** For each fault, an address whose route shows it. */
    final Map<HostFaultCause, InetAddress> evidence = new HashMap<>();

    /** The next hop of the default route; the key is true for IPv6. */
    final Map<Boolean, NextHop> defaults = new HashMap<>();

    final Set<NextHop> hops = new HashSet<>();
    long serverCount;
    boolean policyRouting;

    /**
     * The faults of default routes that no client is known to need. All services that may be
     * affected share one object.
     */
    final Map<HostFaultCause, HostFault> possibleFaults = new HashMap<>();

    /** The pool of each member of a virtual server group; filled when it is first needed. */
    private final Map<VirtualServer.Key, ServicePool> pools = new HashMap<>();

    Pass(ServiceTable table, boolean ipvs) {
      this.table = table;
      this.ipvs = ipvs;
      this.rules = new HostFaultRules(routes, kernel, ipvs);
    }

    Pass run() {
      for (ServiceTable.Service service : table.services()) {
        VirtualServer.Key key = service.key();
        if (!ipvs && !HostFaultRules.isReachedByMarkRules(key, table.rules())) {
          unmarked.add(key);
          continue;
        }
        List<Real> servers = servers(service);
        serverCount += servers.size();
        if (servers.stream().anyMatch(server -> server.method().translates())) {
          rules.check(key, servers).forEach(v -> add(key, v.cause(), v.evidence(), v.allServers()));
          checkDefaultRoute(key);
        }
        // A pod's gateway is its node, whose failure says nothing about this machine.
        if (!view.isFromKubernetes(key)) {
          checkGateways(key, servers);
        }
      }
      policyRouting = !possibleFaults.isEmpty() && kernel.hasPolicyRouting();
      if (policyRouting) {
        faults.values().removeIf(fault -> !fault.kind().failsClients());
      }
      found.forEach((cause, services) -> {
        HostFault fault = cause.fault(true);
        var partial = new HostFault(fault.kind(), fault.diagnosis(), true);
        services.forEach(service ->
            faults.merge(service, stopped.contains(service) ? fault : partial, BY_CERTAINTY));
      });
      return this;
    }

    /** Returns the servers that get new clients, or all configured servers while none gets any. */
    private List<Real> servers(ServiceTable.Service service) {
      List<Real> active = service.reals().stream().filter(real -> real.weight() > 0).toList();
      ServicePool pool = active.isEmpty() ? poolOf(service.key()) : null;
      return pool == null ? active : pool.configuredServers();
    }

    private @Nullable ServicePool poolOf(VirtualServer.Key service) {
      ServicePool direct = view.pool(service);
      if (direct == null && pools.isEmpty()) {
        view.pools()
            .forEach(pool ->
                view.members(pool.key()).forEach(member -> pools.putIfAbsent(member, pool)));
      }
      return direct == null ? pools.get(service) : direct;
    }

    private void checkDefaultRoute(VirtualServer.Key service) {
      InetAddress any = NextHop.anyAddress(service.ipv6());
      NextHop hop = defaults.computeIfAbsent(service.ipv6(), _ -> routes.cached(any, kernel));
      hops.add(hop);
      if (!dead.contains(hop)) {
        return;
      }
      HostFaultCause cause =
          hop instanceof NextHop.Gateway gateway
              ? new HostFaultCause.DeadGateway(gateway)
              : new HostFaultCause.NoDefaultRoute(service.ipv6());
      if (stranded.hasUnroutableClient(service)) {
        add(service, cause, any, false); // clients in our own subnets need no default route
      } else {
        faults.putIfAbsent(service, possibleFaults.computeIfAbsent(cause, _ -> cause.fault(false)));
        evidence.putIfAbsent(cause, any);
      }
    }

    /**
     * Reports a fault if all servers of a service are behind dead gateways. While one server can be
     * reached, the others are left to their health checks.
     */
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
        add(
            service,
            new HostFaultCause.DeadGateway(blamed),
            servers.getLast().key().address(),
            true);
      }
    }

    private void add(
        VirtualServer.Key service, HostFaultCause cause, InetAddress address, boolean all) {
      if (all) {
        stopped.add(service);
      }
      List<VirtualServer.Key> services = found.computeIfAbsent(cause, _ -> new ArrayList<>());
      if (services.isEmpty() || !services.getLast().equals(service)) {
        services.add(service);
      }
      evidence.putIfAbsent(cause, address);
    }
  }
}
