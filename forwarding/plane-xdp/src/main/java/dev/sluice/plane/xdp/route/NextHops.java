package dev.sluice.plane.xdp.route;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.KernelMirror;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.NetworkSnapshot;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteEvent;
import dev.sluice.linux.netlink.RouteMonitor;
import dev.sluice.linux.netlink.RouteMonitor.Topic;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.PlaneSpec.VirtualAddress;
import dev.sluice.plane.xdp.layout.Layout;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
import org.jspecify.annotations.Nullable;

/**
 * Resolves the next hops of the real servers (device, gateway and MACs) ahead of time, and keeps
 * them current. Routes come from the kernel. Neighbours are resolved before the first packet and
 * again from time to time, as the kernel does not see the programs' traffic.
 */
public final class NextHops implements AutoCloseable {
  /**
   * Targets that are looked at in one tick after news were lost, some 10 µs each: with more of them
   * a look at all takes several ticks, and the plane's thread stays free.
   */
  private static final int LOOKS_PER_TICK = 2000;

  /** Gateways that a tick confirms or asks for, at most. A server on the link is its own. */
  private static final int GATEWAYS_PER_TICK = 500;

  /** Targets whose routes a tick compares, in case the kernel has changed one without a word. */
  private static final int AUDITS_PER_TICK = 50;

  /** Neighbours that are asked for at once; the kernel's table holds 1,024 by default. */
  private static final int ASKS_AT_ONCE = 1000;

  /** Ticks between two questions to a neighbour that the kernel has not confirmed. */
  private static final int CONFIRM_TICKS = 15;

  /** Ticks between two comparisons of links and neighbours with the kernel's. */
  private static final int COMPARE_TICKS = 15;

  private static final Set<Topic> TOPICS = EnumSet.of(Topic.LINKS, Topic.NEIGHBOURS);

  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * A next hop.
   *
   * @param mac null: not known yet
   * @param source the device's own MAC; null with it
   * @param from the address the kernel would send from; null: not known
   * @param mtu bytes of the largest packet that goes there; 0: not known
   * @param byTc the device takes no frames from XDP
   * @param ipsec the kernel may have to encrypt what goes there
   */
  public record Hop(
      boolean local,
      int ifindex,
      @Nullable InetAddress gateway,
      @Nullable MacAddress mac,
      @Nullable MacAddress source,
      @Nullable InetAddress from,
      int mtu,
      boolean byTc,
      boolean ipsec) {
    public static final Hop NONE = new Hop(false, 0, null, null, null);
    public static final Hop LOCAL = new Hop(true, 0, null, null, null);

    /** A way of which only the next station is known. */
    public Hop(
        boolean local,
        int ifindex,
        @Nullable InetAddress gateway,
        @Nullable MacAddress mac,
        @Nullable MacAddress source) {
      this(
          local,
          ifindex,
          gateway,
          mac,
          source,
          /* from= */ null,
          0,
          /* byTc= */ false,
          /* ipsec= */ false);
    }

    boolean sameWay(Hop other) {
      return local == other.local
          && ifindex == other.ifindex
          && Objects.equals(gateway, other.gateway);
    }

    public boolean resolved() {
      return mac != null && source != null;
    }

    Hop by(boolean tc) {
      return new Hop(local, ifindex, gateway, mac, source, from, mtu, tc, ipsec);
    }

    /** This next hop for packets that get so many bytes in front. */
    public Hop narrowedBy(int bytes) {
      int room = mtu == 0 ? 0 : Math.max(1, mtu - bytes);
      return new Hop(local, ifindex, gateway, mac, source, from, room, byTc, ipsec);
    }

    /** This next hop where the kernel may have to encrypt. */
    public Hop forIpsec() {
      int room = narrowedBy(Layout.IPSEC_BYTES).mtu;
      return new Hop(local, ifindex, gateway, mac, source, from, room, byTc, true);
    }
  }

  private record NeighbourKey(int ifindex, InetAddress address) {}

  private static final class Target {
    int users;
    @Nullable InetAddress vip;
    Hop hop = Hop.NONE;
    int asked = Integer.MIN_VALUE / 2;
    int looked;

    /** Unknown ones at each tick, others now and then, spread by when they were looked at. */
    boolean isDue(int ticks) {
      return !(hop.local || hop.resolved()) || ticks - looked >= CONFIRM_TICKS;
    }
  }

  private final RouteNetlink netlink;
  private final RouteMonitor monitor;
  private final Map<InetAddress, Target> targets = new HashMap<>();

  /** The keys of {@link #targets}; null: they have changed. */
  private @Nullable List<InetAddress> listed;

  /** Targets by gateway; one on the link is its own. */
  private final Map<InetAddress, Set<InetAddress>> behind = new HashMap<>();

  private final Map<NeighbourKey, Neighbour> neighbours = new HashMap<>();
  private final Map<Integer, Link> links = new HashMap<>();
  private final KernelMirror<RouteEvent, List<RouteEvent>> mirror;
  private final Consumer<InetAddress> changed;
  private Runnable linksChanged = () -> {};
  private Runnable routingChanged = () -> {};
  private Consumer<String> repaired = text -> {};

  /** Devices that take frames from XDP; null: all. */
  private @Nullable Set<Integer> xdpDevices;

  private List<VirtualAddress> virtualAddresses = List.of();

  /** All addresses that this machine has. */
  private Set<InetAddress> held = Set.of();

  /** Null: to be worked out again. */
  private @Nullable VipVrfs vipVrfs;

  private boolean routesDirty;

  /** The next answer of {@link #otherNews}. */
  private boolean otherNews;

  /** Gateways of which there are news. */
  private final Set<InetAddress> gatewaysDirty = new LinkedHashSet<>();

  /** Neighbours asked for since there were news: servers behind one router ask once. */
  private final Set<NeighbourKey> asked = new HashSet<>();

  private int ticks;
  private int nextLook;

  /** Targets that have not had their turn since news were lost. */
  private int doubted;

  /** Gateways whose turn is still to come in this round. */
  private final Deque<InetAddress> round = new ArrayDeque<>();

  /**
   * @param changed called for every target that has another hop now
   */
  public NextHops(RouteNetlink netlink, RouteMonitor monitor, Consumer<InetAddress> changed) {
    this.netlink = netlink;
    this.monitor = monitor;
    this.changed = changed;
    mirror = new KernelMirror<>(monitor, new Copy());
    mirror.compare();
    boolean _ = mirror.drain();
  }

  /** Sets a listener for devices that appear, go or change. */
  public void onLinksChanged(Runnable listener) {
    linksChanged = listener;
  }

  /** Sets a listener for routes and rules that have changed, or may have. */
  public void onRoutingChanged(Runnable listener) {
    routingChanged = listener;
  }

  /** Sets a listener for changes that were found without a notification; it gets a sentence. */
  public void onRepaired(Consumer<String> listener) {
    repaired = listener;
  }

  /** Which devices take frames from XDP. To others only tc can send. The routes stay. */
  public void xdpDevices(Set<Integer> devices) {
    if (devices.equals(xdpDevices)) {
      return;
    }
    xdpDevices = devices;
    targets.forEach((address, target) -> {
      Hop hop = target.hop;
      boolean byTc = byTc(hop.ifindex, links.get(hop.ifindex));
      if (hop.gateway != null && hop.byTc != byTc) {
        target.hop = hop.by(byTc);
        changed.accept(address);
      }
    });
  }

  /** Sets the addresses that this director takes over together with its peers. */
  public void virtualAddresses(List<VirtualAddress> all) {
    if (!all.equals(virtualAddresses)) {
      virtualAddresses = all;
      vipVrfs = null;
      if (!vipVrfs().isEmpty()) {
        refreshAll();
      }
      targets.keySet().forEach(changed);
    }
  }

  public List<VirtualAddress> virtualAddresses() {
    return virtualAddresses;
  }

  /**
   * The VIPs on this device, in the family of {@code like}, from which a service may send. A
   * director that has none of them gets those that will arrive with the service's own VIP. Its
   * first connections after a takeover would otherwise use an address that cannot move.
   */
  public List<InetAddress> virtualAddresses(
      int ifindex, InetAddress like, VirtualServer.Key service) {
    Link link = links.get(ifindex);
    String device = link == null ? "" : link.name();
    List<VirtualAddress> usable =
        virtualAddresses.stream()
            .filter(v -> v.device().equals(device) && !v.unusableFor().contains(service))
            .filter(v -> v.address().getClass() == like.getClass())
            .filter(v -> !v.address().isLinkLocalAddress())
            .toList();
    boolean holdsOne = usable.stream().anyMatch(v -> held.contains(v.address()));
    return usable.stream()
        .filter(v -> holdsOne ? held.contains(v.address()) : v.movesWith().contains(service))
        .map(VirtualAddress::address)
        .toList();
  }

  /** Whether this machine has that address, as of the last look. */
  public boolean holds(InetAddress address) {
    return held.contains(address);
  }

  /**
   * Looks which addresses this machine has now: others may be with another director, which would
   * get what is answered to them.
   *
   * @return whether there are others than before
   */
  public boolean refreshHeld() {
    Set<InetAddress> now = new HashSet<>();
    try {
      for (InterfaceAddress a : netlink.addresses()) {
        if (!a.address().isLinkLocalAddress()) {
          now.add(a.address());
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "addresses are not known: {0}", e.getMessage());
      return false;
    }
    boolean others = !now.equals(held);
    held = now;
    return others;
  }

  private boolean byTc(int ifindex, @Nullable Link link) {
    return (xdpDevices != null && !xdpDevices.contains(ifindex))
        || (link != null && HeaderlessDevices.is(link));
  }

  /** The hop to a real server from now on; released as often as it was asked for. */
  public Hop use(InetAddress address) {
    return use(address, null);
  }

  /** The same in the VRF of this VIP. A server has one hop, so the last VIP decides. */
  public Hop use(InetAddress address, @Nullable InetAddress vip) {
    Target target = targets.computeIfAbsent(address, _ -> new Target());
    if (vip != null) {
      routesDirty |=
          target.users > 0 && vipVrfs().ofAddress(vip) != vipVrfs().ofAddress(target.vip);
      target.vip = vip;
    }
    target.users++;
    if (target.users == 1) {
      listed = null;
      hop(address, target, resolve(address, target));
    }
    return target.hop;
  }

  private VipVrfs vipVrfs() {
    if (vipVrfs == null) {
      vipVrfs = VipVrfs.of(links.values(), virtualAddresses, netlink::addresses);
    }
    return vipVrfs;
  }

  /** The indexes of the VRFs in which requests for servers, or their replies, arrive. */
  public Set<Integer> vrfs() {
    VipVrfs known = vipVrfs();
    Set<Integer> used = new HashSet<>();
    if (!known.isEmpty()) {
      for (Target target : targets.values()) {
        used.add(known.ofAddress(target.vip));
        used.add(known.ofDevice(target.hop.ifindex));
      }
    }
    return used;
  }

  private void hop(InetAddress address, Target target, Hop hop) {
    InetAddress before = target.hop.gateway;
    InetAddress gateway = hop.gateway;
    target.hop = hop;
    if (Objects.equals(before, gateway)) {
      return;
    }
    if (before != null) {
      behind.computeIfPresent(
          before,
          (_, others) -> {
            others.remove(address);
            return others.isEmpty() ? null : others;
          });
    }
    if (gateway != null) {
      behind.computeIfAbsent(gateway, _ -> new LinkedHashSet<>()).add(address);
    }
  }

  /** The hop of a target in use. */
  public Hop hop(InetAddress address) {
    Target target = targets.get(address);
    return target == null ? Hop.NONE : target.hop;
  }

  public void release(InetAddress address) {
    Target target = targets.get(address);
    if (target != null && --target.users == 0) {
      hop(address, target, Hop.NONE);
      targets.remove(address);
      listed = null;
    }
  }

  private Hop resolve(InetAddress address, Target target) {
    target.looked = ticks;
    Route route;
    try {
      route = netlink.routeTo(address, vipVrfs().ofAddress(target.vip)).orElse(null);
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "no route to {0}: {1}", address, e.getMessage());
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
    int mtu = smaller(link == null ? 0 : link.mtu(), route.mtu());
    boolean byTc = byTc(ifindex, link);
    InetAddress from = route.preferredSource();
    if (link != null && HeaderlessDevices.is(link)) {
      MacAddress none = HeaderlessDevices.NO_MAC;
      return new Hop(false, ifindex, gateway, none, none, from, mtu, byTc, false);
    }
    Neighbour neighbour = neighbours.get(new NeighbourKey(ifindex, gateway));
    MacAddress mac = neighbour != null && neighbour.usable() ? neighbour.mac() : null;
    Hop before = target.hop;
    if (mac == null && before.ifindex == ifindex && gateway.equals(before.gateway)) {
      // The kernel forgets idle neighbours; the last answer is the best guess until the next.
      mac = before.mac;
    }
    boolean confirmed = neighbour != null && neighbour.mac() != null && isConfirmed(neighbour);
    if (mac == null || (!confirmed && ticks - target.asked >= CONFIRM_TICKS)) {
      ask(ifindex, gateway, target, mac == null);
    }
    MacAddress source = link == null ? null : link.mac();
    return new Hop(false, ifindex, gateway, mac, source, from, mtu, byTc, false);
  }

  /** Whether there is a device of which {@link #switchAt} knows the name. */
  public boolean someSwitch() {
    return links.values().stream().anyMatch(HeaderlessDevices::needsDestination);
  }

  /**
   * The name of a device that hands packets over by their destination; empty: it is none. By direct
   * routing no server behind it gets any, as the virtual address leads to none.
   */
  public Optional<String> switchAt(int ifindex) {
    return Optional.ofNullable(links.get(ifindex))
        .filter(HeaderlessDevices::needsDestination)
        .map(Link::name);
  }

  /** The smaller of two sizes, where 0 means unknown. */
  private static int smaller(int a, int b) {
    return a == 0 || b == 0 ? Math.max(a, b) : Math.min(a, b);
  }

  private static boolean isConfirmed(Neighbour n) {
    return (n.state() & (Neighbour.REACHABLE | Neighbour.PERMANENT | Neighbour.NOARP)) != 0;
  }

  private void ask(int ifindex, InetAddress gateway, Target target, boolean isStranger) {
    if (asked.size() >= ASKS_AT_ONCE) {
      return; // a tick will
    }
    target.asked = ticks;
    if (!asked.add(new NeighbourKey(ifindex, gateway))) {
      return;
    }
    try {
      if (!isStranger
          || vipVrfs().ofDevice(ifindex) != 0
          || !Introduction.isFor(gateway)
          || !Introduction.to(gateway)) {
        netlink.probeNeighbour(ifindex, gateway);
      }

    } catch (SyscallException e) {
      // The device is down or has no ARP; the next tick looks again.
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot resolve the neighbour {0}: {1}",
          gateway,
          e.getMessage());
    }
  }

  /** For a loop that wants to react at once instead of with the next tick. */
  public int fd() {
    return monitor.fd();
  }

  /** Reads the kernel's notifications since the last call. */
  public void refresh() {
    if (!mirror.drain()) {
      routingChanged.run();
    }
    asked.clear();
    if (routesDirty) {
      routesDirty = false;
      vipVrfs = null;
      otherNews = true;
      gatewaysDirty.clear();
      refreshAll();
    }
    if (!gatewaysDirty.isEmpty()) {
      List<InetAddress> gateways = List.copyOf(gatewaysDirty);
      gatewaysDirty.clear();
      gateways.forEach(this::refreshVia);
    }
  }

  /** Whether there were notifications of more than neighbours since the last call. */
  public boolean otherNews() {
    boolean is = otherNews;
    otherNews = false;
    return is;
  }

  /** Once a second: takes in changes, asks for what is unknown, confirms what is old. */
  public void tick() {
    ticks++;
    if (ticks % COMPARE_TICKS == 0 || mirror.lacking()) {
      mirror.compare();
    }
    refresh();
    List<InetAddress> all = listed == null ? List.copyOf(targets.keySet()) : listed;
    listed = all;
    List<InetAddress> moved = new ArrayList<>();
    int looks = Math.min(all.size(), doubted > 0 ? LOOKS_PER_TICK : AUDITS_PER_TICK);
    doubted = Math.max(0, doubted - looks);
    for (int i = 0; i < looks; i++) {
      nextLook = nextLook + 1 < all.size() ? nextLook + 1 : 0;
      lookIfDue(all.get(nextLook), moved);
    }
    if (round.isEmpty()) {
      round.addAll(behind.keySet());
    }
    for (int i = 0; i < GATEWAYS_PER_TICK && !round.isEmpty(); i++) {
      Set<InetAddress> servers = behind.get(round.remove());
      if (servers != null) {
        lookIfDue(servers.iterator().next(), moved);
      }
    }
    if (!moved.isEmpty()) {
      // Their news may wait, or not.
      if (mirror.drain() && !routesDirty) {
        tellMoved(moved);
      }
      routesDirty |= all.size() > looks; // others may have moved with them
      refresh();
    }
  }

  /**
   * Has the kernel confirm the stale neighbours that replies were sent to, as it does for its own
   * packets. Those beyond a tick's limit have their turn when the others are no longer stale.
   */
  public void confirm(UsedHops used) {
    List<Neighbour> stale = used.takeStale(neighbours.values());
    for (Neighbour n : stale.subList(0, Math.min(stale.size(), ASKS_AT_ONCE))) {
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

  private void lookIfDue(InetAddress address, List<InetAddress> moved) {
    Target target = targets.get(address);
    if (target != null && target.isDue(ticks)) {
      Hop before = target.hop;
      refresh(address);
      if (!before.equals(Hop.NONE) && !before.sameWay(target.hop)) {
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
    Hop before = target.hop;
    hop(address, target, resolve(address, target));
    if (!target.hop.equals(before)) {
      changed.accept(address);
    }
  }

  /** Links and neighbours; routes are asked for one by one. */
  private final class Copy implements KernelMirror.Copy<RouteEvent, List<RouteEvent>> {
    @Override
    public boolean loss(RouteEvent news) {
      return news instanceof RouteEvent.Overrun;
    }

    @Override
    public Object subject(RouteEvent news) {
      return news.subject();
    }

    @Override
    public void on(RouteEvent news) {
      switch (news) {
        case RouteEvent.NeighbourChanged(Neighbour n) -> {
          neighbours.put(new NeighbourKey(n.ifindex(), n.address()), n);
          if (changesHop(n)) {
            gatewaysDirty.add(n.address());
          }
        }
        case RouteEvent.NeighbourRemoved(Neighbour n) ->
            neighbours.remove(new NeighbourKey(n.ifindex(), n.address()));
        case RouteEvent.LinkChanged(Link link) -> {
          links.put(link.index(), link);
          routesDirty = true;
          linksChanged.run();
        }
        case RouteEvent.LinkRemoved(Link link) -> {
          links.remove(link.index());
          routesDirty = true;
          linksChanged.run();
        }
        case RouteEvent.AddressAdded _, RouteEvent.AddressRemoved _ -> routesDirty = true;
        case RouteEvent.RouteChanged _,
            RouteEvent.RouteRemoved _,
            RouteEvent.RuleChanged _,
            RouteEvent.RuleRemoved _ -> {
          routesDirty = true;
          routingChanged.run();
        }
        case RouteEvent.Overrun _ -> {}
      }
    }

    @Override
    public Supplier<List<RouteEvent>> reading() {
      return () -> {
        List<RouteEvent> known = new ArrayList<>(links.size() + neighbours.size());
        links.values().forEach(link -> known.add(new RouteEvent.LinkChanged(link)));
        neighbours.values().forEach(n -> known.add(new RouteEvent.NeighbourChanged(n)));
        return NetworkSnapshot.of(netlink, TOPICS).missed(known);
      };
    }

    @Override
    public void compare(List<RouteEvent> found, Predicate<Object> newer, boolean lost) {
      List<RouteEvent> missed =
          found.stream().filter(event -> !newer.test(event.subject())).toList();
      List<RouteEvent> ours = missed.stream().filter(this::ours).toList();
      if (!ours.isEmpty()) {
        repaired.accept(NetworkSnapshot.words(ours, NextHops.this::device));
      }
      missed.forEach(this::on);
      if (lost) {
        otherNews = true;
        routingChanged.run();
        routesMayDiffer();
        linksChanged.run();
      }
    }

    /** Whether our packets go another way by it: else neighbours are of no interest to anybody. */
    private boolean ours(RouteEvent missed) {
      return !(missed instanceof RouteEvent.NeighbourRemoved)
          && (!(missed instanceof RouteEvent.NeighbourChanged(Neighbour n)) || changesHop(n));
    }
  }

  /**
   * Whether a next hop is another one by it. Of a hundred thousand neighbours that fail at once
   * none is: where nobody answers, the last answer counts.
   */
  private boolean changesHop(Neighbour n) {
    return n.usable()
        && behind.getOrDefault(n.address(), Set.of()).stream()
            .map(this::hop)
            .anyMatch(hop -> hop.ifindex == n.ifindex() && !Objects.equals(hop.mac, n.mac()));
  }

  /**
   * After news were lost: looks at all targets, at once or, where they are many and their ways seem
   * to be the same, tick by tick.
   */
  private void routesMayDiffer() {
    if (targets.size() <= LOOKS_PER_TICK || someWayMoved()) {
      routesDirty = true;
    } else {
      doubted = targets.size();
      targets.values().forEach(target -> target.looked = ticks - CONFIRM_TICKS);
    }
  }

  /** Looks at one target of each gateway, and at one on each link. */
  private boolean someWayMoved() {
    Set<Hop> ways = new HashSet<>();
    for (Map.Entry<InetAddress, Target> entry : targets.entrySet()) {
      Hop hop = entry.getValue().hop;
      InetAddress gateway = entry.getKey().equals(hop.gateway) ? null : hop.gateway;
      if (ways.size() < LOOKS_PER_TICK
          && ways.add(new Hop(hop.local, hop.ifindex, gateway, null, null))
          && !resolve(entry.getKey(), entry.getValue()).sameWay(hop)) {
        return true;
      }
    }
    return false;
  }

  private String device(int ifindex) {
    Link link = links.get(ifindex);
    return link == null ? "interface number " + ifindex : link.name();
  }

  private void tellMoved(List<InetAddress> moved) {
    InetAddress first = moved.getFirst();
    Hop hop = hop(first);
    InetAddress gateway = hop.gateway;
    repaired.accept(
        "the route to "
            + Addresses.text(first)
            + (moved.size() > 1 ? " and " + (moved.size() - 1) + " servers more" : "")
            + (gateway == null
                ? " is gone"
                : " now leads to " + Addresses.text(gateway) + " on " + device(hop.ifindex))
            + ", without a kernel notification");
  }

  private void refreshVia(InetAddress gateway) {
    List.copyOf(behind.getOrDefault(gateway, Set.of())).forEach(this::refresh);
  }

  @Override
  public void close() {
    monitor.close();
    netlink.close();
  }
}
