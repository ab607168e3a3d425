package dev.sluice.director.plan;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of all services: the virtual servers of a configuration, and what the director
 * needs to run them.
 *
 * <p>A plan is computed without side effects, before anything changes, so commands can also use it
 * to preview a configuration. The director derives further plans from it for discovered servers and
 * runtime overrides. These reuse the objects of unchanged services, which makes {@link
 * #changedSince} fast.
 *
 * @param pools the virtual servers, each with its pool of real servers; a {@code
 *     virtual_server_group} appears once, under the key of its first entry
 * @param groups the services that share each group's pool
 * @param rules the rules that assign packets to firewall mark services
 * @param owners the VRRP instances that own each VIP, and the announced VIPs
 * @param scripts the user and groups that run check scripts
 * @param notifyInitialState whether {@code rs_init_notifies} is set
 * @param inCluster whether the file has a {@code cluster} block
 * @param site which servers are in other sites, or null if the director has no site
 * @param plane the data plane's settings and required capacity
 */
public record ServicePlan(
    Map<VirtualServer.Key, VirtualServer> pools,
    ServiceGroups groups,
    List<MarkRule> rules,
    VipOwnerIndex owners,
    Scripts scripts,
    boolean notifyInitialState,
    boolean inCluster,
    @Nullable SiteLayout site,
    PlaneSpec plane) {
  /**
   * The settings for the kernel's IPVS sync daemon, unless the configuration sets one of them. They
   * make it report a connection again with the first packet after 10 seconds. By default it reports
   * every 50th packet, so a backup that starts late may never learn of a slow connection.
   */
  private static final List<LvsSetting> SYNC_DAEMON_DEFAULTS =
      List.of(
          new LvsSetting("sync_threshold", 0),
          new LvsSetting("sync_period", 0),
          new LvsSetting("sync_refresh_period", 10));

  /**
   * The user and groups that run check scripts.
   *
   * @param user null for the daemon's own user
   * @param keepResultIfMissing whether a script that has disappeared keeps its last result, instead
   *     of failing
   */
  public record Scripts(
      @Nullable ScriptUser user, boolean supplementaryGroups, boolean keepResultIfMissing) {}

  /** Returns a plan without services, which applies until a configuration is loaded. */
  public static ServicePlan empty() {
    return of(EmptyConfiguration.get(), /* vrrpEnabled= */ false, /* servicesEnabled= */ false);
  }

  /** Returns the plan for a configuration, with the {@code script_user} that it names, if any. */
  public static ServicePlan of(
      Configuration configuration, boolean vrrpEnabled, boolean servicesEnabled) {
    return of(configuration, vrrpEnabled, servicesEnabled, configuration.global().scripts().user());
  }

  /**
   * Returns the plan for a configuration.
   *
   * @param vrrpEnabled whether the daemon runs VRRP instances
   * @param servicesEnabled whether the daemon forwards and checks services
   * @param scriptUser the user for check scripts that name none, or null for the daemon's own user
   */
  public static ServicePlan of(
      Configuration configuration,
      boolean vrrpEnabled,
      boolean servicesEnabled,
      @Nullable ScriptUser scriptUser) {
    ServiceGroups groups = servicesEnabled ? ServiceGroups.of(configuration) : ServiceGroups.NONE;
    var pools = new LinkedHashMap<VirtualServer.Key, VirtualServer>();
    if (servicesEnabled) {
      configuration.virtualServers().forEach(vs -> pools.putIfAbsent(vs.key(), vs));
      for (SelectedService s : configuration.selectedServices()) {
        if (s.selector() instanceof SelectedService.Selector.Mark) {
          pools.putIfAbsent(s.service().key(), s.service());
        }
      }
      groups.pools().forEach(vs -> pools.putIfAbsent(vs.key(), vs));
    }
    return new ServicePlan(
        pools,
        groups,
        servicesEnabled ? rules(configuration) : List.of(),
        VipOwnerIndex.of(vrrpEnabled ? configuration.vrrpInstances() : List.of())
            .withAnnounced(configuration.announce()),
        new Scripts(
            scriptUser,
            configuration.global().scripts().supplementaryGroups(),
            configuration.cluster() != null),
        configuration.global().lvs().notifyInitialState(),
        configuration.cluster() != null,
        configuration.siteLayout(),
        plane(configuration));
  }

  /** Returns the services that use a pool: the entries of its group, or only the pool's own key. */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    return groups.members(pool);
  }

  /** Returns the estimated heap that these services need while they run. */
  public long heapBytes() {
    long bytes = 0;
    for (var pool : pools.entrySet()) {
      long further = members(pool.getKey()).size() - 1L;
      bytes += ServiceMemory.of(pool.getValue());
      bytes += ServiceMemory.unchecked(further, further * pool.getValue().realServers().size());
    }
    return ServiceMemory.atRest(bytes);
  }

  /** Returns whether the clients of a pool come to one of these VIPs. */
  public boolean serves(VirtualServer.Key pool, Set<InetAddress> vips) {
    return members(pool).stream()
        .anyMatch(service -> FirewallMarkRules.servesAny(rules, service, vips));
  }

  /** Expands a pool's table entry into one entry for each service that uses the pool. */
  public List<ServiceTable.Service> expand(ServiceTable.Service pool) {
    return groups.expand(pool);
  }

  /** Returns a copy of this plan with other virtual servers. */
  public ServicePlan withPools(Map<VirtualServer.Key, VirtualServer> newPools) {
    return new ServicePlan(
        newPools, groups, rules, owners, scripts, notifyInitialState, inCluster, site, plane);
  }

  /**
   * Returns the virtual servers that are different objects than in an earlier plan. After a runtime
   * override, these are a few of many. Returns null if more than that has changed, such as the file
   * or the set of pools, so that the caller has to process everything.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged part is the same object
  public @Nullable List<VirtualServer> changedSince(@Nullable ServicePlan before) {
    if (before == null
        || groups != before.groups
        || scripts != before.scripts
        || pools.size() != before.pools.size()) {
      return null;
    }
    List<VirtualServer> changed = new ArrayList<>();
    Iterator<VirtualServer> earlier = before.pools.values().iterator();
    boolean sameKeys =
        pools == before.pools
            || pools.values().stream()
                .allMatch(pool -> {
                  VirtualServer previous = earlier.next();
                  return pool == previous
                      || (changed.add(pool) && pool.key().equals(previous.key()));
                });
    return sameKeys ? changed : null;
  }

  private static List<MarkRule> rules(Configuration configuration) {
    var rules = new ArrayList<MarkRule>();
    for (SelectedService s : configuration.selectedServices()) {
      if (s.selector() instanceof SelectedService.Selector.Mark(long mark, int ipVersion)) {
        s.matches().forEach(m -> rules.add(FirewallMarkRules.of(mark, ipVersion, m)));
      }
      for (VirtualServer.Key key : ServiceGroups.members(configuration, s)) {
        if (key.mark() != 0) {
          s.matches()
              .forEach(m -> rules.add(FirewallMarkRules.of(key.mark(), key.ipv6() ? 6 : 4, m)));
        }
      }
    }
    return List.copyOf(rules);
  }

  /**
   * Computes the data plane's settings and the capacity that it needs: services, real servers, and
   * slots, which are the entries of its scheduling tables.
   */
  private static PlaneSpec plane(Configuration configuration) {
    int services = configuration.virtualServers().size();
    int reals = 0;
    int slots = 0;
    for (VirtualServer vs : configuration.virtualServers()) {
      reals += vs.realServers().size();
      slots += slots(vs);
    }
    for (SelectedService s : configuration.selectedServices()) {
      int memberCount = Math.max(1, ServiceGroups.members(configuration, s).size());
      services += memberCount;
      reals += memberCount * s.service().realServers().size();
      slots += memberCount * slots(s.service());
    }
    boolean fullNat =
        configuration.virtualServers().stream().anyMatch(ServicePlan::hasFullNat)
            || configuration.selectedServices().stream().anyMatch(s -> hasFullNat(s.service()));
    return new PlaneSpec(
        settings(configuration),
        services,
        reals,
        slots,
        fullNat,
        hasIpv6(configuration),
        PlaneVipListBuilder.of(configuration, rules(configuration)),
        configuration.lvs().nativeXdp(),
        otherDirectors(configuration.cluster()),
        configuration.cluster() != null);
  }

  private static List<InetAddress> otherDirectors(@Nullable Cluster cluster) {
    return cluster == null
        ? List.of()
        : cluster.directorsOfLocalSite().stream()
            .filter(director -> !director.equals(cluster.self()))
            .map(Cluster.Director::address)
            .toList();
  }

  /**
   * Returns the data plane's settings. Those from {@code lvs_timeouts} come first, because of two
   * settings with the same name the later one wins.
   */
  private static List<LvsSetting> settings(Configuration configuration) {
    GlobalDefs.Timeouts timeouts = configuration.global().lvs().timeouts();
    var all = new ArrayList<LvsSetting>();
    addTimeout(all, "timeout_tcp", timeouts.tcp());
    addTimeout(all, "timeout_tcpfin", timeouts.tcpFin());
    addTimeout(all, "timeout_udp", timeouts.udp());
    List<LvsSetting> configured = configuration.lvs().settings();
    if (configuration.hasSyncDaemon()
        && configured.stream()
            .noneMatch(
                s -> SYNC_DAEMON_DEFAULTS.stream().anyMatch(o -> o.name().equals(s.name())))) {
      all.addAll(SYNC_DAEMON_DEFAULTS);
    }
    all.addAll(configured);
    return all;
  }

  private static void addTimeout(List<LvsSetting> all, String name, @Nullable Duration time) {
    if (time != null) {
      all.add(new LvsSetting(name, Math.toIntExact(time.toSeconds())));
    }
  }

  /**
   * Returns whether a service needs the data plane's support for full NAT, which a SYN proxy needs
   * too.
   */
  private static boolean hasFullNat(VirtualServer service) {
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    return service.limits().synProxy().wanted()
        || (sorry != null && sorry.forwarding().method() == ForwardingMethod.FULLNAT)
        || service.serversAndTemplates().stream()
            .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT);
  }

  private static boolean hasIpv6(Configuration configuration) {
    return configuration.virtualServers().stream().anyMatch(s -> s.key().ipv6() || hasIpv6Server(s))
        || configuration.selectedServices().stream()
            .anyMatch(s ->
                configuration.keysOf(s).stream().anyMatch(VirtualServer.Key::ipv6)
                    || hasIpv6Server(s.service()));
  }

  private static boolean hasIpv6Server(VirtualServer service) {
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    return (sorry != null && sorry.address() instanceof Inet6Address)
        || service.realServers().stream().anyMatch(r -> r.address() instanceof Inet6Address);
  }

  private static int slots(VirtualServer service) {
    return PlaneSpec.slots(service.scheduling().scheduler(), service.realServers().size());
  }

  /**
   * Returns the addresses of all services, in a new set. Firewall mark services contribute the VRRP
   * addresses and the announced addresses that their rules match.
   */
  public Set<InetAddress> addresses() {
    Set<InetAddress> addresses = new HashSet<>();
    for (VirtualServer.Key pool : pools.keySet()) {
      groups.members(pool).stream()
          .filter(service -> service.mark() == 0)
          .forEach(service -> addresses.add(service.address()));
    }
    for (InetAddress address : rules.isEmpty() ? Set.<InetAddress>of() : owners.shared()) {
      if (rules.stream().anyMatch(rule -> FirewallMarkRules.matches(rule, address))) {
        addresses.add(address);
      }
    }
    return addresses;
  }
}
