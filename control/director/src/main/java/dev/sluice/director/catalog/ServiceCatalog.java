package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolInput;
import dev.sluice.lvs.pool.ServicePool;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds the state of all running services, and builds the table by which the data plane forwards.
 *
 * <p>The {@link ServicePlan}, or <em>plan</em>, lists the virtual servers that should run. Each of
 * them has a <em>pool</em>, which tracks the health of its real servers. The services of a {@code
 * virtual_server_group} share one pool. Services created with ipvsadm, called <em>manual</em>
 * services, have none. {@link #buildTable} combines all of these with whatever else keeps clients
 * from a server: pauses of servers that are suspected of having failed, {@code passive_check},
 * forwarding loops and client blocks.
 *
 * <p>{@link ServiceReconciler} drives the catalog, and watches its version counters to decide when
 * to rebuild the table. Other parts of the director query it. It is used only on the core thread.
 */
public final class ServiceCatalog {
  private final ServiceSourceMerger sources;
  private final VipOwnershipTable addresses;
  private final PlaneLoader loader;
  private final PassiveChecks passive;
  private final PoolRegistry pools;
  private final LeavingServers leaving = new LeavingServers(this::onLeavingChanged);
  private ServicePlan plan = ServicePlan.empty();

  private @Nullable ServicePlan planWithLeaving;

  /** The plan without runtime overrides, as it was when the pools were last updated. */
  private ServicePlan basePlan = plan;

  private Map<VirtualServer.Key, Map<RealKey, Diagnosis>> manualUnusable = Map.of();

  /** The servers that send forwarded packets back to this director, by service. */
  private Map<VirtualServer.Key, Set<RealKey>> looping = Map.of();

  private final Map<VirtualServer.Key, Map<RealKey, ServerPauseReason>> paused = new HashMap<>();

  /** The servers that lack the VIP, by pool. They count as paused. */
  private Map<VirtualServer.Key, Map<RealKey, ServerPauseReason>> withheld = Map.of();

  private ServiceTable.Blocked blocked = ServiceTable.Blocked.NOBODY;
  private List<ServiceTable.Service> lastServices = List.of();
  private long exclusionVersion;
  private long poolVersion;
  private long tableVersion;

  public ServiceCatalog(
      ServiceSourceMerger sources,
      VipOwnershipTable addresses,
      PlaneLoader loader,
      EffectOutbox out) {
    this.sources = sources;
    this.addresses = addresses;
    this.loader = loader;
    this.passive = new PassiveChecks(out::addEvent);
    this.pools =
        new PoolRegistry(out, () -> poolVersion++, () -> tableVersion++, this::reconfigureInput);
  }

  /**
   * Applies the sources' current plan, and returns the keys of the new and the changed pools.
   * Unchanged pools keep their state.
   */
  List<VirtualServer.Key> apply(long now) {
    List<VirtualServer.Key> changed = applyToPools(now);
    basePlan = sources.withoutOverrides();
    blocked = sources.overrides().blocks().forPlane(plan);
    return changed;
  }

  private List<VirtualServer.Key> applyToPools(long now) {
    ServicePlan before = plan;
    plan = sources.plan();
    planWithLeaving = null;
    // Take the fast path if only a few virtual servers have changed, and their pool settings have
    // not. Null means that more has changed.
    List<VirtualServer> changed = plan.changedSince(before);
    if (changed != null
        && changed.stream()
            .allMatch(vs ->
                vs.pool().equals(Objects.requireNonNull(before.pools().get(vs.key())).pool()))) {
      return pools.reconfigure(changed, now);
    }
    passive.configure(plan.pools().values(), plan.groups());
    return pools.apply(plan, now);
  }

  /**
   * Returns the input that gives a pool a new configuration. The input lists the servers that an
   * operator has added: all new servers, except those that the file or service discovery has just
   * supplied.
   */
  private PoolInput reconfigureInput(ServicePool pool, VirtualServer next) {
    Set<RealKey> added = serverKeys(next);
    pool.servers().forEach(added::remove);
    if (!added.isEmpty()) {
      Set<RealKey> fromSources = serverKeys(sources.withoutOverrides().pools().get(next.key()));
      fromSources.removeAll(serverKeys(basePlan.pools().get(next.key())));
      added.removeAll(fromSources);
    }
    return new PoolInput.Reconfigured(
        next, plan.notifyInitialState(), !addresses.suspendsChecks(next), added, plan.inCluster());
  }

  static Set<RealKey> serverKeys(@Nullable VirtualServer service) {
    Set<RealKey> keys = new HashSet<>();
    if (service != null) {
      service.realServers().forEach(real -> keys.add(new RealKey(real.address(), real.port())));
    }
    return keys;
  }

  PoolRegistry pools() {
    return pools;
  }

  /** Returns the servers that have left their pools, and only finish their connections. */
  public LeavingServers leaving() {
    return leaving;
  }

  PassiveChecks passive() {
    return passive;
  }

  /** Sets the servers of the manual services that no packet can reach. */
  void manualUnusable(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> servers) {
    if (!servers.equals(manualUnusable)) {
      manualUnusable = servers;
      tableVersion++;
    }
  }

  /** Sets the servers that send forwarded packets back to this director. */
  void looping(Map<VirtualServer.Key, Set<RealKey>> servers) {
    looping = servers;
    exclusionVersion++;
  }

  /**
   * Passes the handshake counters to {@code passive_check}, and returns whether the table changes.
   */
  boolean onHandshakes(DirectorInput.Handshakes counters, long now) {
    boolean changed = passive.onCounters(counters.services(), names(), now);
    exclusionVersion += changed ? 1 : 0;
    return changed;
  }

  /**
   * Returns a counter that increases whenever {@link #isEjected} or {@link #isLooping} may have
   * changed.
   */
  long exclusionVersion() {
    return exclusionVersion;
  }

  /**
   * Sets the paused servers of a pool, with the reasons. A change in a reason's text alone causes
   * no new table.
   */
  void setPaused(VirtualServer.Key pool, Map<RealKey, ServerPauseReason> servers) {
    Map<RealKey, ServerPauseReason> before = paused.getOrDefault(pool, Map.of());
    tableVersion += unreachableFlags(servers).equals(unreachableFlags(before)) ? 0 : 1;
    paused.compute(pool, (_, _) -> servers.isEmpty() ? null : servers);
  }

  /** Returns whether a server is paused because its handshakes or datagrams fail. */
  boolean isFailing(VirtualServer.Key pool, RealKey server) {
    return paused.getOrDefault(pool, Map.of()).containsKey(server);
  }

  /** Returns false if IPVS would drop the clients that it hashes to a server with weight 0. */
  boolean canWithhold(VirtualServer.Key key) {
    ServicePool pool = pools.get(key);
    return pool != null && !(loader.behindFirewall() && hashesToWeightZero(pool.desiredService()));
  }

  boolean forwardsByIpvs() {
    return loader.behindFirewall();
  }

  void setWithheld(Map<VirtualServer.Key, Map<RealKey, ServerPauseReason>> servers) {
    tableVersion += servers.equals(withheld) ? 0 : 1;
    withheld = servers;
  }

  private static Map<RealKey, Boolean> unreachableFlags(Map<RealKey, ServerPauseReason> servers) {
    Map<RealKey, Boolean> unreachable = new HashMap<>();
    servers.forEach((server, pause) -> unreachable.put(server, pause.unreachable()));
    return unreachable;
  }

  /** Returns the paused servers of a pool, with the reasons. */
  public Map<RealKey, ServerPauseReason> paused(VirtualServer.Key pool) {
    Map<RealKey, ServerPauseReason> failing = paused.getOrDefault(pool, Map.of());
    Map<RealKey, ServerPauseReason> withoutVip = withheld.get(pool);
    if (withoutVip == null) {
      return failing;
    }
    Map<RealKey, ServerPauseReason> all = new HashMap<>(failing);
    all.putAll(withoutVip);
    return all;
  }

  /** Returns whether any server is paused. */
  public boolean hasPausedServers() {
    return !paused.isEmpty() || !withheld.isEmpty();
  }

  private ServiceTable.Service withPauses(ServiceTable.Service s) {
    Map<RealKey, ServerPauseReason> servers = paused(s.key());
    if (servers.isEmpty()) {
      return s;
    }
    // Weight 0 would not keep IPVS from sending clients to a server that serves nobody.
    boolean omits = loader.behindFirewall() && ignoresWeightZero(s);
    List<ServiceTable.Real> reals =
        s.reals().stream()
            .filter(r ->
                !(omits && servers.containsKey(r.key()) && servers.get(r.key()).servesNobody()))
            .map(r ->
                servers.containsKey(r.key())
                    ? servers.get(r.key()).applyTo(r, s.key().protocol())
                    : r)
            .toList();
    ServiceTable.Features features = s.features().withMayRecover(s.features().redispatch());
    return new ServiceTable.Service(s.key(), s.scheduling(), s.persistence(), features, reals);
  }

  /**
   * Returns whether IPVS would send clients of this service to a server with weight 0. That happens
   * with persistence and with the hash schedulers, unless these have a fallback. IPVS has only one
   * switch against that, and it applies to the persistent clients of all services.
   */
  private static boolean ignoresWeightZero(ServiceTable.Service s) {
    return s.persistence().timeoutSeconds() > 0 || hashesToWeightZero(s);
  }

  private static boolean hashesToWeightZero(ServiceTable.Service s) {
    String scheduler = s.scheduling().name();
    return scheduler.equals("dh")
        || (!s.scheduling().fallback() && (scheduler.equals("sh") || scheduler.equals("mh")));
  }

  /**
   * Returns the pool's entry for the table. Failed servers normally stay in it with weight 0 to
   * finish their connections. They are left out where IPVS would give them new clients.
   */
  private ServiceTable.Service desiredService(ServicePool pool) {
    ServiceTable.Service s = leaving.addTo(pool.desiredService(), pool.config());
    // behindFirewall() is true if IPVS forwards.
    if (!loader.behindFirewall() || !ignoresWeightZero(s)) {
      return s;
    }
    Set<RealKey> finishing = pool.finishingServers();
    List<ServiceTable.Real> reals =
        s.reals().stream()
            .filter(
                r -> r.exclusion() != ServiceTable.Exclusion.FAILED || !finishing.contains(r.key()))
            .toList();
    return s.withReals(reals);
  }

  /**
   * Returns a counter that increases when a pool changes in a way that does not affect the table.
   */
  long poolVersion() {
    return poolVersion;
  }

  /** Returns a counter that increases whenever the table may have changed. */
  long tableVersion() {
    return tableVersion;
  }

  /**
   * Builds the table that the data plane should have: the plan's services, followed by the manual
   * ones.
   */
  public ServiceTable buildTable() {
    var all = new ArrayList<ServiceTable.Service>(pools.all().size());
    Set<VirtualServer.Key> seen = new HashSet<>();
    pools
        .all()
        .forEach(pool -> {
          List<ServiceTable.Service> services = plan.expand(withPauses(desiredService(pool)));
          for (ServiceTable.Service s : services) {
            // An entry of a group may also be configured as a separate service, which then wins.
            if (services.size() == 1
                || ((s.key().equals(pool.key()) || pools.get(s.key()) == null)
                    && seen.add(s.key()))) {
              all.add(s);
            }
          }
        });
    all.addAll(manualServices());
    all.replaceAll(
        s -> withZeroWeight(passive.applyEjections(s), looping.getOrDefault(s.key(), Set.of())));
    if (!loader.behindFirewall()) {
      for (int i = 0; i < all.size(); i++) {
        all.set(i, forPlane(all.get(i), i < lastServices.size() ? lastServices.get(i) : null));
      }
      lastServices = all;
    }
    return new ServiceTable(all, plan.rules(), blocked);
  }

  /**
   * Returns the service as the eBPF data plane is to forward it. The service of the last table is
   * reused if it is equal, because the data plane skips a service only if it is the same object.
   */
  @SuppressWarnings("ReferenceEquality") // comparing all servers would cost what this saves
  private ServiceTable.Service forPlane(
      ServiceTable.Service service, ServiceTable.@Nullable Service last) {
    ServiceTable.Features features = addresses.featuresForPlane(service);
    if (features == service.features()) {
      return service;
    }
    return last != null
            && last.reals() == service.reals()
            && last.key().equals(service.key())
            && last.scheduling().equals(service.scheduling())
            && Objects.equals(last.persistence(), service.persistence())
            && last.features().equals(features)
        ? last
        : service.withFeatures(features);
  }

  private static ServiceTable.Service withZeroWeight(
      ServiceTable.Service service, Set<RealKey> servers) {
    return servers.isEmpty() ? service : PassiveChecks.withZeroWeight(service, servers);
  }

  /**
   * Returns the manual services, except those whose key a configured service also has. Their
   * unusable servers have weight 0.
   */
  public List<ServiceTable.Service> manualServices() {
    return sources.manualServices().stream()
        .filter(s -> !isConfigured(s.key()))
        .map(s -> withZeroWeight(s, manualUnusable.getOrDefault(s.key(), Map.of()).keySet()))
        .toList();
  }

  /** Returns the active plan. */
  public ServicePlan plan() {
    return plan;
  }

  /**
   * Returns the active plan with the leaving servers. It is the same object until either changes.
   */
  ServicePlan planWithLeavingServers() {
    if (planWithLeaving == null) {
      planWithLeaving = leaving.addTo(plan);
    }
    return planWithLeaving;
  }

  private void onLeavingChanged() {
    planWithLeaving = null;
    tableVersion++;
  }

  /** Returns a pool's servers that get no new clients whatever their checks say. */
  public Set<RealKey> serversFailingClients(VirtualServer.Key key) {
    Set<RealKey> servers = new HashSet<>(paused(key).keySet());
    Objects.requireNonNull(pool(key)).servers().stream()
        .filter(server -> isEjected(key, server) || isLooping(key, server))
        .forEach(servers::add);
    return servers;
  }

  /** Returns a lookup for the service and server names in the active plan. */
  public ServiceNameLookup names() {
    return new ServiceNameLookup(plan);
  }

  /** Returns the pools in the order of the configuration. */
  public Collection<ServicePool> all() {
    return pools.all();
  }

  /** Returns the pool with this key, or null if there is none. */
  public @Nullable ServicePool pool(VirtualServer.Key key) {
    return pools.get(key);
  }

  /**
   * Returns the pool of a service, which may be any entry of a group, or null if the service has no
   * pool.
   */
  public @Nullable ServicePool poolOf(VirtualServer.Key service) {
    ServicePool direct = pools.get(service);
    return direct != null || !plan.groups().contains(service)
        ? direct
        : pools.get(plan.groups().poolKeyOf(service));
  }

  /** Returns the pool of each service that has one. */
  public Map<VirtualServer.Key, ServicePool> poolsByService() {
    Map<VirtualServer.Key, ServicePool> all = new LinkedHashMap<>();
    for (ServicePool pool : pools.all()) {
      plan.members(pool.key()).forEach(member -> all.putIfAbsent(member, pool));
    }
    return all;
  }

  /** Returns whether the active plan has this service. */
  public boolean isConfigured(VirtualServer.Key key) {
    return pools.get(key) != null || plan.groups().contains(key);
  }

  /** Returns whether the service does not exist on this director, or does not have this server. */
  public boolean lacksServer(VirtualServer.Key service, RealKey server) {
    ServicePool pool = pools.get(service);
    if (pool != null) {
      VirtualServer.SorryServer sorry = pool.config().pool().sorryServer();
      boolean isSorry = sorry != null && server.equals(new RealKey(sorry.address(), sorry.port()));
      return !isSorry
          && !leaving.contains(service, server)
          && pool.configuredServers().stream().noneMatch(r -> r.key().equals(server));
    }
    return !plan.groups().contains(service)
        && sources.manualServices().stream()
            .filter(s -> s.key().equals(service))
            .noneMatch(s -> s.reals().stream().anyMatch(real -> real.key().equals(server)));
  }

  /**
   * Returns whether {@code passive_check} keeps the service's new clients away from this server.
   */
  public boolean isEjected(VirtualServer.Key service, RealKey server) {
    return passive.isEjected(service, server);
  }

  /**
   * Returns whether this server gets no clients because it sends their packets back to the
   * director.
   */
  public boolean isLooping(VirtualServer.Key service, RealKey server) {
    return looping.getOrDefault(service, Set.of()).contains(server);
  }

  /**
   * Returns whether {@link #isEjected} or {@link #isLooping} is true for any server of the service.
   */
  public boolean hasExcludedServers(VirtualServer.Key service) {
    return passive.hasEjectedServers(service) || looping.containsKey(service);
  }
}
