package dev.sluice.linux.netlink;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.netlink.XfrmPolicy.Net;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the kernel's outbound IPsec policies, and detects changes to them (netlink family
 * NETLINK_XFRM, {@code linux/xfrm.h}). The eBPF data plane needs them to know which packets the
 * kernel may have to encrypt.
 *
 * <p>It works in the network namespace of the thread that opened it. One thread at a time may use
 * it.
 */
public final class XfrmPolicyReader implements AutoCloseable {
  private static final int NETLINK_XFRM = 6;
  private static final int POLICY_GROUP = 8;
  private static final int GETPOLICY = 0x15;
  private static final int GETDEFAULT = 0x28;

  /**
   * The size of struct xfrm_userpolicy_id. The next constants are the size and the field offsets of
   * struct xfrm_userpolicy_info, which begins with its selector.
   */
  private static final int ID_BYTES = 64;

  private static final int INFO_BYTES = 168;
  private static final int SOURCE = 16;
  private static final int DESTINATION_PORT_MASK = 34;
  private static final int SOURCE_PORT_MASK = 38;
  private static final int FAMILY = 40;
  private static final int DESTINATION_BITS = 42;
  private static final int SOURCE_BITS = 43;
  private static final int PROTOCOL = 44;
  private static final int PRIORITY = 152;
  private static final int DIRECTION = 160;
  private static final int ACTION = 161;
  private static final int OUT = 1;
  private static final int BLOCK = 1;

  /**
   * The offset of the outbound default policy, which follows those for inbound and forwarded
   * packets.
   */
  private static final int DEFAULT_OUT = 2;

  private static final int TEMPLATES = 5;
  private static final int MARK = 21;
  private static final int INTERFACE = 31;

  private static final String READ = "read the IPsec policies";
  private static final int BUFFER = 4096;

  private final Arena arena = Arena.ofShared();
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final NetlinkSocket socket;
  private final int notificationFd;

  private XfrmPolicyReader(NetlinkSocket socket, int notificationFd) {
    this.socket = socket;
    this.notificationFd = notificationFd;
  }

  /** Opens a socket that is notified of policy changes. This needs CAP_NET_ADMIN. */
  private static int subscribe() {
    int fd =
        SocketSyscalls.open(
            Sockaddr.AF_NETLINK,
            SocketSyscalls.SOCK_RAW | SocketSyscalls.SOCK_NONBLOCK,
            NETLINK_XFRM,
            "open a netlink socket for IPsec policies");
    int length = Sockaddr.netlink(ThreadBuffers.current().address, POLICY_GROUP);
    try {
      SocketSyscalls.check(SocketSyscalls.bind(fd, length), "bind", "subscribe to IPsec policies");
    } catch (SyscallException e) {
      Fd.close(fd);
      throw e;
    }
    return fd;
  }

  /**
   * Opens a reader. Returns null if the kernel has no IPsec, or if this process may not read the
   * policies.
   */
  public static @Nullable XfrmPolicyReader open() {
    NetlinkSocket socket = null;
    try {
      socket = NetlinkSocket.open(NETLINK_XFRM);
      return new XfrmPolicyReader(socket, subscribe());
    } catch (SyscallException e) {
      if (socket != null) {
        socket.close();
      }
      if (e.isTransient()) {
        throw e; // Without the policies, the caller would send packets unencrypted.
      }
      return null;
    }
  }

  /**
   * Returns a descriptor that becomes readable when policies change. Call {@link #changed} then.
   */
  public int fd() {
    return notificationFd;
  }

  /**
   * Drains the notifications, and returns whether policies have changed since the previous call.
   */
  public boolean changed() {
    boolean changed = false;
    while (true) {
      int n =
          SocketSyscalls.receiveFrom(
              notificationFd, in, SocketSyscalls.MSG_DONTWAIT | SocketSyscalls.MSG_TRUNC);
      if (n == -Errno.EAGAIN) {
        return changed;
      }
      if (n < 0 && n != -Errno.EINTR && n != -Errno.ENOBUFS) {
        SocketSyscalls.check(n, "recvfrom", "read changes of IPsec policies");
      }
      changed = true;
    }
  }

  /**
   * Returns the active policies, in the order in which the kernel evaluates them. Policies that are
   * tied to a mark or to a device (VTI, xfrm) are omitted, because such a device encrypts whatever
   * is sent to it.
   */
  public List<XfrmPolicy> read() {
    List<XfrmPolicy> policies = new ArrayList<>();
    socket.dump(
        GETPOLICY,
        body -> {
          for (int i = 0; i < ID_BYTES; i += Integer.BYTES) {
            NetlinkWriter _ = body.u32(0);
          }
        },
        policies::clear,
        message -> {
          XfrmPolicy policy = policy(message);
          if (policy != null) {
            policies.add(policy);
          }
        },
        READ);
    policies.sort(Comparator.comparingInt(XfrmPolicy::priority));
    if (blocksByDefault()) {
      for (int bytes : new int[] {4, 16}) {
        Net all = new Net(address(new byte[bytes]), 0);
        policies.add(
            new XfrmPolicy(
                all, all, 0, /* ports= */ false, /* demands= */ true, Integer.MAX_VALUE));
      }
    }
    return policies;
  }

  /** Whether packets without a policy are dropped ({@code ip xfrm policy setdefault out block}). */
  private boolean blocksByDefault() {
    boolean[] blocks = new boolean[1];
    NetlinkWriter _ = socket.request(GETDEFAULT, 0).u32(0);
    // Kernels before Linux 5.15 have no default policies and reject this request.
    var _ =
        socket.query(
            response ->
                blocks[0] = response.payload() > DEFAULT_OUT && response.u8(DEFAULT_OUT) == BLOCK,
            READ);
    return blocks[0];
  }

  private static @Nullable XfrmPolicy policy(NetlinkReader message) {
    if (message.payload() < INFO_BYTES || message.u8(DIRECTION) != OUT) {
      return null;
    }
    boolean encrypts = false;
    message.attributes(INFO_BYTES);
    while (message.nextAttribute()) {
      switch (message.attributeType()) {
        case TEMPLATES -> encrypts = message.attributeLength() > 0;
        case MARK, INTERFACE -> {
          if (message.attributeU32() != 0) {
            return null;
          }
        }
        default -> {
          // Other attributes do not matter here.
        }
      }
    }
    int bytes = message.u16(FAMILY) == Sockaddr.AF_INET6 ? 16 : 4;
    return new XfrmPolicy(
        net(message, SOURCE, bytes, message.u8(SOURCE_BITS)),
        net(message, 0, bytes, message.u8(DESTINATION_BITS)),
        message.u8(PROTOCOL),
        message.u16(SOURCE_PORT_MASK) != 0 || message.u16(DESTINATION_PORT_MASK) != 0,
        encrypts || message.u8(ACTION) == BLOCK,
        message.u32(PRIORITY));
  }

  private static Net net(NetlinkReader message, int at, int bytes, int bits) {
    byte[] address = new byte[bytes];
    for (int i = 0; i < bytes; i++) {
      address[i] = (byte) message.u8((long) at + i);
    }
    return new Net(address(address), bits);
  }

  private static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(Arrays.toString(bytes), e);
    }
  }

  @Override
  public void close() {
    Fd.close(notificationFd);
    socket.close();
    arena.close();
  }
}
