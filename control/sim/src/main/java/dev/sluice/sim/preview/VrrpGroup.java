package dev.sluice.sim.preview;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.story.Time;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.Trackers;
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
 * The routers of a simulation, and which of their instances belong together.
 *
 * <p>Instances of one family and virtual router id are one virtual router; only where a router has
 * several such, the interface's name decides. Each site elects on a link of its own. An instance's
 * address is, in this order: the given one, its {@code unicast_src_ip} or {@code mcast_src_ip}, the
 * one that the others list as their peer, else 192.0.2.N or fe80::N for the N-th router.
 */
public final class VrrpGroup {
  private static final String NO_LINK = "the network";

  /**
   * An instance of a router.
   *
   * @param router its position among the files
   * @param link what its adverts travel on; the same word on each router
   * @param address the source of its adverts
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

    /** Its virtual addresses, excluded ones too. */
    Stream<VirtualAddress> held() {
      return Stream.concat(
          config.held().addresses().stream(), config.held().excludedAddresses().stream());
    }
  }

  /**
   * A virtual router with all instances that serve it.
   *
   * @param name what its first router calls it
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
  private final List<DirectorFile> files;

  /**
   * Reads the group from its files.
   *
   * @param given the addresses of routers, at most one of each family
   */
  public VrrpGroup(
      SequencedMap<String, Configuration> named, Map<String, List<InetAddress>> given) {
    configurations = List.copyOf(named.values());
    Set<Id> ambiguous = ambiguous();
    Map<Key, String> links = new HashMap<>();
    Map<Key, List<Instance>> together = new LinkedHashMap<>();
    named.forEach((name, file) -> {
      int router = instances.size();
      instances.add(new LinkedHashMap<>());
      for (VrrpInstance config : file.vrrpInstances()) {
        Id id = Id.of(config);
        String own = Objects.requireNonNullElse(config.interfaceName(), NO_LINK);
        String site = siteApart(file);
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
    together.forEach((key, its) ->
        virtualRouters.add(
            new VirtualRouter(
                its.getFirst().name(), key.id.family, key.id.virtualRouterId, key.link, its)));
    files = DirectorFile.of(named, router -> instances(router).iterator().next().address());
  }

  /**
   * The site within which a router elects; empty: it elects with all. Without a cluster block that
   * says so, sites that share a VIP are taken to share a network.
   */
  private String siteApart(Configuration file) {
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
            && (declared || others.stream().flatMap(VrrpGroup::vips).noneMatch(own::contains))
        ? site.name()
        : "";
  }

  private static Stream<InetAddress> vips(Configuration file) {
    return file.vrrpInstances().stream()
        .flatMap(instance -> instance.held().addresses().stream())
        .map(VirtualAddress::address);
  }

  /** The router of this name, else those of the site; empty: there is neither. */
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
                Trackers.of(config, group).stream()
                    .filter(tracked -> tracked.source() == Source.INTERFACE)
                    .map(Tracked::name))
            .toList();
    return new Instance(
        router, config, InstanceSettings.of(config, group != null), link, address, devices);
  }

  public List<DirectorFile> files() {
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

  /** Null: the router has none of this name. */
  public @Nullable Instance instance(int router, String name) {
    return instances.get(router).get(name);
  }

  /** In the order of their first mention. */
  List<VirtualRouter> virtualRouters() {
    return virtualRouters;
  }

  /** Until the slowest group has settled twice after the last thing that happens. */
  public long longEnough(long last) {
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
    return Math.ceilDiv(last + Math.max(2 * down, 5 * Time.SECOND), Time.SECOND) * Time.SECOND;
  }

  /** The machine of a router, with every interface that its instances name. */
  MachineSpec machine(int router) {
    Set<String> devices = new LinkedHashSet<>();
    for (Instance instance : instances(router)) {
      devices.addAll(instance.devices());
      instance.held().map(VirtualAddress::device).filter(Objects::nonNull).forEach(devices::add);
    }
    devices.remove("lo");
    DirectorFile file = files.get(router);
    return new MachineSpec(
        file.name(),
        file.setup(),
        List.of(file.address()),
        devices.isEmpty() ? List.of("eth0") : List.copyOf(devices),
        config -> {
          Instance instance = Objects.requireNonNull(instance(router, config.name()));
          return new MachineSpec.Port(instance.link(), instance.address());
        });
  }

  /** The virtual router ids that one router has on several interfaces. */
  private Set<Id> ambiguous() {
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
        .or(() -> listed(router, instance))
        .orElseGet(() -> InetAddress.ofLiteral((ipv6 ? "fe80::" : "192.0.2.") + (router + 1)));
  }

  private static @Nullable InetAddress configured(VrrpInstance instance) {
    return instance.unicast()
        ? instance.transport().unicastSource()
        : instance.transport().multicastSource();
  }

  /** The one address that others list as a peer and that is nobody else's. */
  private Optional<InetAddress> listed(int router, VrrpInstance instance) {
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
