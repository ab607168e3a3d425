package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Requests to rtnetlink(7): what links, addresses, neighbours and routes there are, and changes to
 * them. It speaks of the namespace of the thread that opened it, and belongs to one thread at a
 * time. Reading needs no privilege, changing needs CAP_NET_ADMIN.
 *
 * <p>Every method throws {@link SyscallException} with the kernel's own words where it gives some.
 */
public final class RouteNetlink implements AutoCloseable {
  private static final int NETLINK_ROUTE = 0;

  /** RT_TABLE_LOCAL. */
  private static final int LOCAL_TABLE = 255;

  private final NetlinkSocket socket;

  private RouteNetlink(NetlinkSocket socket) {
    this.socket = socket;
  }

  /** A connection to the kernel. */
  public static RouteNetlink open() {
    return new RouteNetlink(NetlinkSocket.open(NETLINK_ROUTE));
  }

  /** All links. */
  public List<Link> links() {
    return dump(
        Rtnetlink.GETLINK,
        Rtnetlink.NEWLINK,
        RouteNetlink::linkHeader,
        RouteCodec::link,
        "list links");
  }

  /** The link of this name (or alternative name, which no kernel before 5.5 knows). */
  public Optional<Link> link(String name) {
    boolean alternative = name.length() >= 16;
    linkHeader(socket.request(Rtnetlink.GETLINK, Rtnetlink.NLM_F_ACK), 0)
        .attributeString(alternative ? Rtnetlink.IFLA_ALT_IFNAME : Rtnetlink.IFLA_IFNAME, name);
    return oneLink("look up interface " + name, alternative ? Errno.EINVAL : Errno.ENODEV);
  }

  /** The link of this number. */
  public Optional<Link> link(int ifindex) {
    linkHeader(socket.request(Rtnetlink.GETLINK, Rtnetlink.NLM_F_ACK), ifindex);
    return oneLink("look up interface number " + ifindex, Errno.ENODEV);
  }

  private Optional<Link> oneLink(String attempt, int noneEither) {
    One<Link> found = new One<>(RouteCodec::link);
    NetlinkSocket.Refusal refusal = socket.acknowledge(found, attempt);
    return found.unless(refusal, attempt, Errno.ENODEV, noneEither);
  }

  /** The links that have this alias (ip-link(8)). */
  public List<Link> aliased(String alias) {
    return dump(
        Rtnetlink.GETLINK,
        Rtnetlink.NEWLINK,
        RouteNetlink::linkHeader,
        in -> RouteCodec.alias(in).equals(alias) ? RouteCodec.link(in) : null,
        "list links");
  }

  /** The kernel's number of the XDP program on a device; 0: there is none, or several. */
  public int xdpProgram(int ifindex) {
    int[] program = new int[1];
    linkHeader(socket.request(Rtnetlink.GETLINK, Rtnetlink.NLM_F_ACK), ifindex);
    NetlinkSocket.Refusal _ =
        socket.acknowledge(
            in -> program[0] = RouteCodec.xdpProgram(in),
            "ask for the XDP program of interface number " + ifindex);
    return program[0];
  }

  /** All addresses, of IPv4 and IPv6. */
  public List<InterfaceAddress> addresses() {
    return dump(
        Rtnetlink.GETADDR,
        Rtnetlink.NEWADDR,
        out -> out.u8(Sockaddr.AF_UNSPEC).u8(0).u8(0).u8(0).u32(0),
        RouteCodec::address,
        "list addresses");
  }

  /** All neighbours, of IPv4 and IPv6. */
  public List<Neighbour> neighbours() {
    return dump(
        Rtnetlink.GETNEIGH,
        Rtnetlink.NEWNEIGH,
        out -> neighbourHeader(out, Sockaddr.AF_UNSPEC, 0, 0, 0),
        RouteCodec::neighbour,
        "list neighbours");
  }

  /** The entry of one neighbour (Linux 5.0); empty when there is none. */
  public Optional<Neighbour> neighbour(int ifindex, InetAddress address) {
    String attempt = "look up the neighbour " + Addresses.text(address);
    NetlinkWriter _ =
        neighbourHeader(
                socket.request(Rtnetlink.GETNEIGH, 0), Addresses.family(address), ifindex, 0, 0)
            .attribute(Rtnetlink.NDA_DST, address.getAddress());
    One<Neighbour> found = new One<>(RouteCodec::neighbour);
    return found.unless(socket.ask(found, attempt), attempt, Errno.ENOENT, Errno.ENODEV);
  }

  /** All routes of all tables, of IPv4 and IPv6. */
  public List<Route> routes() {
    return dump(
        Rtnetlink.GETROUTE,
        Rtnetlink.NEWROUTE,
        out -> routeHeader(out, Sockaddr.AF_UNSPEC, 0),
        in -> RouteCodec.cloned(in) ? null : RouteCodec.route(in),
        "list routes");
  }

  /** The routes of the table {@code local} that lead to this machine itself, of both families. */
  public List<Route> localRoutes() {
    List<Route> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      try {
        all.addAll(
            dump(
                Rtnetlink.GETROUTE,
                Rtnetlink.NEWROUTE,
                // The kernel filters by table and type, the fifth and the eighth byte, since 5.0.
                out -> {
                  NetlinkWriter head = out.u8(family).u8(0).u8(0).u8(0).u8(LOCAL_TABLE);
                  NetlinkWriter _ = head.u8(0).u8(0).u8(Route.LOCAL).u32(0);
                },
                RouteNetlink::localRoute,
                "list local routes"));
      } catch (SyscallException e) {
        // Before the first address there is no such table.
        if (!e.is(Errno.ENOENT)) {
          throw e;
        }
      }
    }
    return List.copyOf(all);
  }

  private static @Nullable Route localRoute(NetlinkReader in) {
    Route route = RouteCodec.route(in);
    return route != null && route.table() == LOCAL_TABLE && route.type() == Route.LOCAL
        ? route
        : null;
  }

  /**
   * All routes of a protocol, in full: of all tables, of IPv4 and IPv6, without the kernel's own
   * copies. They lack the next hops' encapsulation and the remaining lifetime.
   *
   * @param protocol RTPROT_…, 18 is keepalived; 0: all
   */
  public List<RouteRequest> routes(int protocol) {
    return routes(protocol, _ -> true);
  }

  /** Those of them that pass a test; the others take no memory. */
  public List<RouteRequest> routes(int protocol, Predicate<RouteRequest> wanted) {
    List<RouteRequest> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      all.addAll(
          dump(
              Rtnetlink.GETROUTE,
              Rtnetlink.NEWROUTE,
              // The kernel filters by protocol since 5.0; rtm_protocol is the sixth byte.
              out -> out.u8(family).u8(0).u8(0).u8(0).u8(0).u8(protocol).u8(0).u8(0).u32(0),
              in -> {
                RouteRequest route = RouteRequestCodec.read(in);
                return route != null && wanted.test(route) ? route : null;
              },
              "list routes"));
    }
    return all.stream().filter(r -> protocol == 0 || r.protocol() == protocol).toList();
  }

  /** All rules, of IPv4 and IPv6, in the order in which they are asked. */
  public List<RuleRequest> rules() {
    List<RuleRequest> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      all.addAll(
          dump(
              Rtnetlink.GETRULE,
              Rtnetlink.NEWRULE,
              out -> out.u8(family).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0).u32(0),
              RuleCodec::read,
              "list rules"));
    }
    return List.copyOf(all);
  }

  /** Changes to be sent together. */
  public RouteBatch batch() {
    return new RouteBatch(socket);
  }

  /**
   * Adds an address.
   *
   * @return false when the interface has it already
   */
  public boolean addAddress(InterfaceAddress a) {
    String attempt = "add " + a.cidr() + " to interface number " + a.ifindex();
    RouteCodec.writeAddress(
        socket.request(
            Rtnetlink.NEWADDR, Rtnetlink.NLM_F_ACK | Rtnetlink.NLM_F_CREATE | Rtnetlink.NLM_F_EXCL),
        a,
        true);
    return done(attempt, Errno.EEXIST, Errno.EEXIST);
  }

  /**
   * Takes an address away.
   *
   * @return false when the interface does not have it, or is gone itself
   */
  public boolean deleteAddress(InterfaceAddress a) {
    String attempt = "delete " + a.cidr() + " from interface number " + a.ifindex();
    RouteCodec.writeAddress(socket.request(Rtnetlink.DELADDR, Rtnetlink.NLM_F_ACK), a, false);
    return done(attempt, Errno.EADDRNOTAVAIL, Errno.ENODEV);
  }

  /** The kernel's route for a packet to this destination; empty when it has none. */
  public Optional<Route> routeTo(InetAddress destination) {
    return routeTo(destination, 0);
  }

  /**
   * The kernel's route for a packet that is to leave by an interface, in whose VRF it then looks.
   *
   * @param ifindex 0: any
   */
  public Optional<Route> routeTo(InetAddress destination, int ifindex) {
    String attempt = "look up the route to " + Addresses.text(destination);
    // Without an acknowledgement: the answer is one, and there are thousands of servers.
    NetlinkWriter request =
        routeHeader(
                socket.request(Rtnetlink.GETROUTE, 0),
                Addresses.family(destination),
                Addresses.width(destination))
            .attribute(Rtnetlink.RTA_DST, destination.getAddress());
    if (ifindex != 0) {
      NetlinkWriter _ = request.attributeU32(Rtnetlink.RTA_OIF, ifindex);
    }
    One<Route> found = new One<>(RouteCodec::route);
    NetlinkSocket.Refusal refusal = socket.ask(found, attempt);
    return found.unless(refusal, attempt, Errno.ENETUNREACH, Errno.EHOSTUNREACH);
  }

  /** The interfaces of all next hops of the route that leads to a destination. */
  public Set<Integer> devicesTo(InetAddress destination) {
    // struct rtmsg; with RTM_F_FIB_MATCH the answer is the whole route, and not one way of it.
    NetlinkWriter _ =
        socket
            .request(Rtnetlink.GETROUTE, 0)
            .u8(Addresses.family(destination))
            .u8(Addresses.width(destination))
            .u16(0)
            .u32(0)
            .u32(Rtnetlink.RTM_F_FIB_MATCH)
            .attribute(Rtnetlink.RTA_DST, destination.getAddress());
    Set<Integer> devices = new HashSet<>();
    NetlinkSocket.Refusal _ =
        socket.ask(
            in -> devices.addAll(RouteCodec.devices(in)),
            "look up the route to " + Addresses.text(destination));
    return devices;
  }

  /**
   * Makes the kernel find out the hardware address of a host on this link, as if a packet were to
   * be sent there (NTF_USE). The answer comes as a {@link RouteEvent.NeighbourChanged}. A static
   * entry is left alone, as the request would make it a dynamic one.
   */
  public void probeNeighbour(int ifindex, InetAddress address) {
    int state = neighbour(ifindex, address).map(Neighbour::state).orElse(0);
    if ((state & (Neighbour.PERMANENT | Neighbour.NOARP)) != 0) {
      return;
    }
    String attempt = "resolve " + Addresses.text(address) + " on interface number " + ifindex;
    neighbourHeader(
            socket.request(
                Rtnetlink.NEWNEIGH,
                Rtnetlink.NLM_F_ACK | Rtnetlink.NLM_F_CREATE | Rtnetlink.NLM_F_REPLACE),
            Addresses.family(address),
            ifindex,
            0,
            Rtnetlink.NTF_USE)
        .attribute(Rtnetlink.NDA_DST, address.getAddress());
    boolean _ = done(attempt, 0, 0);
  }

  /** Sets a link up or down. */
  public void setUp(int ifindex, boolean up) {
    String attempt = "set interface number " + ifindex + (up ? " up" : " down");
    NetlinkWriter _ =
        socket
            .request(Rtnetlink.NEWLINK, Rtnetlink.NLM_F_ACK)
            .u8(Sockaddr.AF_UNSPEC)
            .u8(0)
            .u16(0)
            .u32(ifindex)
            .u32(up ? Link.IFF_UP : 0)
            .u32(Link.IFF_UP);
    boolean _ = done(attempt, 0, 0);
  }

  /** Whether the request was carried out; false for an errno that is an answer. */
  private boolean done(String attempt, int noNews, int noNewsEither) {
    NetlinkSocket.Refusal refusal = socket.acknowledge(null, attempt);
    if (refusal == null) {
      return true;
    }
    if (refusal.errno() == noNews || refusal.errno() == noNewsEither) {
      return false;
    }
    throw refusal.exception(attempt);
  }

  private <T> List<T> dump(
      int request,
      int answer,
      Consumer<NetlinkWriter> body,
      Function<NetlinkReader, @Nullable T> decode,
      String attempt) {
    List<T> all = new ArrayList<>();
    socket.dump(
        request,
        body,
        all::clear,
        in -> {
          T one = in.type() == answer ? decode.apply(in) : null;
          if (one != null) {
            all.add(one);
          }
        },
        attempt);
    return List.copyOf(all);
  }

  private static void linkHeader(NetlinkWriter out) {
    NetlinkWriter _ = linkHeader(out, 0);
  }

  private static NetlinkWriter linkHeader(NetlinkWriter out, int ifindex) {
    return out.u8(Sockaddr.AF_UNSPEC).u8(0).u16(0).u32(ifindex).u32(0).u32(0);
  }

  private static NetlinkWriter neighbourHeader(
      NetlinkWriter out, int family, int ifindex, int state, int flags) {
    return out.u8(family).u8(0).u16(0).u32(ifindex).u16(state).u8(flags).u8(0);
  }

  private static NetlinkWriter routeHeader(NetlinkWriter out, int family, int prefixLength) {
    return out.u8(family).u8(prefixLength).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0).u32(0);
  }

  @Override
  public void close() {
    socket.close();
  }

  /** Keeps the last answer to a request for one thing. */
  private static final class One<T> implements Consumer<NetlinkReader> {
    private final Function<NetlinkReader, @Nullable T> decode;
    private @Nullable T found;

    One(Function<NetlinkReader, @Nullable T> decode) {
      this.decode = decode;
    }

    @Override
    public void accept(NetlinkReader in) {
      found = decode.apply(in);
    }

    /** The answer; empty for a refusal that means there is none. */
    Optional<T> unless(
        NetlinkSocket.@Nullable Refusal refusal, String attempt, int... meaningNone) {
      if (refusal == null) {
        return Optional.ofNullable(found);
      }
      for (int errno : meaningNone) {
        if (refusal.errno() == errno) {
          return Optional.empty();
        }
      }
      throw refusal.exception(attempt);
    }
  }
}
