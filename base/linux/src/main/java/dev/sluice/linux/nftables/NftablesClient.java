package dev.sluice.linux.nftables;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.netlink.NetlinkSocket;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.linux.netlink.RtnetlinkConstants;
import dev.sluice.linux.nftables.NftTable.Expression;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Installs and removes nftables tables of the family inet directly through netlink
 * (linux/netfilter/nf_tables.h), without the {@code nft} program. A table ({@link NftTable}) is
 * replaced as a whole in one transaction, so either all of it takes effect or nothing does.
 *
 * <p>It works in the network namespace of the thread that opened it, and requires CAP_NET_ADMIN.
 * One thread at a time may use it.
 */
public final class NftablesClient implements AutoCloseable {
  static final int NETLINK_NETFILTER = 12;
  private static final int SUBSYSTEM = 10;
  private static final int BATCH_BEGIN = 0x10;
  private static final int BATCH_END = 0x11;
  private static final int NFPROTO_INET = 1;
  static final int NEWTABLE = SUBSYSTEM << 8;

  private static final int DELTABLE = SUBSYSTEM << 8 | 2;
  static final int NEWCHAIN = SUBSYSTEM << 8 | 3;
  static final int NEWRULE = SUBSYSTEM << 8 | 6;
  static final int NEWSET = SUBSYSTEM << 8 | 9;
  private static final int GETSET = SUBSYSTEM << 8 | 10;
  static final int NEWSETELEM = SUBSYSTEM << 8 | 12;
  static final int NLA_F_NESTED = 0x8000;
  static final int LIST_ELEM = 1;
  private static final int REGISTER = 1;

  /** The first of the 32-bit registers, which overlap {@link #REGISTER}. */
  private static final int REGISTER32 = 8;

  private static final int SET_TIMEOUT = 16;
  private static final int META_MARK = 3;
  private static final int REGISTER_VERDICT = 0;
  private static final int BASE_NETWORK = 1;
  private static final int BASE_TRANSPORT = 2;
  private static final int META_IIFNAME = 6;
  private static final int META_OIFNAME = 7;
  private static final int META_NFPROTO = 15;
  private static final int META_L4PROTO = 16;
  private static final int CMP_EQ = 0;
  private static final int CMP_LTE = 3;
  private static final int CMP_GTE = 5;
  private static final int REJECT_TCP_RST = 1;
  private static final int REJECT_ICMPX = 2;
  private static final byte ICMPX_PORT_UNREACH = 1;
  private static final int NF_DROP = 0;
  private static final int NF_ACCEPT = 1;

  /**
   * The maximum number of set keys in one message. An attribute's length has only 16 bits, so
   * larger sets need several messages.
   */
  private static final int KEYS_PER_MESSAGE = 1000;

  private final NetlinkSocket socket;
  private final NftTableFingerprint fingerprint;

  private NftablesClient(NetlinkSocket socket) {
    this.socket = socket;
    fingerprint = new NftTableFingerprint(socket);
  }

  /**
   * Opens a netlink socket to nftables.
   *
   * @throws UnsupportedKernelException if the kernel has no netfilter
   */
  public static NftablesClient open() {
    try {
      return new NftablesClient(NetlinkSocket.open(NETLINK_NETFILTER));
    } catch (SyscallException e) {
      if (e.is(Errno.EPROTONOSUPPORT)) {
        throw unsupported();
      }
      throw e;
    }
  }

  private static UnsupportedKernelException unsupported() {
    return new UnsupportedKernelException(
        "nf_tables of family inet (CONFIG_NF_TABLES_INET)",
        "3.14",
        "no_accept cannot drop packets, and the IGMP and MLD reports of VMACs cannot be suppressed");
  }

  /** Replaces a table, or creates it. */
  public void replace(NftTable table) {
    NetlinkSocket.Transaction batch = begin();
    // Create the table first, so that deleting it cannot fail.
    NetlinkWriter _ = table(batch, NEWTABLE, table.name());
    NetlinkWriter _ = table(batch, DELTABLE, table.name());
    NetlinkWriter _ = table(batch, NEWTABLE, table.name());
    int id = 0;
    for (NftTable.KeySet set : table.sets()) {
      id++;
      set(batch, table.name(), set, id);
    }
    for (NftTable.Chain chain : table.chains()) {
      chain(batch, table.name(), chain);
      for (NftTable.Rule rule : chain.rules()) {
        rule(batch, table.name(), chain.name(), rule);
      }
    }
    commit(batch, "set up the nftables table inet " + table.name());
  }

  /**
   * Returns a number that changes when the table is replaced or made dormant, or gains or loses a
   * rule or an element of a set. The result is empty if the table does not exist.
   */
  public OptionalLong fingerprint(String name) {
    return fingerprint.of(name);
  }

  /** Whether there is such a table with such a set. */
  public boolean hasSet(String table, String set) {
    return socket
        .find(
            GETSET,
            out ->
                out.u8(NFPROTO_INET).u8(0).u16(0).attributeString(1, table).attributeString(2, set),
            2,
            "read the nftables table inet " + table)
        .isPresent();
  }

  /** Deletes a table. A table that does not exist is not an error. */
  public void delete(String name) {
    NetlinkSocket.Transaction batch = begin();
    NetlinkWriter _ = table(batch, NEWTABLE, name);
    NetlinkWriter _ = table(batch, DELTABLE, name);
    commit(batch, "remove the nftables table inet " + name);
  }

  private NetlinkSocket.Transaction begin() {
    return begin(socket);
  }

  static NetlinkSocket.Transaction begin(NetlinkSocket socket) {
    NetlinkSocket.Transaction batch = socket.transaction();
    NetlinkWriter _ = batch.message(BATCH_BEGIN, 0).u8(0).u8(0).u8(0).u8(SUBSYSTEM);
    return batch;
  }

  /**
   * Ends and commits a transaction. Returns null if all of it took effect, or else the kernel's
   * error.
   */
  static NetlinkSocket.@Nullable KernelError end(NetlinkSocket.Transaction batch, String attempt) {
    // The kernel does not acknowledge BATCH_END. It acknowledges the last change once all changes
    // are in effect.
    NetlinkWriter _ = batch.acknowledgeLast().message(BATCH_END, 0).u8(0).u8(0).u8(0).u8(SUBSYSTEM);
    return batch.commit(attempt);
  }

  private static void commit(NetlinkSocket.Transaction batch, String attempt) {
    NetlinkSocket.KernelError refusal = end(batch, attempt);
    if (refusal == null) {
      return;
    }
    if (refusal.errno() == Errno.EOPNOTSUPP || refusal.errno() == Errno.EPROTONOSUPPORT) {
      throw unsupported();
    }
    throw refusal.exception(attempt);
  }

  private static NetlinkWriter message(NetlinkSocket.Transaction batch, int type, int flags) {
    return batch.message(type, flags).u8(NFPROTO_INET).u8(0).u16(0);
  }

  private static NetlinkWriter table(NetlinkSocket.Transaction batch, int type, String name) {
    return message(batch, type, type == NEWTABLE ? RtnetlinkConstants.NLM_F_CREATE : 0)
        .attributeString(1, name);
  }

  private static void set(
      NetlinkSocket.Transaction batch, String table, NftTable.KeySet set, int id) {
    NetlinkWriter header =
        message(batch, NEWSET, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(2, set.name());
    NetlinkWriter _ = be32(header, 3, set.lifetime().isZero() ? 0 : SET_TIMEOUT);
    NetlinkWriter _ = be32(be32(be32(header, 4, set.type().number), 5, set.type().bytes), 10, id);
    if (!set.lifetime().isZero()) {
      be64(header, 11, set.lifetime().toMillis());
    }
    List<byte[]> keys = set.keys();
    for (int from = 0; from < keys.size(); from += KEYS_PER_MESSAGE) {
      NetlinkWriter out =
          message(batch, NEWSETELEM, RtnetlinkConstants.NLM_F_CREATE)
              .attributeString(1, table)
              .attributeString(2, set.name());
      int list = be32(out, 4, id).nest(3 | NLA_F_NESTED);
      for (byte[] key : keys.subList(from, Math.min(keys.size(), from + KEYS_PER_MESSAGE))) {
        if (key.length != set.type().bytes) {
          throw new IllegalArgumentException(
              "a key of set " + set.name() + " has " + set.type().bytes + " bytes");
        }
        int element = out.nest(LIST_ELEM | NLA_F_NESTED);
        data(out, 1, key);
        NetlinkWriter _ = out.end(element);
      }
      NetlinkWriter _ = out.end(list);
    }
  }

  private static void chain(NetlinkSocket.Transaction batch, String table, NftTable.Chain chain) {
    NetlinkWriter out =
        message(batch, NEWCHAIN, RtnetlinkConstants.NLM_F_CREATE)
            .attributeString(1, table)
            .attributeString(3, chain.name());
    int hook = out.nest(4 | NLA_F_NESTED);
    NetlinkWriter _ =
        be32(be32(out, 1, chain.hook().number), 2, chain.priority())
            .end(hook)
            .attributeString(7, "filter");
    NetlinkWriter _ = be32(out, 5, NF_ACCEPT);
  }

  private static void rule(
      NetlinkSocket.Transaction batch, String table, String chain, NftTable.Rule rule) {
    NetlinkWriter out =
        message(batch, NEWRULE, RtnetlinkConstants.NLM_F_CREATE | RtnetlinkConstants.NLM_F_APPEND)
            .attributeString(1, table)
            .attributeString(2, chain);
    int list = out.nest(4 | NLA_F_NESTED);
    for (Expression expression : rule.expressions()) {
      expression(out, expression);
    }
    NetlinkWriter _ = out.end(list);
  }

  private static void expression(NetlinkWriter out, Expression expression) {
    switch (expression) {
      case Expression.Family _ -> meta(out, META_NFPROTO);
      case Expression.TransportProtocol _ -> meta(out, META_L4PROTO);
      case Expression.InInterface _ -> meta(out, META_IIFNAME);
      case Expression.OutInterface _ -> meta(out, META_OIFNAME);
      case Expression.NetworkHeader(int offset, int length) ->
          payload(out, REGISTER, BASE_NETWORK, offset, length);
      case Expression.TransportHeader(int offset, int length) ->
          payload(out, REGISTER, BASE_TRANSPORT, offset, length);
      case Expression.Endpoint(var address, int portOffset) -> {
        expression(out, address);
        payload(out, REGISTER32 + address.length() / Integer.BYTES, BASE_TRANSPORT, portOffset, 2);
      }
      case Expression.Mark _ -> meta(out, META_MARK);
      case Expression.And(int mask) -> masked(out, REGISTER, new byte[] {(byte) mask});
      case Expression.EqualTo(int value) -> compare(out, CMP_EQ, value);
      case Expression.Between(int min, int max) -> {
        compare(out, CMP_GTE, min);
        compare(out, CMP_LTE, max);
      }
      case Expression.In(String set) -> {
        int element = element(out, "lookup");
        int data = out.nest(2 | NLA_F_NESTED);
        NetlinkWriter _ = be32(out.attributeString(1, set), 2, REGISTER).end(data).end(element);
      }
      case Expression.Counter _ -> {
        int element = element(out, "counter");
        int data = out.nest(2 | NLA_F_NESTED);
        NetlinkWriter _ = out.end(data).end(element);
      }
      case Expression.Reject(boolean reset) -> {
        int element = element(out, "reject");
        int data = out.nest(2 | NLA_F_NESTED);
        NetlinkWriter _ =
            be32(out, 1, reset ? REJECT_TCP_RST : REJECT_ICMPX)
                .attribute(2, new byte[] {ICMPX_PORT_UNREACH})
                .end(data)
                .end(element);
      }
      case Expression.Verdict verdict -> {
        int element = element(out, "immediate");
        int data = out.nest(2 | NLA_F_NESTED);
        int value = be32(out, 1, REGISTER_VERDICT).nest(2 | NLA_F_NESTED);
        int inner = out.nest(2 | NLA_F_NESTED);
        int code =
            switch (verdict) {
              case DROP -> NF_DROP;
              case ACCEPT -> NF_ACCEPT;
            };
        NetlinkWriter _ = be32(out, 1, code).end(inner).end(value).end(data).end(element);
      }
    }
  }

  static int element(NetlinkWriter out, String name) {
    int element = out.nest(LIST_ELEM | NLA_F_NESTED);
    NetlinkWriter _ = out.attributeString(1, name);
    return element;
  }

  private static void meta(NetlinkWriter out, int key) {
    int element = element(out, "meta");
    int data = out.nest(2 | NLA_F_NESTED);
    NetlinkWriter _ = be32(be32(out, 1, REGISTER), 2, key).end(data).end(element);
  }

  static void masked(NetlinkWriter out, int register, byte[] mask) {
    int element = element(out, "bitwise");
    int data = out.nest(2 | NLA_F_NESTED);
    NetlinkWriter _ = be32(be32(be32(out, 1, register), 2, register), 3, mask.length);
    data(out, 4, mask);
    data(out, 5, new byte[mask.length]);
    NetlinkWriter _ = out.end(data).end(element);
  }

  static void payload(NetlinkWriter out, int register, int base, int offset, int length) {
    int element = element(out, "payload");
    int data = out.nest(2 | NLA_F_NESTED);
    NetlinkWriter _ =
        be32(be32(be32(be32(out, 1, register), 2, base), 3, offset), 4, length)
            .end(data)
            .end(element);
  }

  private static void compare(NetlinkWriter out, int operation, int value) {
    int element = element(out, "cmp");
    int data = out.nest(2 | NLA_F_NESTED);
    NetlinkWriter _ = be32(be32(out, 1, REGISTER), 2, operation);
    data(out, 3, new byte[] {(byte) value});
    NetlinkWriter _ = out.end(data).end(element);
  }

  /** Writes a nested attribute that contains a value as NFTA_DATA_VALUE. */
  static void data(NetlinkWriter out, int type, byte[] value) {
    int outer = out.nest(type | NLA_F_NESTED);
    NetlinkWriter _ = out.attribute(1, value).end(outer);
  }

  static NetlinkWriter be32(NetlinkWriter out, int type, int value) {
    return out.attributeU32(type, Integer.reverseBytes(value));
  }

  static void be64(NetlinkWriter out, int type, long value) {
    NetlinkWriter _ = out.attribute(type, ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  @Override
  public void close() {
    socket.close();
  }
}
