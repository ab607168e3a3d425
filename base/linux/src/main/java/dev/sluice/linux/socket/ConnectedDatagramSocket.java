package dev.sluice.linux.socket;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking datagram socket that is connected to one peer, for UDP or for unprivileged ICMP
 * echo. UDP, DNS and ping health checks use it on their event loop. One thread at a time may use
 * it.
 *
 * <p>An ICMP error in reply to a datagram appears as the errno of {@link #read} or {@link
 * #pendingError}. IP_RECVERR is set, so all ICMP errors are reported, not only "port unreachable"
 * (ip(7)).
 */
public final class ConnectedDatagramSocket implements AutoCloseable {
  private static final int IPPROTO_IP = 0;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IP_RECVERR = 11;
  private static final int IPV6_RECVERR = 25;
  private static final int IPPROTO_ICMP = 1;
  private static final int IPPROTO_ICMPV6 = 58;

  private final int fd;
  private final SocketSetup.Started started;
  private boolean closed;

  private ConnectedDatagramSocket(int fd, SocketSetup.Started started) {
    this.fd = fd;
    this.started = started;
  }

  /**
   * Opens a UDP socket that is connected to this address and port.
   *
   * @throws SyscallException if no descriptor is available
   */
  public static ConnectedDatagramSocket udp(
      InetAddress address, int port, TcpClientSocket.Options options) {
    return open(address, port, options, 0, "open a UDP socket");
  }

  /**
   * Opens an ICMP echo socket (icmp(7)). Sent and received data begin with the ICMP header. The
   * kernel fills in the identifier and the checksum, and delivers only the replies to this socket's
   * requests.
   *
   * @throws SyscallException with EACCES if this process's group is outside {@code
   *     net.ipv4.ping_group_range}
   */
  public static ConnectedDatagramSocket echo(InetAddress address, TcpClientSocket.Options options) {
    int protocol = address instanceof Inet4Address ? IPPROTO_ICMP : IPPROTO_ICMPV6;
    return open(address, 0, options, protocol, "open an ICMP echo socket");
  }

  private static ConnectedDatagramSocket open(
      InetAddress address,
      int port,
      TcpClientSocket.Options options,
      int protocol,
      String attempt) {
    int fd =
        SocketSyscalls.open(
            Addresses.family(address),
            SocketSyscalls.SOCK_DGRAM | SocketSyscalls.SOCK_NONBLOCK,
            protocol,
            attempt);
    int _ =
        address instanceof Inet4Address
            ? SocketSyscalls.intOption(fd, IPPROTO_IP, IP_RECVERR, 1)
            : SocketSyscalls.intOption(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
    return new ConnectedDatagramSocket(fd, SocketSetup.connect(fd, address, port, options));
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Returns the errno with which binding or connecting failed, or 0 if both succeeded. */
  public int startError() {
    return started.errno();
  }

  /** The call that {@link #startError} came from. */
  public String failedCall() {
    return started.step();
  }

  /** Returns the local address that the kernel chose for this socket, or null if there is none. */
  public @Nullable InetAddress localAddress() {
    return SocketSyscalls.getsockname(fd) < 0
        ? null
        : Sockaddr.internet(ThreadBuffers.current().address);
  }

  /**
   * Returns the errno of a received ICMP error, or 0 if there is none. The kernel reports each
   * error only once.
   */
  public int pendingError() {
    return Math.abs(
        SocketSyscalls.intOption(fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_ERROR));
  }

  /**
   * Returns whether a sent datagram is still queued on this host. If that lasts for more than an
   * instant, ARP or neighbor discovery for the peer or its gateway has had no reply.
   */
  public boolean hasUnsentData() {
    return SocketSyscalls.unsentBytes(fd) != 0;
  }

  /**
   * Reads a datagram and returns its length, or {@code -errno}, which is {@code -EAGAIN} if none is
   * waiting.
   */
  public int read(MemorySegment into) {
    return SocketSyscalls.receive(fd, into, 0);
  }

  /** Sends a datagram and returns the number of bytes sent, or {@code -errno}. */
  public int write(MemorySegment from, long offset, long length) {
    return SocketSyscalls.send(fd, from.asSlice(offset, length), length);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
