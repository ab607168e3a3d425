package dev.sluice.linux.socket;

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
 * A UDP socket (udp(7)) that talks to many, and knows of each datagram when the kernel received it,
 * its TTL, its interface and its destination. Non-blocking; used from one thread at a time.
 */
public final class UdpSocket implements AutoCloseable {
  private static final int SO_REUSEADDR = 2;
  private static final int SO_DETACH_FILTER = 27;
  private static final int IP_TOS = 1;
  private static final int IP_RECVTTL = 12;
  private static final int IPV6_V6ONLY = 26;

  private final int fd;
  private final boolean v4;
  private final Multicast multicast;

  /** When the socket was last seen empty: no waiting packet came before. */
  private long emptyNanos = System.nanoTime();

  private boolean closed;

  private UdpSocket(int fd, boolean v4) {
    this.fd = fd;
    this.v4 = v4;
    this.multicast = new Multicast(fd, v4, "UDP socket");
  }

  /** A socket of one family, bound to nothing. */
  public static UdpSocket open(Family family) {
    return open(family, true);
  }

  /** The same for {@link #receive(DatagramBatch)}: the kernel collects no metadata for it. */
  public static UdpSocket openWithoutMetadata(Family family) {
    return open(family, false);
  }

  private static UdpSocket open(Family family, boolean metadata) {
    boolean v4 = family == Family.IPV4;
    int fd =
        Sockets.open(
            v4 ? Sockaddr.AF_INET : Sockaddr.AF_INET6,
            Sockets.SOCK_DGRAM | Sockets.SOCK_NONBLOCK,
            0,
            "open a UDP socket");
    UdpSocket socket = new UdpSocket(fd, v4);
    try {
      if (!v4) {
        socket.set(RawIpSocket.SOL_IPV6, IPV6_V6ONLY, 1, "IPV6_V6ONLY");
      }
      if (metadata) {
        socket.askForMetadata();
      }
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
    return socket;
  }

  private void askForMetadata() {
    set(Sockets.SOL_SOCKET, Sockets.SO_TIMESTAMPNS, 1, "SO_TIMESTAMPNS");
    set(Sockets.SOL_SOCKET, Sockets.SO_RXQ_OVFL, 1, "SO_RXQ_OVFL");
    if (v4) {
      set(RawIpSocket.SOL_IP, PacketBuffer.IP_PKTINFO, 1, "IP_PKTINFO");
      set(RawIpSocket.SOL_IP, IP_RECVTTL, 1, "IP_RECVTTL");
    } else {
      set(RawIpSocket.SOL_IPV6, RawIpSocket.IPV6_RECVPKTINFO, 1, "IPV6_RECVPKTINFO");
      set(RawIpSocket.SOL_IPV6, RawIpSocket.IPV6_RECVHOPLIMIT, 1, "IPV6_RECVHOPLIMIT");
    }
  }

  private void set(int level, int option, int value, String name) {
    Sockets.set(fd, level, option, value, "set " + name + " of a UDP socket to " + value);
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Sends and receives by this interface only, or by those of this VRF. */
  public void bindDevice(String device) {
    Sockets.check(
        Sockets.bindDevice(fd, device), "setsockopt", "bind a UDP socket to interface " + device);
  }

  /**
   * Takes a port.
   *
   * @param address ours; null: all of them
   * @return 0, or {@code -errno}: EADDRINUSE where another socket has the port, EADDRNOTAVAIL where
   *     we do not have the address
   */
  public int bind(@Nullable InetAddress address, int port) {
    InetAddress own = address == null ? Addresses.of(new byte[v4 ? 4 : 16]) : address;
    return Sockets.bind(fd, Sockaddr.internet(ThreadBuffers.mine().address, own, port));
  }

  /**
   * Whether others that permit the same may have the port, too; as things stand when one of them
   * binds it.
   */
  public void setReuseAddress(boolean on) {
    set(Sockets.SOL_SOCKET, SO_REUSEADDR, on ? 1 : 0, "SO_REUSEADDR");
  }

  /**
   * How multicast leaves: by which interface, and how far; this machine does not hear it.
   *
   * @param ttl or hop limit, 0 to 255
   */
  public void sendMulticastBy(int ifindex, int ttl) {
    multicast.device(ifindex);
    multicast.ttl(ttl);
    multicast.loop(false);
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

  /** The packets' place in the queueing discipline, 0 to 6 (7 with CAP_NET_ADMIN). */
  public void setPriority(int priority) {
    set(Sockets.SOL_SOCKET, Sockets.SO_PRIORITY, priority, "SO_PRIORITY");
  }

  /** Bytes of datagrams that may wait, beyond net.core.rmem_max where CAP_NET_ADMIN allows it. */
  public void forceReceiveBuffer(int bytes) {
    Sockets.receiveBuffer(fd, bytes, true);
  }

  /** Receives only what passes; what waits already is not looked at. */
  public void accept(SourceFilter filter) {
    filter.attach(fd, v4);
  }

  /** Receives everything again. */
  public void acceptAll() {
    int result = Sockets.intOption(fd, Sockets.SOL_SOCKET, SO_DETACH_FILTER, 0);
    if (result != -Errno.ENOENT) {
      Sockets.check(result, "setsockopt", "take the filter from a UDP socket");
    }
  }

  /**
   * Datagrams that the kernel has dropped, counted like {@link RawIpSocket#dropped()}; those that a
   * filter drops count, too.
   */
  public int dropped() {
    return Sockets.drops(fd);
  }

  /**
   * One datagram with all that is known of it: its length (no more than fits), or {@code -errno};
   * {@code -EAGAIN} when none waits. Allocates nothing.
   */
  public int receive(PacketBuffer into) {
    int n = into.receive(fd, v4, false, emptyNanos);
    if (n == -Errno.EAGAIN) {
      emptyNanos = System.nanoTime();
    }
    return n;
  }

  /** The waiting datagrams that fit: their number, or {@code -errno}, such as {@code -EAGAIN}. */
  public int receive(DatagramBatch into) {
    return into.receive(fd);
  }

  /**
   * Sends the first bytes of a segment: their number, or {@code -errno}. Allocates nothing. The
   * segment must be native memory.
   */
  public int send(MemorySegment packet, int length, PacketDestination target) {
    target.message.data(packet, length);
    return Sockets.sendMessage(fd, target.message.header);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
