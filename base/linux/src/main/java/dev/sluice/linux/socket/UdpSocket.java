package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.RawIpSocket.Family;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * An unconnected, non-blocking UDP socket (udp(7)), used by BFD and connection sync. Unlike the
 * JDK's sockets, it reports the kernel's receive timestamp, the TTL, the interface and the
 * destination address of each datagram (see {@link PacketBuffer}). One thread at a time may use it.
 */
public final class UdpSocket implements AutoCloseable {
  private static final int SO_REUSEADDR = 2;
  private static final int SO_DETACH_FILTER = 27;
  private static final int IP_TOS = 1;
  private static final int IP_RECVTTL = 12;
  private static final int IPV6_V6ONLY = 26;

  private final int fd;
  private final boolean v4;
  private final MulticastOptions multicast;

  /**
   * The time at which the socket was last found empty. No queued packet can have arrived earlier.
   */
  private long lastEmptyNanos = System.nanoTime();

  private boolean closed;

  private UdpSocket(int fd, boolean v4) {
    this.fd = fd;
    this.v4 = v4;
    this.multicast = new MulticastOptions(fd, v4, "UDP socket");
  }

  /** Opens an unbound socket that reports the metadata of each datagram. */
  public static UdpSocket open(Family family) {
    return open(family, true);
  }

  /**
   * Opens an unbound socket for {@link #receive(DatagramBatch)}, for which the kernel collects no
   * metadata.
   */
  public static UdpSocket openWithoutMetadata(Family family) {
    return open(family, false);
  }

  private static UdpSocket open(Family family, boolean metadata) {
    boolean v4 = family == Family.IPV4;
    int fd =
        SocketSyscalls.open(
            v4 ? Sockaddr.AF_INET : Sockaddr.AF_INET6,
            SocketSyscalls.SOCK_DGRAM | SocketSyscalls.SOCK_NONBLOCK,
            0,
            "open a UDP socket");
    UdpSocket socket = new UdpSocket(fd, v4);
    try {
      if (!v4) {
        socket.set(RawIpSocket.SOL_IPV6, IPV6_V6ONLY, 1, "IPV6_V6ONLY");
      }
      if (metadata) {
        socket.enableMetadata();
      }
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
    return socket;
  }

  private void enableMetadata() {
    set(SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_TIMESTAMPNS, 1, "SO_TIMESTAMPNS");
    set(SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RXQ_OVFL, 1, "SO_RXQ_OVFL");
    if (v4) {
      set(RawIpSocket.SOL_IP, PacketBuffer.IP_PKTINFO, 1, "IP_PKTINFO");
      set(RawIpSocket.SOL_IP, IP_RECVTTL, 1, "IP_RECVTTL");
    } else {
      set(RawIpSocket.SOL_IPV6, RawIpSocket.IPV6_RECVPKTINFO, 1, "IPV6_RECVPKTINFO");
      set(RawIpSocket.SOL_IPV6, RawIpSocket.IPV6_RECVHOPLIMIT, 1, "IPV6_RECVHOPLIMIT");
    }
  }

  private void set(int level, int option, int value, String name) {
    SocketSyscalls.set(fd, level, option, value, "set " + name + " of a UDP socket to " + value);
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Restricts the socket to this interface, or to the interfaces of this VRF. */
  public void bindDevice(String device) {
    SocketSyscalls.check(
        SocketSyscalls.bindDevice(fd, device),
        "setsockopt",
        "bind a UDP socket to interface " + device);
  }

  /**
   * Binds the socket to a port.
   *
   * @param address the local address, or null for all local addresses
   * @return 0 or {@code -errno}: EADDRINUSE if another socket has the port, or EADDRNOTAVAIL if the
   *     host lacks the address
   */
  public int bind(@Nullable InetAddress address, int port) {
    InetAddress localAddress = address == null ? Addresses.of(new byte[v4 ? 4 : 16]) : address;
    return SocketSyscalls.bind(
        fd, Sockaddr.internet(ThreadBuffers.current().address, localAddress, port));
  }

  /**
   * Sets SO_REUSEADDR, which lets sockets share a port if all of them have it set. The kernel
   * checks the option at the time when a socket binds.
   */
  public void setReuseAddress(boolean on) {
    set(SocketSyscalls.SOL_SOCKET, SO_REUSEADDR, on ? 1 : 0, "SO_REUSEADDR");
  }

  /**
   * Sets the interface and the TTL for outgoing multicast, and disables its loopback to this host.
   *
   * @param ttl the TTL or hop limit, from 0 to 255
   */
  public void sendMulticastBy(int ifindex, int ttl) {
    multicast.device(ifindex);
    multicast.ttl(ttl);
    multicast.loop(false);
  }

  /** Receives the datagrams of a multicast group that arrive on this interface. */
  public void joinMulticast(InetAddress group, int ifindex) {
    multicast.membership(true, group, ifindex);
  }

  /** Sets an IPv4 option of at most 64 bytes. Netfilter's modules take commands in this way. */
  public void setIpOption(int option, byte[] value, String attempt) {
    MemorySegment.copy(value, 0, ThreadBuffers.current().option, JAVA_BYTE, 0, value.length);
    SocketSyscalls.check(
        SocketSyscalls.option(fd, RawIpSocket.SOL_IP, option, value.length), "setsockopt", attempt);
  }

  /** TTL or hop limit of what is sent, 1 to 255. */
  public void setTtl(int ttl) {
    if (v4) {
      set(RawIpSocket.SOL_IP, RawIpSocket.IP_TTL, ttl, "IP_TTL");
    } else {
      set(RawIpSocket.SOL_IPV6, RawIpSocket.IPV6_UNICAST_HOPS, ttl, "IPV6_UNICAST_HOPS");
    }
  }

  /** The TOS or traffic class byte: 0xC0 is internetwork control. */
  public void setTos(int tos) {
    if (v4) {
      set(RawIpSocket.SOL_IP, IP_TOS, tos, "IP_TOS");
    } else {
      set(RawIpSocket.SOL_IPV6, PacketBuffer.IPV6_TCLASS, tos, "IPV6_TCLASS");
    }
  }

  /**
   * Sets SO_PRIORITY, which selects the packets' band in the qdisc, from 0 to 6 (7 with
   * CAP_NET_ADMIN).
   */
  public void setPriority(int priority) {
    set(SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_PRIORITY, priority, "SO_PRIORITY");
  }

  /**
   * Sets the size of the receive buffer in bytes. With CAP_NET_ADMIN it may exceed
   * net.core.rmem_max.
   */
  public void forceReceiveBuffer(int bytes) {
    SocketSyscalls.receiveBuffer(fd, bytes, true);
  }

  /**
   * Attaches a filter, so that only matching datagrams are received. Datagrams that are already
   * queued are not filtered.
   */
  public void attachFilter(SenderAddressFilter filter) {
    filter.attach(fd, v4);
  }

  /** Removes the filter, if there is one, so that all datagrams are received again. */
  public void detachFilter() {
    int result = SocketSyscalls.intOption(fd, SocketSyscalls.SOL_SOCKET, SO_DETACH_FILTER, 0);
    if (result != -Errno.ENOENT) {
      SocketSyscalls.check(result, "setsockopt", "take the filter from a UDP socket");
    }
  }

  /**
   * Datagrams that the kernel has dropped, counted like {@link RawIpSocket#dropped()}; those that a
   * filter drops count, too.
   */
  public int dropped() {
    return SocketSyscalls.drops(fd);
  }

  /**
   * Receives one datagram with its metadata, without allocating. Returns the number of bytes
   * stored, or {@code -errno}, which is {@code -EAGAIN} if none is waiting.
   */
  public int receive(PacketBuffer into) {
    int n = into.receive(fd, v4, false, lastEmptyNanos);
    if (n == -Errno.EAGAIN) {
      lastEmptyNanos = System.nanoTime();
    }
    return n;
  }

  /**
   * Receives as many waiting datagrams as fit in the batch. Returns their number, or {@code
   * -errno}, such as {@code -EAGAIN}.
   */
  public int receive(DatagramBatch into) {
    return into.receive(fd);
  }

  /**
   * Sends the first {@code length} bytes of a native memory segment, without allocating. Returns
   * the number of bytes sent, or {@code -errno}.
   */
  public int send(MemorySegment packet, int length, PacketDestination target) {
    target.message.data(packet, length);
    return SocketSyscalls.sendMessage(fd, target.message.header);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
