package dev.sluice.diagnose.symptom;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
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
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Probes this machine's links: finds servers behind a router, and other machines that claim a
 * virtual address. Takes up to a second for each device. Used by one thread.
 */
public final class LinkProbe {
  private static final System.Logger LOG = System.getLogger(LinkProbe.class.getName());

  /** Limit of addresses that are asked for at once; of more a random part is. */
  private static final int MOST = 128;

  /** The index of lo in every namespace. */
  private static final int LOOPBACK = 1;

  private final Map<InetAddress, List<Symptom.AddressTaken>> taken = new LinkedHashMap<>();
  private final Set<Direct> returning = new HashSet<>();

  /** Creates it, without a result. */
  public LinkProbe() {}

  /** A server that gets packets for a virtual address by direct routing. */
  public record Direct(InetAddress server, InetAddress vip) {
    /**
     * Both are often consecutive addresses, whose weighted sums collide: with a record's own hash a
     * set of fifty thousand took seconds. Nor may the hashes be consecutive: {@link Set#copyOf}
     * probes linearly.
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
  public record Question(
      Set<Direct> direct,
      Set<InetAddress> servers,
      Set<InetAddress> vips,
      Set<InetAddress> routers) {
    /** A question without other routers. */
    public Question(Set<Direct> direct, Set<InetAddress> servers, Set<InetAddress> vips) {
      this(direct, servers, vips, Set.of());
    }

    public Question {
      direct = Set.copyOf(direct);
      servers = Set.copyOf(servers);
      vips = Set.copyOf(vips);
      routers = Set.copyOf(routers);
    }
  }

  /**
   * The result.
   *
   * @param routers by server: the router that leads there
   * @param returning servers that return all packets
   * @param taken virtual addresses that others claim
   */
  public record Answer(
      Map<InetAddress, InetAddress> routers,
      Set<Direct> returning,
      List<Symptom.AddressTaken> taken) {
    /** The empty result. */
    public static final Answer NONE = new Answer(Map.of(), Set.of(), List.of());

    public Answer {
      routers = Map.copyOf(routers);
      returning = Set.copyOf(returning);
      taken = List.copyOf(taken);
    }
  }

  /** Probes the links. */
  public Answer look(Question question) {
    try (var netlink = RouteNetlink.open()) {
      Map<InetAddress, InetAddress> routers =
          routers(
              netlink, question.direct.stream().map(Direct::server).collect(Collectors.toSet()));
      Set<Direct> returning = returning(netlink, question.direct, question.vips);
      Map<InetAddress, InterfaceAddress> held = held(netlink, question.vips);
      taken.keySet().retainAll(question.vips);
      Map<Integer, List<InetAddress>> byDevice = new HashMap<>();
      List<InetAddress> vips = new ArrayList<>(question.vips);
      Collections.shuffle(vips);
      var routes = new VrfRoutes(netlink);
      for (InetAddress vip : vips.subList(0, Math.min(MOST, vips.size()))) {
        InterfaceAddress here = held.get(vip);
        Integer device = here == null ? onLink(routes, vip) : (Integer) here.ifindex();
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
            askQuietly(netlink, links, link, asked, question);
          }
        }
      }
      return new Answer(
          routers, returning, taken.values().stream().flatMap(Collection::stream).toList());
    }
  }

  /** The router that leads to each server; servers on a link of this machine are left out. */
  public static Map<InetAddress, InetAddress> routers(Set<InetAddress> servers) {
    try (var netlink = RouteNetlink.open()) {
      return routers(netlink, servers);
    }
  }

  /** The addresses that this machine has, or that are on one of its links. */
  public static Set<InetAddress> near(Set<InetAddress> addresses) {
    try (var netlink = RouteNetlink.open()) {
      var routes = new VrfRoutes(netlink);
      return addresses.stream()
          .filter(a -> {
            Route route = route(routes, a);
            return route != null
                && (route.local() || (route.forwards() && route.gateway() == null));
          })
          .collect(Collectors.toSet());
    }
  }

  private static Map<InetAddress, InetAddress> routers(
      RouteNetlink netlink, Set<InetAddress> servers) {
    Map<InetAddress, InetAddress> routers = new HashMap<>();
    var routes = new VrfRoutes(netlink);
    for (InetAddress server : servers) {
      Route route = route(routes, server);
      InetAddress gateway = route == null || !route.forwards() ? null : route.gateway();
      if (gateway != null) {
        routers.put(server, gateway);
      }
    }
    return routers;
  }

  /** Servers that return packets: a random part is probed, the others keep their last result. */
  private Set<Direct> returning(RouteNetlink netlink, Set<Direct> direct, Set<InetAddress> held) {
    returning.retainAll(direct);
    if (direct.isEmpty()) {
      return returning;
    }
    List<Direct> some = new ArrayList<>(direct);
    Collections.shuffle(some);
    Map<Integer, Link> links = new HashMap<>();
    netlink.links().forEach(link -> links.put(link.index(), link));
    List<Neighbour> neighbours = netlink.neighbours();
    Set<InetAddress> vips = new HashSet<>(held);
    direct.forEach(d -> vips.add(d.vip));
    var routes = new VrfRoutes(netlink);
    var sources = new ProbeSource(netlink.addresses(), vips);
    List<LoopProbe.Question> questions = new ArrayList<>();
    for (Direct d : some.subList(0, Math.min(MOST, some.size()))) {
      LoopProbe.Question question =
          question(d, route(routes, d.server), links, neighbours, sources);
      if (question != null) {
        questions.add(question);
      }
    }
    try {
      for (boolean ipv4 : new boolean[] {true, false}) {
        List<LoopProbe.Question> ofFamily =
            questions.stream().filter(q -> q.from() instanceof Inet4Address == ipv4).toList();
        if (!ofFamily.isEmpty()) {
          ofFamily.forEach(q -> returning.remove(q.about()));
          returning.addAll(LoopProbe.ask(ofFamily));
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe for forwarding loops: {0}", e.getMessage());
    }
    return returning;
  }

  /**
   * Interface and addresses of a frame to a server of direct routing; null: the kernel does not
   * know them at present, or the interface has only addresses of services.
   */
  static LoopProbe.@Nullable Question question(
      Direct d,
      @Nullable Route route,
      Map<Integer, Link> links,
      List<Neighbour> neighbours,
      ProbeSource sources) {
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
        : new LoopProbe.Question(d, link.index(), source, from, to);
  }

  static @Nullable Route route(VrfRoutes routes, InetAddress to) {
    try {
      return routes.to(to).orElse(null);
    } catch (SyscallException e) {
      return null; // a route that refuses
    }
  }

  /** The addresses that this machine has. */
  private static Map<InetAddress, InterfaceAddress> held(
      RouteNetlink netlink, Set<InetAddress> vips) {
    Map<InetAddress, InterfaceAddress> held = new HashMap<>();
    for (InterfaceAddress a : netlink.addresses()) {
      if (a.ifindex() != LOOPBACK && vips.contains(a.address())) {
        held.put(a.address(), a);
      }
    }
    return held;
  }

  private static @Nullable Integer onLink(VrfRoutes routes, InetAddress vip) {
    Route route = route(routes, vip);
    return route != null && route.forwards() && route.gateway() == null
        ? route.outInterface()
        : null;
  }

  /**
   * Asks for owners of addresses; without CAP_NET_RAW, or if the device has just disappeared, there
   * is no result.
   */
  private void askQuietly(
      RouteNetlink netlink,
      List<Link> links,
      Link link,
      List<InetAddress> vips,
      Question question) {
    try {
      ask(netlink, links, link, vips, question);
    } catch (SyscallException e) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot probe the virtual addresses on {0}: {1}",
          link.name(),
          e.getMessage());
    }
  }

  /**
   * Asks for owners of virtual addresses. One that is not here may well be elsewhere, but not at a
   * real server.
   */
  private void ask(
      RouteNetlink netlink,
      List<Link> links,
      Link link,
      List<InetAddress> vips,
      Question question) {
    Set<MacAddress> ours = new HashSet<>();
    for (Link each : links) {
      MacAddress mac = each.mac();
      if (mac != null) {
        ours.add(mac);
      }
    }
    var solicitor = new ProbeSource(netlink.addresses(), question.vips).solicitor(link, links);
    Map<InetAddress, Set<MacAddress>> first = AddressClaims.ask(link, solicitor, vips, ours);
    if (first.isEmpty()) {
      return;
    }
    // Ask again: a previous owner is silent by now. Ask for the servers, too.
    List<InetAddress> again = new ArrayList<>(first.keySet());
    question.servers.stream()
        .filter(s -> s instanceof Inet4Address)
        .limit(MOST)
        .forEach(again::add);
    again.addAll(question.routers);
    List<InetAddress> own = primaryAddress(netlink, link, question.vips);
    again.addAll(own);
    Map<InetAddress, Set<MacAddress>> second = AddressClaims.ask(link, solicitor, again, ours);
    // An address of ours may have moved to the other machine meanwhile.
    Map<InetAddress, InterfaceAddress> held = held(netlink, first.keySet());
    List<Neighbour> neighbours = netlink.neighbours();
    first.forEach((vip, claims) -> {
      List<Symptom.AddressTaken> signs = new ArrayList<>();
      for (MacAddress mac : claims) {
        if (!second.getOrDefault(vip, Set.of()).contains(mac)) {
          continue;
        }
        InetAddress duplicate = duplicate(own, second, mac);
        InetAddress server =
            duplicate == null ? owner(question.servers, vip, second, neighbours, mac) : null;
        InterfaceAddress here = held.get(vip);
        if (server != null || here != null) {
          InetAddress host = owner(question.routers, vip, second, neighbours, mac);
          if (host == null) {
            host = server == null ? neighbour(neighbours, vip, mac) : server;
          }
          int length = here == null ? 8 * vip.getAddress().length : here.prefixLength();
          var claim =
              new Symptom.AddressTaken(
                  vip, length, link.name(), mac.toString(), host, server != null);
          signs.add(duplicate == null ? claim : claim.byClone(duplicate));
        }
      }
      if (!signs.isEmpty()) {
        taken.put(vip, signs);
      }
    });
  }

  /**
   * This machine's primary IPv4 address on a link, if it has one. IPv6 is left out, because a clone
   * would send its reply to a neighbor solicitation to itself.
   */
  private static List<InetAddress> primaryAddress(
      RouteNetlink netlink, Link link, Set<InetAddress> vips) {
    return netlink.addresses().stream()
        .filter(a -> a.ifindex() == link.index() && !a.movable())
        .map(InterfaceAddress::address)
        .filter(a -> a instanceof Inet4Address && !vips.contains(a))
        .limit(1) // Further addresses may be shared on purpose, or be moved by another program.
        .toList();
  }

  /** The address of this machine that a hardware address also answers for; null: none. */
  private static @Nullable InetAddress duplicate(
      List<InetAddress> own, Map<InetAddress, Set<MacAddress>> claims, MacAddress mac) {
    return own.stream()
        .filter(address -> claims.getOrDefault(address, Set.of()).contains(mac))
        .findFirst()
        .orElse(null);
  }

  /** The machine with this hardware address; null: none. */
  private static @Nullable InetAddress owner(
      Set<InetAddress> machines,
      InetAddress vip,
      Map<InetAddress, Set<MacAddress>> claims,
      List<Neighbour> neighbours,
      MacAddress mac) {
    for (InetAddress machine : machines) {
      if (!machine.equals(vip)
          && (claims.getOrDefault(machine, Set.of()).contains(mac)
              || neighbours.stream()
                  .anyMatch(n -> n.address().equals(machine) && mac.equals(n.mac())))) {
        return machine;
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
