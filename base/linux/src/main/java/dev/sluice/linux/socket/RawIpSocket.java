package dev.sluice.linux.socket;

import static java.lang.foreign.MemoryLayout.sequenceLayout;
import static java.lang.foreign.MemoryLayout.structLayout;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.nio.ByteOrder.BIG_ENDIAN;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * A raw IPv4 or IPv6 socket (raw(7), RFC 3542) for one IP protocol, such as VRRP. A received IPv4
 * packet begins with its IP header, while a received IPv6 packet begins after the IP headers. The
 * socket is non-blocking and requires CAP_NET_RAW. One thread at a time may use it.
 *
 * <p>Protocol 255 (IPPROTO_RAW) gives a send-only socket on which {@link #setHeaderIncluded} is
 * enabled.
 */
public final class RawIpSocket implements AutoCloseable {
  /**
   * IPPROTO_RAW, which gives a send-only socket for packets of any protocol that include their own
   * IP header.
   */
  public static final int SEND_ONLY = 255;

  /** The Internet protocol of a socket. */
  public enum Family {
    IPV4,
    IPV6;

    /** Returns the family of an address. */
    public static Family of(InetAddress address) {
      return address instanceof Inet4Address ? IPV4 : IPV6;
    }
  }

  static final int SOL_IP = 0;
  public static final int SOL_IPV6 = 41;
  private static final int IP_TOS = 1;
  static final int IP_TTL = 2;
  private static final int IP_HDRINCL = 3;
  private static final int IP_FREEBIND = 15;
  private static final int IP_TRANSPARENT = 19;
  private static final int IPV6_CHECKSUM = 7;
  static final int IPV6_UNICAST_HOPS = 16;
  private static final int IPV6_HDRINCL = 36;
  static final int IPV6_RECVPKTINFO = 49;
  static final int IPV6_RECVHOPLIMIT = 51;
  private static final int IPV6_RECVTCLASS = 66;
  private static final int IPV6_TRANSPARENT = 75;
  private static final int IPV6_FREEBIND = 78;

  static final ValueLayout.OfInt NET_INT = JAVA_INT_UNALIGNED.withOrder(BIG_ENDIAN);

  /** {@code struct ip_mreqn}: a group, our address, an interface. */
  public static final StructLayout MREQN =
      structLayout(
              NET_INT.withName("imr_multiaddr"),
              NET_INT.withName("imr_address"),
              JAVA_INT.withName("imr_ifindex"))
          .withName("ip_mreqn");

  /** {@code struct ipv6_mreq}: a group and an interface. */
  public static final StructLayout MREQ6 =
      structLayout(
              sequenceLayout(16, JAVA_BYTE).withName("ipv6mr_multiaddr"),
              JAVA_INT.withName("ipv6mr_interface"))
          .withName("ipv6_mreq");

  private final int fd;
  private final String what;
  private final boolean v4;
  private final MulticastOptions multicast;

  /**
   * The time at which the socket was last found empty. No queued packet can have arrived earlier.
   */
  private long lastEmptyNanos = System.nanoTime();

  private boolean closed;

  private RawIpSocket(int fd, boolean v4, String what) {
    this.fd = fd;
    this.v4 = v4;
    this.what = what;
    this.multicast = new MulticastOptions(fd, v4, what);
  }

  /** Opens an unbound IPv4 socket for an IP protocol, such as 112 for VRRP. */
  public static RawIpSocket open(int ipProtocol) {
    return open(Family.IPV4, ipProtocol);
  }

  /**
   * Opens an unbound socket for an IP protocol. For IPv6, the kernel neither computes nor verifies
   * a checksum until {@link #setChecksumOffset} is called.
   */
  public static RawIpSocket open(Family family, int ipProtocol) {
    boolean v4 = family == Family.IPV4;
    String what = (v4 ? "raw socket" : "raw IPv6 socket") + " of IP protocol " + ipProtocol;
    int fd =
        SocketSyscalls.open(
            v4 ? Sockaddr.AF_INET : Sockaddr.AF_INET6,
            SocketSyscalls.SOCK_RAW | SocketSyscalls.SOCK_NONBLOCK,
            ipProtocol,
            "open a " + what + " (needs CAP_NET_RAW)");
    RawIpSocket socket = new RawIpSocket(fd, v4, what);
    try {
      socket.enableMetadata();
    } catch (SyscallException e) {
      socket.close();
      throw e;
    }
    return socket;
  }

  private void enableMetadata() {
    SocketSyscalls.set(
        fd,
        SocketSyscalls.SOL_SOCKET,
        SocketSyscalls.SO_TIMESTAMPNS,
        1,
        "set SO_TIMESTAMPNS of a " + what);
    SocketSyscalls.set(
        fd,
        SocketSyscalls.SOL_SOCKET,
        SocketSyscalls.SO_RXQ_OVFL,
        1,
        "set SO_RXQ_OVFL of a " + what);
    if (v4) {
      set(PacketBuffer.IP_PKTINFO, 1, "IP_PKTINFO");
    } else {
      set6(IPV6_RECVPKTINFO, 1, "IPV6_RECVPKTINFO");
      set6(IPV6_RECVHOPLIMIT, 1, "IPV6_RECVHOPLIMIT");
      set6(IPV6_RECVTCLASS, 1, "IPV6_RECVTCLASS");
    }
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /** Sends and receives on this interface only. */
  public void bindDevice(String device) {
    SocketSyscalls.check(
        SocketSyscalls.bindDevice(fd, device),
        "setsockopt",
        "bind a " + what + " to interface " + device);
  }

  /**
   * Binds the socket, so that it receives only packets for this address or multicast group. A
   * unicast address also becomes the source of sent packets. For a link-local IPv6 address, call
   * {@link #bindDevice} first.
   */
  public void bind(InetAddress address) {
    int length = Sockaddr.internet(ThreadBuffers.current().address, address, 0);
    SocketSyscalls.check(
        SocketSyscalls.bind(fd, length),
        "bind",
        "bind a " + what + " to " + Addresses.text(address));
  }

  /**
   * Joins a multicast group on an interface. Fails with EADDRINUSE if this socket has already
   * joined it there.
   */
  public void joinMulticast(InetAddress group, int ifindex) {
    multicast.membership(true, group, ifindex);
  }

  /**
   * Leaves a multicast group. Fails with EADDRNOTAVAIL if this socket has not joined it on that
   * interface.
   */
  public void leaveMulticast(InetAddress group, int ifindex) {
    multicast.membership(false, group, ifindex);
  }

  /** Sets the outgoing interface for multicast packets. */
  public void setMulticastInterface(int ifindex) {
    multicast.device(ifindex);
  }

  /** Sets whether multicast packets from this socket are looped back to this host. */
  public void setMulticastLoop(boolean on) {
    multicast.loop(on);
  }

  /**
   * Sets whether this socket also receives groups that only other sockets of the host have joined,
   * which is the kernel's default. Before Linux 4.20 this cannot be disabled for IPv6; bind the
   * socket to a group and a device instead.
   */
  public void setMulticastAll(boolean on) {
    multicast.all(on);
  }

  /**
   * Sets the TTL or hop limit of unicast packets, from 1 to 255, or -1 for the system's default
   * (64).
   */
  public void setTtl(int ttl) {
    if (v4) {
      set(IP_TTL, ttl, "IP_TTL");
    } else {
      set6(IPV6_UNICAST_HOPS, ttl, "IPV6_UNICAST_HOPS");
    }
  }

  /** TTL or hop limit of multicast packets, 0 to 255. */
  public void setMulticastTtl(int ttl) {
    multicast.ttl(ttl);
  }

  /** The TOS or traffic class byte: 0xC0 is internetwork control. */
  public void setTos(int tos) {
    if (v4) {
      set(IP_TOS, tos, "IP_TOS");
    } else {
      set6(PacketBuffer.IPV6_TCLASS, tos, "IPV6_TCLASS");
    }
  }

  /**
   * Sets the offset of the 16-bit checksum in the messages of an IPv6 socket. The kernel then
   * computes the checksum on send, and silently drops received packets with a wrong one (RFC 3542
   * section 3.1).
   *
   * @param offset an even offset, or -1 to disable the kernel's checksum, which is the default
   */
  public void setChecksumOffset(int offset) {
    set6(IPV6_CHECKSUM, offset, "IPV6_CHECKSUM");
  }

  /**
   * Sets SO_PRIORITY, which selects the packets' band in the qdisc, from 0 to 6 (7 with
   * CAP_NET_ADMIN).
   */
  public void setPriority(int priority) {
    SocketSyscalls.set(
        fd,
        SocketSyscalls.SOL_SOCKET,
        SocketSyscalls.SO_PRIORITY,
        priority,
        "set SO_PRIORITY of a " + what + " to " + priority);
  }

  /**
   * Sets the size of the receive buffer in bytes. The kernel caps it at net.core.rmem_max, and
   * doubles it.
   */
  public void setReceiveBuffer(int bytes) {
    SocketSyscalls.set(
        fd,
        SocketSyscalls.SOL_SOCKET,
        SocketSyscalls.SO_RCVBUF,
        bytes,
        "set SO_RCVBUF of a " + what + " to " + bytes);
  }

  /**
   * Sets the size of the receive buffer in bytes. With CAP_NET_ADMIN it may exceed
   * net.core.rmem_max.
   */
  public void forceReceiveBuffer(int bytes) {
    SocketSyscalls.receiveBuffer(fd, bytes, true);
  }

  /**
   * Returns how many packets the kernel has dropped so far because the receive buffer was full, and
   * for IPv6 also because of a wrong checksum. The counter has 32 bits and wraps. {@link
   * PacketBuffer#dropped()} is its value when a packet was queued, and only whether the two differ
   * is meaningful. Always 0 before Linux 4.12.
   */
  public int dropped() {
    return SocketSyscalls.drops(fd);
  }

  /**
   * Attaches a filter, so that only matching packets are received. Packets that are already queued
   * are not filtered.
   */
  public void attachFilter(SocketFilter filter) {
    filter.attach(fd, v4, what);
  }

  /** Sets whether {@link #bind} accepts an address that the host does not have yet. */
  public void setFreebind(boolean on) {
    set(IP_FREEBIND, "IP_FREEBIND", IPV6_FREEBIND, "IPV6_FREEBIND", on);
  }

  /** Sets whether the socket may send from an address that the host does not have. */
  public void setTransparent(boolean on) {
    set(IP_TRANSPARENT, "IP_TRANSPARENT", IPV6_TRANSPARENT, "IPV6_TRANSPARENT", on);
  }

  /** Sets whether the caller includes the IP header in the packets that it sends. */
  public void setHeaderIncluded(boolean on) {
    set(IP_HDRINCL, "IP_HDRINCL", IPV6_HDRINCL, "IPV6_HDRINCL", on);
  }

  private void set(int option4, String name4, int option6, String name6, boolean on) {
    if (v4) {
      set(option4, on ? 1 : 0, name4);
    } else {
      set6(option6, on ? 1 : 0, name6);
    }
  }

  private void set(int option, int value, String name) {
    SocketSyscalls.set(fd, SOL_IP, option, value, "set " + name + " of a " + what + " to " + value);
  }

  private void set6(int option, int value, String name) {
    SocketSyscalls.set(
        fd, SOL_IPV6, option, value, "set " + name + " of a " + what + " to " + value);
  }

  /**
   * Receives one packet with its metadata, without allocating. Returns the number of bytes stored,
   * or {@code -errno}, which is {@code -EAGAIN} if no packet is waiting.
   */
  public int receive(PacketBuffer into) {
    int n = into.receive(fd, v4, v4, lastEmptyNanos);
    if (n == -Errno.EAGAIN) {
      lastEmptyNanos = System.nanoTime();
    }
    return n;
  }

  /**
   * Sends the first {@code length} bytes of a native memory segment, without allocating. Returns
   * the number of bytes sent, or {@code -errno}.
   */
  public int send(MemorySegment packet, int length, PacketDestination target) {
    target.message.data(packet, length);
    return SocketSyscalls.sendMessage(fd, target.message.header);
  }

  /**
   * Receives one packet without metadata; an IPv4 packet includes its IP header. Returns the number
   * of bytes stored, or {@code -errno}, which is {@code -EAGAIN} if no packet is waiting.
   */
  public int receive(MemorySegment into) {
    return SocketSyscalls.receive(fd, into, SocketSyscalls.MSG_DONTWAIT);
  }

  /**
   * Sends the first {@code length} bytes of a memory segment, and returns the number of bytes sent
   * or {@code -errno}. A link-local destination needs a scope, unless the socket is bound to a
   * device.
   */
  public int send(MemorySegment packet, int length, InetAddress to) {
    int addressLength = Sockaddr.internet(ThreadBuffers.current().address, to, 0);
    return SocketSyscalls.sendTo(fd, packet, length, addressLength);
  }

  /** Sends a packet to an IPv4 address that is given as its 32 bits, without allocating. */
  public int send(MemorySegment packet, int length, int to) {
    int addressLength = Sockaddr.ipv4(ThreadBuffers.current().address, to, 0);
    return SocketSyscalls.sendTo(fd, packet, length, addressLength);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
