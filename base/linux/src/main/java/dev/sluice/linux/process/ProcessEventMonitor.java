package dev.sluice.linux.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.Epoll;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.KernelTableMirror;
import dev.sluice.linux.netlink.NetlinkReader;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.linux.netlink.RtnetlinkConstants;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Receives a {@link ProcessEvent} whenever any process on the host forks, executes a program,
 * changes its name or exits. The source is the kernel's process connector (linux/cn_proc.h); events
 * of threads are skipped. VRRP's {@code track_process} uses it.
 *
 * <p>It requires the host's own PID namespace, and CAP_NET_ADMIN before Linux 6.6. A daemon in
 * another network namespace opens the socket in the namespace of process 1.
 *
 * <p>Register the non-blocking {@link #fd} with an event loop, and call {@link #drain} on that
 * loop's thread. Open it before the first {@link ProcfsProcesses#all}, so that no event is missed
 * between the two.
 */
public final class ProcessEventMonitor
    implements KernelTableMirror.Subscription<ProcessEvent>, AutoCloseable {
  private static final int NETLINK_CONNECTOR = 11;
  private static final int CN_IDX_PROC = 1;
  private static final int CN_VAL_PROC = 1;
  private static final int LISTEN = 1;

  /** {@code struct cn_msg}: idx, val, seq, ack, u16 len, u16 flags. */
  private static final int CN_MSG = 20;

  private static final int NONE = 0;
  private static final int FORK = 0x1;
  private static final int EXEC = 0x2;
  private static final int COMM = 0x200;
  private static final int EXIT = 0x8000_0000;

  /**
   * The offset of {@code struct proc_event}, which has the event type, the CPU, a u64 timestamp and
   * then the event's data.
   */
  private static final int EVENT_TYPE_OFFSET = NetlinkReader.HEADER + CN_MSG;

  private static final int EVENT_DATA_OFFSET = EVENT_TYPE_OFFSET + 16;
  private static final int BUFFER = 8192;
  private static final int RECEIVE_BUFFER = 4 << 20;
  private static final int DATAGRAMS_PER_DRAIN = 1024;
  private static final long ACK_TIMEOUT_MILLIS = 1000;

  private final Arena arena = Arena.ofShared();
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final int fd;
  private boolean closed;

  private ProcessEventMonitor() {
    fd =
        SocketSyscalls.open(
            Sockaddr.AF_NETLINK,
            SocketSyscalls.SOCK_DGRAM | SocketSyscalls.SOCK_NONBLOCK,
            NETLINK_CONNECTOR,
            "listen to process events");
    try {
      if (SocketSyscalls.intOption(
              fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RCVBUFFORCE, RECEIVE_BUFFER)
          < 0) {
        int _ =
            SocketSyscalls.intOption(
                fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RCVBUF, RECEIVE_BUFFER);
      }
      int length = Sockaddr.netlink(ThreadBuffers.current().address, CN_IDX_PROC);
      SocketSyscalls.check(
          SocketSyscalls.bind(fd, length),
          "bind",
          "listen to process events (needs CAP_NET_ADMIN)");
      listen(false);
      awaitAcknowledgment();
      if (KernelVersion.current().atLeast(6, 6)) {
        listen(true);
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Subscribes to process events.
   *
   * @throws UnsupportedKernelException if the kernel has no process connector, if this process is
   *     in a container, or if it is in another network namespace and may not enter that of process
   *     1; {@link ProcfsProcesses} still works in these cases
   */
  public static ProcessEventMonitor open() {
    try {
      return new ProcessEventMonitor();
    } catch (SyscallException e) {
      if (e.is(Errno.EPROTONOSUPPORT)) {
        throw unsupported();
      }
      if (!e.is(Errno.ECONNREFUSED)) {
        throw e;
      }
    }
    // The connector exists only in the initial network namespace. A socket that is opened there can
    // be used from any namespace.
    try {
      return NetworkNamespace.in(Path.of("/proc/1/ns/net"), ProcessEventMonitor::new);
    } catch (SyscallException e) {
      // Entering another namespace requires CAP_SYS_PTRACE and CAP_SYS_ADMIN, which this process
      // may lack.
      if (e.is(Errno.ECONNREFUSED) || e.is(Errno.EACCES) || e.is(Errno.EPERM)) {
        throw unsupported();
      }
      throw e;
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("interrupted while listening to process events", e);
    }
  }

  private static UnsupportedKernelException unsupported() {
    return new UnsupportedKernelException(
        "process connector (CONFIG_PROC_EVENTS, outside containers)",
        "2.6.15",
        "the process list is polled instead");
  }

  /**
   * Sends the subscription request. Since Linux 6.6 the request can carry an event filter. The
   * kernel's acknowledgment would not pass that filter, so the filter is sent in a second request.
   */
  private void listen(boolean filter) {
    int words = filter ? 2 : 1;
    int length = NetlinkReader.HEADER + CN_MSG + 4 * words;
    NetlinkWriter out = new NetlinkWriter(in);
    NetlinkWriter _ =
        out.begin(RtnetlinkConstants.NLMSG_DONE, 0, 0)
            .u32(CN_IDX_PROC)
            .u32(CN_VAL_PROC)
            .u32(0)
            .u32(0)
            .u16(4 * words)
            .u16(0)
            .u32(LISTEN);
    if (filter) {
      NetlinkWriter _ = out.u32(FORK | EXEC | COMM | EXIT);
    }
    MemorySegment message = out.finish();
    int addressLength = Sockaddr.netlink(ThreadBuffers.current().address, 0);
    int sent = SocketSyscalls.sendTo(fd, message, length, addressLength);
    SocketSyscalls.check(sent, "sendto", "listen to process events");
  }

  /**
   * Waits for the event with which the kernel acknowledges the subscription. A kernel that will not
   * deliver events sends nothing at all.
   */
  private void awaitAcknowledgment() {
    long deadline = System.nanoTime() + ACK_TIMEOUT_MILLIS * 1_000_000;
    try (Epoll epoll = new Epoll(1)) {
      epoll.add(fd, Epoll.IN, 0);
      while (true) {
        long left = deadline - System.nanoTime();
        if (left <= 0 || epoll.await(left) < 0) {
          throw unsupported();
        }
        int n = SocketSyscalls.receiveFrom(fd, in, SocketSyscalls.MSG_DONTWAIT);
        if (n >= EVENT_DATA_OFFSET + 4 && in.get(JAVA_INT_UNALIGNED, EVENT_TYPE_OFFSET) == NONE) {
          int error = in.get(JAVA_INT_UNALIGNED, EVENT_DATA_OFFSET);
          SocketSyscalls.check(
              -error, "connector", "listen to process events (needs CAP_NET_ADMIN)");
          return;
        }
      }
    }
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
   * Passes waiting events to the consumer, in order. It stops after {@link #DATAGRAMS_PER_DRAIN}
   * datagrams.
   *
   * @return whether the socket's queue is empty
   */
  @Override
  public boolean drain(Consumer<ProcessEvent> to) {
    for (int i = 0; i < DATAGRAMS_PER_DRAIN; i++) {
      int n = SocketSyscalls.receiveFrom(fd, in, SocketSyscalls.MSG_DONTWAIT);
      if (n == -Errno.EINTR) {
        continue;
      }
      if (n == -Errno.ENOBUFS) {
        to.accept(new ProcessEvent.Overrun());
        continue;
      }
      if (n < 0) {
        return true;
      }
      if (n >= EVENT_DATA_OFFSET + 8
          && Sockaddr.netlinkPort(ThreadBuffers.current().address) == 0) {
        report(n, to);
      }
    }
    return false;
  }

  private void report(int length, Consumer<ProcessEvent> to) {
    if ((in.get(JAVA_SHORT_UNALIGNED, NetlinkReader.HEADER + 16L) & 0xffff) < 24) {
      return;
    }
    // The data begins with a thread ID and a process ID. For a fork these are the parent's, and the
    // child's follow. An event whose two IDs differ is about a secondary thread.
    int first = word(0);
    int second = word(1);
    switch (in.get(JAVA_INT_UNALIGNED, EVENT_TYPE_OFFSET)) {
      case FORK -> {
        if (length >= EVENT_DATA_OFFSET + 16 && word(2) == word(3)) {
          to.accept(new ProcessEvent.Forked(second, word(3)));
        }
      }
      case EXEC -> to.accept(new ProcessEvent.Executed(second));
      case COMM -> {
        if (first == second && length >= EVENT_DATA_OFFSET + 24) {
          to.accept(new ProcessEvent.Renamed(second, name()));
        }
      }
      case EXIT -> {
        if (first == second) {
          to.accept(new ProcessEvent.Exited(second, word(2)));
        }
      }
      default -> {}
    }
  }

  private int word(int index) {
    return in.get(JAVA_INT_UNALIGNED, EVENT_DATA_OFFSET + 4L * index);
  }

  private String name() {
    byte[] name = new byte[16];
    MemorySegment.copy(in, JAVA_BYTE, EVENT_DATA_OFFSET + 8L, name, 0, 16);
    int end = 0;
    while (end < 16 && name[end] != 0) {
      end++;
    }
    return new String(name, 0, end, StandardCharsets.UTF_8);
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
