package dev.sluice.linux.netlink;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Subscribes to the kernel's rtnetlink notifications about links, addresses, neighbors, routes and
 * rules, as {@code ip monitor} does, and delivers them as {@link RtnetlinkEvent}s. It covers the
 * network namespace of the thread that opened it.
 *
 * <p>Register the non-blocking {@link #fd} with an event loop, and call {@link #drain} on that
 * loop's thread. Open the monitor before the first dump with {@link RtnetlinkClient}, so that no
 * change is missed between the two. {@link KernelTableMirror} uses a monitor to keep a local copy
 * up to date.
 */
public final class RtnetlinkMonitor
    implements KernelTableMirror.Subscription<RtnetlinkEvent>, AutoCloseable {
  /** The topics of a subscription; the numbers are masks of the groups of rtnetlink(7). */
  public enum Topic {
    LINKS(0x1),
    NEIGHBOURS(0x4),
    ADDRESSES(0x10 | 0x100),
    ROUTES(0x40 | 0x400),
    RULES(0x80 | 0x4_0000);

    private final int groups;

    Topic(int groups) {
      this.groups = groups;
    }
  }

  /**
   * The size of the socket's receive buffer in bytes. It must hold a burst of changes, such as a
   * BGP session's routes or a thousand VIPs.
   */
  private static final int RECEIVE_BUFFER = 8 << 20;

  private static final int BUFFER = 64 * 1024;

  /**
   * The maximum number of datagrams that one {@link #drain} reads, so that a flood cannot starve
   * the event loop.
   */
  private static final int DATAGRAMS_PER_DRAIN = 256;

  private final Arena arena = Arena.ofShared();
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final NetlinkReader reader = new NetlinkReader();
  private final int fd;
  private boolean closed;

  private RtnetlinkMonitor(int fd) {
    this.fd = fd;
  }

  private static int subscribe(int groups) {
    int fd =
        SocketSyscalls.open(
            Sockaddr.AF_NETLINK,
            SocketSyscalls.SOCK_RAW | SocketSyscalls.SOCK_NONBLOCK,
            0,
            "open a netlink socket for network changes");
    // FORCE goes beyond net.core.rmem_max but needs CAP_NET_ADMIN.
    if (SocketSyscalls.intOption(
            fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RCVBUFFORCE, RECEIVE_BUFFER)
        < 0) {
      int _ =
          SocketSyscalls.intOption(
              fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RCVBUF, RECEIVE_BUFFER);
    }
    int length = Sockaddr.netlink(ThreadBuffers.current().address, groups);
    // SocketSyscalls.bind takes the address from the thread's buffer, which the previous line has
    // filled.
    try {
      SocketSyscalls.check(SocketSyscalls.bind(fd, length), "bind", "subscribe to network changes");
    } catch (RuntimeException e) {
      Fd.close(fd);
      throw e;
    }
    return fd;
  }

  /** Subscribes to all topics. */
  public static RtnetlinkMonitor open() {
    return open(EnumSet.allOf(Topic.class));
  }

  /**
   * Subscribes only to some topics. Omitting routes avoids many notifications on a host that runs a
   * routing daemon.
   */
  public static RtnetlinkMonitor open(Set<Topic> topics) {
    int groups = 0;
    for (Topic topic : topics) {
      groups |= topic.groups;
    }
    // The buffer comes last, because only close() frees it.
    return new RtnetlinkMonitor(subscribe(groups));
  }

  /**
   * Sets the size of the receive buffer in bytes. With {@code forced} and CAP_NET_ADMIN it may
   * exceed net.core.rmem_max.
   */
  public void receiveBuffer(long bytes, boolean forced) {
    SocketSyscalls.receiveBuffer(fd, bytes, forced);
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /**
   * Passes waiting notifications to the consumer, in order. It stops after {@link
   * #DATAGRAMS_PER_DRAIN} datagrams, and the descriptor then stays readable.
   *
   * @return whether the socket's queue is empty
   */
  @Override
  public boolean drain(Consumer<RtnetlinkEvent> to) {
    for (int i = 0; i < DATAGRAMS_PER_DRAIN; i++) {
      int n =
          SocketSyscalls.receiveFrom(
              fd, in, SocketSyscalls.MSG_DONTWAIT | SocketSyscalls.MSG_TRUNC);
      if (n == -Errno.EAGAIN) {
        return true;
      }
      if (n == -Errno.EINTR) {
        continue;
      }
      if (n == -Errno.ENOBUFS || n > BUFFER) {
        to.accept(new RtnetlinkEvent.Overrun());
        continue;
      }
      SocketSyscalls.check(n, "recvfrom", "read network changes");
      if (Sockaddr.netlinkPort(ThreadBuffers.current().address) == 0) {
        report(reader.over(in, n), to);
      }
    }
    return false;
  }

  /** Reports the events of one datagram. */
  static void report(NetlinkReader messages, Consumer<RtnetlinkEvent> to) {
    while (messages.next()) {
      RtnetlinkEvent event = RtnetlinkCodec.event(messages);
      if (event != null) {
        to.accept(event);
      }
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
      arena.close();
    }
  }
}
