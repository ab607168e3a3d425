package dev.sluice.config.model;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.LvsDefs;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackerDefs;
import dev.sluice.config.model.vrrp.GarpGroup;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The root of the configuration model: an immutable, parsed configuration file with all defaults
 * resolved.
 *
 * @param statics the addresses, routes and rules that exist in every VRRP state
 * @param selectedServices the virtual servers that are selected by a firewall mark or a group
 * @param connectionSync the settings of connection sync, or null if connections are not shared with
 *     other directors
 * @param announce the BGP announcements, or null if no address is announced to routers
 * @param site this director's site, or null if it belongs to none
 * @param siteLayout which servers are in other sites, or null if this director has no site
 * @param api the settings of the HTTP API, or null if the API is off
 * @param kubernetes the Kubernetes integration, or null if it is off
 * @param cluster the directors that share the file, or null if the file does not list them
 */
public record Configuration(
    GlobalDefs global,
    ProcessSettings process,
    List<VrrpInstance> vrrpInstances,
    List<VrrpSyncGroup> syncGroups,
    TrackerDefs trackers,
    List<GarpGroup> garpGroups,
    StaticObjects statics,
    List<VirtualServer> virtualServers,
    List<SelectedService> selectedServices,
    LvsDefs lvs,
    @Nullable ConnectionSync connectionSync,
    @Nullable Announce announce,
    @Nullable Site site,
    @Nullable SiteLayout siteLayout,
    @Nullable ApiSettings api,
    List<FloatingAddress> floatingAddresses,
    @Nullable Kubernetes kubernetes,
    @Nullable Cluster cluster) {

  public Configuration {
    vrrpInstances = List.copyOf(vrrpInstances);
    syncGroups = List.copyOf(syncGroups);
    garpGroups = List.copyOf(garpGroups);
    virtualServers = List.copyOf(virtualServers);
    selectedServices = List.copyOf(selectedServices);
    floatingAddresses = List.copyOf(floatingAddresses);
  }

  /**
   * Returns an equal configuration that reuses the service objects of {@code before} wherever they
   * are equal. This saves memory and makes later comparisons fast.
   */
  public Configuration reusingServicesOf(Configuration before) {
    Map<VirtualServer.Key, VirtualServer> known = new HashMap<>();
    before.virtualServers.forEach(s -> known.put(s.key(), s));
    List<VirtualServer> kept = new ArrayList<>();
    for (VirtualServer s : virtualServers) {
      VirtualServer old = known.get(s.key());
      kept.add(s.equals(old) ? old : s);
    }
    return with(vrrpInstances, kept, selectedServices, announce);
  }

  /** Returns this configuration with each service changed, given its key or its selector. */
  public Configuration mapServices(BiFunction<Object, VirtualServer, VirtualServer> change) {
    return with(
        vrrpInstances,
        virtualServers.stream().map(s -> change.apply(s.key(), s)).toList(),
        selectedServices.stream()
            .map(s ->
                new SelectedService(
                    s.selector(), change.apply(s.selector(), s.service()), s.matches()))
            .toList(),
        announce);
  }

  /** This configuration with other VRRP instances. */
  public Configuration with(List<VrrpInstance> instances) {
    return with(instances, virtualServers, selectedServices, announce);
  }

  /** This configuration with other announced addresses. */
  Configuration with(Announce other) {
    return with(vrrpInstances, virtualServers, selectedServices, other);
  }

  private Configuration with(
      List<VrrpInstance> instances,
      List<VirtualServer> servers,
      List<SelectedService> selected,
      @Nullable Announce announced) {
    return new Configuration(
        global,
        process,
        instances,
        syncGroups,
        trackers,
        garpGroups,
        statics,
        servers,
        selected,
        lvs,
        connectionSync,
        announced,
        site,
        siteLayout,
        api,
        floatingAddresses,
        kubernetes,
        cluster);
  }

  /** The name of this director in the {@code cluster} block. */
  public Optional<String> directorName() {
    return Optional.ofNullable(cluster).map(Cluster::self).map(Cluster.Director::name);
  }

  /** Whether the {@code announce} block lists an address. */
  public boolean announces(InetAddress address) {
    return announce != null
        && announce.addresses().stream().anyMatch(a -> a.address().equals(address));
  }

  /**
   * Returns whether clients reach the service at an announced VIP. A firewall mark service serves
   * the destinations of its {@code match} lines.
   */
  public boolean announcesVipOf(VirtualServer service) {
    if (announce == null || !service.address().isAnyLocalAddress()) {
      return announces(service.address());
    }
    List<InetAddress> vips = announce.addresses().stream().map(a -> a.address()).toList();
    return selectedServices.stream()
        .filter(selected -> selected.service().equals(service))
        .anyMatch(selected -> vips.stream().anyMatch(vip -> serves(selected, vip)));
  }

  private boolean serves(SelectedService selected, InetAddress vip) {
    return keysOf(selected).stream().anyMatch(key -> key.address().equals(vip))
        || selected.matches().stream()
            .map(match -> match.destination())
            .anyMatch(net -> net == null || new Net(net.address(), net.bits()).contains(vip));
  }

  /**
   * The keys of a service that a mark or a group selects; the first one is that of its pool. The
   * list is empty if the group does not exist.
   */
  public List<VirtualServer.Key> keysOf(SelectedService selected) {
    VirtualServer service = selected.service();
    if (!(selected.selector() instanceof SelectedService.Selector.Group(String name))) {
      return List.of(service.key());
    }
    boolean ipv6 =
        !service.realServers().isEmpty()
            && service.realServers().getFirst().address() instanceof Inet6Address;
    return lvs.groups().stream()
        .filter(group -> group.name().equals(name))
        .findFirst()
        .map(group -> group.keys(service.protocol(), ipv6 ? 6 : 4))
        .orElse(List.of());
  }

  /** Returns whether there is any virtual server, or a Kubernetes cluster that may supply some. */
  public boolean hasServices() {
    return !virtualServers.isEmpty() || !selectedServices.isEmpty() || kubernetes != null;
  }

  /** The programs that an instance tracks, itself or by its sync group. */
  public List<TrackedObject> programsOf(VrrpInstance instance) {
    return Stream.concat(
            Stream.of(instance.tracking()),
            syncGroups.stream()
                .filter(group -> group.members().contains(instance.name()))
                .map(VrrpSyncGroup::tracking))
        .flatMap(tracking -> tracking.programs().stream())
        .toList();
  }

  /**
   * Returns whether the file requests the IPVS sync daemon, either globally or with the old keyword
   * of a VRRP instance.
   */
  public boolean hasSyncDaemon() {
    return global.lvs().syncDaemon() != null
        || vrrpInstances.stream().anyMatch(i -> i.link().syncDaemonInterface() != null);
  }
}
