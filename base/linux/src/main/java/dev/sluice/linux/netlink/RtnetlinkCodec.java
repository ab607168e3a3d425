package dev.sluice.linux.netlink;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.Sockaddr;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decodes rtnetlink messages into {@link Link}, {@link InterfaceAddress}, {@link Neighbour}, {@link
 * Route} and {@link RtnetlinkEvent}, and encodes requests for addresses. It has no state, and
 * serves both the requests of {@link RtnetlinkClient} and the notifications of {@link
 * RtnetlinkMonitor}.
 */
final class RtnetlinkCodec {
  private static final long IFI_TYPE =
      RtnetlinkConstants.IFINFOMSG.byteOffset(groupElement("ifi_type"));
  private static final long IFI_INDEX =
      RtnetlinkConstants.IFINFOMSG.byteOffset(groupElement("ifi_index"));
  private static final long IFI_FLAGS =
      RtnetlinkConstants.IFINFOMSG.byteOffset(groupElement("ifi_flags"));
  private static final long IFA_PREFIX =
      RtnetlinkConstants.IFADDRMSG.byteOffset(groupElement("ifa_prefixlen"));
  private static final long IFA_FLAGS8 =
      RtnetlinkConstants.IFADDRMSG.byteOffset(groupElement("ifa_flags"));
  private static final long IFA_SCOPE =
      RtnetlinkConstants.IFADDRMSG.byteOffset(groupElement("ifa_scope"));
  private static final long IFA_INDEX =
      RtnetlinkConstants.IFADDRMSG.byteOffset(groupElement("ifa_index"));
  private static final long NDM_IFINDEX =
      RtnetlinkConstants.NDMSG.byteOffset(groupElement("ndm_ifindex"));
  private static final long NDM_STATE =
      RtnetlinkConstants.NDMSG.byteOffset(groupElement("ndm_state"));
  private static final long NDM_FLAGS =
      RtnetlinkConstants.NDMSG.byteOffset(groupElement("ndm_flags"));
  private static final long RTM_DST_LEN =
      RtnetlinkConstants.RTMSG.byteOffset(groupElement("rtm_dst_len"));
  private static final long RTM_TABLE =
      RtnetlinkConstants.RTMSG.byteOffset(groupElement("rtm_table"));
  private static final long RTM_PROTOCOL =
      RtnetlinkConstants.RTMSG.byteOffset(groupElement("rtm_protocol"));
  private static final long RTM_TYPE =
      RtnetlinkConstants.RTMSG.byteOffset(groupElement("rtm_type"));
  private static final long RTM_FLAGS =
      RtnetlinkConstants.RTMSG.byteOffset(groupElement("rtm_flags"));

  private RtnetlinkCodec() {}

  /** Decodes a notification. Returns null for a message that sluice does not use. */
  static @Nullable RtnetlinkEvent event(NetlinkReader in) {
    return switch (in.type()) {
      case RtnetlinkConstants.NEWLINK -> event(link(in), RtnetlinkEvent.LinkChanged::new);
      case RtnetlinkConstants.DELLINK -> event(link(in), RtnetlinkEvent.LinkRemoved::new);
      case RtnetlinkConstants.NEWADDR -> event(address(in), RtnetlinkEvent.AddressAdded::new);
      case RtnetlinkConstants.DELADDR -> event(address(in), RtnetlinkEvent.AddressRemoved::new);
      case RtnetlinkConstants.NEWNEIGH ->
          event(neighbour(in), RtnetlinkEvent.NeighbourChanged::new);
      case RtnetlinkConstants.DELNEIGH ->
          event(neighbour(in), RtnetlinkEvent.NeighbourRemoved::new);
      case RtnetlinkConstants.NEWROUTE -> event(route(in), RtnetlinkEvent.RouteChanged::new);
      case RtnetlinkConstants.DELROUTE -> event(route(in), RtnetlinkEvent.RouteRemoved::new);
      case RtnetlinkConstants.NEWRULE ->
          event(RoutingRuleCodec.read(in), RtnetlinkEvent.RuleChanged::new);
      case RtnetlinkConstants.DELRULE ->
          event(RoutingRuleCodec.read(in), RtnetlinkEvent.RuleRemoved::new);
      default -> null;
    };
  }

  private static <T> @Nullable RtnetlinkEvent event(
      @Nullable T subject, Function<T, RtnetlinkEvent> event) {
    return subject == null ? null : event.apply(subject);
  }

  /**
   * Decodes the link of an RTM_NEWLINK. Returns null for a bridge's message about one of its ports
   * (family AF_BRIDGE).
   */
  static @Nullable Link link(NetlinkReader in) {
    if (in.payload() < RtnetlinkConstants.IFINFOMSG.byteSize() || in.u8(0) != Sockaddr.AF_UNSPEC) {
      return null;
    }
    Link.Builder link =
        Link.of(in.u32(IFI_INDEX)).flags(in.u32(IFI_FLAGS)).arpType(in.u16(IFI_TYPE));
    int lower = 0;
    boolean lowerInOtherNamespace = false;
    in.attributes(RtnetlinkConstants.IFINFOMSG.byteSize());
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case RtnetlinkConstants.IFLA_IFNAME -> link.name(in.attributeString());
        case RtnetlinkConstants.IFLA_ADDRESS -> link.mac(mac(in));
        case RtnetlinkConstants.IFLA_MTU -> link.mtu(in.attributeU32());
        case RtnetlinkConstants.IFLA_MASTER -> link.masterIndex(in.attributeU32());
        case RtnetlinkConstants.IFLA_LINK -> lower = in.attributeU32();
        case RtnetlinkConstants.IFLA_LINK_NETNSID -> lowerInOtherNamespace = true;
        case RtnetlinkConstants.IFLA_OPERSTATE -> link.operationalState(in.attributeU8(0));
        case RtnetlinkConstants.IFLA_LINKINFO -> kind(in, link);
        default -> {}
      }
    }
    return link.lowerIndex(lowerInOtherNamespace ? 0 : lower).build();
  }

  private static void kind(NetlinkReader in, Link.Builder link) {
    long outerPosition = in.enter(0);
    String kind = null;
    while (in.nextAttribute()) {
      // The kernel sends IFLA_INFO_KIND first, and the meaning of IFLA_INFO_DATA depends on it.
      if (in.attributeType() == RtnetlinkConstants.IFLA_INFO_KIND) {
        kind = in.attributeString();
      } else if (in.attributeType() == RtnetlinkConstants.IFLA_INFO_DATA && "vrf".equals(kind)) {
        link.vrfTable(vrfTable(in));
      } else if (in.attributeType() == RtnetlinkConstants.IFLA_INFO_DATA && "vlan".equals(kind)) {
        link.vlan(vlan(in));
      }
    }
    in.leave(outerPosition);
    link.kind(kind);
  }

  private static Link.Vlan vlan(NetlinkReader in) {
    int id = 0;
    int flags = 0;
    long outerPosition = in.enter(0);
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case RtnetlinkConstants.IFLA_VLAN_ID -> id = in.attributeU16();
        case RtnetlinkConstants.IFLA_VLAN_FLAGS -> flags = in.attributeU32();
        default -> {}
      }
    }
    in.leave(outerPosition);
    return new Link.Vlan(id, (flags & RtnetlinkConstants.VLAN_FLAG_REORDER_HDR) != 0);
  }

  private static int vrfTable(NetlinkReader in) {
    int table = 0;
    long outerPosition = in.enter(0);
    while (in.nextAttribute()) {
      if (in.attributeType() == RtnetlinkConstants.IFLA_VRF_TABLE) {
        table = in.attributeU32();
      }
    }
    in.leave(outerPosition);
    return table;
  }

  /** Returns the alias in a link message, or an empty string if there is none. */
  static String alias(NetlinkReader in) {
    in.attributes(RtnetlinkConstants.IFINFOMSG.byteSize());
    while (in.nextAttribute()) {
      if (in.attributeType() == RtnetlinkConstants.IFLA_IFALIAS) {
        return in.attributeString();
      }
    }
    return "";
  }

  /** Returns the ID of the XDP program in a link message, or 0 if there is none. */
  static int xdpProgram(NetlinkReader in) {
    int program = 0;
    in.attributes(RtnetlinkConstants.IFINFOMSG.byteSize());
    while (in.nextAttribute()) {
      if (in.attributeType() == RtnetlinkConstants.IFLA_XDP) {
        long outerPosition = in.enter(0);
        while (in.nextAttribute()) {
          if (in.attributeType() == RtnetlinkConstants.IFLA_XDP_PROG_ID) {
            program = in.attributeU32();
          }
        }
        in.leave(outerPosition);
      }
    }
    return program;
  }

  /** Decodes an RTM_NEWADDR. Returns null for families other than IPv4 and IPv6. */
  static @Nullable InterfaceAddress address(NetlinkReader in) {
    if (in.payload() < RtnetlinkConstants.IFADDRMSG.byteSize() || !isIpFamily(in.u8(0))) {
      return null;
    }
    InetAddress address = null;
    InetAddress local = null;
    InetAddress broadcast = null;
    String label = null;
    int flags = in.u8(IFA_FLAGS8);
    int protocol = 0;
    int metric = 0;
    long preferred = InterfaceAddress.FOREVER;
    long valid = InterfaceAddress.FOREVER;
    long created = 0;
    in.attributes(RtnetlinkConstants.IFADDRMSG.byteSize());
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case RtnetlinkConstants.IFA_ADDRESS -> address = inet(in, 0);
        case RtnetlinkConstants.IFA_LOCAL -> local = inet(in, 0);
        case RtnetlinkConstants.IFA_BROADCAST -> broadcast = inet(in, 0);
        case RtnetlinkConstants.IFA_LABEL -> label = in.attributeString();
        case RtnetlinkConstants.IFA_FLAGS -> flags = in.attributeU32();
        case RtnetlinkConstants.IFA_CACHEINFO -> {
          preferred = in.attributeU32(0) & InterfaceAddress.FOREVER;
          valid = in.attributeU32(4) & InterfaceAddress.FOREVER;
          created = Integer.toUnsignedLong(in.attributeU32(8));
        }
        case RtnetlinkConstants.IFA_RT_PRIORITY -> metric = in.attributeU32();
        case RtnetlinkConstants.IFA_PROTO -> protocol = in.attributeU8(0);
        default -> {}
      }
    }
    InetAddress localAddress = local != null ? local : address;
    if (localAddress == null || in.u8(IFA_PREFIX) > Addresses.width(localAddress)) {
      return null;
    }
    return new InterfaceAddress(
        in.u32(IFA_INDEX),
        localAddress,
        in.u8(IFA_PREFIX),
        label,
        broadcast,
        in.u8(IFA_SCOPE),
        flags,
        AddressMarks.OF_PROCESS.protocol(
            new AddressMarks.Location(in.u32(IFA_INDEX), localAddress, in.u8(IFA_PREFIX)),
            protocol,
            created),
        localAddress.equals(address) ? null : address,
        preferred,
        valid,
        metric);
  }

  /** Decodes an RTM_NEWNEIGH. Returns null for bridge and proxy entries. */
  static @Nullable Neighbour neighbour(NetlinkReader in) {
    if (in.payload() < RtnetlinkConstants.NDMSG.byteSize()
        || !isIpFamily(in.u8(0))
        || (in.u8(NDM_FLAGS) & RtnetlinkConstants.NTF_PROXY) != 0) {
      return null;
    }
    InetAddress address = null;
    MacAddress mac = null;
    in.attributes(RtnetlinkConstants.NDMSG.byteSize());
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case RtnetlinkConstants.NDA_DST -> address = inet(in, 0);
        case RtnetlinkConstants.NDA_LLADDR -> mac = mac(in);
        default -> {}
      }
    }
    return address == null
        ? null
        : new Neighbour(in.u32(NDM_IFINDEX), address, mac, in.u16(NDM_STATE));
  }

  /**
   * Decodes an RTM_NEWROUTE. Returns null for families other than IPv4 and IPv6, such as multicast
   * routing.
   */
  static @Nullable Route route(NetlinkReader in) {
    if (in.payload() < RtnetlinkConstants.RTMSG.byteSize() || !isIpFamily(in.u8(0))) {
      return null;
    }
    int table = in.u8(RTM_TABLE);
    InetAddress destination = null;
    InetAddress gateway = null;
    InetAddress source = null;
    int out = 0;
    int metric = 0;
    int mtu = 0;
    in.attributes(RtnetlinkConstants.RTMSG.byteSize());
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case RtnetlinkConstants.RTA_DST -> destination = inet(in, 0);
        case RtnetlinkConstants.RTA_GATEWAY -> gateway = inet(in, 0);
        case RtnetlinkConstants.RTA_VIA -> gateway = inet(in, 2);
        case RtnetlinkConstants.RTA_OIF -> out = in.attributeU32();
        case RtnetlinkConstants.RTA_PRIORITY -> metric = in.attributeU32();
        case RtnetlinkConstants.RTA_PREFSRC -> source = inet(in, 0);
        case RtnetlinkConstants.RTA_TABLE -> table = in.attributeU32();
        case RtnetlinkConstants.RTA_METRICS -> {
          long outerPosition = in.enter(0);
          while (in.nextAttribute()) {
            if (in.attributeType() == RtnetlinkConstants.RTAX_MTU) {
              mtu = in.attributeU32();
            }
          }
          in.leave(outerPosition);
        }
        case RtnetlinkConstants.RTA_MULTIPATH -> {
          // Read only the first struct rtnexthop: a u16 length that includes its attributes, two
          // more bytes, and a u32 interface index.
          out = in.attributeU32(4);
          int firstHop = in.attributeU8(0) | in.attributeU8(1) << 8;
          long outerPosition = in.enter((int) RtnetlinkConstants.RTNEXTHOP.byteSize());
          in.enterUpTo(firstHop);
          while (in.nextAttribute()) {
            switch (in.attributeType()) {
              case RtnetlinkConstants.RTA_GATEWAY -> gateway = inet(in, 0);
              case RtnetlinkConstants.RTA_VIA -> gateway = inet(in, 2);
              default -> {}
            }
          }
          in.leave(outerPosition);
        }
        default -> {}
      }
    }
    return new Route(
        table,
        destination,
        in.u8(RTM_DST_LEN),
        gateway,
        out,
        source,
        in.u8(RTM_TYPE),
        in.u8(RTM_PROTOCOL),
        metric,
        in.u8(0) == Sockaddr.AF_INET6,
        in.u8(3),
        mtu);
  }

  /** The interfaces of all next hops of an RTM_NEWROUTE. */
  static Set<Integer> devices(NetlinkReader in) {
    Set<Integer> devices = new HashSet<>();
    int hopBytes = (int) RtnetlinkConstants.RTNEXTHOP.byteSize();
    in.attributes(RtnetlinkConstants.RTMSG.byteSize());
    while (in.nextAttribute()) {
      if (in.attributeType() == RtnetlinkConstants.RTA_OIF) {
        devices.add(in.attributeU32());
      } else if (in.attributeType() == RtnetlinkConstants.RTA_MULTIPATH) {
        for (int at = 0; at + hopBytes <= in.attributeLength(); ) {
          devices.add(in.attributeU32(at + 4));
          at += Math.max(hopBytes, in.attributeU8(at) | in.attributeU8(at + 1) << 8);
        }
      }
    }
    return devices;
  }

  /** Returns whether a route is a cache entry that the kernel cloned for one destination. */
  static boolean isCloned(NetlinkReader in) {
    return (in.u32(RTM_FLAGS) & RtnetlinkConstants.RTM_F_CLONED) != 0;
  }

  /**
   * Writes the body of an RTM_NEWADDR or RTM_DELADDR request. A deletion needs no options, only
   * what identifies the address.
   */
  static void writeAddress(NetlinkWriter out, InterfaceAddress a, boolean withOptions) {
    AddressMarks.OF_PROCESS.onRequest(a, withOptions);
    byte[] bytes = a.address().getAddress();
    NetlinkWriter _ =
        out.u8(Addresses.family(a.address()))
            .u8(a.prefixLength())
            .u8(a.flags() & 0xff)
            .u8(a.scope())
            .u32(a.ifindex())
            .attribute(RtnetlinkConstants.IFA_LOCAL, bytes)
            .attribute(
                RtnetlinkConstants.IFA_ADDRESS, a.peer() == null ? bytes : a.peer().getAddress());
    if (!withOptions) {
      return;
    }
    if (a.broadcast() != null) {
      NetlinkWriter _ = out.attribute(RtnetlinkConstants.IFA_BROADCAST, a.broadcast().getAddress());
    }
    if (a.label() != null && a.ipv4()) {
      NetlinkWriter _ = out.attributeString(RtnetlinkConstants.IFA_LABEL, a.label());
    }
    if (a.flags() != 0) {
      NetlinkWriter _ = out.attributeU32(RtnetlinkConstants.IFA_FLAGS, a.flags());
    }
    if (a.preferredSeconds() != InterfaceAddress.FOREVER
        || a.validSeconds() != InterfaceAddress.FOREVER) {
      int start = out.nest(RtnetlinkConstants.IFA_CACHEINFO);
      NetlinkWriter _ =
          out.u32((int) a.preferredSeconds()).u32((int) a.validSeconds()).u32(0).u32(0).end(start);
    }
    if (a.metric() != 0) {
      NetlinkWriter _ = out.attributeU32(RtnetlinkConstants.IFA_RT_PRIORITY, a.metric());
    }
    if (a.protocol() != 0) {
      // A kernel before 5.18 skips the attribute that it does not know.
      NetlinkWriter _ = out.attributeU8(RtnetlinkConstants.IFA_PROTO, a.protocol());
    }
  }

  private static boolean isIpFamily(int family) {
    return family == Sockaddr.AF_INET || family == Sockaddr.AF_INET6;
  }

  private static @Nullable InetAddress inet(NetlinkReader in, int from) {
    int length = in.attributeLength() - from;
    return length == 4 || length == 16 ? Addresses.of(in.attributeBytes(from)) : null;
  }

  private static @Nullable MacAddress mac(NetlinkReader in) {
    return in.attributeLength() == 6 ? MacAddress.of(in.attributeBytes()) : null;
  }
}
