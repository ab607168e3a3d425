package dev.sluice.linux.nftables;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.netlink.NetlinkSocket;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.linux.netlink.Rtnetlink;
import dev.sluice.linux.socket.StreamSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * TCP connections that are made to one host and carry another destination address on the wire, as a
 * director's frames do that forwards by direct routing. The socket connects to the host's own
 * address; behind the neighbour table, where the frame has its MAC address already, nftables writes
 * the other address into it, and takes it out of the answers before the stack sees them. So it also
 * works where the other address is one of this machine.
 *
 * <pre>
 *   out  a packet with our priority: hosts[our port, our address] = the host that is meant;
 *        vips[priority] becomes the destination
 *   in   a packet from one of the swapped addresses: hosts[…] becomes its source
 * </pre>
 *
 * <p>The table is of family netdev and belongs to our netlink socket: it goes with it, also when
 * the process is killed. Needs CAP_NET_ADMIN; one thread at a time.
 */
public final class DestinationRewrite implements AutoCloseable {
  /** Above what programs and qdiscs use; the four lowest bits choose a band of pfifo_fast. */
  private static final int PREFIX = 0x51c00000;

  private static final int PREFIX_MASK = 0xfff00000;
  private static final int INDEX_SHIFT = 4;
  private static final int MOST = (~PREFIX_MASK >>> INDEX_SHIFT) - 1;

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
  private static final int FLAGS = 13;
  private static final int SYN = 2;

  /** Numbers of nft(8) for the types of keys; in a concatenation each has six bits. */
  private static final int PRIORITY = 23;

  private static final int PORT = 13;
  private static final int TYPE_BITS = 6;

  /** A handshake may last a minute; a port that is used again overwrites its entry. */
  private static final long REMEMBERED_MILLIS = 120_000;

  /** The registers of four bytes begin at this number. */
  private static final int KEY = 8;

  private static final int VALUE = 16;

  /** The places of the addresses in the header, and nft(8)'s number for their type. */
  private enum Family {
    IPV4(0x0800, 4, 12, 16, 10, 7),
    IPV6(0x86dd, 16, 8, 24, 0, 8);

    final int etherType;
    final int width;
    final int source;
    final int destination;

    /** 0: the header has none. */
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
  private final Map<InetAddress, Integer> swaps = new HashMap<>();
  private final Set<Integer> devices = new HashSet<>();

  private DestinationRewrite(NetlinkSocket socket) {
    this.socket = socket;
    this.table =
        "sluice_check_" + Integer.toHexString(ThreadLocalRandom.current().nextInt() | 1 << 31);
  }

  /**
   * Sets up the table, without any address yet.
   *
   * @throws UnsupportedKernelException when the kernel cannot
   */
  public static DestinationRewrite open() {
    var made = new DestinationRewrite(NetlinkSocket.open(Nftables.NETLINK_NETFILTER));
    try {
      made.setUp();
      return made;
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  private void setUp() {
    NetlinkSocket.Transaction batch = Nftables.begin(socket);
    NetlinkWriter out =
        message(batch, Nftables.NEWTABLE, Rtnetlink.NLM_F_CREATE).attributeString(1, table);
    NetlinkWriter _ = Nftables.be32(out, 2, TABLE_OWNER);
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
        message(batch, Nftables.NEWSET, Rtnetlink.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(2, name);
    Nftables.be32(Nftables.be32(Nftables.be32(out, 3, flags), 4, keyType), 5, keyBytes);
    if ((flags & SET_MAP) != 0) {
      Nftables.be32(Nftables.be32(out, 6, f.dataType), 7, f.width);
    }
    Nftables.be32(out, 10, id);
    if ((flags & SET_EVAL) != 0) {
      int description = out.nest(9 | Nftables.NLA_F_NESTED);
      Nftables.be32(out, 1, 65_535).end(description);
      be64(out, 11, REMEMBERED_MILLIS);
    }
  }

  /**
   * The {@link StreamSocket.Options#priority} with which a socket's packets carry this address.
   *
   * @throws SyscallException when the kernel refuses
   */
  public int to(InetAddress address) {
    Integer known = swaps.get(address);
    if (known != null) {
      return known;
    }
    if (swaps.size() >= MOST) {
      throw new SyscallException(
          "netlink",
          Errno.ENOSPC,
          "check through " + Addresses.text(address),
          "too many addresses");
    }
    int swap = PREFIX | (swaps.size() + 1) << INDEX_SHIFT;
    Family f = address instanceof Inet4Address ? Family.IPV4 : Family.IPV6;
    NetlinkSocket.Transaction batch = Nftables.begin(socket);
    element(batch, f.swapped(), address.getAddress(), null);
    element(batch, f.vips(), little(swap), address.getAddress());
    commit(batch, "set up through_vip checks for the address " + Addresses.text(address));
    swaps.put(address, swap);
    return swap;
  }

  private void element(
      NetlinkSocket.Transaction batch, String set, byte[] key, byte @Nullable [] value) {
    NetlinkWriter out =
        message(batch, Nftables.NEWSETELEM, Rtnetlink.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(2, set);
    int list = out.nest(3 | Nftables.NLA_F_NESTED);
    int element = out.nest(Nftables.LIST_ELEM | Nftables.NLA_F_NESTED);
    Nftables.data(out, 1, key);
    if (value != null) {
      Nftables.data(out, 2, value);
    }
    out.end(element).end(list);
  }

  /** Whether {@link #device} was called for this one. The chains of a device go with it. */
  public boolean knows(int ifindex) {
    return devices.contains(ifindex);
  }

  /**
   * Makes it work for packets that leave by this device; repeated calls do no harm.
   *
   * @throws UnsupportedKernelException when the kernel cannot look at what leaves
   */
  public void device(int ifindex, String name) {
    if (devices.contains(ifindex)) {
      return;
    }
    NetlinkSocket.Transaction batch = Nftables.begin(socket);
    chain(batch, "out-" + ifindex, name, EGRESS);
    chain(batch, "in-" + ifindex, name, INGRESS);
    for (Family f : Family.values()) {
      out(batch, "out-" + ifindex, f, true);
      out(batch, "out-" + ifindex, f, false);
      in(batch, "in-" + ifindex, f);
    }
    commit(batch, "set up through_vip checks on " + name);
    devices.add(ifindex);
  }

  private void chain(NetlinkSocket.Transaction batch, String name, String device, int hook) {
    NetlinkWriter out =
        message(batch, Nftables.NEWCHAIN, Rtnetlink.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(3, name);
    int nested = out.nest(4 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out, 1, hook), 2, 0)
        .attributeString(3, device)
        .end(nested)
        .attributeString(7, "filter");
  }

  /**
   * Adds a rule for packets that leave.
   *
   * @param first a SYN: what its port meant before is forgotten, as an update would keep it
   */
  private void out(NetlinkSocket.Transaction batch, String chain, Family f, boolean first) {
    NetlinkWriter out = rule(batch, chain);
    int list = out.nest(4 | Nftables.NLA_F_NESTED);
    // Packets of others end here, after one comparison.
    meta(out, META_PRIORITY);
    masked(out, little(PREFIX_MASK));
    equal(out, little(PREFIX));
    ofFamily(out, f);
    if (first) {
      load(out, KEY, TRANSPORT, FLAGS, 1);
      masked(out, new byte[] {SYN});
      equal(out, new byte[] {SYN});
    }
    load(out, KEY, TRANSPORT, 0, 2);
    load(out, KEY + 1, NETWORK, f.source, f.width);
    load(out, VALUE, NETWORK, f.destination, f.width);
    dynamic(out, f.hosts(), first ? DELETE : UPDATE);
    if (!first) {
      meta(out, META_PRIORITY);
      lookup(out, f.vips(), KEY);
      store(out, KEY, f, f.destination);
    }
    out.end(list);
  }

  /** Adds the rule for packets that come in. */
  private void in(NetlinkSocket.Transaction batch, String chain, Family f) {
    NetlinkWriter out = rule(batch, chain);
    int list = out.nest(4 | Nftables.NLA_F_NESTED);
    ofFamily(out, f);
    load(out, KEY, NETWORK, f.source, f.width);
    lookup(out, f.swapped(), 0);
    load(out, KEY, TRANSPORT, 2, 2);
    load(out, KEY + 1, NETWORK, f.destination, f.width);
    lookup(out, f.hosts(), VALUE);
    store(out, VALUE, f, f.source);
    out.end(list);
  }

  private NetlinkWriter rule(NetlinkSocket.Transaction batch, String chain) {
    return message(batch, Nftables.NEWRULE, Rtnetlink.NLM_F_CREATE | Rtnetlink.NLM_F_APPEND)
        .attributeString(1, table)
        .attributeString(2, chain);
  }

  private static void ofFamily(NetlinkWriter out, Family f) {
    meta(out, META_PROTOCOL);
    equal(out, new byte[] {(byte) (f.etherType >> 8), (byte) f.etherType});
    meta(out, META_L4PROTO);
    equal(out, new byte[] {TCP});
  }

  private static void meta(NetlinkWriter out, int key) {
    int element = Nftables.element(out, "meta");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out, 1, KEY), 2, key).end(data).end(element);
  }

  private static void masked(NetlinkWriter out, byte[] mask) {
    int element = Nftables.element(out, "bitwise");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(Nftables.be32(out, 1, KEY), 2, KEY), 3, mask.length);
    Nftables.data(out, 4, mask);
    Nftables.data(out, 5, new byte[mask.length]);
    out.end(data).end(element);
  }

  private static void equal(NetlinkWriter out, byte[] value) {
    int element = Nftables.element(out, "cmp");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out, 1, KEY), 2, 0);
    Nftables.data(out, 3, value);
    out.end(data).end(element);
  }

  private static void load(NetlinkWriter out, int register, int base, int offset, int length) {
    int element = Nftables.element(out, "payload");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out, 1, register), 2, base);
    Nftables.be32(Nftables.be32(out, 3, offset), 4, length).end(data).end(element);
  }

  /** Writes an address into the packet; the checksums follow. */
  private static void store(NetlinkWriter out, int register, Family f, int offset) {
    int element = Nftables.element(out, "payload");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out, 2, NETWORK), 3, offset);
    Nftables.be32(Nftables.be32(out, 4, f.width), 5, register);
    Nftables.be32(Nftables.be32(out, 6, f.checksum == 0 ? 0 : 1), 7, f.checksum);
    Nftables.be32(out, 8, 1).end(data).end(element);
  }

  /** Ends the rule where the set has no such key; {@code into} 0: a set without values. */
  private static void lookup(NetlinkWriter out, String set, int into) {
    int element = Nftables.element(out, "lookup");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(out.attributeString(1, set), 2, KEY);
    if (into != 0) {
      Nftables.be32(out, 3, into);
    }
    out.end(data).end(element);
  }

  private static void dynamic(NetlinkWriter out, String map, int operation) {
    int element = Nftables.element(out, "dynset");
    int data = out.nest(2 | Nftables.NLA_F_NESTED);
    Nftables.be32(Nftables.be32(out.attributeString(1, map), 3, operation), 4, KEY);
    Nftables.be32(out, 5, VALUE).end(data).end(element);
  }

  private static NetlinkWriter message(NetlinkSocket.Transaction batch, int type, int flags) {
    return batch.message(type, flags).u8(NFPROTO_NETDEV).u8(0).u16(0);
  }

  private static void be64(NetlinkWriter out, int type, long value) {
    int start = out.nest(type);
    out.u32(Integer.reverseBytes((int) (value >>> 32)))
        .u32(Integer.reverseBytes((int) value))
        .end(start);
  }

  private static byte[] little(int value) {
    return new byte[] {
      (byte) value, (byte) (value >> 8), (byte) (value >> 16), (byte) (value >> 24)
    };
  }

  private static void commit(NetlinkSocket.Transaction batch, String attempt) {
    NetlinkSocket.@Nullable Refusal refusal = Nftables.end(batch, attempt);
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
