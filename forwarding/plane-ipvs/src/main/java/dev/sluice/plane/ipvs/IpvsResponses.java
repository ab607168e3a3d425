package dev.sluice.plane.ipvs;

import static dev.sluice.plane.ipvs.IpvsAttribute.ADDRESS_BYTES;
import static dev.sluice.plane.ipvs.IpvsAttribute.CHECKSUMS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_MCAST_GROUP;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_MCAST_GROUP6;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_MCAST_IFN;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_MCAST_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_MCAST_TTL;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_STATE;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_SYNC_ID;
import static dev.sluice.plane.ipvs.IpvsAttribute.DAEMON_SYNC_MAXLEN;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_ACTIVE_CONNS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_ADDR;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_ADDR_FAMILY;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_FWD_METHOD;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_INACT_CONNS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_L_THRESH;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_PERSIST_CONNS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_STATS64;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_FLAGS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_TYPE;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_U_THRESH;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_WEIGHT;
import static dev.sluice.plane.ipvs.IpvsAttribute.INFO_CONN_TAB_SIZE;
import static dev.sluice.plane.ipvs.IpvsAttribute.INFO_VERSION;
import static dev.sluice.plane.ipvs.IpvsAttribute.METHODS;
import static dev.sluice.plane.ipvs.IpvsAttribute.ROLES;
import static dev.sluice.plane.ipvs.IpvsAttribute.SERVICE;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_ADDR;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_AF;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_FLAGS;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_FWMARK;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_NETMASK;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_PE_NAME;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_PROTOCOL;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_SCHED_NAME;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_STATS64;
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_TIMEOUT;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_TCP;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_TCP_FIN;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_UDP;
import static dev.sluice.plane.ipvs.IpvsAttribute.TUNNELS;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.netlink.NetlinkReader;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Decodes the kernel's responses in the generic netlink family IPVS, for {@link IpvsNetlinkClient}.
 * It is the counterpart of {@link IpvsRequests}.
 *
 * <p>Each method expects a reader that is positioned before the first attribute of a message.
 * Unknown attributes of newer kernels are skipped, and attributes that older kernels lack count as
 * 0.
 */
final class IpvsResponses {
  private static final int SVC_F_HASHED = 2;

  /** Members of STATS64: five totals, then their rates. */
  private static final int STATISTICS = 10;

  private IpvsResponses() {}

  /**
   * Decodes a service. Returns empty if IPVS does not balance the service's protocol; the kernel
   * lets anybody add such a service.
   */
  static Optional<KernelService.Listed> service(NetlinkReader in) {
    boolean ipv6 = false;
    int protocol = 0;
    byte[] address = {};
    int port = 0;
    long mark = 0;
    String scheduler = "none";
    int flags = 0;
    long timeout = 0;
    int netmask = 0;
    String engine = null;
    KernelStats stats = KernelStats.NONE;
    enter(in, SERVICE);
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case SVC_AF -> ipv6 = in.attributeU16() == Sockaddr.AF_INET6;
        case SVC_PROTOCOL -> protocol = in.attributeU16();
        case SVC_ADDR -> address = in.attributeBytes();
        case SVC_PORT -> port = port(in);
        case SVC_FWMARK -> mark = unsigned(in);
        case SVC_SCHED_NAME -> scheduler = in.attributeString();
        case SVC_FLAGS -> flags = in.attributeU32() & ~SVC_F_HASHED;
        case SVC_TIMEOUT -> timeout = unsigned(in);
        case SVC_NETMASK -> netmask = in.attributeU32();
        case SVC_PE_NAME -> engine = in.attributeString();
        case SVC_STATS64 -> stats = stats(in);
        default -> {}
      }
    }
    if (mark == 0 && !isSupportedProtocol(protocol)) {
      return Optional.empty();
    }
    VirtualServer.Key key =
        mark != 0
            ? VirtualServer.Key.ofMark(mark, ipv6 ? 6 : 4)
            : new VirtualServer.Key(address(address, ipv6), port, Protocol.of(protocol));
    int prefix = ipv6 ? netmask : Integer.bitCount(netmask);
    return Optional.of(
        new KernelService.Listed(
            new KernelService(key, scheduler, flags, timeout, prefix, engine), stats));
  }

  private static boolean isSupportedProtocol(int protocol) {
    return Arrays.stream(Protocol.values()).anyMatch(p -> p.number() == protocol);
  }

  static KernelServer.Listed server(NetlinkReader in) {
    byte[] address = {};
    int port = 0;
    int tunnelPort = 0;
    KernelStats stats = KernelStats.NONE;
    long[] numbers = new long[DEST_TUN_FLAGS + 1];
    enter(in, DEST);
    while (in.nextAttribute()) {
      int type = in.attributeType();
      switch (type) {
        case DEST_ADDR -> address = in.attributeBytes();
        case DEST_PORT -> port = port(in);
        case DEST_TUN_PORT -> tunnelPort = port(in);
        case DEST_STATS64 -> stats = stats(in);
        case DEST_TUN_TYPE -> numbers[type] = in.attributeU8(0);
        case DEST_ADDR_FAMILY, DEST_TUN_FLAGS -> numbers[type] = in.attributeU16();
        case DEST_FWD_METHOD,
            DEST_WEIGHT,
            DEST_U_THRESH,
            DEST_L_THRESH,
            DEST_ACTIVE_CONNS,
            DEST_INACT_CONNS,
            DEST_PERSIST_CONNS ->
            numbers[type] = unsigned(in);
        default -> {}
      }
    }
    var server =
        new KernelServer(
            new RealKey(address(address, numbers[DEST_ADDR_FAMILY] == Sockaddr.AF_INET6), port),
            value(METHODS, numbers[DEST_FWD_METHOD]),
            (int) numbers[DEST_WEIGHT],
            numbers[DEST_U_THRESH],
            numbers[DEST_L_THRESH],
            new Tunnel(
                value(TUNNELS, numbers[DEST_TUN_TYPE]),
                tunnelPort,
                value(CHECKSUMS, numbers[DEST_TUN_FLAGS])));
    return new KernelServer.Listed(
        server,
        numbers[DEST_ACTIVE_CONNS],
        numbers[DEST_INACT_CONNS],
        numbers[DEST_PERSIST_CONNS],
        stats);
  }

  static KernelSyncDaemon daemon(NetlinkReader in) {
    long state = 0;
    String device = "";
    int id = 0;
    int length = 0;
    InetAddress group = null;
    int port = 0;
    int ttl = 0;
    enter(in, DAEMON);
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case DAEMON_STATE -> state = unsigned(in);
        case DAEMON_MCAST_IFN -> device = in.attributeString();
        case DAEMON_SYNC_ID -> id = in.attributeU32();
        case DAEMON_SYNC_MAXLEN -> length = in.attributeU16();
        case DAEMON_MCAST_GROUP -> group = address(in.attributeBytes(), false);
        case DAEMON_MCAST_GROUP6 -> group = address(in.attributeBytes(), true);
        case DAEMON_MCAST_PORT -> port = in.attributeU16();
        case DAEMON_MCAST_TTL -> ttl = in.attributeU8(0);
        default -> {}
      }
    }
    return new KernelSyncDaemon(value(ROLES, state - 1), device, id, length, group, port, ttl);
  }

  /**
   * Decodes the timeouts. The kernel accepts larger values than a data plane can have, so these are
   * clamped to the maximum.
   */
  static ServiceTable.Timeouts timeouts(NetlinkReader in) {
    int[] seconds = new int[TIMEOUT_UDP + 1];
    while (in.nextAttribute()) {
      if (in.attributeType() < seconds.length) {
        seconds[in.attributeType()] =
            Math.clamp(unsigned(in), 0, ServiceTable.Timeouts.MAX_SECONDS);
      }
    }
    return new ServiceTable.Timeouts(
        seconds[TIMEOUT_TCP], seconds[TIMEOUT_TCP_FIN], seconds[TIMEOUT_UDP]);
  }

  static IpvsNetlinkClient.Summary info(NetlinkReader in) {
    int version = 0;
    long size = 0;
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case INFO_VERSION -> version = in.attributeU32();
        case INFO_CONN_TAB_SIZE -> size = unsigned(in);
        default -> {}
      }
    }
    return new IpvsNetlinkClient.Summary(
        (version >> 16 & 0xff) + "." + (version >> 8 & 0xff) + "." + (version & 0xff), size);
  }

  private static KernelStats stats(NetlinkReader in) {
    long[] n = new long[STATISTICS + 1];
    long outside = in.enter(0);
    while (in.nextAttribute()) {
      if (in.attributeType() <= STATISTICS) {
        n[in.attributeType()] = in.attributeU64();
      }
    }
    in.leave(outside);
    var stats =
        new KernelStats(
            new DataPlane.Counters(n[1], n[2], n[3], n[4], n[5]),
            new DataPlane.Counters(n[6], n[7], n[8], n[9], n[10]));
    return stats.equals(KernelStats.NONE) ? KernelStats.NONE : stats;
  }

  /**
   * Moves the reader into the nested attribute of the given type, and does not return from it. If
   * there is no such attribute, the reader ends up at the end of the message.
   */
  private static void enter(NetlinkReader in, int type) {
    while (in.nextAttribute()) {
      if (in.attributeType() == type) {
        long _ = in.enter(0);
        return;
      }
    }
  }

  /**
   * Maps a number from the kernel to its value. The kernel also stores invalid numbers, which are
   * clamped to the nearest valid one.
   */
  private static <T> T value(List<T> values, long number) {
    return values.get(Math.clamp(number, 0, values.size() - 1));
  }

  private static InetAddress address(byte[] bytes, boolean ipv6) {
    return Addresses.of(Arrays.copyOf(bytes, ipv6 ? ADDRESS_BYTES : 4));
  }

  private static int port(NetlinkReader in) {
    return in.attributeU8(0) << 8 | in.attributeU8(1);
  }

  private static long unsigned(NetlinkReader in) {
    return Integer.toUnsignedLong(in.attributeU32());
  }
}
