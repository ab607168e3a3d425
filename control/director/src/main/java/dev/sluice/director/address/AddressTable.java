package dev.sluice.director.address;

import dev.sluice.api.status.Serving;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.AddressOwners;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.MarkRules;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The virtual addresses: for each its owner, our role, and its presence in the kernel. Whether it
 * is served here follows from these, and nothing else keeps a copy.
 */
public final class AddressTable {
  private final Outbox out;
  private AddressOwners owners = AddressOwners.NONE;
  private List<ServiceTable.MarkRule> rules = List.of();

  /** Those of services. */
  private Set<InetAddress> virtual = Set.of();

  /** Those whose packets may come before the director hears of them. */
  private Set<InetAddress> awaited = Set.of();

  private Set<VirtualServer.Key> withLocalServer = Set.of();
  private Set<InetAddress> ofLocalServers = Set.of();
  private VrrpStatus instances = VrrpStatus.NONE;
  private Set<InetAddress> mastered = Set.of();
  private @Nullable HostAddresses host;
  private boolean unread;
  private long roleChanges;
  private long hostChanges;

  /** Creates an empty table. */
  public AddressTable(Outbox out) {
    this.out = out;
  }

  /** Takes the owners and {@code match} lines of a plan, and the addresses of all services. */
  public void configure(ServicePlan plan, Set<InetAddress> ofServices) {
    AddressOwners nextOwners = plan.owners();
    rules = plan.rules();
    if (nextOwners.equals(owners) && ofServices.equals(virtual)) {
      return;
    }
    owners = nextOwners;
    virtual = ofServices;
    awaited =
        virtual.stream()
            .filter(vip -> owners.of(vip).isEmpty() || owners.ofVirtualMacs().contains(vip))
            .collect(Collectors.toSet());
    unread = true;
    on(instances);
  }

  /** Takes the services of which this machine is also a real server, with direct routing. */
  public void localServers(Set<VirtualServer.Key> services) {
    withLocalServer = services;
    ofLocalServers =
        services.stream().map(VirtualServer.Key::address).collect(Collectors.toUnmodifiableSet());
  }

  /** The addresses of these services. */
  public Set<InetAddress> ofLocalServers() {
    return ofLocalServers;
  }

  /** Takes the states of the VRRP instances. */
  public void on(VrrpStatus status) {
    instances = status;
    Set<InetAddress> next = new HashSet<>();
    Set<InetAddress> others = new HashSet<>();
    Set<String> masters = new HashSet<>();
    for (VrrpStatus.Instance instance : status.instances()) {
      boolean master = instance.state() == VrrpState.MASTER;
      (master ? next : others).addAll(instance.addresses());
      (master ? next : others).addAll(instance.excluded());
      if (master) {
        masters.add(instance.name());
      }
    }
    // Addresses decide, as a reload may rename instances. Only one that VRRP does not have yet goes
    // by its instance's name.
    owners
        .byAddress()
        .forEach((address, names) -> {
          if (!others.contains(address) && !Collections.disjoint(masters, names)) {
            next.add(address);
          }
        });
    if (!next.equals(mastered)) {
      mastered = next;
      roleChanges++;
      // Until the kernel is asked again, an address that has gone would count as held.
      unread = true;
    }
  }

  /** Takes the addresses in the kernel. */
  public void on(HostAddresses now) {
    if (!now.equals(host)) {
      host = now;
      hostChanges++;
    }
  }

  /** Has the kernel asked again. */
  public void reread() {
    unread = true;
  }

  /** Asks the kernel, if that is due. */
  public void reconcile() {
    if (unread) {
      unread = false;
      out.add(new Effect.ReadAddresses(virtual, awaited));
    }
  }

  /** Grows when an instance gains or loses an address. */
  public long roleChanges() {
    return roleChanges;
  }

  /** Grows when the kernel's addresses change. */
  public long hostChanges() {
    return hostChanges;
  }

  /** Whether an instance that has this address is MASTER. */
  public boolean isMastered(InetAddress address) {
    return mastered.contains(address);
  }

  /** Who owns which address. */
  public AddressOwners owners() {
    return owners;
  }

  /** The addresses of all services. */
  public Set<InetAddress> virtual() {
    return virtual;
  }

  /** Whether a service's address is served here, and why. */
  public Serving serving(VirtualServer.Key service) {
    return service.mark() != 0 ? servingByMark(service) : serving(service.address());
  }

  /**
   * A service by firewall mark is another director's if all of its addresses are. The plane keeps
   * forwarding it in every role, because it cannot ask the kernel's routing for such a service.
   */
  private Serving servingByMark(VirtualServer.Key service) {
    List<Serving> states = of(service).stream().map(this::serving).toList();
    boolean elsewhere =
        states.stream().allMatch(s -> s == Serving.STANDBY || s == Serving.ELSEWHERE);
    return elsewhere && !states.isEmpty() ? Serving.STANDBY : Serving.BY_MARK;
  }

  /** The addresses to which a service's clients connect: see {@link MarkRules#addressesOf}. */
  public Set<InetAddress> of(VirtualServer.Key service) {
    return MarkRules.addressesOf(rules, service);
  }

  private Serving serving(InetAddress address) {
    boolean ofInstance = !owners.of(address).isEmpty();
    HostAddresses known = host;
    if (ofInstance && mastered.contains(address)) {
      return Serving.MASTER;
    }
    if (known == null) {
      return ofInstance ? Serving.ELSEWHERE : Serving.UNKNOWN;
    }
    if (known.held().contains(address)) {
      return Serving.HELD;
    }
    boolean local = known.local().contains(address);
    if (ofLocalServers.contains(address)) {
      return Serving.STANDBY;
    }
    if (ofInstance) {
      // The instance's own address is there before we hear that it is MASTER.
      boolean ofServer = local && !owners.onLoopback().contains(address);
      return ofServer || owners.ofVirtualMacs().contains(address)
          ? Serving.ELSEWHERE
          : Serving.STANDBY;
    }
    if (local) {
      return Serving.LOCAL;
    }
    if (owners.announced().contains(address)) {
      return Serving.WITHDRAWN;
    }
    return known.nowhere().contains(address) ? Serving.UNROUTED : Serving.ABSENT;
  }

  /** Whether the kernel is known not to accept packets for this address. */
  public boolean lacks(InetAddress address) {
    HostAddresses known = host;
    return known != null && !known.local().contains(address);
  }

  /** Whether this machine has an address in a network, other than a virtual one. */
  public boolean hasOwnAddressIn(Net network) {
    return own().anyMatch(network::contains);
  }

  /** This machine's addresses, without the virtual ones. */
  public Stream<InetAddress> own() {
    HostAddresses known = host;
    return (known == null ? Stream.<InetAddress>empty() : known.held().stream())
        .filter(address -> !virtual.contains(address) && owners.of(address).isEmpty());
  }

  /** Whether another director serves a service, and tells of its connections. */
  public boolean isElsewhere(VirtualServer.Key service) {
    return switch (serving(service)) {
      case BY_MARK, MASTER, HELD, LOCAL, WITHDRAWN, UNKNOWN, UNRECOGNIZED -> false;
      case STANDBY, ELSEWHERE, ABSENT, UNROUTED -> true;
    };
  }

  /**
   * Whether {@code ha_suspend} suspends a service's checks; only they bring back a withdrawn one.
   */
  public boolean suspendsChecks(VirtualServer service) {
    VirtualServer.Key key = service.key();
    return service.pool().haSuspend()
        && !serving(key).isHere()
        && !owners.announced().contains(key.address());
  }

  /**
   * The addresses that neither an instance nor this machine has. Only while an instance is MASTER:
   * otherwise a script of the MASTER may add them.
   */
  public List<InetAddress> missing() {
    return instances.instances().stream().noneMatch(i -> i.state() == VrrpState.MASTER)
        ? List.of()
        : virtual.stream()
            .filter(vip -> serving(vip) == Serving.ABSENT || serving(vip) == Serving.UNROUTED)
            .toList();
  }

  /** The virtual addresses that this machine holds: those of instances, and of services. */
  public Set<InetAddress> held() {
    HostAddresses known = host;
    return known == null
        ? Set.of()
        : known.held().stream()
            .filter(a -> virtual.contains(a) || owners.byAddress().containsKey(a))
            .collect(Collectors.toSet());
  }

  /**
   * A service as the plane gets it. If its address may appear at any moment, the plane asks the
   * kernel's routing for each packet. If the machine has no route to the address, its packets end
   * here anyway, and routing adds nothing: then the service is closed to all clients. A client that
   * connects just when the address appears gets no answer, and tries again a second later; the
   * kernel's own stack would reset the connection.
   */
  public ServiceTable.Service applied(ServiceTable.Service service) {
    Serving serving = serving(service.key());
    if (withLocalServer.contains(service.key())) {
      // The same in each role, so that no packet meets the kernel's stack while the VIP moves.
      return (serving.isHere() ? service : quiet(service)).in(Force.EXCEPT_FROM_DIRECTORS);
    }
    if (serving == Serving.STANDBY && mayCircle(service)) {
      return quiet(service).in(Force.NEVER);
    }
    return switch (serving) {
      case BY_MARK, MASTER, HELD, LOCAL -> service.in(Force.ALWAYS);
      case STANDBY, WITHDRAWN, UNKNOWN, UNRECOGNIZED -> quiet(service).in(Force.ALWAYS);
      case ELSEWHERE -> quiet(service).in(mayAskRouting(service) ? Force.BY_ROUTE : Force.NEVER);
      case ABSENT -> quiet(service).in(Force.BY_ROUTE);
      case UNROUTED -> closed(service);
    };
  }

  /**
   * Whether the master's packets for a server on this machine look like those of clients: the VIP
   * is on the loopback for another service, and this one uses a tunnel or a second address.
   */
  private boolean mayCircle(ServiceTable.Service service) {
    HostAddresses known = host;
    return known != null
        && ofLocalServers.contains(service.key().address())
        && service.reals().stream()
            .anyMatch(r -> !r.method().translates() && known.local().contains(r.key().address()));
  }

  /** The clients are another director's, so this one sends them nothing of its own accord. */
  private static ServiceTable.Service quiet(ServiceTable.Service s) {
    return !s.features().probesIdle() ? s : s.with(s.features().withProbesIdle(false));
  }

  /**
   * Whether routing will show the moment at which the address comes. Not where this machine is one
   * of the servers: its firewall may redirect the master's packets, which the plane would drop.
   */
  private boolean mayAskRouting(ServiceTable.Service service) {
    HostAddresses known = host;
    InetAddress address = service.key().address();
    return known != null
        && !address.isLinkLocalAddress()
        && !known.local().contains(address)
        && !known.nowhere().contains(address)
        && service.reals().stream().noneMatch(real -> known.local().contains(real.key().address()));
  }

  /** Closes a service to all clients: only its own address is allowed, which no client has. */
  private static ServiceTable.Service closed(ServiceTable.Service service) {
    InetAddress address = service.key().address();
    var self = new ServiceTable.Prefix(address, address.getAddress().length * 8);
    ServiceTable.Features f = service.features();
    return service.with(
        new ServiceTable.Features(
                f.onePacket(),
                f.engine(),
                f.timeouts(),
                f.lostServer(),
                new ServiceTable.Access(List.of(self), List.of()),
                f.newConnections(),
                f.synProxy(),
                Force.ALWAYS)
            .withConnectionLog(f.connectionLog()));
  }
}
