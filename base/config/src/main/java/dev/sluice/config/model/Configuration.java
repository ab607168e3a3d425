package dev.sluice.config.model;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.LvsDefs;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.Site;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One whole configuration.
 *
 * @param statics addresses, routes and rules that exist in every VRRP state
 * @param selectedServices virtual servers by firewall mark or group
 * @param connectionSync null: connections are not shared with other directors
 * @param announce null: no address is announced to routers
 * @param site null: the director belongs to none
 * @param api null: nothing is answered by HTTP
 * @param kubernetes null: no cluster is served
 * @param cluster null: the file does not name its directors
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
   * This configuration with the very service objects of {@code before} wherever they are equal:
   * nothing is held twice, and later comparisons are quick.
   */
  public Configuration keeping(Configuration before) {
    Map<VirtualServer.Key, VirtualServer> known = new HashMap<>();
    before.virtualServers.forEach(s -> known.put(s.key(), s));
    List<VirtualServer> kept = new ArrayList<>();
    for (VirtualServer s : virtualServers) {
      VirtualServer old = known.get(s.key());
      kept.add(s.equals(old) ? old : s);
    }
    return with(vrrpInstances, kept, announce);
  }

  /** This configuration with other VRRP instances. */
  public Configuration with(List<VrrpInstance> instances) {
    return with(instances, virtualServers, announce);
  }

  /** This configuration with other announced addresses. */
  Configuration with(Announce other) {
    return with(vrrpInstances, virtualServers, other);
  }

  private Configuration with(
      List<VrrpInstance> instances, List<VirtualServer> servers, @Nullable Announce announced) {
    return new Configuration(
        global,
        process,
        instances,
        syncGroups,
        trackers,
        garpGroups,
        statics,
        servers,
        selectedServices,
        lvs,
        connectionSync,
        announced,
        site,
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

  /** Whether it has a virtual server of any kind, or a cluster that brings some. */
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

  /** Whether it asks for IPVS's sync daemon, by the new keyword or the old one. */
  public boolean hasSyncDaemon() {
    return global.lvs().syncDaemon() != null
        || vrrpInstances.stream().anyMatch(i -> i.link().syncDaemonInterface() != null);
  }
}
