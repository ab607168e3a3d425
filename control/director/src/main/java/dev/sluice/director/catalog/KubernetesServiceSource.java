package dev.sluice.director.catalog;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.KubernetesVipMerger;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.VipOwnerIndex;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.PlaneSpec;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the virtual servers that come from Kubernetes Services, and merges them into what the
 * configuration file defines.
 *
 * <p>The Services add pools to the service plan ({@link #addTo}), capacity to the data plane's
 * settings ({@link #planeSpec}), and VIPs to the configuration ({@link #configuration}). Their VIPs
 * are either announced as routes, or added to the one VRRP instance that the {@code kubernetes}
 * block names, the <em>carrier instance</em>, and fail over with it.
 *
 * <p>{@link ServiceSourceMerger} owns the instance. It is used on the core thread.
 */
public final class KubernetesServiceSource {
  private Configuration fileConfiguration = EmptyConfiguration.get();
  private DirectorInput.Kubernetes state = DirectorInput.Kubernetes.NONE;
  private Set<InetAddress> serviceAddresses = Set.of();
  private Configuration mergedConfiguration = fileConfiguration;

  /** The owners of the merged configuration's VIPs, or null if they have to be computed again. */
  private @Nullable VipOwnerIndex owners;

  /** The {@code kubernetes} block, or null if there is none or the daemon runs no services. */
  private @Nullable Kubernetes settings;

  /** The addresses that the configuration file gives to the carrier instance. */
  private List<InetAddress> carrierAddresses = List.of();

  private long digest;
  private int serverCount;

  /** The number of entries that the Services need in the data plane's scheduling tables. */
  private int slotCount;

  public KubernetesServiceSource() {}

  /**
   * Applies the configuration file.
   *
   * @param servicesEnabled false if the daemon runs VRRP only
   */
  public void configure(Configuration next, boolean servicesEnabled) {
    fileConfiguration = next;
    settings = servicesEnabled ? next.kubernetes() : null;
    carrierAddresses = addressesOf(instance -> instance.name().equals(carrierInstance()));
    mergeAddresses();
  }

  private void mergeAddresses() {
    mergedConfiguration =
        KubernetesVipMerger.addTo(
            fileConfiguration, List.copyOf(serviceAddresses), state.devices(), state.down());
    owners = null;
  }

  /**
   * Records the current Kubernetes Services, and returns whether the caller has to apply {@link
   * #configuration} or {@link #planeSpec} again.
   */
  public boolean on(DirectorInput.Kubernetes next) {
    boolean devicesChanged =
        !next.devices().equals(state.devices()) || !next.down().equals(state.down());
    state = next;
    Set<InetAddress> before = serviceAddresses;
    serviceAddresses =
        next.services().stream()
            .map(VirtualServer::address)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    int previousServers = serverCount;
    serverCount = next.services().stream().mapToInt(s -> s.realServers().size()).sum();
    int previousSlots = slotCount;
    slotCount =
        next.services().stream()
            .mapToInt(s -> PlaneSpec.slots(s.scheduling().scheduler(), s.realServers().size()))
            .sum();
    if (devicesChanged || !serviceAddresses.equals(before)) {
      digest = serviceAddresses.stream().mapToLong(KubernetesServiceSource::digest).sum();
      mergeAddresses();
      return true;
    }
    // A data plane can take twice the servers and slots of its spec, so the spec needs an update
    // only when a count reaches the next power of two.
    return Integer.highestOneBit(serverCount) > Integer.highestOneBit(previousServers)
        || Integer.highestOneBit(slotCount) > Integer.highestOneBit(previousSlots);
  }

  /** Returns whether this director serves a Kubernetes cluster. */
  public boolean isConfigured() {
    return settings != null;
  }

  /**
   * Returns the plan extended by the Kubernetes Services and the owners of their VIPs. If the plan
   * already has a service with the same key, that service wins.
   */
  ServicePlan addTo(ServicePlan plan) {
    if (state.services().isEmpty()) {
      return plan;
    }
    var pools = new LinkedHashMap<>(plan.pools());
    state.services().forEach(service -> pools.putIfAbsent(service.key(), service));
    if (owners == null) {
      List<VrrpInstance> running =
          plan.owners().instances().isEmpty() ? List.of() : mergedConfiguration.vrrpInstances();
      owners = VipOwnerIndex.of(running).withAnnounced(mergedConfiguration.announce());
    }
    return new ServicePlan(
        pools,
        plan.groups(),
        plan.rules(),
        owners,
        plan.scripts(),
        plan.notifyInitialState(),
        plan.inCluster(),
        plan.site(),
        plan.plane());
  }

  /**
   * Returns the data plane's settings, with capacity added for the Kubernetes Services.
   *
   * <p>The spec's virtual addresses remain those of the file. Full NAT uses them as source
   * addresses, so a VIP that was allocated to a Service would, once released, break the connections
   * of other Services.
   */
  public PlaneSpec planeSpec(PlaneSpec fileSpec) {

    if (settings == null) {
      return fileSpec;
    }
    return new PlaneSpec(
        fileSpec.settings(),
        fileSpec.services() + state.services().size(),
        fileSpec.reals() + serverCount,
        fileSpec.slots() + slotCount,
        fileSpec.fullNat()
            || settings.method() != Kubernetes.Method.DIRECT
            || !settings.podNetworks().isEmpty(),
        fileSpec.ipv6()
            || serviceAddresses.stream().anyMatch(Inet6Address.class::isInstance)
            || settings.pools().stream()
                .flatMap(pool -> pool.ranges().stream())
                .anyMatch(range -> range.first() instanceof Inet6Address),
        fileSpec.virtualAddresses(),
        fileSpec.nativeXdp(),
        fileSpec.directors(),
        fileSpec.cluster());
  }

  /** Returns whether the service's address belongs to a Kubernetes Service. */
  public boolean containsService(VirtualServer.Key service) {
    return serviceAddresses.contains(service.address());
  }

  /**
   * Returns the file's configuration with the Services' VIPs added to the carrier instance or to
   * the {@code announce} block.
   */
  public Configuration configuration() {
    return mergedConfiguration;
  }

  /**
   * Returns the addresses that this director must not take from a live master, each with the
   * reason. They are the carrier instance's addresses, as long as this daemon has not received the
   * Services from the API server: the master may serve Services that this director does not know. A
   * director that is already master may continue with the Services that it has stored on disk.
   */
  public Map<InetAddress, String> preemptionBlockers(Predicate<InetAddress> isMaster) {

    // The origin MEMORY means that this daemon received the Services before it lost the API server.
    if (settings == null
        || isConnected()
        || state.origin() == DirectorInput.Kubernetes.Origin.MEMORY) {
      return Map.of();
    }
    boolean stored = state.origin() == DirectorInput.Kubernetes.Origin.DISK;
    String reason =
        stored
            ? "it has only the Kubernetes Services that it stored before its start"
            : "it does not know the Kubernetes Services yet";
    return carrierAddresses.stream()
        .filter(address -> !(stored && isMaster.test(address)))
        .distinct()
        .collect(Collectors.toMap(address -> address, _ -> reason));
  }

  /** Returns the interfaces of the Services' VIPs that are down or missing. */
  public Set<String> downInterfaces() {
    return state.down();
  }

  /** Returns whether the Kubernetes API server currently responds. */
  public boolean isConnected() {
    return settings != null && state.origin() == DirectorInput.Kubernetes.Origin.API_SERVER;
  }

  /**
   * Returns the name of the carrier instance, or null if the VIPs are announced or Kubernetes is
   * not configured.
   */
  public @Nullable String carrierInstance() {
    return settings == null ? null : settings.instance();
  }

  /**
   * Returns an address that identifies the carrier instance to the peers, or null if there is none.
   * A link-local address is the last choice, because other links may use it too.
   */
  public @Nullable InetAddress carrierAddress() {
    return carrierAddresses.stream()
        .min(Comparator.comparing(InetAddress::isLinkLocalAddress))
        .orElse(null);
  }

  /** Returns whether the configuration file gives this address to the carrier instance. */
  public boolean isCarrierAddress(InetAddress address) {
    return carrierAddresses.contains(address);
  }

  /**
   * Returns all addresses that the configuration file gives to the VRRP instance with this address.
   */
  public List<InetAddress> addressesOfSameInstance(InetAddress address) {
    return addressesOf(instance -> addressesOf(instance).anyMatch(address::equals));
  }

  private List<InetAddress> addressesOf(Predicate<VrrpInstance> filter) {
    return fileConfiguration.vrrpInstances().stream()
        .filter(filter)
        .flatMap(KubernetesServiceSource::addressesOf)
        .toList();
  }

  private static Stream<InetAddress> addressesOf(VrrpInstance instance) {
    return Stream.concat(
            instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
        .map(VirtualAddress::address);
  }

  /** Returns the number of distinct VIPs of the Services. */
  public int addressCount() {
    return serviceAddresses.size();
  }

  /**
   * Returns a hash of the Services' VIPs that does not depend on their order, for comparison with
   * the peers.
   */
  public long digest() {
    return digest;
  }

  /**
   * Hashes one address. The multiplier (2^64 divided by the golden ratio) and the shift mix the
   * bits, so that the hashes can be summed.
   */
  private static long digest(InetAddress address) {
    long hash = 0;
    for (byte b : address.getAddress()) {
      hash = (hash + b + 1) * 0x9e3779b97f4a7c15L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
