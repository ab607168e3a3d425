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
 * Lists and resets this host's TCP sockets through sock_diag(7), as {@code ss} does. Health checks
 * of local programs use it to find listeners, and the daemon uses it to reset the connections to a
 * VIP that moves away.
 *
 * <p>It works in the network namespace of the thread that opened it, and one thread at a time may
 * use it. Methods throw {@link dev.sluice.linux.SyscallException} if the kernel rejects the
 * request, as a kernel without CONFIG_INET_DIAG does.
 */
public final class TcpSocketDiag implements AutoCloseable {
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

  /**
   * The errors for a connection that is gone, has been replaced or, in older kernels, is in
   * TIME_WAIT.
   */
  private static final Set<Integer> ALREADY_CLOSED_ERRNOS =
      Set.of(Errno.ENOENT, Errno.ESTALE, Errno.EOPNOTSUPP);

  private final NetlinkSocket socket;

  /**
   * A listening socket.
   *
   * @param dualStack whether it is an IPv6 socket that accepts IPv4, too
   * @param waiting the connections that its program has not accepted yet
   */
  public record Listener(InetAddress address, boolean dualStack, long inode, int waiting) {
    /** Returns whether this listener accepts connections to the address. */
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

    /**
     * Returns the local address. It is a plain IPv4 address even if an IPv6 socket accepted the
     * IPv4 connection.
     */
    public InetAddress localAddress() {
      return localAddress;
    }

    /**
     * Compares the socket IDs. An ID contains the socket's cookie, so a later connection with the
     * same ports is not equal.
     */
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Connection that && Arrays.equals(id, that.id);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(id);
    }
  }

  private TcpSocketDiag(NetlinkSocket socket) {
    this.socket = socket;
  }

  /** Opens a sock_diag socket in the calling thread's network namespace. */
  public static TcpSocketDiag open() {
    return new TcpSocketDiag(NetlinkSocket.open(NETLINK_SOCK_DIAG));
  }

  /** The listeners on a port. The cost does not depend on the number of connections. */
  public List<Listener> listeners(int port) {
    return dump(LISTEN, port, TcpSocketDiag::listener);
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
   * Returns the connections whose peer may still be waiting for data, including those that no
   * program has accepted yet.
   *
   * @param localEnd selects connections by their local address and port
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

  /**
   * Returns whether the kernel supports {@link #reset}, which means that it was built with
   * CONFIG_INET_DIAG_DESTROY.
   *
   * <p>A reset also requires CAP_NET_ADMIN, but this probe does not detect a missing capability.
   * The kernel checks the capability only after it has found the socket, and the probe names a
   * socket that does not exist.
   */
  public boolean canReset() {
    // No socket has port 0, so a kernel that supports resets returns ENOENT.
    NetlinkSocket.KernelError refusal = destroy(Sockaddr.AF_INET, new byte[ID_BYTES]);
    return refusal != null && refusal.errno() == Errno.ENOENT;
  }

  /**
   * Aborts a connection, as {@code ss -K} does. The other end gets a reset only while the local
   * address is still on this machine.
   *
   * @return false if the connection had ended already, or if the kernel cannot reset
   */
  public boolean reset(Connection connection) {
    NetlinkSocket.KernelError refusal = destroy(connection.family, connection.id);
    // The ID contains the socket's cookie, so the kernel never destroys the listener in place of a
    // closed connection.
    if (refusal != null && !ALREADY_CLOSED_ERRNOS.contains(refusal.errno())) {
      throw refusal.exception("reset a TCP connection");
    }
    return refusal == null;
  }

  private NetlinkSocket.@Nullable KernelError destroy(int family, byte[] id) {
    writeRequest(socket.request(SOCK_DESTROY, RtnetlinkConstants.NLM_F_ACK), family, -1, id);
    return socket.sendAndAwaitAck(null, "reset a TCP connection");
  }

  /**
   * Dumps the sockets in these states. Port 0 selects all ports, and the parser returns null to
   * skip a socket.
   */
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
