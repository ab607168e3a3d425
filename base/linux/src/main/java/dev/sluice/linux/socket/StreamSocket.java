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
 * A non-blocking TCP connection, for a loop that makes thousands of them.
 *
 * <p>Every failure is an answer, not an exception: {@link #connect} starts; when the descriptor
 * becomes writable, {@link #connectError} is 0 or the errno (also when the start itself failed, as
 * such a descriptor is writable at once). Only running out of descriptors throws.
 */
public final class StreamSocket implements AutoCloseable {
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_NODELAY = 1;
  private static final int TCP_QUICKACK = 12;
  private static final int MSG_ERRQUEUE = 0x2000;

  private final int fd;
  private final int startError;
  private final String startedWith;
  private boolean closed;

  private StreamSocket(int fd, int startError, String startedWith) {
    this.fd = fd;
    this.startError = startError;
    this.startedWith = startedWith;
  }

  /**
   * How to connect.
   *
   * @param bindAddress our own address, null for the kernel's choice
   * @param bindPort our own port, 0 for the kernel's choice
   * @param bindDevice the only interface to use, null for any
   * @param mark the firewall mark of our packets, 0 for none; needs CAP_NET_ADMIN
   * @param priority SO_PRIORITY of our packets (socket(7)), by which rules recognize them; 0 for
   *     the kernel's. With one, no other connection shares our port
   */
  public record Options(
      @Nullable InetAddress bindAddress,
      int bindPort,
      @Nullable String bindDevice,
      int mark,
      int priority) {
    /**
     * The DSCP of packets that have a priority, by which the other machine's rules recognize them
     * and their resets. It is one for local use (RFC 2474, 6).
     */
    public static final int DSCP_WITH_PRIORITY = 7;

    /** Packets with the kernel's priority. */
    public Options(
        @Nullable InetAddress bindAddress, int bindPort, @Nullable String bindDevice, int mark) {
      this(bindAddress, bindPort, bindDevice, mark, 0);
    }

    /** Leaves everything to the kernel. */
    public static final Options NONE = new Options(null, 0, null, 0);
  }

  /**
   * Starts to connect, for a conversation of many turns: TCP_NODELAY is on.
   *
   * @throws SyscallException when there is no descriptor left
   */
  public static StreamSocket connect(InetAddress address, int port, Options options) {
    return connect(address, port, options, TCP_NODELAY, 1, "setsockopt(TCP_NODELAY)");
  }

  /**
   * Starts to connect, for one request that is written at once and its answer: the last packet of
   * the handshake is held back, and the request carries its acknowledgement. That saves a packet,
   * and the server one awakening.
   *
   * @throws SyscallException when there is no descriptor left
   */
  public static StreamSocket connectToAsk(InetAddress address, int port, Options options) {
    return connect(address, port, options, TCP_QUICKACK, 0, "setsockopt(TCP_QUICKACK)");
  }

  private static StreamSocket connect(
      InetAddress address, int port, Options options, int option, int value, String step) {
    int fd =
        Sockets.open(
            Addresses.family(address),
            Sockets.SOCK_STREAM | Sockets.SOCK_NONBLOCK,
            0,
            "open a TCP socket");
    int result = Sockets.intOption(fd, IPPROTO_TCP, option, value);
    if (result < 0) {
      return new StreamSocket(fd, -result, step);
    }
    SocketSetup.Started started = SocketSetup.connect(fd, address, port, options);
    return new StreamSocket(fd, started.errno(), started.step());
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** The errno of a start that failed; 0: connected, or on the way. */
  public int startError() {
    return startError;
  }

  /** 0 when connected, else the errno. The kernel reports its errno once: keep the answer. */
  public int connectError() {
    return startError != 0
        ? startError
        : Math.abs(Sockets.intOption(fd, Sockets.SOL_SOCKET, Sockets.SO_ERROR));
  }

  /**
   * Whether an ICMP error has answered the SYN, which {@link #connectError} does not tell from a
   * reset. The kernel queues it even without IP_RECVERR ({@code tcp_v4_err}), and reports it once.
   */
  public boolean takeIcmpError() {
    return Sockets.receive(fd, ThreadBuffers.mine().option, MSG_ERRQUEUE) >= 0;
  }

  /** Our own end, as the kernel chose it; null: it has none. */
  public @Nullable InetSocketAddress localEnd() {
    MemorySegment name = ThreadBuffers.mine().address;
    InetAddress address = Sockets.name(fd) < 0 ? null : Sockaddr.internet(name);
    return address == null ? null : new InetSocketAddress(address, Sockaddr.port(name));
  }

  /** The call that a failure at the start came from: "bind"; else "connect". */
  public String failedCall() {
    return startedWith;
  }

  /**
   * The number of bytes that came, 0 at the end, or {@code -errno}; {@code -EAGAIN} when none wait.
   */
  public int read(MemorySegment into) {
    return Sockets.receive(fd, into, 0);
  }

  /** Reads into a part of a segment; answers as {@link #read(MemorySegment)} does. */
  public int read(MemorySegment into, long offset, long length) {
    return Sockets.receive(fd, into.asSlice(offset, length), 0);
  }

  /** The number of bytes sent, or {@code -errno}; {@code -EAGAIN} when the send buffer is full. */
  public int write(MemorySegment from, long offset, long length) {
    return Sockets.send(fd, from.asSlice(offset, length), length);
  }

  /** Sends a FIN, and can still read: 0 or {@code -errno}. */
  public int endOutput() {
    return Sockets.endOutput(fd);
  }

  /** Closes with a RST: no TIME_WAIT here, no half-closed connection there. */
  public void reset() {
    if (!closed) {
      MemorySegment linger = ThreadBuffers.mine().option;
      linger.set(JAVA_INT, 0, 1);
      linger.set(JAVA_INT, 4, 0);
      int _ = Sockets.option(fd, Sockets.SOL_SOCKET, Sockets.SO_LINGER, 8);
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
