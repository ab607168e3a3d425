package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.socket.SocketFilter.Instruction;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * A packet socket (packet(7)) that captures the incoming packets of one IP protocol on all devices,
 * as tcpdump would. It sees packets before the firewall, including those addressed to other hosts.
 * The split-brain diagnosis uses it to find VRRP adverts that arrive but are then dropped.
 *
 * <p>While such a socket is open, the kernel runs its filter on every incoming packet, so keep it
 * open only briefly. It is non-blocking and requires CAP_NET_RAW. One thread at a time may use it.
 */
public final class IncomingPacketSocket implements AutoCloseable {
  private static final int IPV4 = 0x0800;
  private static final int IPV6 = 0x86dd;

  private static final int SOL_PACKET = 263;
  private static final int PACKET_ADD_MEMBERSHIP = 1;

  /** {@code struct packet_mreq}. */
  private static final int MEMBERSHIP_BYTES = 16;

  private static final int LOAD_BYTE = 0x30;
  private static final int JUMP_EQUAL = 0x15;
  private static final int RETURN = 0x06;
  private static final int ACCEPT_WHOLE_PACKET = 0xffff;

  /** SKF_NET_OFF: offsets count from the IP header. */
  private static final int IP_HEADER = -0x100000;

  private static final int PROTOCOL4 = 9;
  private static final int PROTOCOL6 = 6;

  /** The offset of {@code sll_ifindex}. */
  private static final int IFINDEX = 4;

  private final int fd;
  private int ifindex;

  private IncomingPacketSocket(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a socket and starts to capture.
   *
   * @param protocol the IP protocol; an IPv6 packet matches only if it has no extension headers
   *     before that protocol
   */
  public static IncomingPacketSocket open(RawIpSocket.Family family, int protocol) {
    boolean v4 = family == RawIpSocket.Family.IPV4;
    List<Instruction> program =
        List.of(
            new Instruction(LOAD_BYTE, 0, 0, IP_HEADER + (v4 ? PROTOCOL4 : PROTOCOL6)),
            new Instruction(JUMP_EQUAL, 1, 0, protocol),
            new Instruction(RETURN, 0, 0, 0),
            new Instruction(RETURN, 0, 0, ACCEPT_WHOLE_PACKET));
    return open(v4, fd -> SocketFilter.attach(fd, program, "packet socket"));
  }

  /**
   * Opens a socket for the packets that pass a filter. With IPv6, the filter's offsets count from
   * the start of the IP header.
   */
  public static IncomingPacketSocket open(RawIpSocket.Family family, SocketFilter filter) {
    boolean v4 = family == RawIpSocket.Family.IPV4;
    return open(v4, fd -> filter.attach(fd, v4, "packet socket"));
  }

  private static IncomingPacketSocket open(boolean v4, IntConsumer attachFilter) {
    var socket =
        new IncomingPacketSocket(
            SocketSyscalls.open(
                Sockaddr.AF_PACKET,
                SocketSyscalls.SOCK_DGRAM | SocketSyscalls.SOCK_NONBLOCK,
                0,
                "open a packet socket (needs CAP_NET_RAW)"));
    try {
      // Attach the filter before binding, or packets of other protocols would be queued first.
      attachFilter.accept(socket.fd);
      int length = Sockaddr.packet(ThreadBuffers.current().address, 0, v4 ? IPV4 : IPV6);
      SocketSyscalls.check(
          SocketSyscalls.bind(socket.fd, length), "bind", "listen to what arrives");
      return socket;
    } catch (SyscallException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Makes a device receive the frames of an Ethernet multicast group, which no other socket may
   * have joined. A failure is ignored.
   */
  public void join(int device, byte[] group) {
    MemorySegment value = ThreadBuffers.current().option;
    value.set(JAVA_INT, 0, device);
    value.set(JAVA_SHORT, 4, (short) 0); // PACKET_MR_MULTICAST
    value.set(JAVA_SHORT, 6, (short) group.length);
    MemorySegment.copy(group, 0, value, JAVA_BYTE, 8, group.length);
    int _ = SocketSyscalls.option(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, MEMBERSHIP_BYTES);
  }

  /** Receives a packet, starting at its IP header. Returns its length, or {@code -errno}. */
  public int receive(MemorySegment into) {
    int length = SocketSyscalls.receiveFrom(fd, into, SocketSyscalls.MSG_DONTWAIT);
    ifindex = ThreadBuffers.current().address.get(JAVA_INT, IFINDEX);
    return length;
  }

  /** Returns the index of the device on which the last packet arrived. */
  public int ifindex() {
    return ifindex;
  }

  @Override
  public void close() {
    Fd.close(fd);
  }
}
