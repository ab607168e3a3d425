package dev.sluice.diagnose.symptom;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteRanges;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import dev.sluice.lvs.symptom.Symptom;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Probes this host's links for three network faults: direct-routing servers that are behind a
 * router, servers that send the VIP's packets back ({@link ForwardingLoopProbe}), and other hosts
 * that claim a virtual IP address ({@link AddressClaimProbe}).
 *
 * <p>A call of {@link #probe} blocks for up to a second for each device. With many addresses it
 * probes a random subset, and keeps the earlier results for the rest. An instance must be used by
 * one thread at a time; {@code LinkProbeScheduler} calls it on a background thread.
 */
public final class LinkFaultProbe {
  private static final System.Logger LOG = System.getLogger(LinkFaultProbe.class.getName());

  /** The maximum number of addresses in one probe. If there are more, a random subset is probed. */
  private static final int MAX_TARGETS = 128;

  /** The number of lookups from which it is faster to list the routes first. */
  private static final int MANY_LOOKUPS = 1_000;

  /** The index of the loopback interface, which is the same in every network namespace. */
  private static final int LOOPBACK = 1;

  private final Map<InetAddress, List<Symptom.AddressTaken>> taken = new LinkedHashMap<>();
  private final Set<DirectServer> returning = new HashSet<>();

  /** Creates a probe that has no earlier results. */
  public LinkFaultProbe() {}

  /** A server that gets packets for a virtual address by direct routing. */
  public record DirectServer(InetAddress server, InetAddress vip) {
    /**
     * Mixes the hashes of both addresses. Servers and VIPs are often consecutive addresses, for
     * which a record's default hash collides: a set of fifty thousand took seconds. The hashes must
     * not be consecutive either, because {@link Set#copyOf} probes linearly.
     */
    @Override
    public int hashCode() {
      return Long.hashCode(
          (((long) server.hashCode() << 32) + vip.hashCode()) * 0x9e3779b97f4a7c15L);
    }
  }

  /**
   * The servers and addresses to probe.
   *
   * @param direct servers of direct routing, with their virtual addresses
   * @param servers all servers
   * @param vips the virtual addresses
   * @param routers other VRRP routers that may have the virtual addresses, too
   */
  public record Request(
      Set<DirectServer> direct,
      Set<InetAddress> servers,
      Set<InetAddress> vips,
      Set<InetAddress> routers) {
    /** Creates a request without other routers. */
    public Request(Set<DirectServer> direct, Set<InetAddress> servers, Set<InetAddress> vips) {
      this(direct, servers, vips, Set.of());
    }

    public Request {
      direct = Set.copyOf(direct);
      servers = Set.copyOf(servers);
      vips = Set.copyOf(vips);
      routers = Set.copyOf(routers);
    }
  }

  /**
   * The result of a probe.
   *
   * @param routers the router that leads to each server that is not on a local link
   * @param returning the servers that send the VIP's packets back to this director
   * @param taken the VIPs that other hosts claim
   */
  public record Result(
      Map<InetAddress, InetAddress> routers,
      Set<DirectServer> returning,
      List<Symptom.AddressTaken> taken) {
    /** The empty result. */
    public static final Result NONE = new Result(Map.of(), Set.of(), List.of());

    public Result {
      routers = Map.copyOf(routers);
      returning = Set.copyOf(returning);
      taken = List.copyOf(taken);
    }
  }

  /** Probes the links. */
  public Result probe(Request request) {
    try (var netlink = RtnetlinkClient.open()) {
      Map<InetAddress, InetAddress> routers =
          routers(
              netlink,
              request.direct.stream().map(DirectServer::server).collect(Collectors.toSet()));
      Set<DirectServer> returning = returning(netlink, request.direct, request.vips);
      Map<InetAddress, InterfaceAddress> held = ownedVips(netlink, request.vips);
      taken.keySet().retainAll(request.vips);
      Map<Integer, List<InetAddress>> byDevice = new HashMap<>();
      List<InetAddress> vips = new ArrayList<>(request.vips);
      Collections.shuffle(vips);
      var routes = new VrfRouteLookup(netlink);
      for (InetAddress vip : vips.subList(0, Math.min(MAX_TARGETS, vips.size()))) {
        InterfaceAddress here = held.get(vip);
        Integer device = here == null ? onLinkIfindex(routes, vip) : (Integer) here.ifindex();
        taken.remove(vip);
        if (device != null) {
          byDevice.computeIfAbsent(device, _ -> new ArrayList<>()).add(vip);
        }
      }
      if (!byDevice.isEmpty()) {
        List<Link> links = netlink.links();
        for (Link link : links) {
          List<InetAddress> asked = byDevice.getOrDefault(link.index(), List.of());
          if (!asked.isEmpty()) {
            tryFindClaims(netlink, links, link, asked, request);
          }
        }
      }
      return new Result(
          routers, returning, taken.values().stream().flatMap(Collection::stream).toList());
    }
  }

  /** Returns the router that leads to each server. Servers on a link of this host are left out. */
  public static Map<InetAddress, InetAddress> routers(Set<InetAddress> servers) {
    try (var netlink = RtnetlinkClient.open()) {
      return routers(netlink, servers);
    }
  }

  /** Returns those of the addresses that belong to this host or are on one of its links. */
  public static Set<InetAddress> localOrOnLink(Set<InetAddress> addresses) {
    try (var netlink = RtnetlinkClient.open()) {
      Function<InetAddress, Optional<Route>> routes = lookUpMany(netlink, addresses.size());
      return addresses.stream()
          .filter(a -> {
            Route route = routes.apply(a).orElse(null);
            return route != null
                && (route.local() || (route.forwards() && route.gateway() == null));
          })
          .collect(Collectors.toSet());
    }
  }

  /** Returns a lookup for this many addresses. If they are many, it asks once for each range. */
  private static Function<InetAddress, Optional<Route>> lookUpMany(
      RtnetlinkClient netlink, int count) {
    var routes = new VrfRouteLookup(netlink);
    RouteRanges ranges = count < MANY_LOOKUPS ? null : RouteRanges.read(count).orElse(null);
    Map<Object, Optional<Route>> known = new HashMap<>();
    return address ->
        known.computeIfAbsent(
            ranges == null ? address : ranges.rangeOf(address),
            _ -> Optional.ofNullable(route(routes, address)));
  }

  private static Map<InetAddress, InetAddress> routers(
      RtnetlinkClient netlink, Set<InetAddress> servers) {
    Map<InetAddress, InetAddress> routers = new HashMap<>();
    Function<InetAddress, Optional<Route>> routes = lookUpMany(netlink, servers.size());
    for (InetAddress server : servers) {
      Route route = routes.apply(server).orElse(null);
      InetAddress gateway = route == null || !route.forwards() ? null : route.gateway();
      if (gateway != null) {
        routers.put(server, gateway);
      }
    }
    return routers;
  }

  /**
   * Returns the servers that send the VIP's packets back. A random subset is probed, and the others
   * keep their last result.
   */
  private Set<DirectServer> returning(
      RtnetlinkClient netlink, Set<DirectServer> direct, Set<InetAddress> held) {
    returning.retainAll(direct);
    if (direct.isEmpty()) {
      return returning;
    }
    List<DirectServer> some = new ArrayList<>(direct);
    Collections.shuffle(some);
    Map<Integer, Link> links = new HashMap<>();
    netlink.links().forEach(link -> links.put(link.index(), link));
    List<Neighbour> neighbours = netlink.neighbours();
    Set<InetAddress> vips = new HashSet<>(held);
    direct.forEach(d -> vips.add(d.vip));
    var routes = new VrfRouteLookup(netlink);
    var sources = new ProbeSourceSelector(netlink.addresses(), vips);
    List<ForwardingLoopProbe.FramePath> paths = new ArrayList<>();
    for (DirectServer d : some.subList(0, Math.min(MAX_TARGETS, some.size()))) {
      ForwardingLoopProbe.FramePath path =
          framePath(d, route(routes, d.server), links, neighbours, sources);
      if (path != null) {
        paths.add(path);
      }
    }
    try {
      for (boolean ipv4 : new boolean[] {true, false}) {
        List<ForwardingLoopProbe.FramePath> ofFamily =
            paths.stream().filter(q -> q.from() instanceof Inet4Address == ipv4).toList();
        if (!ofFamily.isEmpty()) {
          ofFamily.forEach(q -> returning.remove(q.about()));
          returning.addAll(ForwardingLoopProbe.probe(ofFamily));
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe for forwarding loops: {0}", e.getMessage());
    }
    return returning;
  }

  /**
   * Returns the interface and the addresses for a frame to a server with direct routing. Returns
   * null if the kernel does not currently know them, or if the interface has no address other than
   * VIPs.
   */
  static ForwardingLoopProbe.@Nullable FramePath framePath(
      DirectServer d,
      @Nullable Route route,
      Map<Integer, Link> links,
      List<Neighbour> neighbours,
      ProbeSourceSelector sources) {
    Link link = route == null || !route.forwards() ? null : links.get(route.outInterface());
    if (route == null || link == null || link.arpType() != Link.ETHERNET) {
      return null;
    }
    InetAddress next = route.gateway() == null ? d.server : route.gateway();
    MacAddress to =
        neighbours.stream()
            .filter(n -> n.ifindex() == link.index() && n.address().equals(next) && n.usable())
            .map(Neighbour::mac)
            .findFirst()
            .orElse(null);
    MacAddress source = link.mac();
    InetAddress from = sources.choose(route.preferredSource(), link.index(), next);
    return to == null || source == null || from == null
        ? null
        : new ForwardingLoopProbe.FramePath(d, link.index(), source, from, to);
  }

  static @Nullable Route route(VrfRouteLookup routes, InetAddress to) {
    try {
      return routes.to(to).orElse(null);
    } catch (SyscallException e) {
      return null; // the route rejects packets
    }
  }

  /** Returns those of the VIPs that are on an interface of this host other than loopback. */
  private static Map<InetAddress, InterfaceAddress> ownedVips(
      RtnetlinkClient netlink, Set<InetAddress> vips) {
    Map<InetAddress, InterfaceAddress> held = new HashMap<>();
    for (InterfaceAddress a : netlink.addresses()) {
      if (a.ifindex() != LOOPBACK && vips.contains(a.address())) {
        held.put(a.address(), a);
      }
    }
    return held;
  }

  private static @Nullable Integer onLinkIfindex(VrfRouteLookup routes, InetAddress vip) {
    Route route = route(routes, vip);
    return route != null && route.forwards() && route.gateway() == null
        ? route.outInterface()
        : null;
  }

  /**
   * Probes for other owners of the VIPs. Finds nothing without CAP_NET_RAW, or if the device has
   * just disappeared.
   */
  private void tryFindClaims(
      RtnetlinkClient netlink,
      List<Link> links,
      Link link,
      List<InetAddress> vips,
      Request request) {
    try {
      findClaims(netlink, links, link, vips, request);
    } catch (SyscallException e) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot probe the virtual addresses on {0}: {1}",
          link.name(),
          e.getMessage());
    }
  }

  /**
   * Finds other hosts that claim these VIPs, and records them in {@link #taken}. A VIP that this
   * host does not own may well be on another host, but it must not be claimed by a real server.
   */
  private void findClaims(
      RtnetlinkClient netlink,
      List<Link> links,
      Link link,
      List<InetAddress> vips,
      Request request) {
    Set<MacAddress> localMacs = new HashSet<>();
    for (Link each : links) {
      MacAddress mac = each.mac();
      if (mac != null) {
        localMacs.add(mac);
      }
    }
    var solicitor =
        new ProbeSourceSelector(netlink.addresses(), request.vips).solicitor(link, links);
    Map<InetAddress, Set<MacAddress>> first =
        AddressClaimProbe.probe(link, solicitor, vips, localMacs);
    if (first.isEmpty()) {
      return;
    }
    // Probe again, because a previous owner is silent by now. Include the servers and routers, to
    // identify who claims the VIP.
    List<InetAddress> again = new ArrayList<>(first.keySet());
    request.servers.stream()
        .filter(s -> s instanceof Inet4Address)
        .limit(MAX_TARGETS)
        .forEach(again::add);
    again.addAll(request.routers);
    List<InetAddress> localAddresses = primaryAddress(netlink, link, request.vips);
    again.addAll(localAddresses);
    Map<InetAddress, Set<MacAddress>> second =
        AddressClaimProbe.probe(link, solicitor, again, localMacs);
    // One of our VIPs may have moved to the other host during the probe.
    Map<InetAddress, InterfaceAddress> held = ownedVips(netlink, first.keySet());
    List<Neighbour> neighbours = netlink.neighbours();
    first.forEach((vip, claims) -> {
      List<Symptom.AddressTaken> symptoms = new ArrayList<>();
      for (MacAddress mac : claims) {
        if (!second.getOrDefault(vip, Set.of()).contains(mac)) {
          continue;
        }
        InetAddress duplicate = duplicate(localAddresses, second, mac);
        InetAddress server =
            duplicate == null ? owner(request.servers, vip, second, neighbours, mac) : null;
        InterfaceAddress here = held.get(vip);
        if (server != null || here != null) {
          InetAddress host = owner(request.routers, vip, second, neighbours, mac);
          if (host == null) {
            host = server == null ? neighbour(neighbours, vip, mac) : server;
          }
          int length = here == null ? 8 * vip.getAddress().length : here.prefixLength();
          var claim =
              new Symptom.AddressTaken(
                  vip, length, link.name(), mac.toString(), host, server != null);
          symptoms.add(duplicate == null ? claim : claim.byClone(duplicate));
        }
      }
      if (!symptoms.isEmpty()) {
        taken.put(vip, symptoms);
      }
    });
  }

  /**
   * This machine's primary IPv4 address on a link, if it has one. IPv6 is left out, because a clone
   * would send its reply to a neighbor solicitation to itself.
   */
  private static List<InetAddress> primaryAddress(
      RtnetlinkClient netlink, Link link, Set<InetAddress> vips) {
    return netlink.addresses().stream()
        .filter(a -> a.ifindex() == link.index() && !a.movable())
        .map(InterfaceAddress::address)
        .filter(a -> a instanceof Inet4Address && !vips.contains(a))
        .limit(1) // Further addresses may be shared on purpose, or be moved by another program.
        .toList();
  }

  /**
   * Returns an address of this host that the given MAC address also answers for, or null if there
   * is none.
   */
  private static @Nullable InetAddress duplicate(
      List<InetAddress> localAddresses, Map<InetAddress, Set<MacAddress>> claims, MacAddress mac) {
    return localAddresses.stream()
        .filter(address -> claims.getOrDefault(address, Set.of()).contains(mac))
        .findFirst()
        .orElse(null);
  }

  /** Returns the one of {@code hosts} that has this MAC address, or null if none has. */
  private static @Nullable InetAddress owner(
      Set<InetAddress> hosts,
      InetAddress vip,
      Map<InetAddress, Set<MacAddress>> claims,
      List<Neighbour> neighbours,
      MacAddress mac) {
    for (InetAddress host : hosts) {
      if (!host.equals(vip)
          && (claims.getOrDefault(host, Set.of()).contains(mac)
              || neighbours.stream()
                  .anyMatch(n -> n.address().equals(host) && mac.equals(n.mac())))) {
        return host;
      }
    }
    return null;
  }

  private static @Nullable InetAddress neighbour(
      List<Neighbour> neighbours, InetAddress vip, MacAddress mac) {
    return neighbours.stream()
        .filter(n -> mac.equals(n.mac()) && !n.address().equals(vip))
        .map(Neighbour::address)
        .filter(a -> a.getClass() == vip.getClass() && !a.isLinkLocalAddress())
        .findFirst()
        .orElse(null);
  }
}
