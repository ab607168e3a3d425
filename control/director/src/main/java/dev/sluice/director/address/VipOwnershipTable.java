package dev.sluice.director.address;

import dev.sluice.api.status.Serving;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.NatGateways;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.FirewallMarkRules;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plan.VipOwnerIndex;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for each virtual address (VIP) whether this director serves it. The table combines three
 * inputs: the VRRP instances that are configured with the address, the states of these instances,
 * and the addresses in the kernel. The result is a {@link Serving} state, which is computed on
 * demand; no other part keeps a copy.
 *
 * <p>That state determines how the data plane forwards a service ({@link #featuresForPlane}),
 * whether {@code ha_suspend} pauses its checks, and whether its connections are synchronized to the
 * peers. The director updates the table on the core thread.
 */
public final class VipOwnershipTable {
  /**
   * Collects the actions (effects) that the daemon carries out for the director, which does no I/O.
   */
  private final EffectOutbox out;

  private VipOwnerIndex owners = VipOwnerIndex.NONE;

  /**
   * The {@code match} lines of the configuration, which assign packets to firewall-mark services.
   */
  private List<ServiceTable.MarkRule> firewallMarkRules = List.of();

  /** The addresses of all services. */
  private Set<InetAddress> serviceAddresses = Set.of();

  /**
   * The service addresses whose packets may arrive before the director learns that the address is
   * here: those that no VRRP instance manages, which another program may add at any moment, and
   * those with a virtual MAC.
   */
  private Set<InetAddress> expectedAddresses = Set.of();

  /** The services of which this host is also a real server. */
  private Set<VirtualServer.Key> localServerServices = Set.of();

  private Set<InetAddress> localServerVips = Set.of();
  private VrrpStatus vrrpStatus = VrrpStatus.NONE;

  /** The addresses of the instances that are MASTER. */
  private Set<InetAddress> masterAddresses = Set.of();

  /** The kernel's addresses, or null until they have been read. */
  private @Nullable HostAddresses hostAddresses;

  private @Nullable Configuration configuration;

  /** The index for the current configuration and addresses, or null until it is needed. */
  private @Nullable NatGateways natGateways;

  private boolean readNeeded;
  private long roleChanges;
  private long hostChanges;

  public VipOwnershipTable(EffectOutbox out) {
    this.out = out;
  }

  /**
   * Sets the address owners and the {@code match} rules from a plan, and the addresses of all
   * services.
   */
  public void configure(ServicePlan plan, Set<InetAddress> nextServiceAddresses) {
    VipOwnerIndex nextOwners = plan.owners();
    firewallMarkRules = plan.rules();
    if (nextOwners.equals(owners) && nextServiceAddresses.equals(serviceAddresses)) {
      return;
    }
    owners = nextOwners;
    serviceAddresses = nextServiceAddresses;
    expectedAddresses =
        serviceAddresses.stream()
            .filter(vip -> owners.of(vip).isEmpty() || owners.ofVirtualMacs().contains(vip))
            .collect(Collectors.toSet());
    readNeeded = true;
    on(vrrpStatus);
  }

  /** Sets the configuration whose VRRP addresses may be the gateways of NAT servers. */
  public void configure(Configuration next) {
    configuration = next;
    natGateways = null;
  }

  /** Returns the VRRP addresses that NAT servers need as their gateways. */
  public NatGateways natGateways() {
    if (natGateways == null) {
      natGateways =
          new NatGateways(
              Objects.requireNonNull(configuration),
              hostAddresses == null ? List.of() : hostAddresses.networks());
    }
    return natGateways;
  }

  /** Sets the direct-routing services of which this host is also a real server. */
  public void setLocalServerServices(Set<VirtualServer.Key> services) {
    localServerServices = services;
    localServerVips =
        services.stream().map(VirtualServer.Key::address).collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the VIPs of the services of which this host is also a real server. */
  public Set<InetAddress> localServerVips() {
    return localServerVips;
  }

  /**
   * Updates the addresses of which this director is master from the states of the VRRP instances.
   */
  public void on(VrrpStatus status) {
    vrrpStatus = status;
    Set<InetAddress> next = new HashSet<>();
    Set<InetAddress> nonMasterAddresses = new HashSet<>();
    Set<String> masterNames = new HashSet<>();
    for (VrrpStatus.Instance instance : status.instances()) {
      boolean master = instance.state() == VrrpState.MASTER;
      (master ? next : nonMasterAddresses).addAll(instance.addresses());
      (master ? next : nonMasterAddresses).addAll(instance.excluded());
      if (master) {
        masterNames.add(instance.name());
      }
    }
    // VRRP's own address lists take precedence, because a reload may rename instances. Only an
    // address that VRRP does not list yet is matched by the name of its instance.
    owners
        .byAddress()
        .forEach((address, names) -> {
          if (!nonMasterAddresses.contains(address) && !Collections.disjoint(masterNames, names)) {
            next.add(address);
          }
        });
    if (!next.equals(masterAddresses)) {
      masterAddresses = next;
      roleChanges++;
      // Read the kernel's addresses again. Until then, a removed address would still count as
      // owned.
      readNeeded = true;
    }
  }

  /** Records the addresses that were read from the kernel. */
  public void on(HostAddresses addresses) {
    if (!addresses.equals(hostAddresses)) {
      hostAddresses = addresses;
      natGateways = null;
      hostChanges++;
    }
  }

  /** Makes the next {@link #reconcile} read the kernel's addresses again. */
  public void requestRead() {
    readNeeded = true;
  }

  /**
   * Asks the daemon to read the kernel's addresses, if a read is needed. The result arrives in
   * {@link #on(HostAddresses)}.
   */
  public void reconcile() {
    if (readNeeded) {
      readNeeded = false;
      out.add(new DirectorEffect.ReadAddresses(serviceAddresses, expectedAddresses));
    }
  }

  /**
   * Returns a counter that rises whenever the set of addresses of which this director is master
   * changes.
   */
  public long roleChanges() {
    return roleChanges;
  }

  /** Returns a counter that rises whenever the kernel's addresses change. */
  public long hostChanges() {
    return hostChanges;
  }

  /** Returns whether an instance that has this address is MASTER. */
  public boolean isMasterOf(InetAddress address) {
    return masterAddresses.contains(address);
  }

  /** Returns which VRRP instances are configured with which address. */
  public VipOwnerIndex owners() {
    return owners;
  }

  /** Returns the addresses of all services. */
  public Set<InetAddress> serviceAddresses() {
    return serviceAddresses;
  }

  /** Returns whether a service's address is served here, and why. */
  public Serving serving(VirtualServer.Key service) {
    return service.mark() != 0 ? servingByMark(service) : serving(service.address());
  }

  /**
   * Returns the state of a firewall-mark service. Such a service belongs to another director only
   * if all of its addresses do. The data plane keeps forwarding it in every VRRP state, because the
   * route lookup of {@link #featuresForPlane} is not possible for such a service.
   */
  private Serving servingByMark(VirtualServer.Key service) {
    List<Serving> states = addressesOf(service).stream().map(this::serving).toList();
    boolean elsewhere =
        states.stream().allMatch(s -> s == Serving.STANDBY || s == Serving.ELSEWHERE);
    return elsewhere && !states.isEmpty() ? Serving.STANDBY : Serving.BY_MARK;
  }

  /**
   * Returns the addresses to which a service's clients connect; see {@link
   * FirewallMarkRules#addressesOf}.
   */
  public Set<InetAddress> addressesOf(VirtualServer.Key service) {
    return FirewallMarkRules.addressesOf(firewallMarkRules, service);
  }

  /**
   * Returns the state of one address. The first matching case wins: its VRRP instance is MASTER
   * here, an interface has it, its instance is not MASTER, the kernel treats it as local, its route
   * is withdrawn, or the host does not have it.
   */
  private Serving serving(InetAddress address) {
    boolean ownedByInstance = !owners.of(address).isEmpty();
    HostAddresses snapshot = hostAddresses;
    if (ownedByInstance && masterAddresses.contains(address)) {
      return Serving.MASTER;
    }
    if (snapshot == null) {
      return ownedByInstance ? Serving.ELSEWHERE : Serving.UNKNOWN;
    }
    if (snapshot.owned().contains(address)) {
      return Serving.HELD;
    }
    boolean local = snapshot.local().contains(address);
    if (localServerVips.contains(address)) {
      return Serving.STANDBY;
    }
    if (ownedByInstance) {
      // A local address normally means that this host is a real server. That does not apply to an
      // address that the instance itself puts on the loopback: it appears there before the director
      // learns that the instance is MASTER.
      boolean localAsRealServer = local && !owners.onLoopback().contains(address);
      return localAsRealServer || owners.ofVirtualMacs().contains(address)
          ? Serving.ELSEWHERE
          : Serving.STANDBY;
    }
    if (local) {
      return Serving.LOCAL;
    }
    if (owners.announced().contains(address)) {
      return Serving.WITHDRAWN;
    }
    return snapshot.unrouted().contains(address) ? Serving.UNROUTED : Serving.ABSENT;
  }

  /** Returns whether an interface other than the loopback has this address. */
  public boolean isOwned(InetAddress address) {
    HostAddresses snapshot = hostAddresses;
    return snapshot != null && snapshot.owned().contains(address);
  }

  /** Returns the VIPs whose packets another director may forward to a server on this host. */
  public Set<InetAddress> vipsOfLocalServers(ServiceTable table) {
    HostAddresses snapshot = hostAddresses;
    if (snapshot == null) {
      return Set.of();
    }
    Set<InetAddress> vips = new HashSet<>(localServerVips);
    owners.byAddress().keySet().stream()
        .filter(vip -> snapshot.local().contains(vip) && !owners.onLoopback().contains(vip))
        .filter(vip -> !snapshot.owned().contains(vip))
        .forEach(vips::add);
    table.services().stream()
        .filter(service -> hasDirectLocalServer(service, snapshot))
        .forEach(service -> vips.addAll(addressesOf(service.key())));
    return vips;
  }

  private static boolean hasDirectLocalServer(ServiceTable.Service service, HostAddresses host) {
    return service.reals().stream()
        .anyMatch(r -> !r.method().translates() && host.local().contains(r.key().address()));
  }

  /** Returns whether the kernel is known not to accept packets for this address. */
  public boolean isKnownNotLocal(InetAddress address) {
    HostAddresses snapshot = hostAddresses;
    return snapshot != null && !snapshot.local().contains(address);
  }

  /** Returns whether this host has an address other than a VIP in a network. */
  public boolean hasNonVirtualAddressIn(Net network) {
    return nonVirtualAddresses().anyMatch(network::contains);
  }

  /** Returns this host's addresses, without the VIPs. */
  public Stream<InetAddress> nonVirtualAddresses() {
    HostAddresses snapshot = hostAddresses;
    return (snapshot == null ? Stream.<InetAddress>empty() : snapshot.owned().stream())
        .filter(address -> !serviceAddresses.contains(address) && owners.of(address).isEmpty());
  }

  /**
   * Returns this host's addresses, without the VIPs, that are on the same interface as the given
   * one. Returns null until the kernel's addresses have been read.
   */
  public @Nullable Set<InetAddress> addressesBeside(InetAddress address) {
    HostAddresses snapshot = hostAddresses;
    return snapshot == null
        ? null
        : nonVirtualAddresses()
            .filter(other -> snapshot.shareInterface(address, other))
            .collect(Collectors.toSet());
  }

  /**
   * Returns whether another director serves a service, and is therefore the one that reports its
   * connections.
   */
  public boolean isServedByPeer(VirtualServer.Key service) {
    return switch (serving(service)) {
      case BY_MARK, MASTER, HELD, LOCAL, WITHDRAWN, UNKNOWN, UNRECOGNIZED -> false;
      case STANDBY, ELSEWHERE, ABSENT, UNROUTED -> true;
    };
  }

  /** Returns whether there are VIPs, and this director neither has nor announces any of them. */
  public boolean isBackupOfAll() {
    return masterAddresses.isEmpty() && owners.announced().isEmpty() && !owners.shared().isEmpty();
  }

  /** Returns whether a service's clients come to this director, and to no other. */
  public boolean isServedOnlyHere(VirtualServer.Key service) {
    return serving(service).isHere() && !owners.announced().contains(service.address());
  }

  /**
   * Returns whether {@code ha_suspend} currently suspends a service's checks, which it does while
   * the service's VIP is not here. The checks of an address that is announced to routers always
   * run, because only they can bring a withdrawn route back.
   */
  public boolean suspendsChecks(VirtualServer service) {
    VirtualServer.Key key = service.key();
    return service.pool().haSuspend()
        && !serving(key).isHere()
        && !owners.announced().contains(key.address());
  }

  /**
   * Returns the service addresses that neither a VRRP instance nor this host has. The list is empty
   * unless an instance is MASTER here, because a notify script may add the addresses only on the
   * master.
   */
  public List<InetAddress> unreachableAddresses() {
    return vrrpStatus.instances().stream().noneMatch(i -> i.state() == VrrpState.MASTER)
        ? List.of()
        : serviceAddresses.stream()
            .filter(vip -> serving(vip) == Serving.ABSENT || serving(vip) == Serving.UNROUTED)
            .toList();
  }

  /**
   * Returns the VIPs of instances and services that are assigned to an interface of this host other
   * than the loopback.
   */
  public Set<InetAddress> ownedAddresses() {
    HostAddresses snapshot = hostAddresses;
    return snapshot == null
        ? Set.of()
        : snapshot.owned().stream()
            .filter(a -> serviceAddresses.contains(a) || owners.byAddress().containsKey(a))
            .collect(Collectors.toSet());
  }

  /**
   * Returns a service's features as the data plane should get them, with a forwarding condition
   * that matches the service's {@link Serving} state.
   *
   * <p>If the address may appear at any moment, the data plane does a route lookup for each packet,
   * and forwards only while the address is local. If the host has no route to the address, its
   * packets end here anyway and the lookup adds nothing, so the service is installed but denies all
   * clients. A client that connects just as the address appears then gets no reply and retries a
   * second later, whereas the kernel's own stack would reset the connection.
   */
  public ServiceTable.Features featuresForPlane(ServiceTable.Service service) {
    Serving serving = serving(service.key());
    if (localServerServices.contains(service.key())) {
      // Use the same condition in every VRRP state, so that no client packet reaches the kernel's
      // stack while the VIP moves.
      return (serving.isHere() ? service.features() : withoutIdleProbes(service))
          .withActivation(Activation.EXCEPT_FROM_DIRECTORS);
    }
    if (serving == Serving.STANDBY && mayLoop(service)) {
      return withoutIdleProbes(service).withActivation(Activation.NEVER);
    }
    return switch (serving) {
      case BY_MARK, MASTER, HELD, LOCAL -> service.features().withActivation(Activation.ALWAYS);
      case STANDBY, WITHDRAWN, UNKNOWN, UNRECOGNIZED ->
          withoutIdleProbes(service).withActivation(Activation.ALWAYS);
      case ELSEWHERE ->
          withoutIdleProbes(service)
              .withActivation(canUseRouteLookup(service) ? Activation.BY_ROUTE : Activation.NEVER);
      case ABSENT -> withoutIdleProbes(service).withActivation(Activation.BY_ROUTE);
      case UNROUTED -> denyingAllClients(service);
    };
  }

  /**
   * Returns whether packets could loop between the directors, because the master's packets for a
   * server on this host cannot be distinguished from client packets. That happens if the VIP is on
   * the loopback for another service, while this service reaches the host through a tunnel or a
   * second address.
   */
  private boolean mayLoop(ServiceTable.Service service) {
    HostAddresses snapshot = hostAddresses;
    return snapshot != null
        && localServerVips.contains(service.key().address())
        && hasDirectLocalServer(service, snapshot);
  }

  /**
   * Returns the service's features without probes of idle clients. The clients belong to another
   * director, so this director must not send them unsolicited packets.
   */
  private static ServiceTable.Features withoutIdleProbes(ServiceTable.Service s) {
    return s.features().probesIdleClients()
        ? s.features().withProbesIdleClients(false)
        : s.features();
  }

  /**
   * Returns whether a route lookup can detect the moment at which the address arrives here. The
   * lookup is not used if this host is one of the real servers: its firewall may redirect the
   * master's packets to the server, and the data plane would drop them.
   */
  private boolean canUseRouteLookup(ServiceTable.Service service) {
    HostAddresses snapshot = hostAddresses;
    InetAddress address = service.key().address();
    return snapshot != null
        && !address.isLinkLocalAddress()
        && !snapshot.local().contains(address)
        && !snapshot.unrouted().contains(address)
        && service.reals().stream()
            .noneMatch(real -> snapshot.local().contains(real.key().address()));
  }

  /**
   * Returns the service's features with an allow list that contains only the service's own address,
   * which no client has.
   */
  private static ServiceTable.Features denyingAllClients(ServiceTable.Service service) {
    InetAddress address = service.key().address();
    var ownPrefix = new ServiceTable.Prefix(address, address.getAddress().length * 8);
    ServiceTable.Features features = service.features();
    return new ServiceTable.Features(
            features.onePacket(),
            features.engine(),
            features.timeouts(),
            features.lostServer(),
            new ServiceTable.Access(List.of(ownPrefix), List.of()),
            features.newConnections(),
            features.synProxy(),
            Activation.ALWAYS)
        .withConnectionLog(features.connectionLog());
  }
}
