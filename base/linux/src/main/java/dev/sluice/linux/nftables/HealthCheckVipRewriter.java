package dev.sluice.linux.nftables;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.netlink.NetlinkSocket;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.linux.netlink.RtnetlinkConstants;
import dev.sluice.linux.socket.TcpClientSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Lets a health check reach a real server the way direct routing does: its packets go to the
 * server's MAC address, but carry the VIP as their destination. This implements the check option
 * {@code through_vip}.
 *
 * <p>The check's socket connects to the server's own address, with a socket priority from {@link
 * #registerVip} that selects the VIP. An nftables egress rule, which runs after the frame has got
 * its MAC address, replaces the destination with the VIP. An ingress rule restores the server's
 * address in the replies before the stack sees them, so this works even if this host has the VIP
 * itself.
 *
 * <pre>
 *   egress   a packet with such a priority:  hosts[local port, local address] = destination
 *                                            destination = vips[priority]
 *   ingress  a packet from one of the VIPs:  source = hosts[local port, local address]
 * </pre>
 *
 * <p>The table has the family netdev and is owned by the netlink socket, so the kernel removes it
 * when the socket closes, even if the process is killed. Requires CAP_NET_ADMIN. One thread at a
 * time may use it.
 */
public final class HealthCheckVipRewriter implements AutoCloseable {
  /**
   * The upper bits of the socket priorities that select a VIP. They are above the priorities that
   * programs and qdiscs use. The lowest four bits stay zero, because they choose a band of
   * pfifo_fast.
   */
  private static final int PREFIX = 0x51c00000;

  private static final int PREFIX_MASK = 0xfff00000;
  private static final int INDEX_SHIFT = 4;
  private static final int MAX_ADDRESSES = (~PREFIX_MASK >>> INDEX_SHIFT) - 1;

  private static final int NFPROTO_NETDEV = 5;
  private static final int TABLE_OWNER = 2;
  private static final int SET_MAP = 8;
  private static final int SET_TIMEOUT = 16;
  private static final int SET_EVAL = 32;
  private static final int INGRESS = 0;
  private static final int EGRESS = 1;
  private static final int META_PROTOCOL = 1;
  private static final int META_PRIORITY = 2;
  private static final int META_L4PROTO = 16;
  private static final int NETWORK = 1;
  private static final int TRANSPORT = 2;
  private static final int UPDATE = 1;
  private static final int DELETE = 2;
  private static final int TCP = 6;
  private static final int TCP_FLAGS_OFFSET = 13;
  private static final int SYN = 2;

  /**
   * The numbers that nft(8) uses for key types. In a concatenated key, each type takes six bits.
   */
  private static final int PRIORITY = 23;

  private static final int PORT = 13;
  private static final int TYPE_BITS = 6;

  /**
   * How long an entry of the hosts map lives. A handshake may take a minute, and a reused port
   * overwrites its entry.
   */
  private static final long HOST_ENTRY_TIMEOUT_MILLIS = 120_000;

  /** The first of the 32-bit nftables registers (NFT_REG32_00). */
  private static final int KEY_REGISTER = 8;

  private static final int VALUE_REGISTER = 16;

  /**
   * An IP version, with the offsets of the addresses in its header and nft(8)'s number for its
   * address type.
   */
  private enum Family {
    IPV4(0x0800, 4, 12, 16, 10, 7),
    IPV6(0x86dd, 16, 8, 24, 0, 8);

    final int etherType;
    final int width;
    final int source;
    final int destination;

    /** The offset of the header checksum, or 0 if the header has none. */
    final int checksum;

    final int dataType;

    Family(int etherType, int width, int source, int destination, int checksum, int dataType) {
      this.etherType = etherType;
      this.width = width;
      this.source = source;
      this.destination = destination;
      this.checksum = checksum;
      this.dataType = dataType;
    }

    String vips() {
      return this == IPV4 ? "vips4" : "vips6";
    }

    String swapped() {
      return this == IPV4 ? "swapped4" : "swapped6";
    }

    String hosts() {
      return this == IPV4 ? "hosts4" : "hosts6";
    }
  }

  private final NetlinkSocket socket;
  private final String table;
  private final Map<InetAddress, Integer> priorityByVip = new HashMap<>();
  private final Set<Integer> devices = new HashSet<>();

  private HealthCheckVipRewriter(NetlinkSocket socket) {
    this.socket = socket;
    this.table =
        "sluice_check_" + Integer.toHexString(ThreadLocalRandom.current().nextInt() | 1 << 31);
  }

  /**
   * Creates the nftables table, without any VIPs.
   *
   * @throws UnsupportedKernelException if the kernel lacks the necessary nftables support
   */
  public static HealthCheckVipRewriter open() {
    var made = new HealthCheckVipRewriter(NetlinkSocket.open(NftablesClient.NETLINK_NETFILTER));
    try {
      made.setUp();
      return made;
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  private void setUp() {
    NetlinkSocket.Transaction batch = NftablesClient.begin(socket);
    NetlinkWriter out =
        message(batch, NftablesClient.NEWTABLE, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table);
    NetlinkWriter _ = NftablesClient.be32(out, 2, TABLE_OWNER);
    int id = 0;
    for (Family f : Family.values()) {
      set(batch, f.swapped(), ++id, 0, f.dataType, f.width, f);
      set(batch, f.vips(), ++id, SET_MAP, PRIORITY, 4, f);
      int key = PORT << TYPE_BITS | f.dataType;
      set(batch, f.hosts(), ++id, SET_MAP | SET_TIMEOUT | SET_EVAL, key, 4 + f.width, f);
    }
    commit(batch, "set up the nftables table netdev " + table);
  }

  private void set(
      NetlinkSocket.Transaction batch,
      String name,
      int id,
      int flags,
      int keyType,
      int keyBytes,
      Family f) {
    NetlinkWriter out =
        message(batch, NftablesClient.NEWSET, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(2, name);
    NftablesClient.be32(
        NftablesClient.be32(NftablesClient.be32(out, 3, flags), 4, keyType), 5, keyBytes);
    if ((flags & SET_MAP) != 0) {
      NftablesClient.be32(NftablesClient.be32(out, 6, f.dataType), 7, f.width);
    }
    NftablesClient.be32(out, 10, id);
    if ((flags & SET_EVAL) != 0) {
      int description = out.nest(9 | NftablesClient.NLA_F_NESTED);
      NftablesClient.be32(out, 1, 65_535).end(description);
      NftablesClient.be64(out, 11, HOST_ENTRY_TIMEOUT_MILLIS);
    }
  }

  /**
   * Registers a VIP, and returns the {@link TcpClientSocket.Options#priority} that makes a socket's
   * packets carry it as their destination.
   *
   * @throws SyscallException if the kernel rejects the change
   */
  public int registerVip(InetAddress address) {
    Integer known = priorityByVip.get(address);
    if (known != null) {
      return known;
    }
    if (priorityByVip.size() >= MAX_ADDRESSES) {
      throw new SyscallException(
          "netlink",
          Errno.ENOSPC,
          "check through " + Addresses.text(address),
          "too many addresses");
    }
    int socketPriority = PREFIX | (priorityByVip.size() + 1) << INDEX_SHIFT;
    Family f = address instanceof Inet4Address ? Family.IPV4 : Family.IPV6;
    NetlinkSocket.Transaction batch = NftablesClient.begin(socket);
    element(batch, f.swapped(), address.getAddress(), null);
    element(batch, f.vips(), littleEndianBytes(socketPriority), address.getAddress());
    commit(batch, "set up through_vip checks for the address " + Addresses.text(address));
    priorityByVip.put(address, socketPriority);
    return socketPriority;
  }

  private void element(
      NetlinkSocket.Transaction batch, String set, byte[] key, byte @Nullable [] value) {
    NetlinkWriter out =
        message(batch, NftablesClient.NEWSETELEM, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(2, set);
    int list = out.nest(3 | NftablesClient.NLA_F_NESTED);
    int element = out.nest(NftablesClient.LIST_ELEM | NftablesClient.NLA_F_NESTED);
    NftablesClient.data(out, 1, key);
    if (value != null) {
      NftablesClient.data(out, 2, value);
    }
    out.end(element).end(list);
  }

  /**
   * Returns whether {@link #addDevice} has been called for this interface. The kernel removes a
   * device's chains together with the device.
   */
  public boolean hasDevice(int ifindex) {
    return devices.contains(ifindex);
  }

  /**
   * Installs the egress and ingress rules on a device. Repeated calls have no effect.
   *
   * @throws UnsupportedKernelException if the kernel lacks the nftables egress hook
   */
  public void addDevice(int ifindex, String name) {
    if (devices.contains(ifindex)) {
      return;
    }
    NetlinkSocket.Transaction batch = NftablesClient.begin(socket);
    chain(batch, "out-" + ifindex, name, EGRESS);
    chain(batch, "in-" + ifindex, name, INGRESS);
    for (Family f : Family.values()) {
      addEgressRule(batch, "out-" + ifindex, f, true);
      addEgressRule(batch, "out-" + ifindex, f, false);
      addIngressRule(batch, "in-" + ifindex, f);
    }
    commit(batch, "set up through_vip checks on " + name);
    devices.add(ifindex);
  }

  private void chain(NetlinkSocket.Transaction batch, String name, String device, int hook) {
    NetlinkWriter out =
        message(batch, NftablesClient.NEWCHAIN, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(3, name);
    int nested = out.nest(4 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(NftablesClient.be32(out, 1, hook), 2, 0)
        .attributeString(3, device)
        .end(nested)
        .attributeString(7, "filter");
  }

  /**
   * Adds an egress rule.
   *
   * @param first true for the rule that matches a SYN and deletes the port's old entry, because an
   *     update would keep the old value
   */
  private void addEgressRule(
      NetlinkSocket.Transaction batch, String chain, Family f, boolean first) {
    NetlinkWriter out = rule(batch, chain);
    int list = out.nest(4 | NftablesClient.NLA_F_NESTED);
    // All other packets leave the rule here, after a single comparison.
    meta(out, META_PRIORITY);
    NftablesClient.masked(out, KEY_REGISTER, littleEndianBytes(PREFIX_MASK));
    equal(out, littleEndianBytes(PREFIX));
    matchTcpOfFamily(out, f);
    if (first) {
      NftablesClient.payload(out, KEY_REGISTER, TRANSPORT, TCP_FLAGS_OFFSET, 1);
      NftablesClient.masked(out, KEY_REGISTER, new byte[] {SYN});
      equal(out, new byte[] {SYN});
    }
    NftablesClient.payload(out, KEY_REGISTER, TRANSPORT, 0, 2);
    NftablesClient.payload(out, KEY_REGISTER + 1, NETWORK, f.source, f.width);
    NftablesClient.payload(out, VALUE_REGISTER, NETWORK, f.destination, f.width);
    dynamic(out, f.hosts(), first ? DELETE : UPDATE);
    if (!first) {
      meta(out, META_PRIORITY);
      lookup(out, f.vips(), KEY_REGISTER);
      store(out, KEY_REGISTER, f, f.destination);
    }
    out.end(list);
  }

  /** Adds the ingress rule, which restores the server's address as the source of replies. */
  private void addIngressRule(NetlinkSocket.Transaction batch, String chain, Family f) {
    NetlinkWriter out = rule(batch, chain);
    int list = out.nest(4 | NftablesClient.NLA_F_NESTED);
    matchTcpOfFamily(out, f);
    NftablesClient.payload(out, KEY_REGISTER, NETWORK, f.source, f.width);
    lookup(out, f.swapped(), 0);
    NftablesClient.payload(out, KEY_REGISTER, TRANSPORT, 2, 2);
    NftablesClient.payload(out, KEY_REGISTER + 1, NETWORK, f.destination, f.width);
    lookup(out, f.hosts(), VALUE_REGISTER);
    store(out, VALUE_REGISTER, f, f.source);
    out.end(list);
  }

  private NetlinkWriter rule(NetlinkSocket.Transaction batch, String chain) {
    return message(
            batch,
            NftablesClient.NEWRULE,
            RtnetlinkConstants.NLM_F_CREATE | RtnetlinkConstants.NLM_F_APPEND)
        .attributeString(1, table)
        .attributeString(2, chain);
  }

  private static void matchTcpOfFamily(NetlinkWriter out, Family f) {
    meta(out, META_PROTOCOL);
    equal(out, new byte[] {(byte) (f.etherType >> 8), (byte) f.etherType});
    meta(out, META_L4PROTO);
    equal(out, new byte[] {TCP});
  }

  private static void meta(NetlinkWriter out, int key) {
    int element = NftablesClient.element(out, "meta");
    int data = out.nest(2 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(NftablesClient.be32(out, 1, KEY_REGISTER), 2, key).end(data).end(element);
  }

  private static void equal(NetlinkWriter out, byte[] value) {
    int element = NftablesClient.element(out, "cmp");
    int data = out.nest(2 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(NftablesClient.be32(out, 1, KEY_REGISTER), 2, 0);
    NftablesClient.data(out, 3, value);
    out.end(data).end(element);
  }

  /** Adds an expression that writes an address into the packet and updates the checksums. */
  private static void store(NetlinkWriter out, int register, Family f, int offset) {
    int element = NftablesClient.element(out, "payload");
    int data = out.nest(2 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(NftablesClient.be32(out, 2, NETWORK), 3, offset);
    NftablesClient.be32(NftablesClient.be32(out, 4, f.width), 5, register);
    NftablesClient.be32(NftablesClient.be32(out, 6, f.checksum == 0 ? 0 : 1), 7, f.checksum);
    NftablesClient.be32(out, 8, 1).end(data).end(element);
  }

  /**
   * Adds a set lookup, which ends the rule if the key is absent. {@code into} is the register for
   * the mapped value, or 0 for a set without values.
   */
  private static void lookup(NetlinkWriter out, String set, int into) {
    int element = NftablesClient.element(out, "lookup");
    int data = out.nest(2 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(out.attributeString(1, set), 2, KEY_REGISTER);
    if (into != 0) {
      NftablesClient.be32(out, 3, into);
    }
    out.end(data).end(element);
  }

  private static void dynamic(NetlinkWriter out, String map, int operation) {
    int element = NftablesClient.element(out, "dynset");
    int data = out.nest(2 | NftablesClient.NLA_F_NESTED);
    NftablesClient.be32(
        NftablesClient.be32(out.attributeString(1, map), 3, operation), 4, KEY_REGISTER);
    NftablesClient.be32(out, 5, VALUE_REGISTER).end(data).end(element);
  }

  private static NetlinkWriter message(NetlinkSocket.Transaction batch, int type, int flags) {
    return batch.message(type, flags).u8(NFPROTO_NETDEV).u8(0).u16(0);
  }

  private static byte[] littleEndianBytes(int value) {
    return new byte[] {
      (byte) value, (byte) (value >> 8), (byte) (value >> 16), (byte) (value >> 24)
    };
  }

  private static void commit(NetlinkSocket.Transaction batch, String attempt) {
    NetlinkSocket.@Nullable KernelError refusal = NftablesClient.end(batch, attempt);
    if (refusal == null) {
      return;
    }
    if (refusal.errno() == Errno.EOPNOTSUPP || refusal.errno() == Errno.EPROTONOSUPPORT) {
      throw new UnsupportedKernelException(
          "egress hook of nftables (CONFIG_NETFILTER_EGRESS)",
          "5.16",
          "servers cannot be checked through their virtual address; leave out through_vip");
    }
    throw refusal.exception(attempt);
  }

  /** Removes the table. */
  @Override
  public void close() {
    socket.close();
  }
}
