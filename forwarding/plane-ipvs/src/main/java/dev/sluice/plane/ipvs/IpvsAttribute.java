package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Tunnel;
import java.util.List;

/**
 * The attribute numbers and enum values of the generic netlink family IPVS, shared by {@link
 * IpvsRequests} and {@link IpvsResponses}. They come from {@code linux/ip_vs.h}, with shortened
 * names. The kernel calls a real server a destination ({@code DEST}).
 */
final class IpvsAttribute {
  static final int SERVICE = 1;
  static final int DEST = 2;
  static final int DAEMON = 3;
  static final int TIMEOUT_TCP = 4;
  static final int TIMEOUT_TCP_FIN = 5;
  static final int TIMEOUT_UDP = 6;

  static final int SVC_AF = 1;
  static final int SVC_PROTOCOL = 2;
  static final int SVC_ADDR = 3;
  static final int SVC_PORT = 4;
  static final int SVC_FWMARK = 5;
  static final int SVC_SCHED_NAME = 6;
  static final int SVC_FLAGS = 7;
  static final int SVC_TIMEOUT = 8;
  static final int SVC_NETMASK = 9;
  static final int SVC_PE_NAME = 11;
  static final int SVC_STATS64 = 12;

  static final int DEST_ADDR = 1;
  static final int DEST_PORT = 2;
  static final int DEST_FWD_METHOD = 3;
  static final int DEST_WEIGHT = 4;
  static final int DEST_U_THRESH = 5;
  static final int DEST_L_THRESH = 6;
  static final int DEST_ACTIVE_CONNS = 7;
  static final int DEST_INACT_CONNS = 8;
  static final int DEST_PERSIST_CONNS = 9;
  static final int DEST_ADDR_FAMILY = 11;
  static final int DEST_STATS64 = 12;
  static final int DEST_TUN_TYPE = 13;
  static final int DEST_TUN_PORT = 14;
  static final int DEST_TUN_FLAGS = 15;

  static final int DAEMON_STATE = 1;
  static final int DAEMON_MCAST_IFN = 2;
  static final int DAEMON_SYNC_ID = 3;
  static final int DAEMON_SYNC_MAXLEN = 4;
  static final int DAEMON_MCAST_GROUP = 5;
  static final int DAEMON_MCAST_GROUP6 = 6;
  static final int DAEMON_MCAST_PORT = 7;
  static final int DAEMON_MCAST_TTL = 8;

  static final int INFO_VERSION = 1;
  static final int INFO_CONN_TAB_SIZE = 2;

  /** Bytes of union nf_inet_addr. */
  static final int ADDRESS_BYTES = 16;

  /** The values of DEST_FWD_METHOD, from 0. */
  static final List<KernelServer.Method> METHODS = List.of(KernelServer.Method.values());

  /** The values of DEST_TUN_TYPE, from 0. */
  static final List<Tunnel.Type> TUNNELS =
      List.of(Tunnel.Type.IPIP, Tunnel.Type.GUE, Tunnel.Type.GRE);

  /** The values of DEST_TUN_FLAGS, from 0. */
  static final List<Tunnel.Checksum> CHECKSUMS =
      List.of(Tunnel.Checksum.NONE, Tunnel.Checksum.CSUM, Tunnel.Checksum.REMCSUM);

  /** The values of DAEMON_STATE, from 1. */
  static final List<KernelSyncDaemon.Role> ROLES = List.of(KernelSyncDaemon.Role.values());

  private IpvsAttribute() {}
}
