package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking TCP client socket for an event loop that opens thousands of connections, as the
 * health checks do. One thread at a time may use it.
 *
 * <p>Failures are returned as errno values instead of being thrown. {@link #connect} starts the
 * handshake. When the descriptor becomes writable, {@link #connectError} returns 0 or the errno.
 * That also works if the start itself failed, because such a descriptor is writable at once. Only
 * running out of descriptors causes an exception.
 */
public final class TcpClientSocket implements AutoCloseable {
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_NODELAY = 1;
  private static final int TCP_QUICKACK = 12;
  private static final int MSG_ERRQUEUE = 0x2000;

  private final int fd;
  private final int startError;
  private final String lastSetupCall;
  private boolean closed;

  private TcpClientSocket(int fd, int startError, String startedWith) {
    this.fd = fd;
    this.startError = startError;
    this.lastSetupCall = startedWith;
  }

  /**
   * The options of an outgoing connection.
   *
   * @param bindAddress the local address, or null to let the kernel choose
   * @param bindPort the local port, or 0 to let the kernel choose
   * @param bindDevice the only interface to use, or null for any
   * @param mark the firewall mark of the packets, or 0 for none; it requires CAP_NET_ADMIN
   * @param priority the SO_PRIORITY of the packets (socket(7)), by which nftables rules recognize
   *     them, or 0 for the default. A connection with a priority does not share its local port with
   *     any other.
   */
  public record Options(
      @Nullable InetAddress bindAddress,
      int bindPort,
      @Nullable String bindDevice,
      int mark,
      int priority) {
    /**
     * The DSCP of packets that have a priority. Rules on the remote host use it to recognize these
     * packets and their resets. The value is reserved for local use (RFC 2474, section 6).
     */
    public static final int DSCP_WITH_PRIORITY = 7;

    /** Creates options with the default socket priority. */
    public Options(
        @Nullable InetAddress bindAddress, int bindPort, @Nullable String bindDevice, int mark) {
      this(bindAddress, bindPort, bindDevice, mark, 0);
    }

    /** Leaves everything to the kernel. */
    public static final Options NONE = new Options(null, 0, null, 0);
  }

  /**
   * Starts to connect with TCP_NODELAY, for a protocol with many round trips.
   *
   * @throws SyscallException if no descriptor is available
   */
  public static TcpClientSocket connect(InetAddress address, int port, Options options) {
    return connect(address, port, options, TCP_NODELAY, 1, "setsockopt(TCP_NODELAY)");
  }

  /**
   * Starts to connect for a single request that is written immediately. The final ACK of the
   * handshake is delayed, so that the request carries it. This saves one packet, and one wakeup on
   * the server.
   *
   * @throws SyscallException if no descriptor is available
   */
  public static TcpClientSocket connectForRequest(InetAddress address, int port, Options options) {
    return connect(address, port, options, TCP_QUICKACK, 0, "setsockopt(TCP_QUICKACK)");
  }

  private static TcpClientSocket connect(
      InetAddress address, int port, Options options, int option, int value, String step) {
    int fd =
        SocketSyscalls.open(
            Addresses.family(address),
            SocketSyscalls.SOCK_STREAM | SocketSyscalls.SOCK_NONBLOCK,
            0,
            "open a TCP socket");
    int result = SocketSyscalls.intOption(fd, IPPROTO_TCP, option, value);
    if (result < 0) {
      return new TcpClientSocket(fd, -result, step);
    }
    SocketSetup.Started started = SocketSetup.connect(fd, address, port, options);
    return new TcpClientSocket(fd, started.errno(), started.step());
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /**
   * Returns the errno with which the setup failed, or 0 if the socket is connected or still
   * connecting.
   */
  public int startError() {
    return startError;
  }

  /**
   * Returns 0 if the connection succeeded, or else the errno. The kernel reports the error only
   * once, so keep the result.
   */
  public int connectError() {
    return startError != 0
        ? startError
        : Math.abs(
            SocketSyscalls.intOption(fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_ERROR));
  }

  /**
   * Returns whether the SYN was answered by an ICMP error, which {@link #connectError} cannot
   * distinguish from a reset. The kernel queues the error even without IP_RECVERR ({@code
   * tcp_v4_err}), and reports it only once.
   */
  public boolean takeIcmpError() {
    return SocketSyscalls.receive(fd, ThreadBuffers.current().option, MSG_ERRQUEUE) >= 0;
  }

  /** Returns the local address and port that the kernel chose, or null if there are none. */
  public @Nullable InetSocketAddress localEnd() {
    MemorySegment name = ThreadBuffers.current().address;
    InetAddress address = SocketSyscalls.getsockname(fd) < 0 ? null : Sockaddr.internet(name);
    return address == null ? null : new InetSocketAddress(address, Sockaddr.port(name));
  }

  /**
   * Returns the name of the call that failed during the setup, such as "bind", or "connect" if no
   * earlier call failed.
   */
  public String failedCall() {
    return lastSetupCall;
  }

  /**
   * Returns the number of bytes read, 0 at EOF, or {@code -errno}, which is {@code -EAGAIN} if no
   * data is waiting.
   */
  public int read(MemorySegment into) {
    return SocketSyscalls.receive(fd, into, 0);
  }

  /**
   * Reads into a part of a memory segment, with the same results as {@link #read(MemorySegment)}.
   */
  public int read(MemorySegment into, long offset, long length) {
    return SocketSyscalls.receive(fd, into.asSlice(offset, length), 0);
  }

  /** The number of bytes sent, or {@code -errno}; {@code -EAGAIN} when the send buffer is full. */
  public int write(MemorySegment from, long offset, long length) {
    return SocketSyscalls.send(fd, from.asSlice(offset, length), length);
  }

  /**
   * Shuts down the sending side with a FIN, while reading remains possible. Returns 0 or {@code
   * -errno}.
   */
  public int endOutput() {
    return SocketSyscalls.endOutput(fd);
  }

  /**
   * Closes the connection with a RST, which avoids TIME_WAIT on this host and a half-closed
   * connection on the peer.
   */
  public void reset() {
    if (!closed) {
      MemorySegment linger = ThreadBuffers.current().option;
      linger.set(JAVA_INT, 0, 1);
      linger.set(JAVA_INT, 4, 0);
      int _ = SocketSyscalls.option(fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_LINGER, 8);
      close();
    }
  }

  /** Closes with a FIN. */
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
