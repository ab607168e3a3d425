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
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_ADDR;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_ADDR_FAMILY;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_FWD_METHOD;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_L_THRESH;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_FLAGS;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_PORT;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_TUN_TYPE;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_U_THRESH;
import static dev.sluice.plane.ipvs.IpvsAttribute.DEST_WEIGHT;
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
import static dev.sluice.plane.ipvs.IpvsAttribute.SVC_TIMEOUT;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_TCP;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_TCP_FIN;
import static dev.sluice.plane.ipvs.IpvsAttribute.TIMEOUT_UDP;
import static dev.sluice.plane.ipvs.IpvsAttribute.TUNNELS;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.GenericNetlink.Request;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Encodes the requests of the generic netlink family IPVS, for {@link IpvsNetlinkClient}: the
 * queries, and one request for each {@link KernelChange}. Attributes are written in the same order
 * as ipvsadm writes them. {@link IpvsResponses} decodes the responses.
 */
final class IpvsRequests {
  private static final int NEW_SERVICE = 1;
  private static final int SET_SERVICE = 2;
  private static final int DEL_SERVICE = 3;
  private static final int GET_SERVICE = 4;
  private static final int NEW_DEST = 5;
  private static final int SET_DEST = 6;
  private static final int DEL_DEST = 7;
  private static final int GET_DEST = 8;
  private static final int NEW_DAEMON = 9;
  private static final int DEL_DAEMON = 10;
  private static final int GET_DAEMON = 11;
  private static final int SET_CONFIG = 12;
  private static final int GET_CONFIG = 13;
  private static final int GET_INFO = 15;
  private static final int ZERO = 16;
  private static final int FLUSH = 17;

  private static final int NLA_F_NESTED = 0x8000;

  static final Request SERVICES = new Request(GET_SERVICE, _ -> {});
  static final Request DAEMONS = new Request(GET_DAEMON, _ -> {});
  static final Request TIMEOUTS = new Request(GET_CONFIG, _ -> {});
  static final Request INFO = new Request(GET_INFO, _ -> {});

  private IpvsRequests() {}

  static Request service(VirtualServer.Key key) {
    return new Request(GET_SERVICE, serviceKey(key));
  }

  static Request servers(VirtualServer.Key service) {
    return new Request(GET_DEST, serviceKey(service));
  }

  static Request of(KernelChange change) {
    return switch (change) {
      case KernelChange.AddService c -> new Request(NEW_SERVICE, allAttributes(c.service()));
      case KernelChange.EditService c -> new Request(SET_SERVICE, allAttributes(c.service()));
      case KernelChange.DeleteService c -> new Request(DEL_SERVICE, serviceKey(c.service()));
      case KernelChange.AddServer c ->
          new Request(NEW_DEST, serviceKey(c.service()).andThen(allAttributes(c.server())));
      case KernelChange.EditServer c ->
          new Request(SET_DEST, serviceKey(c.service()).andThen(allAttributes(c.server())));
      case KernelChange.DeleteServer c ->
          new Request(
              DEL_DEST, serviceKey(c.service()).andThen(nested(DEST, out -> key(out, c.server()))));
      case KernelChange.Zero(VirtualServer.Key key) ->
          new Request(ZERO, key == null ? _ -> {} : serviceKey(key));
      case KernelChange.Flush _ -> new Request(FLUSH, _ -> {});
      case KernelChange.SetTimeouts c ->
          new Request(SET_CONFIG, out -> timeouts(out, c.timeouts()));
      case KernelChange.StartDaemon c ->
          new Request(NEW_DAEMON, nested(DAEMON, out -> daemon(out, c.daemon())));
      case KernelChange.StopDaemon c ->
          new Request(DEL_DAEMON, nested(DAEMON, out -> role(out, c.role())));
    };
  }

  private static Consumer<NetlinkWriter> nested(int type, Consumer<NetlinkWriter> inside) {
    return out -> {
      int start = out.nest(type | NLA_F_NESTED);
      inside.accept(out);
      out.end(start);
    };
  }

  private static Consumer<NetlinkWriter> serviceKey(VirtualServer.Key key) {
    return nested(SERVICE, out -> key(out, key));
  }

  private static void key(NetlinkWriter out, VirtualServer.Key key) {
    out.attributeU16(SVC_AF, Addresses.family(key.address()));
    if (key.mark() != 0) {
      out.attributeU32(SVC_FWMARK, (int) key.mark());
    } else {
      out.attributeU16(SVC_PROTOCOL, key.protocol().number())
          .attribute(SVC_ADDR, padded(key.address()))
          .attribute(SVC_PORT, port(key.port()));
    }
  }

  private static Consumer<NetlinkWriter> allAttributes(KernelService s) {
    return nested(
        SERVICE,
        out -> {
          key(out, s.key());
          out.attributeString(SVC_SCHED_NAME, s.scheduler());
          if (s.engine() != null) {
            out.attributeString(SVC_PE_NAME, s.engine());
          }
          int flags = out.nest(SVC_FLAGS);
          out.u32(s.flags()).u32(~0).end(flags).attributeU32(SVC_TIMEOUT, (int) s.timeoutSeconds());
          if (s.key().ipv6()) {
            out.attributeU32(SVC_NETMASK, s.clientPrefix());
          } else {
            int mask = (int) (-1L << (32 - s.clientPrefix()));
            out.attribute(SVC_NETMASK, ByteBuffer.allocate(4).putInt(mask).array());
          }
        });
  }

  private static void key(NetlinkWriter out, RealKey key) {
    out.attributeU16(DEST_ADDR_FAMILY, Addresses.family(key.address()))
        .attribute(DEST_ADDR, padded(key.address()))
        .attribute(DEST_PORT, port(key.port()));
  }

  private static Consumer<NetlinkWriter> allAttributes(KernelServer s) {
    return nested(
        DEST,
        out -> {
          key(out, s.key());
          out.attributeU32(DEST_FWD_METHOD, METHODS.indexOf(s.method()))
              .attributeU32(DEST_WEIGHT, s.weight())
              .attributeU8(DEST_TUN_TYPE, TUNNELS.indexOf(s.tunnel().type()))
              .attribute(DEST_TUN_PORT, port(s.tunnel().port()))
              .attributeU16(DEST_TUN_FLAGS, CHECKSUMS.indexOf(s.tunnel().checksum()))
              .attributeU32(DEST_U_THRESH, (int) s.upperThreshold())
              .attributeU32(DEST_L_THRESH, (int) s.lowerThreshold());
        });
  }

  private static void timeouts(NetlinkWriter out, ServiceTable.Timeouts t) {
    out.attributeU32(TIMEOUT_TCP, t.tcp())
        .attributeU32(TIMEOUT_TCP_FIN, t.tcpFin())
        .attributeU32(TIMEOUT_UDP, t.udp());
  }

  private static void role(NetlinkWriter out, KernelSyncDaemon.Role role) {
    out.attributeU32(DAEMON_STATE, 1 + ROLES.indexOf(role));
  }

  private static void daemon(NetlinkWriter out, KernelSyncDaemon d) {
    role(out, d.role());
    out.attributeString(DAEMON_MCAST_IFN, d.interfaceName())
        .attributeU32(DAEMON_SYNC_ID, d.syncId());
    if (d.maxLength() != 0) {
      out.attributeU16(DAEMON_SYNC_MAXLEN, d.maxLength());
    }
    InetAddress group = d.group();
    if (group != null) {
      out.attribute(
          group instanceof Inet6Address ? DAEMON_MCAST_GROUP6 : DAEMON_MCAST_GROUP,
          group.getAddress());
    }
    if (d.port() != 0) {
      out.attributeU16(DAEMON_MCAST_PORT, d.port()); // the only port in the host's byte order
    }
    if (d.ttl() != 0) {
      out.attributeU8(DAEMON_MCAST_TTL, d.ttl());
    }
  }

  private static byte[] padded(InetAddress address) {
    return Arrays.copyOf(address.getAddress(), ADDRESS_BYTES);
  }

  private static byte[] port(int port) {
    return new byte[] {(byte) (port >> 8), (byte) port};
  }
}
