package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.TrackerRules;
import dev.sluice.vrrp.machine.TrackerSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The VRRP topology that {@code sluice simulate} infers from a set of configuration files. Each
 * file is one router, and this class works out which of their instances take part in the same
 * election, and from which addresses.
 *
 * <p>Instances with the same address family and virtual router ID form one virtual router. Only if
 * a router has several such instances does the interface name decide. Each site holds its elections
 * on a link of its own.
 *
 * <p>An instance's source address is the first of these that exists: the address that the user has
 * given, its {@code unicast_src_ip} or {@code mcast_src_ip}, the address that the others list as
 * their peer, and 192.0.2.N or fe80::N for the Nth router.
 */
public final class VrrpTopology {
  private static final String NO_LINK = "the network";

  /**
   * A VRRP instance of one router.
   *
   * @param router the index of the router's file
   * @param link the name of the network on which its adverts travel, which is the same on all
   *     routers
   * @param address the source address of its adverts
   * @param devices the interfaces that it runs on or tracks
   */
  public record Instance(
      int router,
      VrrpInstance config,
      InstanceSettings settings,
      String link,
      InetAddress address,
      List<String> devices) {

    public String name() {
      return config.name();
    }

    /** Returns the instance's virtual addresses, including the excluded ones. */
    Stream<VirtualAddress> held() {
      return Stream.concat(
          config.held().addresses().stream(), config.held().excludedAddresses().stream());
    }
  }

  /**
   * A virtual router with all instances that serve it.
   *
   * @param name the name of its instance on the first router
   */
  public record VirtualRouter(
      String name, int family, int virtualRouterId, String link, List<Instance> instances) {}

  private record Id(int family, int virtualRouterId) {
    static Id of(VrrpInstance instance) {
      return new Id(
          instance.transport().multicastGroup() instanceof Inet6Address ? 6 : 4,
          instance.virtualRouterId());
    }
  }

  private record Key(Id id, String link) {}

  private final List<Configuration> configurations;
  private final List<Map<String, Instance>> instances = new ArrayList<>();
  private final List<VirtualRouter> virtualRouters = new ArrayList<>();
  private final List<SimulatedDirectorConfig> files;

  /**
   * Infers the topology from the configurations, which are keyed by the routers' names.
   *
   * @param given the addresses that the user has given for the routers, at most one of each family
   *     per router
   */
  public VrrpTopology(
      SequencedMap<String, Configuration> named, Map<String, List<InetAddress>> given) {
    configurations = List.copyOf(named.values());
    Set<Id> ambiguous = ambiguousIds();
    Map<Key, String> links = new HashMap<>();
    Map<Key, List<Instance>> together = new LinkedHashMap<>();
    named.forEach((name, file) -> {
      int router = instances.size();
      instances.add(new LinkedHashMap<>());
      for (VrrpInstance config : file.vrrpInstances()) {
        Id id = Id.of(config);
        String own = Objects.requireNonNullElse(config.interfaceName(), NO_LINK);
        String site = electionSite(file);
        String link =
            (ambiguous.contains(id) ? own : links.computeIfAbsent(new Key(id, site), _ -> own))
                + (site.isEmpty() ? "" : " in " + site);
        Instance instance =
            instance(
                router, config, link, address(router, config, given.getOrDefault(name, List.of())));
        instances.get(router).put(config.name(), instance);
        together.computeIfAbsent(new Key(id, link), _ -> new ArrayList<>()).add(instance);
      }
    });
    together.forEach((key, members) ->
        virtualRouters.add(
            new VirtualRouter(
                members.getFirst().name(),
                key.id.family,
                key.id.virtualRouterId,
                key.link,
                members)));
    files =
        SimulatedDirectorConfig.of(named, router -> instances(router).iterator().next().address());
  }

  /**
   * Returns the site within which a router holds its elections, or an empty string if it takes part
   * in those of all routers. Unless a cluster block declares the sites, sites that share a VIP are
   * assumed to share a network.
   */
  private String electionSite(Configuration file) {
    Site site = file.site();
    if (site == null) {
      return "";
    }
    List<Configuration> others =
        configurations.stream()
            .filter(other -> other.site() != null && !other.site().name().equals(site.name()))
            .toList();
    boolean declared = file.cluster() != null && !file.cluster().sites().isEmpty();
    Set<InetAddress> own = vips(file).collect(Collectors.toSet());
    return !others.isEmpty()
            && (declared || others.stream().flatMap(VrrpTopology::vips).noneMatch(own::contains))
        ? site.name()
        : "";
  }

  private static Stream<InetAddress> vips(Configuration file) {
    return file.vrrpInstances().stream()
        .flatMap(instance -> instance.held().addresses().stream())
        .map(VirtualAddress::address);
  }

  /**
   * Returns the index of the router with this name, or else the indexes of the routers in the site
   * with this name. The list is empty if there is neither.
   */
  public List<Integer> routersOf(String name) {
    List<Integer> named =
        IntStream.range(0, size()).filter(r -> name(r).equals(name)).boxed().toList();
    return !named.isEmpty()
        ? named
        : IntStream.range(0, size()).filter(r -> isInSite(r, name)).boxed().toList();
  }

  private boolean isInSite(int router, String name) {
    Site site = configurations.get(router).site();
    return site != null && site.name().equals(name);
  }

  private Instance instance(int router, VrrpInstance config, String link, InetAddress address) {
    VrrpSyncGroup group =
        configurations.get(router).syncGroups().stream()
            .filter(g -> g.members().contains(config.name()))
            .findFirst()
            .orElse(null);
    List<String> devices =
        Stream.concat(
                Stream.ofNullable(config.interfaceName()),
                TrackerRules.trackersOf(config, group).stream()
                    .filter(tracked -> tracked.source() == Source.INTERFACE)
                    .map(TrackerSpec::name))
            .toList();
    return new Instance(
        router, config, InstanceSettings.of(config, group != null), link, address, devices);
  }

  public List<SimulatedDirectorConfig> files() {
    return files;
  }

  public int size() {
    return files.size();
  }

  public String name(int router) {
    return files.get(router).name();
  }

  public Collection<Instance> instances(int router) {
    return instances.get(router).values();
  }

  /** Returns a router's instance with this name, or null if it has none. */
  public @Nullable Instance instance(int router, String name) {
    return instances.get(router).get(name);
  }

  /** Returns the virtual routers, in the order in which the files first mention them. */
  List<VirtualRouter> virtualRouters() {
    return virtualRouters;
  }

  /**
   * Returns how long a run must last: after the last event at {@code last}, twice the slowest
   * possible takeover and at least 5 seconds, rounded up to whole seconds.
   */
  public long runDurationNanos(long last) {
    long down = 0;
    for (int router = 0; router < size(); router++) {
      Configuration file = files().get(router).configuration();
      ConnectionSync sync = file.connectionSync();
      long delays =
          file.global().vrrp().startupDelay().toNanos()
              + (sync == null ? 0 : sync.syncWait().toNanos());
      for (Instance instance : instances(router)) {
        down =
            Math.max(
                down,
                (instance.settings().downTimerAdverts() + 1)
                        * instance.settings().advertIntervalNanos()
                    + instance.settings().preemptDelayNanos()
                    + delays);
      }
    }
    return Math.ceilDiv(last + Math.max(2 * down, 5 * SimulationTime.SECOND), SimulationTime.SECOND)
        * SimulationTime.SECOND;
  }

  /** Describes the host of a router, with every interface that its instances name. */
  HostSpec hostSpec(int router) {
    Set<String> devices = new LinkedHashSet<>();
    for (Instance instance : instances(router)) {
      devices.addAll(instance.devices());
      instance.held().map(VirtualAddress::device).filter(Objects::nonNull).forEach(devices::add);
    }
    devices.remove("lo");
    SimulatedDirectorConfig file = files.get(router);
    return new HostSpec(
        file.name(),
        file.setup(),
        List.of(file.address()),
        devices.isEmpty() ? List.of("eth0") : List.copyOf(devices),
        config -> {
          Instance instance = Objects.requireNonNull(instance(router, config.name()));
          return new HostSpec.Port(instance.link(), instance.address());
        });
  }

  /** Returns the virtual router IDs that some router uses on several interfaces. */
  private Set<Id> ambiguousIds() {
    Set<Id> twice = new HashSet<>();
    for (Configuration file : configurations) {
      Set<Id> seen = new HashSet<>();
      file.vrrpInstances().stream().map(Id::of).filter(id -> !seen.add(id)).forEach(twice::add);
    }
    return twice;
  }

  private InetAddress address(int router, VrrpInstance instance, List<InetAddress> given) {
    boolean ipv6 = Id.of(instance).family == 6;
    return given.stream()
        .filter(address -> address instanceof Inet6Address == ipv6)
        .findFirst()
        .or(() -> Optional.ofNullable(configured(instance)))
        .or(() -> addressListedByPeers(router, instance))
        .orElseGet(() -> InetAddress.ofLiteral((ipv6 ? "fe80::" : "192.0.2.") + (router + 1)));
  }

  private static @Nullable InetAddress configured(VrrpInstance instance) {
    return instance.unicast()
        ? instance.transport().unicastSource()
        : instance.transport().multicastSource();
  }

  /**
   * Infers a router's address from the unicast peers that the other routers list. The result is
   * empty unless exactly one of those addresses belongs to no other router.
   */
  private Optional<InetAddress> addressListedByPeers(int router, VrrpInstance instance) {
    Set<InetAddress> candidates = new HashSet<>();
    Set<InetAddress> taken = new HashSet<>();
    instance.transport().unicastPeers().forEach(peer -> taken.add(peer.address()));
    for (int r = 0; r < configurations.size(); r++) {
      for (VrrpInstance other : configurations.get(r).vrrpInstances()) {
        if (r != router && Id.of(other).equals(Id.of(instance))) {
          other.transport().unicastPeers().forEach(peer -> candidates.add(peer.address()));
          Optional.ofNullable(configured(other)).ifPresent(taken::add);
        }
      }
    }
    candidates.removeAll(taken);
    return candidates.size() == 1 ? candidates.stream().findAny() : Optional.empty();
  }
}
