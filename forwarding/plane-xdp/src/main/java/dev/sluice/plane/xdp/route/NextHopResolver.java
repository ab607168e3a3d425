package dev.sluice.plane.xdp.route;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.KernelTableMirror;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.NetworkSnapshot;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.linux.netlink.RtnetlinkMonitor;
import dev.sluice.linux.netlink.RtnetlinkMonitor.Topic;
import dev.sluice.lvs.PlaneSpec.VirtualAddress;
import dev.sluice.plane.xdp.layout.Layout;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the next hop (outgoing device, gateway, MAC addresses and MTU) of each real server ahead
 * of time, and keeps it current. The BPF programs then forward packets without a route or neighbor
 * lookup.
 *
 * <p>A caller registers an address, called a <em>target</em>, with {@link #acquire}, and a listener
 * is notified whenever the target's hop changes. The resolver queries the kernel for each target's
 * route, and keeps a copy of the kernel's links and neighbors, which netlink notifications update.
 * The kernel does not see the programs' traffic, so it would not resolve or confirm the neighbors
 * by itself. The resolver therefore probes them (ARP or neighbor discovery) before the first
 * packet, and again periodically.
 *
 * <p>Notifications can be lost, and the kernel changes some routes without any. {@link #tick}
 * therefore also verifies a limited number of targets each second.
 *
 * <p>{@code XdpPlane} owns the resolver and calls it on the core thread. It is not thread-safe.
 */
public final class NextHopResolver implements AutoCloseable {
  /**
   * The number of targets whose routes one tick looks up after notifications were lost. A lookup
   * takes some 10 µs. With more targets the work is spread over several ticks, so that the core
   * thread stays responsive.
   */
  private static final int MAX_RESYNC_LOOKUPS_PER_TICK = 2000;

  /**
   * The number of gateways that one tick resolves or confirms. A directly connected server counts
   * as its own gateway.
   */
  private static final int MAX_GATEWAYS_PER_TICK = 500;

  /**
   * The number of targets whose routes an ordinary tick verifies, in case the kernel has changed a
   * route without a notification.
   */
  private static final int MAX_AUDIT_LOOKUPS_PER_TICK = 50;

  /**
   * The number of neighbors that may be probed at once. The kernel's neighbor table holds 1,024
   * entries by default.
   */
  private static final int MAX_PROBES_AT_ONCE = 1000;

  /**
   * The number of ticks between two probes of a neighbor that the kernel has not confirmed as
   * reachable.
   */
  private static final int CONFIRM_INTERVAL_TICKS = 15;

  /**
   * The number of ticks between two comparisons of the local copy of links and neighbors with the
   * kernel's tables.
   */
  private static final int COMPARE_INTERVAL_TICKS = 15;

  private static final Set<Topic> TOPICS = EnumSet.of(Topic.LINKS, Topic.NEIGHBOURS);

  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * The next hop towards an address.
   *
   * @param local whether the address belongs to this host
   * @param ifindex the index of the outgoing device
   * @param gateway the router, or the address itself if it is directly connected; null if the
   *     address is local or has no route
   * @param mac the gateway's MAC address, or null if it is not resolved yet
   * @param sourceMac the MAC address of the outgoing device, or null if it is unknown
   * @param sourceAddress the IP address from which the kernel would send, or null if it is unknown
   * @param mtu the size of the largest packet on this route in bytes, or 0 if it is unknown
   * @param viaTc whether packets must leave through tc, because the device accepts no frames from
   *     XDP
   * @param ipsec whether the kernel may have to encrypt packets on this route
   */
  public record Hop(
      boolean local,
      int ifindex,
      @Nullable InetAddress gateway,
      @Nullable MacAddress mac,
      @Nullable MacAddress sourceMac,
      @Nullable InetAddress sourceAddress,
      int mtu,
      boolean viaTc,
      boolean ipsec) {
    public static final Hop NONE = new Hop(false, 0, null, null, null);
    public static final Hop LOCAL = new Hop(true, 0, null, null, null);

    /** Creates a hop of which only the device, the gateway and the MAC addresses are known. */
    public Hop(
        boolean local,
        int ifindex,
        @Nullable InetAddress gateway,
        @Nullable MacAddress mac,
        @Nullable MacAddress sourceMac) {
      this(
          local,
          ifindex,
          gateway,
          mac,
          sourceMac,
          /* sourceAddress= */ null,
          0,
          /* viaTc= */ false,
          /* ipsec= */ false);
    }

    boolean hasSameRoute(Hop other) {
      return local == other.local
          && ifindex == other.ifindex
          && Objects.equals(gateway, other.gateway);
    }

    public boolean isResolved() {
      return mac != null && sourceMac != null;
    }

    Hop withViaTc(boolean tc) {
      return new Hop(local, ifindex, gateway, mac, sourceMac, sourceAddress, mtu, tc, ipsec);
    }

    /** Returns a copy whose MTU leaves space for the given number of additional header bytes. */
    public Hop withMtuReducedBy(int bytes) {
      int reducedMtu = mtu == 0 ? 0 : Math.max(1, mtu - bytes);
      return new Hop(
          local, ifindex, gateway, mac, sourceMac, sourceAddress, reducedMtu, viaTc, ipsec);
    }

    /**
     * Returns a copy that is marked for IPsec, and whose MTU leaves space for the encryption
     * overhead.
     */
    public Hop withIpsec() {
      int reducedMtu = withMtuReducedBy(Layout.IPSEC_BYTES).mtu;
      return new Hop(
          local, ifindex, gateway, mac, sourceMac, sourceAddress, reducedMtu, viaTc, true);
    }
  }

  private record NeighborKey(int ifindex, InetAddress address) {}

  /** The state of one address whose next hop is being tracked. */
  private static final class Target {
    int referenceCount;

    /** The VIP in whose VRF the route is looked up, or null for the default VRF. */
    @Nullable InetAddress vip;

    Hop hop = Hop.NONE;

    /**
     * The tick of the last neighbor probe. It starts far in the past, so that the first probe is
     * due at once.
     */
    int lastProbeTick = Integer.MIN_VALUE / 2;

    int lastLookupTick;

    /**
     * Returns whether the target should be resolved again. An unresolved target is always due. A
     * resolved target is due some time after its last lookup, which spreads the lookups over the
     * ticks.
     */
    boolean isDue(int ticks) {
      return !(hop.local || hop.isResolved()) || ticks - lastLookupTick >= CONFIRM_INTERVAL_TICKS;
    }
  }

  private final RtnetlinkClient netlink;
  private final RtnetlinkMonitor monitor;
  private final Map<InetAddress, Target> targets = new HashMap<>();

  /** A cached list of the keys of {@link #targets}, or null if the keys have changed. */
  private @Nullable List<InetAddress> targetAddresses;

  /** The targets behind each gateway. A directly connected target is its own gateway. */
  private final Map<InetAddress, Set<InetAddress>> targetsByGateway = new HashMap<>();

  private final Map<NeighborKey, Neighbour> neighbors = new HashMap<>();
  private final Map<Integer, Link> links = new HashMap<>();

  /** The last notification of each address of this host, without its lifetimes. */
  private final Map<RtnetlinkEvent.Subject, InterfaceAddress> notifiedAddresses = new HashMap<>();

  private final KernelTableMirror<RtnetlinkEvent, List<RtnetlinkEvent>> mirror;
  private final Consumer<InetAddress> hopListener;
  private Runnable linksListener = () -> {};
  private Runnable routingListener = () -> {};
  private Consumer<String> repairListener = text -> {};

  /** The indexes of the devices that accept frames from XDP, or null if all devices do. */
  private @Nullable Set<Integer> xdpDevices;

  private List<VirtualAddress> virtualAddresses = List.of();

  /** The addresses that are assigned to this host, except for link-local ones. */
  private Set<InetAddress> ownedAddresses = Set.of();

  /** The cached VRFs of addresses and devices, or null if they have to be computed again. */
  private @Nullable VrfMapping vrfMapping;

  /** Whether the next {@link #refresh} has to resolve all targets again. */
  private boolean routesDirty;

  /** Whether a link, address, route or rule may have changed since the flag was last read. */
  private boolean topologyChanged;

  /** The gateways whose MAC address has changed, and whose targets have to be resolved again. */
  private final Set<InetAddress> dirtyGateways = new LinkedHashSet<>();

  /**
   * The neighbors that were probed since the last {@link #refresh}, so that many servers behind one
   * router cause only one probe.
   */
  private final Set<NeighborKey> probedNeighbors = new HashSet<>();

  private int ticks;

  /** The position in {@link #targetAddresses} of the target that a tick has verified last. */
  private int auditCursor;

  /** The number of targets that have not been verified since notifications were lost. */
  private int unverifiedTargets;

  /** The gateways that have not been checked yet in the current pass over all gateways. */
  private final Deque<InetAddress> pendingGateways = new ArrayDeque<>();

  /**
   * Creates the resolver, and reads the kernel's links and neighbors.
   *
   * @param hopListener is called with the address of each target whose hop has changed
   */
  public NextHopResolver(
      RtnetlinkClient netlink, RtnetlinkMonitor monitor, Consumer<InetAddress> hopListener) {
    this.netlink = netlink;
    this.monitor = monitor;
    this.hopListener = hopListener;
    mirror = new KernelTableMirror<>(monitor, new MirrorHandler());
    try {
      mirror.resync();
      boolean _ = mirror.drain();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Creates a resolver with its own sockets, in the calling thread's network namespace. */
  public static NextHopResolver open(Consumer<InetAddress> hopListener) {
    RtnetlinkClient netlink = RtnetlinkClient.open();
    try {
      return new NextHopResolver(netlink, RtnetlinkMonitor.open(), hopListener);
    } catch (RuntimeException e) {
      netlink.close();
      throw e;
    }
  }

  /** Sets the listener that is called when a network device is added, removed or changed. */
  public void onLinksChanged(Runnable listener) {
    linksListener = listener;
  }

  /** Returns the host's network devices. */
  public Collection<Link> links() {
    return Collections.unmodifiableCollection(links.values());
  }

  /** Sets the listener that is called when a route or rule has changed, or may have changed. */
  public void onRoutingChanged(Runnable listener) {
    routingListener = listener;
  }

  /**
   * Sets the listener for changes that were discovered without a kernel notification. The listener
   * receives a message that describes the change.
   */
  public void onRepaired(Consumer<String> listener) {
    repairListener = listener;
  }

  /**
   * Sets the devices that accept frames from XDP; packets for all other devices have to leave
   * through tc. Updates the affected hops without looking their routes up again.
   */
  public void xdpDevices(Set<Integer> devices) {
    if (devices.equals(xdpDevices)) {
      return;
    }
    xdpDevices = devices;
    targets.forEach((address, target) -> {
      Hop hop = target.hop;
      boolean viaTc = needsTc(hop.ifindex, links.get(hop.ifindex));
      if (hop.gateway != null && hop.viaTc != viaTc) {
        target.hop = hop.withViaTc(viaTc);
        hopListener.accept(address);
      }
    });
  }

  /**
   * Sets the VIPs, which move between this director and its peers. All targets are reported as
   * changed, because the source addresses of full NAT depend on the VIPs.
   */
  public void virtualAddresses(List<VirtualAddress> addresses) {
    if (!addresses.equals(virtualAddresses)) {
      virtualAddresses = addresses;
      vrfMapping = null;
      if (!vrfMapping().isEmpty()) {
        refreshAll();
      }
      targets.keySet().forEach(hopListener);
    }
  }

  public List<VirtualAddress> virtualAddresses() {
    return virtualAddresses;
  }

  /**
   * Returns the VIPs on a device that a full-NAT service may use as source addresses, in the
   * address family of {@code familySample}. See {@link #chooseSources}.
   */
  public List<InetAddress> virtualAddresses(
      int ifindex, InetAddress familySample, VirtualServer.Key service) {
    Link link = links.get(ifindex);
    String device = link == null ? "" : link.name();
    List<VirtualAddress> usable =
        virtualAddresses.stream()
            .filter(v -> v.device().equals(device))
            .filter(v -> !v.announced() && !v.unusableFor().contains(service))
            .filter(v -> v.address().getClass() == familySample.getClass())
            .filter(v -> !v.address().isLinkLocalAddress())
            .toList();
    return chooseSources(usable, ownedAddresses, service);
  }

  /**
   * Returns the first of these choices that has any VIP:
   *
   * <ol>
   *   <li>The owned VIPs that move together with the service's own VIP. Another instance's VIP
   *       could leave alone, and would take the servers' replies to another director.
   *   <li>The other owned VIPs.
   *   <li>The VIPs that will arrive together with the service's own VIP. Otherwise the first
   *       connections after a takeover would use an address that cannot move to another director.
   * </ol>
   */
  static List<InetAddress> chooseSources(
      List<VirtualAddress> usable, Set<InetAddress> owned, VirtualServer.Key service) {
    List<InetAddress> moving =
        usable.stream()
            .filter(v -> v.movesWith().contains(service))
            .map(VirtualAddress::address)
            .toList();
    return Stream.of(moving.stream(), usable.stream().map(VirtualAddress::address))
        .map(vips -> vips.filter(owned::contains).toList())
        .filter(vips -> !vips.isEmpty())
        .findFirst()
        .orElse(moving);
  }

  /**
   * Returns whether the address was assigned to this host at the last {@link
   * #refreshOwnedAddresses}.
   */
  public boolean ownsAddress(InetAddress address) {
    return ownedAddresses.contains(address);
  }

  /**
   * Reads which addresses are assigned to this host. Any other address may currently belong to
   * another director, which would receive the replies that servers send to it.
   *
   * @return whether the set of addresses has changed
   */
  public boolean refreshOwnedAddresses() {
    Set<InetAddress> current = new HashSet<>();
    try {
      for (InterfaceAddress a : netlink.addresses()) {
        if (!a.address().isLinkLocalAddress()) {
          current.add(a.address());
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "addresses are not known: {0}", e.getMessage());
      return false;
    }
    boolean changed = !current.equals(ownedAddresses);
    ownedAddresses = current;
    return changed;
  }

  private boolean needsTc(int ifindex, @Nullable Link link) {
    return (xdpDevices != null && !xdpDevices.contains(ifindex))
        || (link != null && HeaderlessDevices.isHeaderless(link));
  }

  /**
   * Starts tracking the next hop of an address, and returns the current hop. Each call has to be
   * matched by a call of {@link #release}.
   */
  public Hop acquire(InetAddress address) {
    return acquire(address, null);
  }

  /**
   * Starts tracking the next hop of an address, and looks its route up in the VRF of the given VIP.
   * An address has only one hop, so the VIP of the latest call decides.
   */
  public Hop acquire(InetAddress address, @Nullable InetAddress vip) {
    Target target = targets.computeIfAbsent(address, _ -> new Target());
    if (vip != null) {
      routesDirty |=
          target.referenceCount > 0
              && vrfMapping().ofAddress(vip) != vrfMapping().ofAddress(target.vip);
      target.vip = vip;
    }
    target.referenceCount++;
    if (target.referenceCount == 1) {
      targetAddresses = null;
      hop(address, target, resolve(address, target));
    }
    return target.hop;
  }

  private VrfMapping vrfMapping() {
    if (vrfMapping == null) {
      vrfMapping = VrfMapping.of(links.values(), virtualAddresses, netlink::addresses);
    }
    return vrfMapping;
  }

  /**
   * Returns the device indexes of the VRFs in which the clients' requests or the servers' replies
   * arrive.
   */
  public Set<Integer> vrfs() {
    VrfMapping mapping = vrfMapping();
    Set<Integer> used = new HashSet<>();
    if (!mapping.isEmpty()) {
      for (Target target : targets.values()) {
        used.add(mapping.ofAddress(target.vip));
        used.add(mapping.ofDevice(target.hop.ifindex));
      }
    }
    return used;
  }

  private void hop(InetAddress address, Target target, Hop hop) {
    InetAddress previous = target.hop.gateway;
    InetAddress gateway = hop.gateway;
    target.hop = hop;
    if (Objects.equals(previous, gateway)) {
      return;
    }
    if (previous != null) {
      targetsByGateway.computeIfPresent(
          previous,
          (_, siblings) -> {
            siblings.remove(address);
            return siblings.isEmpty() ? null : siblings;
          });
    }
    if (gateway != null) {
      targetsByGateway.computeIfAbsent(gateway, _ -> new LinkedHashSet<>()).add(address);
    }
  }

  /**
   * Returns the current hop of a tracked address, or {@link Hop#NONE} if the address is not
   * tracked.
   */
  public Hop hop(InetAddress address) {
    Target target = targets.get(address);
    return target == null ? Hop.NONE : target.hop;
  }

  public void release(InetAddress address) {
    Target target = targets.get(address);
    if (target != null && --target.referenceCount == 0) {
      hop(address, target, Hop.NONE);
      targets.remove(address);
      targetAddresses = null;
    }
  }

  /**
   * Looks the target's route up in the kernel, and probes the gateway if its MAC address is unknown
   * or needs confirmation.
   */
  private Hop resolve(InetAddress address, Target target) {
    target.lastLookupTick = ticks;
    Route route;
    try {
      route = netlink.routeTo(address, vrfMapping().ofAddress(target.vip)).orElse(null);
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "no route to {0}: {1}", address, e.getMessage());
      if (e.isTransient()) {
        // The route is unknown, and has probably not changed.
        routesDirty = true;
        return target.hop;
      }
      route = null;
    }
    if (route == null) {
      return Hop.NONE;
    }
    if (route.local()) {
      return Hop.LOCAL;
    }
    if (!route.forwards()) {
      return Hop.NONE;
    }
    InetAddress via = route.gateway();
    InetAddress gateway = via == null ? address : via;
    int ifindex = route.outInterface();
    Link link = links.get(ifindex);
    int mtu = minKnownMtu(link == null ? 0 : link.mtu(), route.mtu());
    boolean viaTc = needsTc(ifindex, link);
    InetAddress sourceAddress = route.preferredSource();
    if (link != null && HeaderlessDevices.isHeaderless(link)) {
      MacAddress noMac = HeaderlessDevices.NO_MAC;
      return new Hop(false, ifindex, gateway, noMac, noMac, sourceAddress, mtu, viaTc, false);
    }
    Neighbour neighbor = neighbors.get(new NeighborKey(ifindex, gateway));
    MacAddress mac = neighbor != null && neighbor.usable() ? neighbor.mac() : null;
    Hop previous = target.hop;
    if (mac == null && previous.ifindex == ifindex && gateway.equals(previous.gateway)) {
      // The kernel forgets idle neighbors. The last known MAC address is the best guess until the
      // neighbor responds again.
      mac = previous.mac;
    }
    boolean confirmed = neighbor != null && neighbor.mac() != null && isConfirmed(neighbor);
    if (mac == null || (!confirmed && ticks - target.lastProbeTick >= CONFIRM_INTERVAL_TICKS)) {
      probeNeighbor(ifindex, gateway, target, mac == null);
    }
    MacAddress sourceMac = link == null ? null : link.mac();
    return new Hop(false, ifindex, gateway, mac, sourceMac, sourceAddress, mtu, viaTc, false);
  }

  /**
   * Returns whether this host has any device for which {@link #multipointDeviceName} returns a
   * name.
   */
  public boolean hasMultipointDevice() {
    return links.values().stream().anyMatch(HeaderlessDevices::isMultipoint);
  }

  /**
   * Returns the name of the device if it chooses its peer by a packet's destination address, as
   * WireGuard does, and empty otherwise. Direct routing cannot reach a server behind such a device,
   * because the packets are addressed to the VIP, which belongs to no peer.
   */
  public Optional<String> multipointDeviceName(int ifindex) {
    return Optional.ofNullable(links.get(ifindex))
        .filter(HeaderlessDevices::isMultipoint)
        .map(Link::name);
  }

  /** Returns the smaller of two MTUs, ignoring a value of 0, which means unknown. */
  private static int minKnownMtu(int a, int b) {
    return a == 0 || b == 0 ? Math.max(a, b) : Math.min(a, b);
  }

  private static boolean isConfirmed(Neighbour n) {
    return (n.state() & (Neighbour.REACHABLE | Neighbour.PERMANENT | Neighbour.NOARP)) != 0;
  }

  private void probeNeighbor(int ifindex, InetAddress gateway, Target target, boolean macUnknown) {
    if (probedNeighbors.size() >= MAX_PROBES_AT_ONCE) {
      return; // A later tick probes this neighbor.
    }
    target.lastProbeTick = ticks;
    if (!probedNeighbors.add(new NeighborKey(ifindex, gateway))) {
      return;
    }
    try {
      if (!macUnknown
          || vrfMapping().ofDevice(ifindex) != 0
          || !Ipv6NeighborProbe.isNeededFor(gateway)
          || !Ipv6NeighborProbe.send(gateway)) {
        netlink.probeNeighbour(ifindex, gateway);
      }

    } catch (SyscallException e) {
      // The device is down or does not use ARP. The next tick tries again.
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot resolve the neighbour {0}: {1}",
          gateway,
          e.getMessage());
    }
  }

  /**
   * Returns the netlink descriptor that becomes readable when notifications arrive. An event loop
   * can watch it in order to call {@link #refresh} at once, instead of waiting for the next tick.
   */
  public int fd() {
    return monitor.fd();
  }

  /** Processes the kernel's pending notifications, and resolves the affected targets again. */
  public void refresh() {
    if (!mirror.drain()) {
      routingListener.run();
    }
    probedNeighbors.clear();
    if (routesDirty) {
      routesDirty = false;
      vrfMapping = null;
      topologyChanged = true;
      dirtyGateways.clear();
      refreshAll();
    }
    if (!dirtyGateways.isEmpty()) {
      List<InetAddress> gateways = List.copyOf(dirtyGateways);
      dirtyGateways.clear();
      gateways.forEach(this::refreshTargetsBehind);
    }
  }

  /**
   * Returns whether anything other than a neighbor has changed since the last call, and clears that
   * flag.
   */
  public boolean topologyChanged() {
    boolean result = topologyChanged;
    topologyChanged = false;
    return result;
  }

  /**
   * Processes pending notifications, verifies some routes, and probes unresolved or unconfirmed
   * gateways. Call it once a second.
   */
  public void tick() {
    ticks++;
    if (ticks % COMPARE_INTERVAL_TICKS == 0 || mirror.isStale()) {
      mirror.resync();
    }
    refresh();
    List<InetAddress> addresses =
        targetAddresses == null ? List.copyOf(targets.keySet()) : targetAddresses;
    targetAddresses = addresses;
    List<InetAddress> moved = new ArrayList<>();
    int lookups =
        Math.min(
            addresses.size(),
            unverifiedTargets > 0 ? MAX_RESYNC_LOOKUPS_PER_TICK : MAX_AUDIT_LOOKUPS_PER_TICK);
    unverifiedTargets = Math.max(0, unverifiedTargets - lookups);
    for (int i = 0; i < lookups; i++) {
      auditCursor = auditCursor + 1 < addresses.size() ? auditCursor + 1 : 0;
      resolveIfDue(addresses.get(auditCursor), moved);
    }
    if (pendingGateways.isEmpty()) {
      pendingGateways.addAll(targetsByGateway.keySet());
    }
    for (int i = 0; i < MAX_GATEWAYS_PER_TICK && !pendingGateways.isEmpty(); i++) {
      Set<InetAddress> servers = targetsByGateway.get(pendingGateways.remove());
      if (servers != null) {
        resolveIfDue(servers.iterator().next(), moved);
      }
    }
    if (!moved.isEmpty()) {
      // Report the change as unannounced only if no notification of it is waiting.
      if (mirror.drain() && !routesDirty) {
        reportMovedRoutes(moved);
      }
      // Targets that this tick has not verified may have moved, too.
      routesDirty |= addresses.size() > lookups;
      refresh();
    }
  }

  /**
   * Has the kernel probe the stale neighbors to which the BPF programs have sent replies, as it
   * does for its own packets. Neighbors beyond the limit of one tick are probed later, when the
   * first ones are no longer stale.
   */
  public void probeStaleNeighbors(UsedNextHopTracker used) {
    List<Neighbour> stale = used.takeStale(neighbors.values());
    for (Neighbour n : stale.subList(0, Math.min(stale.size(), MAX_PROBES_AT_ONCE))) {
      try {
        netlink.probeNeighbour(n.ifindex(), n.address());
      } catch (SyscallException e) {
        LOG.log(
            System.Logger.Level.DEBUG,
            "cannot resolve the neighbour {0}: {1}",
            n.address(),
            e.getMessage());
      }
    }
  }

  private void resolveIfDue(InetAddress address, List<InetAddress> moved) {
    Target target = targets.get(address);
    if (target != null && target.isDue(ticks)) {
      Hop previous = target.hop;
      refresh(address);
      if (!previous.equals(Hop.NONE) && !previous.hasSameRoute(target.hop)) {
        moved.add(address);
      }
    }
  }

  private void refreshAll() {
    for (InetAddress address : List.copyOf(targets.keySet())) {
      refresh(address);
    }
  }

  private void refresh(InetAddress address) {
    Target target = targets.get(address);
    if (target == null) {
      return;
    }
    Hop previous = target.hop;
    hop(address, target, resolve(address, target));
    if (!target.hop.equals(previous)) {
      hopListener.accept(address);
    }
  }

  /**
   * Keeps the local copy of the kernel's links and neighbors current. Routes are not copied: they
   * are looked up for each target.
   */
  private final class MirrorHandler
      implements KernelTableMirror.Copy<RtnetlinkEvent, List<RtnetlinkEvent>> {
    @Override
    public boolean isOverrun(RtnetlinkEvent notification) {
      return notification instanceof RtnetlinkEvent.Overrun;
    }

    @Override
    public Object subject(RtnetlinkEvent notification) {
      return notification.subject();
    }

    @Override
    public void onNotification(RtnetlinkEvent notification) {
      switch (notification) {
        case RtnetlinkEvent.NeighbourChanged(Neighbour n) -> {
          neighbors.put(new NeighborKey(n.ifindex(), n.address()), n);
          if (changesHop(n)) {
            dirtyGateways.add(n.address());
          }
        }
        case RtnetlinkEvent.NeighbourRemoved(Neighbour n) ->
            neighbors.remove(new NeighborKey(n.ifindex(), n.address()));
        case RtnetlinkEvent.LinkChanged(Link link) -> {
          links.put(link.index(), link);
          routesDirty = true;
          linksListener.run();
        }
        case RtnetlinkEvent.LinkRemoved(Link link) -> {
          links.remove(link.index());
          routesDirty = true;
          linksListener.run();
        }
        case RtnetlinkEvent.AddressAdded(InterfaceAddress address) -> {
          // A master renews the leases of its VIPs every few seconds, which changes no route.
          InterfaceAddress timeless = address.withLifetime(0, 0);
          routesDirty |= !timeless.equals(notifiedAddresses.put(notification.subject(), timeless));
        }
        case RtnetlinkEvent.AddressRemoved _ -> {
          notifiedAddresses.remove(notification.subject());
          routesDirty = true;
        }
        case RtnetlinkEvent.RouteChanged _,
            RtnetlinkEvent.RouteRemoved _,
            RtnetlinkEvent.RuleChanged _,
            RtnetlinkEvent.RuleRemoved _ -> {
          routesDirty = true;
          routingListener.run();
        }
        case RtnetlinkEvent.Overrun _ -> {}
      }
    }

    @Override
    public Supplier<List<RtnetlinkEvent>> createDumpTask() {
      return () -> {
        List<RtnetlinkEvent> known = new ArrayList<>(links.size() + neighbors.size());
        links.values().forEach(link -> known.add(new RtnetlinkEvent.LinkChanged(link)));
        neighbors.values().forEach(n -> known.add(new RtnetlinkEvent.NeighbourChanged(n)));
        return NetworkSnapshot.of(netlink, TOPICS).missed(known);
      };
    }

    @Override
    public void applyDump(List<RtnetlinkEvent> found, Predicate<Object> newer, boolean lost) {
      List<RtnetlinkEvent> missed =
          found.stream().filter(event -> !newer.test(event.subject())).toList();
      List<RtnetlinkEvent> relevant = missed.stream().filter(this::affectsForwarding).toList();
      if (!relevant.isEmpty()) {
        repairListener.accept(NetworkSnapshot.describe(relevant, NextHopResolver.this::deviceName));
      }
      missed.forEach(this::onNotification);
      if (lost) {
        notifiedAddresses.clear();
        topologyChanged = true;
        routingListener.run();
        onNotificationsLost();
        linksListener.run();
      }
    }

    /**
     * Returns whether a missed event can change how packets are forwarded. Neighbor events that
     * change no hop are not worth reporting.
     */
    private boolean affectsForwarding(RtnetlinkEvent missed) {
      return !(missed instanceof RtnetlinkEvent.NeighbourRemoved)
          && (!(missed instanceof RtnetlinkEvent.NeighbourChanged(Neighbour n)) || changesHop(n));
    }
  }

  /**
   * Returns whether the neighbor has a usable MAC address that differs from that of a hop through
   * it. A failed neighbor never changes a hop, which keeps its last known MAC address. So a hundred
   * thousand neighbors that fail at once cause no work.
   */
  private boolean changesHop(Neighbour n) {
    return n.usable()
        && targetsByGateway.getOrDefault(n.address(), Set.of()).stream()
            .map(this::hop)
            .anyMatch(hop -> hop.ifindex == n.ifindex() && !Objects.equals(hop.mac, n.mac()));
  }

  /**
   * Schedules a new lookup of all routes after notifications were lost. The lookups happen at once,
   * unless there are many targets and a sample of their routes is unchanged. In that case they are
   * spread over several ticks.
   */
  private void onNotificationsLost() {
    if (targets.size() <= MAX_RESYNC_LOOKUPS_PER_TICK || hasSampledRouteChanged()) {
      routesDirty = true;
    } else {
      unverifiedTargets = targets.size();
      targets.values().forEach(target -> target.lastLookupTick = ticks - CONFIRM_INTERVAL_TICKS);
    }
  }

  /**
   * Returns whether a route has changed in a sample that has one target for each gateway, and one
   * directly connected target for each device.
   */
  private boolean hasSampledRouteChanged() {
    Set<Hop> sampledRoutes = new HashSet<>();
    for (Map.Entry<InetAddress, Target> entry : targets.entrySet()) {
      Hop hop = entry.getValue().hop;
      InetAddress gateway = entry.getKey().equals(hop.gateway) ? null : hop.gateway;
      if (sampledRoutes.size() < MAX_RESYNC_LOOKUPS_PER_TICK
          && sampledRoutes.add(new Hop(hop.local, hop.ifindex, gateway, null, null))
          && !resolve(entry.getKey(), entry.getValue()).hasSameRoute(hop)) {
        return true;
      }
    }
    return false;
  }

  private String deviceName(int ifindex) {
    Link link = links.get(ifindex);
    return link == null ? "interface number " + ifindex : link.name();
  }

  private void reportMovedRoutes(List<InetAddress> moved) {
    InetAddress first = moved.getFirst();
    Hop hop = hop(first);
    InetAddress gateway = hop.gateway;
    repairListener.accept(
        "the route to "
            + Addresses.text(first)
            + (moved.size() > 1 ? " and " + (moved.size() - 1) + " servers more" : "")
            + (gateway == null
                ? " is gone"
                : " now leads to " + Addresses.text(gateway) + " on " + deviceName(hop.ifindex))
            + ", without a kernel notification");
  }

  private void refreshTargetsBehind(InetAddress gateway) {
    List.copyOf(targetsByGateway.getOrDefault(gateway, Set.of())).forEach(this::refresh);
  }

  @Override
  public void close() {
    monitor.close();
    netlink.close();
  }
}
