package dev.sluice.linux.netlink;

import dev.sluice.linux.Errno;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import java.util.Optional;

/**
 * Creates, changes and deletes network interfaces through rtnetlink(7), as {@code ip link} does.
 * VRRP uses it for the macvlan and ipvlan devices of virtual MACs, and the route announcer for the
 * device that holds its addresses.
 *
 * <p>It works in the network namespace of the thread that opened it, and requires CAP_NET_ADMIN.
 * One thread at a time may use it. On failure, every method throws {@link SyscallException}, with
 * the kernel's error message if there is one.
 */
public final class LinkNetlink implements AutoCloseable {
  private static final int IFLA_AF_SPEC = 26;
  private static final int IFLA_GROUP = 27;
  private static final int IFLA_INET6_ADDR_GEN_MODE = 8;
  private static final int ADDR_GEN_MODE_NONE = 1;
  private static final int IFLA_MACVLAN_MODE = 1;
  private static final int IFLA_IPVLAN_MODE = 1;
  private static final int IFLA_IPVLAN_FLAGS = 2;
  private static final int NLA_F_NESTED = 0x8000;

  private final NetlinkSocket socket;
  private final RtnetlinkClient routeNetlink;

  private LinkNetlink() {
    socket = NetlinkSocket.open(0);
    try {
      routeNetlink = RtnetlinkClient.open();
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Opens the netlink sockets in the calling thread's network namespace. */
  public static LinkNetlink open() {
    return new LinkNetlink();
  }

  /**
   * The mode of a macvlan, which decides how macvlans on the same parent device reach each other.
   */
  public enum MacvlanMode {
    /** The macvlans cannot reach each other. */
    PRIVATE(1),
    /** The macvlans reach each other through the external switch. */
    VEPA(2),
    /** The macvlans reach each other directly. */
    BRIDGE(4);

    private final int number;

    MacvlanMode(int number) {
      this.number = number;
    }
  }

  /**
   * Decides how ipvlans on the same parent device reach each other. sluice always creates ipvlans
   * in L2 mode.
   */
  public enum IpvlanMode {
    BRIDGE(0),
    PRIVATE(1),
    VEPA(2);

    private final int flag;

    IpvlanMode(int flag) {
      this.flag = flag;
    }
  }

  /**
   * Creates a macvlan, which is initially down.
   *
   * @param lower the index of the parent device
   * @param group the interface group (ip-link(8)), or 0 for the default
   * @return the new link
   */
  public Link createMacvlan(String name, int lower, MacAddress mac, MacvlanMode mode, int group) {
    String attempt = "make macvlan " + name + " on interface number " + lower;
    NetlinkWriter out =
        begin(name, lower, group).attribute(RtnetlinkConstants.IFLA_ADDRESS, mac.bytes());
    int info = out.nest(RtnetlinkConstants.IFLA_LINKINFO);
    int data =
        out.attributeString(RtnetlinkConstants.IFLA_INFO_KIND, "macvlan")
            .nest(RtnetlinkConstants.IFLA_INFO_DATA);
    NetlinkWriter _ = out.attributeU32(IFLA_MACVLAN_MODE, mode.number).end(data).end(info);
    return create(name, attempt, "macvlan");
  }

  /** Creates an ipvlan, which is initially down and shares the MAC address of its parent device. */
  public Link createIpvlan(String name, int lower, IpvlanMode mode, int group) {
    String attempt = "make ipvlan " + name + " on interface number " + lower;
    NetlinkWriter out = begin(name, lower, group);
    int info = out.nest(RtnetlinkConstants.IFLA_LINKINFO);
    int data =
        out.attributeString(RtnetlinkConstants.IFLA_INFO_KIND, "ipvlan")
            .nest(RtnetlinkConstants.IFLA_INFO_DATA);
    int value = out.nest(IFLA_IPVLAN_MODE);
    int flags = out.u16(0).end(value).nest(IFLA_IPVLAN_FLAGS);
    NetlinkWriter _ = out.u16(mode.flag).end(flags).end(data).end(info);
    return create(name, attempt, "ipvlan");
  }

  /**
   * Creates a device whose only purpose is to hold addresses, initially down. It is a dummy device,
   * or an empty bridge if the kernel lacks the dummy module.
   */
  public Link createDummyDevice(String name) {
    try {
      return createPlain(name, "dummy");
    } catch (UnsupportedKernelException _) {
      return createPlain(name, "bridge");
    }
  }

  private Link createPlain(String name, String kind) {
    NetlinkWriter out = begin(name, 0, 0);
    int info = out.nest(RtnetlinkConstants.IFLA_LINKINFO);
    NetlinkWriter _ = out.attributeString(RtnetlinkConstants.IFLA_INFO_KIND, kind).end(info);
    return create(name, "make the device " + name, kind);
  }

  private NetlinkWriter begin(String name, int lower, int group) {
    NetlinkWriter out =
        header(
                RtnetlinkConstants.NEWLINK,
                RtnetlinkConstants.NLM_F_ACK
                    | RtnetlinkConstants.NLM_F_CREATE
                    | RtnetlinkConstants.NLM_F_EXCL,
                0)
            .attributeString(RtnetlinkConstants.IFLA_IFNAME, name)
            .attributeU32(RtnetlinkConstants.IFLA_LINK, lower);
    return group == 0 ? out : out.attributeU32(IFLA_GROUP, group);
  }

  private NetlinkWriter header(int type, int flags, int ifindex) {
    return socket
        .request(type, flags)
        .u8(Sockaddr.AF_UNSPEC)
        .u8(0)
        .u16(0)
        .u32(ifindex)
        .u32(0)
        .u32(0);
  }

  private Link create(String name, String attempt, String kind) {
    NetlinkSocket.KernelError refusal = socket.sendAndAwaitAck(null, attempt);
    if (refusal != null && refusal.errno() == Errno.EOPNOTSUPP) {
      throw new UnsupportedKernelException(
          kind + " devices", kind.equals("ipvlan") ? "3.19" : "2.6.23", attempt);
    }
    if (refusal != null) {
      throw refusal.exception(attempt);
    }
    Optional<Link> made = routeNetlink.link(name);
    return made.orElseThrow(
        () -> new SyscallException("netlink", Errno.ENODEV, attempt, "it is gone at once"));
  }

  /** Deletes an interface. Returns false if it does not exist. */
  public boolean delete(int ifindex) {
    String attempt = "remove interface number " + ifindex;
    NetlinkWriter _ = header(RtnetlinkConstants.DELLINK, RtnetlinkConstants.NLM_F_ACK, ifindex);
    NetlinkSocket.KernelError refusal = socket.sendAndAwaitAck(null, attempt);
    if (refusal != null && refusal.errno() != Errno.ENODEV) {
      throw refusal.exception(attempt);
    }
    return refusal == null;
  }

  /** Gives an interface another hardware address. */
  public void setMac(int ifindex, MacAddress mac) {
    String attempt = "give interface number " + ifindex + " the address " + mac;
    NetlinkWriter _ =
        header(RtnetlinkConstants.NEWLINK, RtnetlinkConstants.NLM_F_ACK, ifindex)
            .attribute(RtnetlinkConstants.IFLA_ADDRESS, mac.bytes());
    sendOrThrow(attempt);
  }

  /**
   * Sets the alias of an interface (ip-link(8)), by which sluice can recognize the interface later.
   */
  public void setAlias(int ifindex, String alias) {
    String attempt = "give interface number " + ifindex + " the alias " + alias;
    NetlinkWriter _ =
        header(RtnetlinkConstants.NEWLINK, RtnetlinkConstants.NLM_F_ACK, ifindex)
            .attributeString(RtnetlinkConstants.IFLA_IFALIAS, alias);
    sendOrThrow(attempt);
  }

  /** Makes an interface a member of a VRF, bridge or bond. */
  public void setMaster(int ifindex, int master) {
    NetlinkWriter _ =
        header(RtnetlinkConstants.NEWLINK, RtnetlinkConstants.NLM_F_ACK, ifindex)
            .attributeU32(RtnetlinkConstants.IFLA_MASTER, master);
    sendOrThrow("make interface number " + ifindex + " a member of interface number " + master);
  }

  /** Stops the kernel from generating an IPv6 link-local address for an interface. */
  public void disableAddressGeneration(int ifindex) {
    String attempt = "set addr_gen_mode none of interface number " + ifindex;
    NetlinkWriter out = header(RtnetlinkConstants.NEWLINK, RtnetlinkConstants.NLM_F_ACK, ifindex);
    int spec = out.nest(IFLA_AF_SPEC);
    int inet6 = out.nest(Sockaddr.AF_INET6 | NLA_F_NESTED);
    NetlinkWriter _ =
        out.attributeU8(IFLA_INET6_ADDR_GEN_MODE, ADDR_GEN_MODE_NONE).end(inet6).end(spec);
    sendOrThrow(attempt);
  }

  private void sendOrThrow(String attempt) {
    NetlinkSocket.KernelError refusal = socket.sendAndAwaitAck(null, attempt);
    if (refusal != null) {
      throw refusal.exception(attempt);
    }
  }

  @Override
  public void close() {
    socket.close();
    routeNetlink.close();
  }
}
