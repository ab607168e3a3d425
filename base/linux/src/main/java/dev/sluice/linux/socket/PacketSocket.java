package dev.sluice.linux.socket;

import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.loop.EventLoop;
import java.lang.foreign.MemorySegment;

/**
 * A packet socket (packet(7)) for complete Ethernet frames, such as gratuitous ARP and diagnostic
 * probes. It can send on any interface. If it was opened with {@link #listen}, it also receives the
 * frames of one EtherType on one interface. It is non-blocking and requires CAP_NET_RAW. One thread
 * at a time may use it.
 */
public final class PacketSocket implements AutoCloseable {
  /** Every EtherType. */
  public static final int ALL = 3;

  private final int fd;
  private boolean closed;

  private PacketSocket(int fd) {
    this.fd = fd;
  }

  /** Opens a send-only socket, for which the kernel queues no frames. */
  public static PacketSocket open() {
    return new PacketSocket(
        SocketSyscalls.open(
            Sockaddr.AF_PACKET,
            SocketSyscalls.SOCK_RAW | SocketSyscalls.SOCK_NONBLOCK,
            0,
            "open a packet socket (needs CAP_NET_RAW)"));
  }

  /** A socket that also receives the frames of an EtherType ({@link #ALL} for all) on a device. */
  public static PacketSocket listen(int ifindex, int etherType) {
    PacketSocket socket = open();
    int length = Sockaddr.packet(ThreadBuffers.current().address, ifindex, etherType);
    int result = SocketSyscalls.bind(socket.fd, length);
    if (result < 0) {
      socket.close();
      throw new SyscallException("bind", -result, "listen to frames on interface " + ifindex);
    }
    return socket;
  }

  /** The descriptor, for {@link EventLoop#watch}. */
  public int fd() {
    return fd;
  }

  /**
   * Sets the size of the receive buffer in bytes. With CAP_NET_ADMIN it may exceed
   * net.core.rmem_max.
   */
  public void forceReceiveBuffer(int bytes) {
    SocketSyscalls.receiveBuffer(fd, bytes, true);
  }

  /** Sets the filter for received frames. Its offsets count from the Ethernet header. */
  public void attachFilter(SocketFilter filter) {
    filter.attach(fd, false, "packet socket");
  }

  /** Sends a frame that includes its Ethernet header. Returns its length, or {@code -errno}. */
  public int send(int ifindex, MemorySegment frame, int length) {
    int addressLength = Sockaddr.packet(ThreadBuffers.current().address, ifindex, 0);
    return SocketSyscalls.sendTo(fd, frame, length, addressLength);
  }

  /** Receives a frame, including its Ethernet header. Returns its length, or {@code -errno}. */
  public int receive(MemorySegment into) {
    return SocketSyscalls.receive(fd, into, SocketSyscalls.MSG_DONTWAIT);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
    }
  }
}
