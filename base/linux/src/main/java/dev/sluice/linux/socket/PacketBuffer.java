package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.nio.ByteOrder.BIG_ENDIAN;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.KernelClocks;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;

/**
 * A reusable receive buffer, into which {@link RawIpSocket} and {@link UdpSocket} put one packet
 * and its metadata: addresses, interface, TTL and the kernel's receive timestamp. The values are
 * valid until the next packet is received. Only {@link #source()} and {@link #destination()}
 * allocate. One thread at a time may use it.
 *
 * <p>An address is also available as two longs in network byte order. For IPv6 these are the upper
 * and lower 64 bits. For IPv4 the upper one is 0, and the lower one has the 32 bits.
 */
public final class PacketBuffer {
  private static final ValueLayout.OfInt NET_INT = JAVA_INT_UNALIGNED.withOrder(BIG_ENDIAN);
  private static final ValueLayout.OfLong NET_LONG = JAVA_LONG_UNALIGNED.withOrder(BIG_ENDIAN);

  public static final int IPV6_PKTINFO = 50;
  public static final int IPV6_HOPLIMIT = 52;
  public static final int IPV6_TCLASS = 67;
  public static final int IP_PKTINFO = 8;

  private static final long TIMESTAMP =
      NativeMsghdr.kind(SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_TIMESTAMPNS);
  private static final long DROPS =
      NativeMsghdr.kind(SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RXQ_OVFL);
  private static final long INFO4 = NativeMsghdr.kind(RawIpSocket.SOL_IP, IP_PKTINFO);
  private static final long HOPS4 = NativeMsghdr.kind(RawIpSocket.SOL_IP, RawIpSocket.IP_TTL);
  private static final long INFO6 = NativeMsghdr.kind(RawIpSocket.SOL_IPV6, IPV6_PKTINFO);
  private static final long HOPS6 = NativeMsghdr.kind(RawIpSocket.SOL_IPV6, IPV6_HOPLIMIT);
  private static final long CLASS6 = NativeMsghdr.kind(RawIpSocket.SOL_IPV6, IPV6_TCLASS);
  private static final int CONTROL_BYTES = 256;

  private final NativeMsghdr message;
  private final MemorySegment data;
  private final int capacity;

  private boolean ipv4;
  private int length;
  private int hopLimit;
  private int trafficClass;
  private int ifindex;
  private int dropped;
  private long receivedNanos;
  private long sourceHigh;
  private long sourceLow;
  private long destinationHigh;
  private long destinationLow;

  /**
   * Creates a buffer that lives as long as the arena.
   *
   * @param bytes the maximum packet size; longer packets are truncated
   */
  public PacketBuffer(Arena arena, int bytes) {
    message = new NativeMsghdr(arena, CONTROL_BYTES);
    data = arena.allocate(bytes, 8);
    capacity = bytes;
    message.data(data, bytes);
  }

  /**
   * Returns the received bytes. They begin with the payload for a UDP socket, with the IP header
   * for a raw IPv4 socket, and after the IP headers for a raw IPv6 socket.
   */
  public MemorySegment data() {
    return data;
  }

  /** Bytes of {@link #data} that are valid. */
  public int length() {
    return length;
  }

  /** Whether the packet was longer than the buffer. */
  public boolean truncated() {
    return (message.flags() & SocketSyscalls.MSG_TRUNC) != 0;
  }

  /** Returns whether the packet is IPv4. */
  public boolean ipv4() {
    return ipv4;
  }

  /** TTL or hop limit, 0 to 255; -1 when unknown. */
  public int hopLimit() {
    return hopLimit;
  }

  /** The TOS or traffic class byte; -1 when unknown. */
  public int trafficClass() {
    return trafficClass;
  }

  /**
   * Returns the index of the receiving interface, or 0 if it is unknown. For a packet to a virtual
   * MAC, this is the index of the VMAC device.
   */
  public int ifindex() {
    return ifindex;
  }

  /**
   * Returns when the kernel received the packet, on the scale of {@link System#nanoTime}.
   *
   * <p>The kernel's timestamp (SO_TIMESTAMPNS) uses CLOCK_REALTIME, so the packet's age is computed
   * on that clock and subtracted from the monotonic time. In case the clock was set in between, the
   * result is clamped: it is never later than the read, and never earlier than the last time at
   * which the socket was found empty.
   */
  public long receivedNanos() {
    return receivedNanos;
  }

  /**
   * Returns the value that {@link RawIpSocket#dropped()} had when this packet was queued
   * (SO_RXQ_OVFL), which counts the packets lost before it.
   */
  public int dropped() {
    return dropped;
  }

  public long sourceHigh() {
    return sourceHigh;
  }

  public long sourceLow() {
    return sourceLow;
  }

  public long destinationHigh() {
    return destinationHigh;
  }

  public long destinationLow() {
    return destinationLow;
  }

  /** Returns the source address. Each call allocates. */
  public InetAddress source() {
    return address(sourceHigh, sourceLow);
  }

  /**
   * Returns the destination address, which is a multicast group or a local address. Each call
   * allocates.
   */
  public InetAddress destination() {
    return address(destinationHigh, destinationLow);
  }

  private InetAddress address(long high, long low) {
    return ipv4 ? Addresses.ofBits((int) low) : Addresses.ofHalves(high, low);
  }

  /**
   * Receives one packet and its metadata. Returns its length, or {@code -errno}.
   *
   * @param hasIpHeader whether the data begins with the IPv4 header
   * @param notBeforeNanos the earliest time at which the packet can have arrived
   */
  int receive(int fd, boolean v4, boolean hasIpHeader, long notBeforeNanos) {
    message.nameLength((int) message.name.byteSize());
    message.controlLength(CONTROL_BYTES);
    int n = SocketSyscalls.receiveMessage(fd, message.header, SocketSyscalls.MSG_DONTWAIT);
    if (n < 0) {
      return n;
    }
    ipv4 = v4;
    length = Math.min(n, capacity);
    hopLimit = -1;
    trafficClass = -1;
    ifindex = 0;
    dropped = 0;
    destinationHigh = 0;
    destinationLow = 0;
    long now = System.nanoTime();
    receivedNanos = now;
    if (v4) {
      sourceHigh = 0;
      sourceLow = message.name.get(NET_INT, 4) & 0xffff_ffffL;
      if (hasIpHeader && length >= 20) {
        trafficClass = data.get(JAVA_BYTE, 1) & 0xff;
        hopLimit = data.get(JAVA_BYTE, 8) & 0xff;
        destinationLow = data.get(NET_INT, 16) & 0xffff_ffffL;
      }
    } else {
      sourceHigh = message.name.get(NET_LONG, 8);
      sourceLow = message.name.get(NET_LONG, 16);
    }
    long at = 0;
    for (long size = message.controlLengthAt(at); size > 0; size = message.controlLengthAt(at)) {
      control(at + NativeMsghdr.CONTROL_HEADER, message.kindAt(at), now, notBeforeNanos);
      at = NativeMsghdr.align(at + size);
    }
    return length;
  }

  private void control(long at, long kind, long now, long notBeforeNanos) {
    MemorySegment in = message.control;
    if (kind == TIMESTAMP) {
      long timestampNanos = in.get(JAVA_LONG, at) * 1_000_000_000L + in.get(JAVA_LONG, at + 8);
      long age =
          Math.clamp(
              KernelClocks.realTimeNanos() - timestampNanos, 0, Math.max(0, now - notBeforeNanos));
      receivedNanos = now - age;
    } else if (kind == DROPS) {
      dropped = in.get(JAVA_INT_UNALIGNED, at);
    } else if (kind == INFO4) {
      ifindex = in.get(JAVA_INT_UNALIGNED, at);
      destinationLow = in.get(NET_INT, at + 8) & 0xffff_ffffL;
    } else if (kind == HOPS4) {
      hopLimit = in.get(JAVA_INT_UNALIGNED, at) & 0xff;
    } else if (kind == INFO6) {
      destinationHigh = in.get(NET_LONG, at);
      destinationLow = in.get(NET_LONG, at + 8);
      ifindex = in.get(JAVA_INT_UNALIGNED, at + 16);
    } else if (kind == HOPS6) {
      hopLimit = in.get(JAVA_INT_UNALIGNED, at) & 0xff;
    } else if (kind == CLASS6) {
      trafficClass = in.get(JAVA_INT_UNALIGNED, at) & 0xff;
    }
  }
}
