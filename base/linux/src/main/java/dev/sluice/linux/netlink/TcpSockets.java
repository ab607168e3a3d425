package dev.sluice.linux.netlink;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Sockaddr;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's table of TCP sockets, by sock_diag(7), in the network namespace of the thread that
 * opened it. One thread at a time. Every method throws {@link dev.sluice.linux.SyscallException} if
 * the kernel refuses, as one without CONFIG_INET_DIAG does.
 */
public final class TcpSockets implements AutoCloseable {
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final int SOCK_DIAG_BY_FAMILY = 20;
  private static final int SOCK_DESTROY = 21;
  private static final int IPPROTO_TCP = 6;
  private static final int INET_DIAG_SKV6ONLY = 11;

  /** Bits for the states of {@code include/net/tcp_states.h}. */
  private static final int ESTABLISHED = 1 << 1;

  private static final int FIN_WAIT1 = 1 << 4;
  private static final int CLOSE_WAIT = 1 << 8;
  private static final int LISTEN = 1 << 10;

  /** Offsets in {@code struct inet_diag_msg}, which begins with the family. */
  private static final int ID = 4;

  private static final int LOCAL_ADDRESS = 8;
  private static final int RECEIVE_QUEUE = 56;
  private static final int INODE = 68;
  private static final int MESSAGE_BYTES = 72;

  /** The size of {@code struct inet_diag_sockid}, which begins with the local port. */
  private static final int ID_BYTES = 48;

  /** The answers for a connection that is gone, is replaced, or (in older kernels) in TIME_WAIT. */
  private static final Set<Integer> ENDED = Set.of(Errno.ENOENT, Errno.ESTALE, Errno.EOPNOTSUPP);

  private final NetlinkSocket socket;

  /**
   * A listening socket.
   *
   * @param dualStack whether it is an IPv6 socket that accepts IPv4, too
   * @param waiting the connections that its program has not accepted yet
   */
  public record Listener(InetAddress address, boolean dualStack, long inode, int waiting) {
    /** Whether it gets connections to this address. */
    public boolean covers(InetAddress target) {
      return address.isAnyLocalAddress()
          ? dualStack || address instanceof Inet4Address == target instanceof Inet4Address
          : address.equals(target);
    }
  }

  /** An open connection. */
  public static final class Connection {
    private final InetAddress localAddress;
    private final int family;
    private final byte[] id;

    private Connection(InetAddress localAddress, int family, byte[] id) {
      this.localAddress = localAddress;
      this.family = family;
      this.id = id;
    }

    /** This machine's address; an IPv4 address also where an IPv6 socket has accepted it. */
    public InetAddress localAddress() {
      return localAddress;
    }

    /** The id contains the socket's cookie, so a later connection of the same ports differs. */
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Connection that && Arrays.equals(id, that.id);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(id);
    }
  }

  private TcpSockets(NetlinkSocket socket) {
    this.socket = socket;
  }

  /** Opens the table of the calling thread's network namespace. */
  public static TcpSockets open() {
    return new TcpSockets(NetlinkSocket.open(NETLINK_SOCK_DIAG));
  }

  /** The listeners on a port. The cost does not depend on the number of connections. */
  public List<Listener> listeners(int port) {
    return dump(LISTEN, port, TcpSockets::listener);
  }

  private static Listener listener(NetlinkReader in) {
    InetAddress address = localEnd(in).getAddress();
    boolean dualStack = address instanceof Inet6Address;
    in.attributes(MESSAGE_BYTES);
    while (in.nextAttribute()) {
      if (in.attributeType() == INET_DIAG_SKV6ONLY && in.attributeU8(0) != 0) {
        dualStack = false;
      }
    }
    return new Listener(
        address, dualStack, Integer.toUnsignedLong(in.u32(INODE)), in.u32(RECEIVE_QUEUE));
  }

  /**
   * The connections whose other end may still wait for data, including those that no program has
   * accepted yet.
   *
   * @param localEnd selects them by this machine's address and port
   */
  public List<Connection> connections(Predicate<InetSocketAddress> localEnd) {
    return dump(
        ESTABLISHED | FIN_WAIT1 | CLOSE_WAIT,
        0,
        in -> {
          InetSocketAddress local = localEnd(in);
          return localEnd.test(local)
              ? new Connection(local.getAddress(), in.u8(0), bytes(in, ID, ID_BYTES))
              : null;
        });
  }

  /** Whether {@link #reset} works, which takes CONFIG_INET_DIAG_DESTROY and CAP_NET_ADMIN. */
  public boolean canReset() {
    // No socket has port 0, so a kernel that can reset answers that it does not find this one.
    NetlinkSocket.Refusal refusal = destroy(Sockaddr.AF_INET, new byte[ID_BYTES]);
    return refusal != null && refusal.errno() == Errno.ENOENT;
  }

  /**
   * Aborts a connection, as {@code ss -K} does. The other end gets a reset only while the local
   * address is still on this machine.
   *
   * @return false if the connection had ended already, or if the kernel cannot reset
   */
  public boolean reset(Connection connection) {
    NetlinkSocket.Refusal refusal = destroy(connection.family, connection.id);
    // The id contains the socket's cookie, so the kernel never mistakes the listener for it.
    if (refusal != null && !ENDED.contains(refusal.errno())) {
      throw refusal.exception("reset a TCP connection");
    }
    return refusal == null;
  }

  private NetlinkSocket.@Nullable Refusal destroy(int family, byte[] id) {
    writeRequest(socket.request(SOCK_DESTROY, Rtnetlink.NLM_F_ACK), family, -1, id);
    return socket.acknowledge(null, "reset a TCP connection");
  }

  /** Reads the sockets in these states; port 0 means all, and the parser may skip one by null. */
  private <T> List<T> dump(int states, int port, Function<NetlinkReader, @Nullable T> parser) {
    byte[] id = ByteBuffer.allocate(ID_BYTES).putShort((short) port).array();
    List<T> all = new ArrayList<>();
    for (int family : new int[] {Sockaddr.AF_INET, Sockaddr.AF_INET6}) {
      int before = all.size();
      socket.dump(
          SOCK_DIAG_BY_FAMILY,
          out -> writeRequest(out, family, states, id),
          () -> all.subList(before, all.size()).clear(),
          in -> {
            T parsed = in.payload() < MESSAGE_BYTES ? null : parser.apply(in);
            if (parsed != null) {
              all.add(parsed);
            }
          },
          "read the table of TCP sockets");
    }
    return all;
  }

  /** Writes {@code struct inet_diag_req_v2}. */
  private static void writeRequest(NetlinkWriter out, int family, int states, byte[] id) {
    NetlinkWriter _ = out.u8(family).u8(IPPROTO_TCP).u16(0).u32(states).bytes(id);
  }

  private static InetSocketAddress localEnd(NetlinkReader in) {
    byte[] address = bytes(in, LOCAL_ADDRESS, in.u8(0) == Sockaddr.AF_INET ? 4 : 16);
    try {
      // This turns an IPv4-mapped address into the IPv4 one.
      return new InetSocketAddress(
          InetAddress.getByAddress(address), in.u8(ID) << 8 | in.u8(ID + 1));
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address has 4 or 16 bytes", e);
    }
  }

  private static byte[] bytes(NetlinkReader in, int offset, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    while (bytes.hasRemaining()) {
      bytes.putInt(in.u32((long) offset + bytes.position()));
    }
    return bytes.array();
  }

  @Override
  public void close() {
    socket.close();
  }
}
