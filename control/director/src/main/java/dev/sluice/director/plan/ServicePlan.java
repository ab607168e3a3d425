package dev.sluice.director.plan;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.SelectedService;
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
 * The services of a configuration, computed before anything changes.
 *
 * @param pools the virtual servers; a group is one, under the key of its first entry
 * @param groups the services of each pool
 * @param rules the packets that get a firewall mark
 * @param owners the VRRP instances of each address
 * @param scripts user and groups of check scripts
 * @param announceInitial {@code rs_init_notifies}
 * @param inCluster whether the file has a {@code cluster} block
 * @param plane the plane's settings
 */
public record ServicePlan(
    Map<VirtualServer.Key, VirtualServer> pools,
    ServiceGroups groups,
    List<MarkRule> rules,
    AddressOwners owners,
    Scripts scripts,
    boolean announceInitial,
    boolean inCluster,
    PlaneSpec plane) {
  /**
   * The kernel's sync daemon tells of a connection with its next packet after so many seconds. By
   * itself it takes each 50th packet, and a backup that starts late may never hear of a slow one.
   */
  private static final List<LvsSetting> SYNC =
      List.of(
          new LvsSetting("sync_threshold", 0),
          new LvsSetting("sync_period", 0),
          new LvsSetting("sync_refresh_period", 10));

  /**
   * User and groups of check scripts.
   *
   * @param user null: the daemon's
   */
  public record Scripts(@Nullable ScriptUser user, boolean supplementaryGroups) {}

  /** Returns a plan without services, which applies until a configuration is loaded. */
  public static ServicePlan empty() {
    return of(EmptyConfiguration.get(), /* vrrp= */ false, /* services= */ false);
  }

  /** The plan for a configuration, with the {@code script_user} that it names, if any. */
  public static ServicePlan of(Configuration from, boolean vrrp, boolean services) {
    return of(from, vrrp, services, from.global().scripts().user());
  }

  /**
   * The plan for a configuration.
   *
   * @param vrrp whether instances run
   * @param services whether services are served and checked
   * @param scriptUser runs the check scripts that name no user; null: the daemon's
   */
  public static ServicePlan of(
      Configuration from, boolean vrrp, boolean services, @Nullable ScriptUser scriptUser) {
    ServiceGroups groups = services ? ServiceGroups.of(from) : ServiceGroups.NONE;
    var pools = new LinkedHashMap<VirtualServer.Key, VirtualServer>();
    if (services) {
      from.virtualServers().forEach(vs -> pools.putIfAbsent(vs.key(), vs));
      for (SelectedService s : from.selectedServices()) {
        if (s.selector() instanceof SelectedService.Selector.Mark) {
          pools.putIfAbsent(s.service().key(), s.service());
        }
      }
      groups.pools().forEach(vs -> pools.putIfAbsent(vs.key(), vs));
    }
    return new ServicePlan(
        pools,
        groups,
        services ? rules(from) : List.of(),
        AddressOwners.of(vrrp ? from.vrrpInstances() : List.of()).with(from.announce()),
        new Scripts(scriptUser, from.global().scripts().supplementaryGroups()),
        from.global().lvs().notifyInitialState(),
        from.cluster() != null,
        plane(from));
  }

  /** The services of a pool: itself, or the entries of its group. */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    return groups.members(pool);
  }

  /** The services that the plane gets for a pool. */
  public List<ServiceTable.Service> services(ServiceTable.Service pool) {
    return groups.services(pool);
  }

  /** This plan with other virtual servers. */
  public ServicePlan with(Map<VirtualServer.Key, VirtualServer> others) {
    return new ServicePlan(
        others, groups, rules, owners, scripts, announceInitial, inCluster, plane);
  }

  /**
   * The pools that are other objects than in an earlier plan: after a runtime override, a few of
   * many. Null: more has changed, such as the file, or which pools there are.
   */
  @SuppressWarnings("ReferenceEquality") // what is unchanged is the same object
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
                  VirtualServer was = earlier.next();
                  return pool == was || (changed.add(pool) && pool.key().equals(was.key()));
                });
    return sameKeys ? changed : null;
  }

  private static List<MarkRule> rules(Configuration of) {
    var rules = new ArrayList<MarkRule>();
    for (SelectedService s : of.selectedServices()) {
      if (s.selector() instanceof SelectedService.Selector.Mark(long mark, int ipVersion)) {
        s.matches().forEach(m -> rules.add(MarkRules.of(mark, ipVersion, m)));
      }
      for (VirtualServer.Key key : ServiceGroups.members(of, s)) {
        if (key.mark() != 0) {
          s.matches().forEach(m -> rules.add(MarkRules.of(key.mark(), key.ipv6() ? 6 : 4, m)));
        }
      }
    }
    return List.copyOf(rules);
  }

  private static PlaneSpec plane(Configuration from) {
    int services = from.virtualServers().size();
    int reals = 0;
    int slots = 0;
    for (VirtualServer vs : from.virtualServers()) {
      reals += vs.realServers().size();
      slots += slots(vs);
    }
    for (SelectedService s : from.selectedServices()) {
      int many = Math.max(1, ServiceGroups.members(from, s).size());
      services += many;
      reals += many * s.service().realServers().size();
      slots += many * slots(s.service());
    }
    boolean fullNat =
        from.virtualServers().stream().anyMatch(ServicePlan::hasFullNat)
            || from.selectedServices().stream().anyMatch(s -> hasFullNat(s.service()));
    return new PlaneSpec(
        settings(from),
        services,
        reals,
        slots,
        fullNat,
        hasIpv6(from),
        PlaneAddresses.of(from, rules(from)),
        from.lvs().nativeXdp(),
        otherDirectors(from.cluster()));
  }

  private static List<InetAddress> otherDirectors(@Nullable Cluster cluster) {
    return cluster == null
        ? List.of()
        : cluster.election().stream()
            .filter(director -> !director.equals(cluster.self()))
            .map(Cluster.Director::address)
            .toList();
  }

  /** Those of {@code lvs_timeouts} first: of two with one name the later one counts. */
  private static List<LvsSetting> settings(Configuration from) {
    GlobalDefs.Timeouts timeouts = from.global().lvs().timeouts();
    var all = new ArrayList<LvsSetting>();
    timeout(all, "timeout_tcp", timeouts.tcp());
    timeout(all, "timeout_tcpfin", timeouts.tcpFin());
    timeout(all, "timeout_udp", timeouts.udp());
    List<LvsSetting> said = from.lvs().settings();
    if (from.hasSyncDaemon()
        && said.stream().noneMatch(s -> SYNC.stream().anyMatch(o -> o.name().equals(s.name())))) {
      all.addAll(SYNC);
    }
    all.addAll(said);
    return all;
  }

  private static void timeout(List<LvsSetting> all, String name, @Nullable Duration time) {
    if (time != null) {
      all.add(new LvsSetting(name, Math.toIntExact(time.toSeconds())));
    }
  }

  private static boolean hasFullNat(VirtualServer service) {
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    return service.limits().synProxy().wanted()
        || (sorry != null && sorry.forwarding().method() == ForwardingMethod.FULLNAT)
        || service.writtenServers().stream()
            .anyMatch(r -> r.forwarding().method() == ForwardingMethod.FULLNAT);
  }

  private static boolean hasIpv6(Configuration from) {
    return from.virtualServers().stream().anyMatch(s -> s.key().ipv6() || hasIpv6Server(s))
        || from.selectedServices().stream()
            .anyMatch(s ->
                from.keysOf(s).stream().anyMatch(VirtualServer.Key::ipv6)
                    || hasIpv6Server(s.service()));
  }

  private static boolean hasIpv6Server(VirtualServer service) {
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    return (sorry != null && sorry.address() instanceof Inet6Address)
        || service.realServers().stream().anyMatch(r -> r.address() instanceof Inet6Address);
  }

  private static int slots(VirtualServer of) {
    return PlaneSpec.slots(of.scheduling().scheduler(), of.realServers().size());
  }

  /**
   * The addresses of all services, in a new set. Services by firewall mark contribute the addresses
   * of VRRP instances and the announced addresses that their rules match.
   */
  public Set<InetAddress> addresses() {
    Set<InetAddress> addresses = new HashSet<>();
    for (VirtualServer.Key pool : pools.keySet()) {
      groups.members(pool).stream()
          .filter(service -> service.mark() == 0)
          .forEach(service -> addresses.add(service.address()));
    }
    for (InetAddress address : rules.isEmpty() ? Set.<InetAddress>of() : owners.shared()) {
      if (rules.stream().anyMatch(rule -> MarkRules.matches(rule, address))) {
        addresses.add(address);
      }
    }
    return addresses;
  }
}
