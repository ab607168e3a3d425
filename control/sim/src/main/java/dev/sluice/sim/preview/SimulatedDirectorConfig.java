package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.VipOwnerIndex;
import dev.sluice.director.readiness.VipServiceFinder;
import dev.sluice.sim.cluster.ConfigurationWithPlan;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One director's parsed configuration, adapted for {@code sluice simulate}. The peers of connection
 * sync are replaced by the other simulated directors, and the services are indexed by the VIP
 * through which clients reach them, including services that match by firewall mark.
 *
 * <p>A service is one address and port, or one firewall mark. A virtual server is the {@code
 * virtual_server} block that lists the real servers; with a {@code virtual_server_group}, one block
 * defines several services.
 */
public final class SimulatedDirectorConfig {
  private final String name;
  private final ConfigurationWithPlan setup;
  private final InetAddress address;
  private final Map<InetAddress, List<VirtualServer.Key>> services = new HashMap<>();
  private final Map<VirtualServer.Key, VirtualServer> virtualServerByService = new HashMap<>();

  private SimulatedDirectorConfig(String name, Configuration configuration, InetAddress address) {
    this.name = name;
    this.setup = ConfigurationWithPlan.of(configuration);
    this.address = address;
    ServicePlan plan = setup.plan();
    var finder = new VipServiceFinder(plan::members, plan.rules(), _ -> true);
    Set<InetAddress> virtual = plan.owners().shared();
    for (VirtualServer pool : plan.pools().values()) {
      for (VirtualServer.Key key : plan.members(pool.key())) {
        virtualServerByService.putIfAbsent(key, pool);
        // A service with a firewall mark has no address of its own, so test it against every VIP.
        for (InetAddress vip : key.mark() == 0 ? Set.of(key.address()) : virtual) {
          if (finder.belongsTo(key, vip)) {
            services.computeIfAbsent(vip, _ -> new ArrayList<>()).add(key);
          }
        }
      }
    }
  }

  /**
   * Adapts the files of all simulated directors. A file does not say which address its own host
   * has, so all files with {@code connection_sync} become peers of each other, whatever addresses
   * they name.
   *
   * @param addresses returns the address of the director with a given index
   */
  public static List<SimulatedDirectorConfig> of(
      SequencedMap<String, Configuration> files, IntFunction<InetAddress> addresses) {
    List<Configuration> all = List.copyOf(files.values());
    List<SimulatedDirectorConfig> directors = new ArrayList<>();
    files.forEach((name, file) -> {
      int own = directors.size();
      List<InetAddress> peers =
          IntStream.range(0, all.size())
              .filter(i -> i != own && all.get(i).connectionSync() != null)
              .mapToObj(addresses)
              .toList();
      directors.add(
          new SimulatedDirectorConfig(name, withPeers(file, peers), addresses.apply(own)));
    });
    return directors;
  }

  private static Configuration withPeers(Configuration file, List<InetAddress> peers) {
    ConnectionSync sync = file.connectionSync();
    return sync == null
        ? file
        : copy(
            file,
            file.vrrpInstances(),
            file.virtualServers(),
            new ConnectionSync(
                sync.key(), peers, sync.port(), sync.syncWait(), sync.shareChanges()));
  }

  /**
   * Returns the part of a configuration that a BGP simulation uses. It leaves out the VRRP
   * instances, and the services whose addresses are not announced to routers.
   */
  public static Configuration announcedPart(Configuration file) {
    Set<InetAddress> announced = VipOwnerIndex.NONE.withAnnounced(file.announce()).announced();
    return copy(
        file,
        List.of(),
        file.virtualServers().stream()
            .filter(
                service -> service.key().mark() != 0 || announced.contains(service.key().address()))
            .toList(),
        file.connectionSync());
  }

  private static Configuration copy(
      Configuration file,
      List<VrrpInstance> instances,
      List<VirtualServer> services,
      @Nullable ConnectionSync sync) {
    return new Configuration(
        file.global(),
        file.process(),
        instances,
        instances.isEmpty() ? List.of() : file.syncGroups(),
        file.trackers(),
        file.garpGroups(),
        file.statics(),
        services,
        file.selectedServices(),
        file.lvs(),
        sync,
        file.announce(),
        file.site(),
        file.siteLayout(),
        file.api(),
        List.of(),
        file.kubernetes(),
        file.cluster());
  }

  public String name() {
    return name;
  }

  public ConfigurationWithPlan setup() {
    return setup;
  }

  public Configuration configuration() {
    return setup.configuration();
  }

  /** Returns the address by which the director's peers know it. */
  public InetAddress address() {
    return address;
  }

  /** Returns the services that get the clients of a VIP. */
  public List<VirtualServer.Key> services(InetAddress virtual) {
    return services.getOrDefault(virtual, List.of());
  }

  /** Returns the {@code virtual_server} block that defines a service. */
  public VirtualServer virtualServer(VirtualServer.Key service) {
    return Objects.requireNonNull(virtualServerByService.get(service));
  }

  /** Returns the {@code virtual_server} blocks of the services at a VIP. */
  public Stream<VirtualServer> virtualServers(InetAddress virtual) {
    return services(virtual).stream().map(this::virtualServer);
  }
}
