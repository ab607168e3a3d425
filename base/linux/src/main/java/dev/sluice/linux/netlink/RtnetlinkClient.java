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
 * A synchronous rtnetlink(7) client, sluice's equivalent of the {@code ip} command. It lists links,
 * addresses, neighbors, routes and rules, looks up routes, and changes addresses. {@link #batch}
 * sends many changes together.
 *
 * <p>It works in the network namespace of the thread that opened it, and one thread at a time may
 * use it. Reading needs no privilege, while changes require CAP_NET_ADMIN. On failure, methods
 * throw {@link SyscallException}, with the kernel's error message if there is one.
 */
public final class RtnetlinkClient implements AutoCloseable {
  private static final int NETLINK_ROUTE = 0;

  /** RT_TABLE_LOCAL. */
  private static final int LOCAL_TABLE = 255;

  private final NetlinkSocket socket;

  private RtnetlinkClient(NetlinkSocket socket) {
    this.socket = socket;
  }

  /** Opens a client in the calling thread's network namespace. */
  public static RtnetlinkClient open() {
    return new RtnetlinkClient(NetlinkSocket.open(NETLINK_ROUTE));
  }

  /** All links. */
  public List<Link> links() {
    return dump(
        RtnetlinkConstants.GETLINK,
        RtnetlinkConstants.NEWLINK,
        RtnetlinkClient::linkHeader,
        RtnetlinkCodec::link,
        "list links");
  }

  /** Returns the link with this name or, since Linux 5.5, this alternative name. */
  public Optional<Link> link(String name) {
    boolean alternative = name.length() >= 16;
    linkHeader(socket.request(RtnetlinkConstants.GETLINK, RtnetlinkConstants.NLM_F_ACK), 0)
        .attributeString(
            alternative ? RtnetlinkConstants.IFLA_ALT_IFNAME : RtnetlinkConstants.IFLA_IFNAME,
            name);
    return oneLink("look up interface " + name, alternative ? Errno.EINVAL : Errno.ENODEV);
  }

  /** Returns the link with this interface index. */
  public Optional<Link> link(int ifindex) {
    linkHeader(socket.request(RtnetlinkConstants.GETLINK, RtnetlinkConstants.NLM_F_ACK), ifindex);
    return oneLink("look up interface number " + ifindex, Errno.ENODEV);
  }

  private Optional<Link> oneLink(String attempt, int otherNotFoundErrno) {
    SingleResponse<Link> found = new SingleResponse<>(RtnetlinkCodec::link);
    NetlinkSocket.KernelError kernelError = socket.sendAndAwaitAck(found, attempt);
    return found.resultOrThrow(kernelError, attempt, Errno.ENODEV, otherNotFoundErrno);
  }

  /** The links that have this alias (ip-link(8)). */
  public List<Link> linksWithAlias(String alias) {
    return dump(
        RtnetlinkConstants.GETLINK,
        RtnetlinkConstants.NEWLINK,
        RtnetlinkClient::linkHeader,
        in -> RtnetlinkCodec.alias(in).equals(alias) ? RtnetlinkCodec.link(in) : null,
        "list links");
  }

  /** Returns the ID of the XDP program on a device, or 0 if there is none or more than one. */
  public int xdpProgram(int ifindex) {
    int[] program = new int[1];
    linkHeader(socket.request(RtnetlinkConstants.GETLINK, RtnetlinkConstants.NLM_F_ACK), ifindex);
    NetlinkSocket.KernelError _ =
        socket.sendAndAwaitAck(
            in -> program[0] = RtnetlinkCodec.xdpProgram(in),
            "ask for the XDP program of interface number " + ifindex);
    return program[0];
  }

  /** All addresses, of IPv4 and IPv6. */
  public List<InterfaceAddress> addresses() {
    return dump(
        RtnetlinkConstants.GETADDR,
        RtnetlinkConstants.NEWADDR,
        out -> out.u8(Sockaddr.AF_UNSPEC).u8(0).u8(0).u8(0).u32(0),
        RtnetlinkCodec::address,
        "list addresses");
  }

  /** All neighbours, of IPv4 and IPv6. */
  public List<Neighbour> neighbours() {
    return dump(
        RtnetlinkConstants.GETNEIGH,
        RtnetlinkConstants.NEWNEIGH,
        out -> neighbourHeader(out, Sockaddr.AF_UNSPEC, 0, 0, 0),
        RtnetlinkCodec::neighbour,
        "list neighbours");
  }

  /** The entry of one neighbour (Linux 5.0); empty when there is none. */
  public Optional<Neighbour> neighbour(int ifindex, InetAddress address) {
    String attempt = "look up the neighbour " + Addresses.text(address);
    NetlinkWriter _ =
        neighbourHeader(
                socket.request(RtnetlinkConstants.GETNEIGH, 0),
                Addresses.family(address),
                ifindex,
                0,
                0)
            .attribute(RtnetlinkConstants.NDA_DST, address.getAddress());
    SingleResponse<Neighbour> found = new SingleResponse<>(RtnetlinkCodec::neighbour);
    return found.resultOrThrow(socket.query(found, attempt), attempt, Errno.ENOENT, Errno.ENODEV);
  }

  /** All routes of all tables, of IPv4 and IPv6. */
  public List<Route> routes() {
    return routesWith(_ -> {});
  }

  /** Passes each route on while the listing runs. An exception of the action ends the listing. */
  void forEachRoute(Consumer<Route> action) {
    List<Route> _ = routesWith(action);
  }

  private List<Route> routesWith(Consumer<Route> action) {
    return dump(
        RtnetlinkConstants.GETROUTE,
        RtnetlinkConstants.NEWROUTE,
        out -> routeHeader(out, Sockaddr.AF_UNSPEC, 0),
        in -> {
          Route route = RtnetlinkCodec.isCloned(in) ? null : RtnetlinkCodec.route(in);
          if (route != null) {
            action.accept(route);
          }
          return route;
        },
        "list routes");
  }

  /**
   * Returns the IPv4 and IPv6 routes of the table {@code local} that deliver packets to this host.
   */
  public List<Route> localRoutes() {
    List<Route> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      try {
        all.addAll(
            dump(
                RtnetlinkConstants.GETROUTE,
                RtnetlinkConstants.NEWROUTE,
                // The kernel filters by table and type, the fifth and the eighth byte, since 5.0.
                out -> {
                  NetlinkWriter head = out.u8(family).u8(0).u8(0).u8(0).u8(LOCAL_TABLE);
                  NetlinkWriter _ = head.u8(0).u8(0).u8(Route.LOCAL).u32(0);
                },
                RtnetlinkClient::localRoute,
                "list local routes"));
      } catch (SyscallException e) {
        // The local table does not exist until the first address is added.
        if (!e.is(Errno.ENOENT)) {
          throw e;
        }
      }
    }
    return List.copyOf(all);
  }

  private static @Nullable Route localRoute(NetlinkReader in) {
    Route route = RtnetlinkCodec.route(in);
    return route != null && route.table() == LOCAL_TABLE && route.type() == Route.LOCAL
        ? route
        : null;
  }

  /**
   * Returns the IPv4 and IPv6 routes of a protocol from all tables, except cloned cache entries.
   * They have all attributes except the next hops' encapsulation and the remaining lifetime.
   *
   * @param protocol an RTPROT value, such as 18 for keepalived, or 0 for all protocols
   */
  public List<RouteRequest> routes(int protocol) {
    return routes(protocol, _ -> true);
  }

  /**
   * Returns the routes of a protocol that match a predicate. Other routes are dropped while the
   * dump is read, so they use no memory.
   */
  public List<RouteRequest> routes(int protocol, Predicate<RouteRequest> wanted) {
    List<RouteRequest> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      all.addAll(
          dump(
              RtnetlinkConstants.GETROUTE,
              RtnetlinkConstants.NEWROUTE,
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

  /** Returns all IPv4 and IPv6 rules, in the order in which the kernel evaluates them. */
  public List<PolicyRoutingRule> rules() {
    List<PolicyRoutingRule> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      all.addAll(
          dump(
              RtnetlinkConstants.GETRULE,
              RtnetlinkConstants.NEWRULE,
              out -> out.u8(family).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0).u32(0),
              RoutingRuleCodec::read,
              "list rules"));
    }
    return List.copyOf(all);
  }

  /** Starts a batch of changes that are sent together. */
  public RtnetlinkBatch batch() {
    return new RtnetlinkBatch(socket);
  }

  /**
   * Adds an address.
   *
   * @return false when the interface has it already
   */
  public boolean addAddress(InterfaceAddress a) {
    String attempt = "add " + a.cidr() + " to interface number " + a.ifindex();
    RtnetlinkCodec.writeAddress(
        socket.request(
            RtnetlinkConstants.NEWADDR,
            RtnetlinkConstants.NLM_F_ACK
                | RtnetlinkConstants.NLM_F_CREATE
                | RtnetlinkConstants.NLM_F_EXCL),
        a,
        true);
    return sendAndCheck(attempt, Errno.EEXIST, Errno.EEXIST);
  }

  /**
   * Deletes an address.
   *
   * @return false if the interface does not have the address, or no longer exists
   */
  public boolean deleteAddress(InterfaceAddress a) {
    String attempt = "delete " + a.cidr() + " from interface number " + a.ifindex();
    RtnetlinkCodec.writeAddress(
        socket.request(RtnetlinkConstants.DELADDR, RtnetlinkConstants.NLM_F_ACK), a, false);
    return sendAndCheck(attempt, Errno.EADDRNOTAVAIL, Errno.ENODEV);
  }

  /** The kernel's route for a packet to this destination; empty when it has none. */
  public Optional<Route> routeTo(InetAddress destination) {
    return routeTo(destination, 0);
  }

  /**
   * Looks up the route for a packet that must leave through an interface. The kernel searches that
   * interface's VRF.
   *
   * @param ifindex the interface index, or 0 for any interface
   */
  public Optional<Route> routeTo(InetAddress destination, int ifindex) {
    String attempt = "look up the route to " + Addresses.text(destination);
    // Request no acknowledgment: the response serves as one, and this lookup runs for thousands of
    // servers.
    NetlinkWriter request =
        routeHeader(
                socket.request(RtnetlinkConstants.GETROUTE, 0),
                Addresses.family(destination),
                Addresses.width(destination))
            .attribute(RtnetlinkConstants.RTA_DST, destination.getAddress());
    if (ifindex != 0) {
      NetlinkWriter _ = request.attributeU32(RtnetlinkConstants.RTA_OIF, ifindex);
    }
    SingleResponse<Route> found = new SingleResponse<>(RtnetlinkCodec::route);
    NetlinkSocket.KernelError kernelError = socket.query(found, attempt);
    return found.resultOrThrow(kernelError, attempt, Errno.ENETUNREACH, Errno.EHOSTUNREACH);
  }

  /** The interfaces of all next hops of the route that leads to a destination. */
  public Set<Integer> devicesTo(InetAddress destination) {
    // This is struct rtmsg. With RTM_F_FIB_MATCH the kernel returns the whole route instead of one
    // chosen next hop.
    NetlinkWriter _ =
        socket
            .request(RtnetlinkConstants.GETROUTE, 0)
            .u8(Addresses.family(destination))
            .u8(Addresses.width(destination))
            .u16(0)
            .u32(0)
            .u32(RtnetlinkConstants.RTM_F_FIB_MATCH)
            .attribute(RtnetlinkConstants.RTA_DST, destination.getAddress());
    Set<Integer> devices = new HashSet<>();
    NetlinkSocket.KernelError _ =
        socket.query(
            in -> devices.addAll(RtnetlinkCodec.devices(in)),
            "look up the route to " + Addresses.text(destination));
    return devices;
  }

  /**
   * Makes the kernel resolve the MAC address of a host on this link, as if a packet were sent there
   * (NTF_USE). The result arrives as a {@link RtnetlinkEvent.NeighbourChanged}. A static entry is
   * left alone, because the request would make it dynamic.
   */
  public void probeNeighbour(int ifindex, InetAddress address) {
    int state = neighbour(ifindex, address).map(Neighbour::state).orElse(0);
    if ((state & (Neighbour.PERMANENT | Neighbour.NOARP)) != 0) {
      return;
    }
    String attempt = "resolve " + Addresses.text(address) + " on interface number " + ifindex;
    neighbourHeader(
            socket.request(
                RtnetlinkConstants.NEWNEIGH,
                RtnetlinkConstants.NLM_F_ACK
                    | RtnetlinkConstants.NLM_F_CREATE
                    | RtnetlinkConstants.NLM_F_REPLACE),
            Addresses.family(address),
            ifindex,
            0,
            RtnetlinkConstants.NTF_USE)
        .attribute(RtnetlinkConstants.NDA_DST, address.getAddress());
    boolean _ = sendAndCheck(attempt, 0, 0);
  }

  /** Sets a link up or down. */
  public void setUp(int ifindex, boolean up) {
    String attempt = "set interface number " + ifindex + (up ? " up" : " down");
    NetlinkWriter _ =
        socket
            .request(RtnetlinkConstants.NEWLINK, RtnetlinkConstants.NLM_F_ACK)
            .u8(Sockaddr.AF_UNSPEC)
            .u8(0)
            .u16(0)
            .u32(ifindex)
            .u32(up ? Link.IFF_UP : 0)
            .u32(Link.IFF_UP);
    boolean _ = sendAndCheck(attempt, 0, 0);
  }

  /**
   * Sends the pending request. Returns true on success and false for either of the two tolerated
   * errnos, and throws for any other error.
   */
  private boolean sendAndCheck(String attempt, int toleratedErrno, int otherToleratedErrno) {
    NetlinkSocket.KernelError kernelError = socket.sendAndAwaitAck(null, attempt);
    if (kernelError == null) {
      return true;
    }
    if (kernelError.errno() == toleratedErrno || kernelError.errno() == otherToleratedErrno) {
      return false;
    }
    throw kernelError.exception(attempt);
  }

  private <T> List<T> dump(
      int request,
      int responseType,
      Consumer<NetlinkWriter> body,
      Function<NetlinkReader, @Nullable T> decode,
      String attempt) {
    List<T> all = new ArrayList<>();
    socket.dump(
        request,
        body,
        all::clear,
        in -> {
          T one = in.type() == responseType ? decode.apply(in) : null;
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

  /** Decodes and stores the response to a request for a single object. */
  private static final class SingleResponse<T> implements Consumer<NetlinkReader> {
    private final Function<NetlinkReader, @Nullable T> decode;
    private @Nullable T found;

    SingleResponse(Function<NetlinkReader, @Nullable T> decode) {
      this.decode = decode;
    }

    @Override
    public void accept(NetlinkReader in) {
      found = decode.apply(in);
    }

    /**
     * Returns the response, or empty if the kernel's error is one of those that mean "not found".
     * Throws for any other error.
     */
    Optional<T> resultOrThrow(
        NetlinkSocket.@Nullable KernelError kernelError, String attempt, int... notFoundErrnos) {
      if (kernelError == null) {
        return Optional.ofNullable(found);
      }
      for (int errno : notFoundErrnos) {
        if (kernelError.errno() == errno) {
          return Optional.empty();
        }
      }
      throw kernelError.exception(attempt);
    }
  }
}
