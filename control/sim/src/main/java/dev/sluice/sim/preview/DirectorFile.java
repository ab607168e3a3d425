package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.plan.AddressOwners;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.sim.cluster.Setup;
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

/** A director's configuration as the simulator runs it, with the services of each address. */
public final class DirectorFile {
  private final String name;
  private final Setup setup;
  private final InetAddress address;
  private final Map<InetAddress, List<VirtualServer.Key>> services = new HashMap<>();
  private final Map<VirtualServer.Key, VirtualServer> poolOf = new HashMap<>();

  private DirectorFile(String name, Configuration configuration, InetAddress address) {
    this.name = name;
    this.setup = Setup.of(configuration);
    this.address = address;
    ServicePlan plan = setup.plan();
    var finder = new AddressServices(plan::members, plan.rules(), _ -> true);
    Set<InetAddress> virtual = plan.owners().shared();
    for (VirtualServer pool : plan.pools().values()) {
      for (VirtualServer.Key key : plan.members(pool.key())) {
        poolOf.putIfAbsent(key, pool);
        for (InetAddress its : key.mark() == 0 ? Set.of(key.address()) : virtual) {
          if (finder.isFor(key, its)) {
            services.computeIfAbsent(its, _ -> new ArrayList<>()).add(key);
          }
        }
      }
    }
  }

  /**
   * Those of a group. A file does not say which address its own machine has, so all files with
   * {@code connection_sync} become peers of each other, whatever addresses they name.
   *
   * @param addresses of each director, by its position
   */
  public static List<DirectorFile> of(
      SequencedMap<String, Configuration> files, IntFunction<InetAddress> addresses) {
    List<Configuration> all = List.copyOf(files.values());
    List<DirectorFile> directors = new ArrayList<>();
    files.forEach((name, file) -> {
      int own = directors.size();
      List<InetAddress> peers =
          IntStream.range(0, all.size())
              .filter(i -> i != own && all.get(i).connectionSync() != null)
              .mapToObj(addresses)
              .toList();
      directors.add(new DirectorFile(name, withPeers(file, peers), addresses.apply(own)));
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

  /** A file without its VRRP instances, and without the services that it does not announce. */
  public static Configuration announcedPart(Configuration file) {
    Set<InetAddress> announced = AddressOwners.NONE.with(file.announce()).announced();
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
        file.api(),
        List.of(),
        file.kubernetes(),
        file.cluster());
  }

  public String name() {
    return name;
  }

  public Setup setup() {
    return setup;
  }

  public Configuration configuration() {
    return setup.configuration();
  }

  /** The address by which its peers know it. */
  public InetAddress address() {
    return address;
  }

  /** The services that get the clients of an address. */
  public List<VirtualServer.Key> services(InetAddress virtual) {
    return services.getOrDefault(virtual, List.of());
  }

  /** The virtual server that one of its services belongs to. */
  public VirtualServer pool(VirtualServer.Key service) {
    return Objects.requireNonNull(poolOf.get(service));
  }

  /** The virtual servers of an address. */
  public Stream<VirtualServer> pools(InetAddress virtual) {
    return services(virtual).stream().map(this::pool);
  }
}
