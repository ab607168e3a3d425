package dev.sluice.director.catalog;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.CarriedAddresses;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.plan.AddressOwners;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Input;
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

/** The services of a Kubernetes cluster, and what they add to the configuration of the file. */
public final class ClusterServices {
  private Configuration file = EmptyConfiguration.get();
  private Input.Kubernetes known = Input.Kubernetes.NONE;
  private Set<InetAddress> addresses = Set.of();
  private Configuration carrying = file;
  private @Nullable AddressOwners owners;
  private @Nullable Kubernetes settings;

  /** The addresses that the file gives to the carrying instance. */
  private List<InetAddress> carried = List.of();

  private long digest;
  private int servers;
  private int slots;

  /** Creates it, without a cluster. */
  public ClusterServices() {}

  /**
   * Takes the configuration of the file.
   *
   * @param services whether the daemon runs any
   */
  public void configure(Configuration next, boolean services) {
    file = next;
    settings = services ? next.kubernetes() : null;
    carried = addressesOf(instance -> instance.name().equals(instance()));
    carry();
  }

  private void carry() {
    carrying = CarriedAddresses.addTo(file, List.copyOf(addresses), known.devices(), known.down());
    owners = null;
  }

  /**
   * Takes the services; says whether {@link #configuration} or {@link #spec} have to be applied
   * again.
   */
  public boolean on(Input.Kubernetes next) {
    boolean moved = !next.devices().equals(known.devices()) || !next.down().equals(known.down());
    known = next;
    Set<InetAddress> before = addresses;
    addresses =
        next.services().stream()
            .map(VirtualServer::address)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    int fewer = servers;
    servers = next.services().stream().mapToInt(s -> s.realServers().size()).sum();
    int fewerSlots = slots;
    slots =
        next.services().stream()
            .mapToInt(s -> PlaneSpec.slots(s.scheduling().scheduler(), s.realServers().size()))
            .sum();
    if (moved || !addresses.equals(before)) {
      digest = addresses.stream().mapToLong(ClusterServices::digest).sum();
      carry();
      return true;
    }
    // A plane may grow to twice the servers and slots of its spec.
    return Integer.highestOneBit(servers) > Integer.highestOneBit(fewer)
        || Integer.highestOneBit(slots) > Integer.highestOneBit(fewerSlots);
  }

  /** Whether a cluster is served. */
  public boolean isConfigured() {
    return settings != null;
  }

  /** A plan with the cluster's services, and the owners of their addresses. */
  ServicePlan addTo(ServicePlan plan) {
    if (known.services().isEmpty()) {
      return plan;
    }
    var pools = new LinkedHashMap<>(plan.pools());
    known.services().forEach(service -> pools.putIfAbsent(service.key(), service));
    if (owners == null) {
      List<VrrpInstance> running =
          plan.owners().instances().isEmpty() ? List.of() : carrying.vrrpInstances();
      owners = AddressOwners.of(running).with(carrying.announce());
    }
    return new ServicePlan(
        pools,
        plan.groups(),
        plan.rules(),
        owners,
        plan.scripts(),
        plan.announceInitial(),
        plan.inCluster(),
        plan.plane());
  }

  /**
   * The plane's settings, with room for the cluster's services. The virtual addresses stay those of
   * the file: full NAT sends from them, and an allocated one would take other Services' connections
   * with it when it goes.
   */
  public PlaneSpec spec(PlaneSpec ofFile) {

    if (settings == null) {
      return ofFile;
    }
    return new PlaneSpec(
        ofFile.settings(),
        ofFile.services() + known.services().size(),
        ofFile.reals() + servers,
        ofFile.slots() + slots,
        ofFile.fullNat()
            || settings.method() != Kubernetes.Method.DIRECT
            || !settings.podNetworks().isEmpty(),
        ofFile.ipv6()
            || addresses.stream().anyMatch(Inet6Address.class::isInstance)
            || settings.pools().stream()
                .flatMap(pool -> pool.ranges().stream())
                .anyMatch(range -> range.first() instanceof Inet6Address),
        ofFile.virtualAddresses(),
        ofFile.nativeXdp(),
        ofFile.directors());
  }

  /** Whether a service is one of the cluster's. */
  public boolean has(VirtualServer.Key service) {
    return addresses.contains(service.address());
  }

  /** The configuration in which an instance or {@code announce} has the services' addresses. */
  public Configuration configuration() {
    return carrying;
  }

  /**
   * The addresses that must not be taken from a living master, which may serve Services that this
   * director has not heard of; with the reason. A master may go on with its stored state.
   */
  public Map<InetAddress, String> outdated(Predicate<InetAddress> isMaster) {

    if (settings == null || isConnected() || known.origin() == Input.Kubernetes.Origin.MEMORY) {
      return Map.of();
    }
    boolean stored = known.origin() == Input.Kubernetes.Origin.DISK;
    String reason =
        stored
            ? "it has only the Kubernetes Services that it stored before its start"
            : "it does not know the Kubernetes Services yet";
    return carried.stream()
        .filter(address -> !(stored && isMaster.test(address)))
        .distinct()
        .collect(Collectors.toMap(address -> address, _ -> reason));
  }

  /** The interfaces of Services' addresses that are down or missing. */
  public Set<String> downInterfaces() {
    return known.down();
  }

  /** Whether the API server answers. */
  public boolean isConnected() {
    return settings != null && known.origin() == Input.Kubernetes.Origin.API_SERVER;
  }

  /** The instance that carries the services' addresses; null: {@code announce}, or no cluster. */
  public @Nullable String instance() {
    return settings == null ? null : settings.instance();
  }

  /** An address by which peers know that instance; link-local ones repeat on other links. */
  public @Nullable InetAddress carrier() {
    return carried.stream().min(Comparator.comparing(InetAddress::isLinkLocalAddress)).orElse(null);
  }

  /** Whether the instance with this address is the one that carries the services' addresses. */
  public boolean isCarriedWith(InetAddress address) {
    return carried.contains(address);
  }

  /** All addresses that the file gives to the instance with this one. */
  public List<InetAddress> addressesBeside(InetAddress address) {
    return addressesOf(instance -> addressesOf(instance).anyMatch(address::equals));
  }

  private List<InetAddress> addressesOf(Predicate<VrrpInstance> which) {
    return file.vrrpInstances().stream()
        .filter(which)
        .flatMap(ClusterServices::addressesOf)
        .toList();
  }

  private static Stream<InetAddress> addressesOf(VrrpInstance instance) {
    return Stream.concat(
            instance.held().addresses().stream(), instance.held().excludedAddresses().stream())
        .map(VirtualAddress::address);
  }

  /** The number of the services' addresses. */
  public int count() {
    return addresses.size();
  }

  /** Equal where these addresses are, in any order. */
  public long digest() {
    return digest;
  }

  private static long digest(InetAddress address) {
    long hash = 0;
    for (byte b : address.getAddress()) {
      hash = (hash + b + 1) * 0x9e3779b97f4a7c15L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
