package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Outbox;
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

/** The services that run: a pool for each of the plan, those of ipvsadm, and their table. */
public final class ServiceCatalog {
  private final ServiceSources sources;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final PassiveChecks passive;
  private final Pools pools;
  private ServicePlan plan = ServicePlan.empty();

  /** The plan without the runtime overrides, when the pools last followed it. */
  private ServicePlan written = plan;

  private Map<VirtualServer.Key, Map<RealKey, Diagnosis>> manualUnusable = Map.of();
  private Map<VirtualServer.Key, Set<RealKey>> looping = Map.of();
  private final Map<VirtualServer.Key, Map<RealKey, Pause>> paused = new HashMap<>();
  private ServiceTable.Blocked blocked = ServiceTable.Blocked.NOBODY;
  private long withholdings;
  private long changes;
  private long tableChanges;

  /** Begins without services. */
  public ServiceCatalog(
      ServiceSources sources, AddressTable addresses, PlaneLoader loader, Outbox out) {
    this.sources = sources;
    this.addresses = addresses;
    this.loader = loader;
    this.passive = new PassiveChecks(out::event);
    this.pools = new Pools(out, () -> changes++, () -> tableChanges++, this::reconfiguration);
  }

  /** Runs the plan of the sources; unchanged pools keep their state. Returns the others. */
  List<VirtualServer.Key> apply(long now) {
    List<VirtualServer.Key> changed = applyToPools(now);
    written = sources.withoutOverrides();
    blocked = sources.overrides().blocks().forPlane(plan);
    return changed;
  }

  private List<VirtualServer.Key> applyToPools(long now) {
    ServicePlan before = plan;
    plan = sources.plan();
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

  /** A new server is an operator's, unless the file or a discovery has just brought it. */
  private PoolInput reconfiguration(ServicePool pool, VirtualServer next) {
    Set<RealKey> added = servers(next);
    pool.servers().forEach(added::remove);
    if (!added.isEmpty()) {
      Set<RealKey> brought = servers(sources.withoutOverrides().pools().get(next.key()));
      brought.removeAll(servers(written.pools().get(next.key())));
      added.removeAll(brought);
    }
    return new PoolInput.Reconfigured(
        next, plan.announceInitial(), !addresses.suspendsChecks(next), added, plan.inCluster());
  }

  private static Set<RealKey> servers(@Nullable VirtualServer service) {
    Set<RealKey> keys = new HashSet<>();
    if (service != null) {
      service.realServers().forEach(real -> keys.add(new RealKey(real.address(), real.port())));
    }
    return keys;
  }

  Pools pools() {
    return pools;
  }

  PassiveChecks passive() {
    return passive;
  }

  /** Takes the servers of ipvsadm's services that no packet can reach. */
  void manualUnusable(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> servers) {
    if (!servers.equals(manualUnusable)) {
      manualUnusable = servers;
      tableChanges++;
    }
  }

  /** Takes the servers that send their packets back. */
  void looping(Map<VirtualServer.Key, Set<RealKey>> servers) {
    looping = servers;
    withholdings++;
  }

  /** Takes the counters of {@code passive_check}; returns whether the table changes. */
  boolean onHandshakes(Input.Handshakes counted, long now) {
    boolean changed = passive.look(counted.services(), names(), now);
    withholdings += changed ? 1 : 0;
    return changed;
  }

  /** Grows when {@link #isSilent} or {@link #isLooping} may have changed. */
  long withholdings() {
    return withholdings;
  }

  /** Takes the paused servers of a pool, with the reasons. */
  void pause(VirtualServer.Key pool, Map<RealKey, Pause> servers) {
    tableChanges += withoutEvidence(servers).equals(withoutEvidence(paused(pool))) ? 0 : 1;
    paused.compute(pool, (_, _) -> servers.isEmpty() ? null : servers);
  }

  private static Map<RealKey, Boolean> withoutEvidence(Map<RealKey, Pause> servers) {
    Map<RealKey, Boolean> unreachable = new HashMap<>();
    servers.forEach((server, pause) -> unreachable.put(server, pause.unreachable()));
    return unreachable;
  }

  /** The paused servers of a pool, with the reasons. */
  public Map<RealKey, Pause> paused(VirtualServer.Key pool) {
    return paused.getOrDefault(pool, Map.of());
  }

  /** Whether any server is paused. */
  public boolean hasPaused() {
    return !paused.isEmpty();
  }

  private ServiceTable.Service withPauses(ServiceTable.Service s) {
    Map<RealKey, Pause> servers = paused(s.key());
    if (servers.isEmpty()) {
      return s;
    }
    List<ServiceTable.Real> reals =
        s.reals().stream()
            .map(r ->
                servers.containsKey(r.key())
                    ? servers.get(r.key()).applyTo(r, s.key().protocol())
                    : r)
            .toList();
    ServiceTable.Features features = s.features().withMayRecover(s.features().redispatch());
    return new ServiceTable.Service(s.key(), s.scheduling(), s.persistence(), features, reals);
  }

  /**
   * Whether IPVS leads clients to a server of weight 0. Its only switch against that is for the
   * persistent clients of all services.
   */
  private static boolean ignoresWeightZero(ServiceTable.Service s) {
    String scheduler = s.scheduling().name();
    return s.persistence().timeoutSeconds() > 0
        || scheduler.equals("dh")
        || (!s.scheduling().fallback() && (scheduler.equals("sh") || scheduler.equals("mh")));
  }

  /** Without the finishing servers, where IPVS would give them clients. */
  private ServiceTable.Service desired(ServicePool pool) {
    ServiceTable.Service s = pool.desired();
    if (!loader.behindFirewall() || !ignoresWeightZero(s)) {
      return s;
    }
    Set<RealKey> finishing = pool.finishing();
    List<ServiceTable.Real> reals =
        s.reals().stream()
            .filter(r -> r.lost() != ServiceTable.Lost.FAILED || !finishing.contains(r.key()))
            .toList();
    return s.withReals(reals);
  }

  /** Grows when a pool changes in a way that the table does not show. */
  long changes() {
    return changes;
  }

  /** Grows when the table may have changed. */
  long tableChanges() {
    return tableChanges;
  }

  /** The table that the plane is to have: the plan's services, then those of ipvsadm. */
  public ServiceTable table() {
    var all = new ArrayList<ServiceTable.Service>(pools.all().size());
    Set<VirtualServer.Key> seen = new HashSet<>();
    pools
        .all()
        .forEach(pool -> {
          List<ServiceTable.Service> services = plan.services(withPauses(desired(pool)));
          for (ServiceTable.Service s : services) {
            // An entry of a group may also be a service of its own, which then wins.
            if (services.size() == 1
                || ((s.key().equals(pool.key()) || pools.get(s.key()) == null)
                    && seen.add(s.key()))) {
              all.add(s);
            }
          }
        });
    all.addAll(manual());
    all.replaceAll(s -> without(passive.applied(s), looping.getOrDefault(s.key(), Set.of())));
    if (!loader.behindFirewall()) {
      all.replaceAll(addresses::applied);
    }
    return new ServiceTable(all, plan.rules(), blocked);
  }

  private static ServiceTable.Service without(ServiceTable.Service service, Set<RealKey> servers) {
    return servers.isEmpty() ? service : PassiveChecks.without(service, servers);
  }

  /** The services of ipvsadm that are in the table, with weight 0 for unusable servers. */
  public List<ServiceTable.Service> manual() {
    return sources.manual().stream()
        .filter(s -> !isConfigured(s.key()))
        .map(s -> without(s, manualUnusable.getOrDefault(s.key(), Map.of()).keySet()))
        .toList();
  }

  /** The plan that runs. */
  public ServicePlan plan() {
    return plan;
  }

  /** The names in that plan. */
  public NameLookup names() {
    return new NameLookup(plan);
  }

  /** The pools, in the order of the configuration. */
  public Collection<ServicePool> all() {
    return pools.all();
  }

  /** The pool with this key; null: there is none. */
  public @Nullable ServicePool pool(VirtualServer.Key key) {
    return pools.get(key);
  }

  /** The pool of a service, which may be an entry of a group; null: it has none. */
  public @Nullable ServicePool poolOf(VirtualServer.Key service) {
    ServicePool own = pools.get(service);
    return own != null || !plan.groups().contains(service)
        ? own
        : pools.get(plan.groups().pool(service));
  }

  /** The pool of each service that has one. */
  public Map<VirtualServer.Key, ServicePool> poolsByService() {
    Map<VirtualServer.Key, ServicePool> all = new LinkedHashMap<>();
    for (ServicePool pool : pools.all()) {
      plan.members(pool.key()).forEach(member -> all.putIfAbsent(member, pool));
    }
    return all;
  }

  /** Whether the plan has this service. */
  public boolean isConfigured(VirtualServer.Key key) {
    return pools.get(key) != null || plan.groups().contains(key);
  }

  /** Whether a service does not exist here, or does not have this server. */
  public boolean lacks(VirtualServer.Key service, RealKey server) {
    ServicePool pool = pools.get(service);
    if (pool != null) {
      VirtualServer.SorryServer sorry = pool.config().pool().sorryServer();
      boolean isSorry = sorry != null && server.equals(new RealKey(sorry.address(), sorry.port()));
      return !isSorry && pool.configured().stream().noneMatch(r -> r.key().equals(server));
    }
    return !plan.groups().contains(service)
        && sources.manual().stream()
            .filter(s -> s.key().equals(service))
            .noneMatch(s -> s.reals().stream().anyMatch(real -> real.key().equals(server)));
  }

  /** Whether {@code passive_check} keeps new clients of a service from this server. */
  public boolean isSilent(VirtualServer.Key service, RealKey server) {
    return passive.out(service, server);
  }

  /** Whether this server gets no clients, because it sends their packets back. */
  public boolean isLooping(VirtualServer.Key service, RealKey server) {
    return looping.getOrDefault(service, Set.of()).contains(server);
  }

  /** Whether one of the two is true of some server of a service. */
  public boolean keepsClients(VirtualServer.Key service) {
    return passive.anyOut(service) || looping.containsKey(service);
  }
}
