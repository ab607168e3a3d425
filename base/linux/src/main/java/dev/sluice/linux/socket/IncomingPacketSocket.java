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

/**
 * Packets of one IP protocol as they arrive at any device of this machine, before its firewall,
 * also those for other machines (packet(7)). While one is open the kernel looks at every packet
 * that arrives: for moments only. Non-blocking. Needs CAP_NET_RAW. Used from one thread at a time.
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
  private static final int ALL = 0xffff;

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
   * Begins to listen.
   *
   * @param protocol of IPv6 only where it follows the first header
   */
  public static IncomingPacketSocket open(RawIpSocket.Family family, int protocol) {
    boolean v4 = family == RawIpSocket.Family.IPV4;
    var socket =
        new IncomingPacketSocket(
            Sockets.open(
                Sockaddr.AF_PACKET,
                Sockets.SOCK_DGRAM | Sockets.SOCK_NONBLOCK,
                0,
                "open a packet socket (needs CAP_NET_RAW)"));
    try {
      // Before it is bound: else it begins with packets of other protocols.
      SocketFilter.attach(
          socket.fd,
          List.of(
              new Instruction(LOAD_BYTE, 0, 0, IP_HEADER + (v4 ? PROTOCOL4 : PROTOCOL6)),
              new Instruction(JUMP_EQUAL, 1, 0, protocol),
              new Instruction(RETURN, 0, 0, 0),
              new Instruction(RETURN, 0, 0, ALL)),
          "packet socket");
      int length = Sockaddr.packet(ThreadBuffers.mine().address, 0, v4 ? IPV4 : IPV6);
      Sockets.check(Sockets.bind(socket.fd, length), "bind", "listen to what arrives");
      return socket;
    } catch (SyscallException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Has a device take frames to this Ethernet group, too, which nobody else may have asked for; one
   * that cannot is left as it is.
   */
  public void join(int device, byte[] group) {
    MemorySegment value = ThreadBuffers.mine().option;
    value.set(JAVA_INT, 0, device);
    value.set(JAVA_SHORT, 4, (short) 0); // PACKET_MR_MULTICAST
    value.set(JAVA_SHORT, 6, (short) group.length);
    MemorySegment.copy(group, 0, value, JAVA_BYTE, 8, group.length);
    int _ = Sockets.option(fd, SOL_PACKET, PACKET_ADD_MEMBERSHIP, MEMBERSHIP_BYTES);
  }

  /** A packet from its IP header on: its length, or {@code -errno}. */
  public int receive(MemorySegment into) {
    int length = Sockets.receiveFrom(fd, into, Sockets.MSG_DONTWAIT);
    ifindex = ThreadBuffers.mine().address.get(JAVA_INT, IFINDEX);
    return length;
  }

  /** The device that the packet received last came by. */
  public int ifindex() {
    return ifindex;
  }

  @Override
  public void close() {
    Fd.close(fd);
  }
}
