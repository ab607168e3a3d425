package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.PacketDestination;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.UdpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.random.RandomGenerator;

/**
 * The UDP socket from which one BFD session sends. Each session has its own, because its source
 * port must stay the same for the session's lifetime (RFC 5881 4). Nothing is read from this
 * socket. {@link BfdSocketManager} opens it, and only the BFD thread uses it.
 */
final class BfdSendSocket implements AutoCloseable {
  private static final int FIRST_PORT = 49_152;
  private static final int PORTS = 65_536 - FIRST_PORT;

  /** The type of service "internetwork control", which routing protocols use too. */
  private static final int TOS = 0xc0;

  private static final int PRIORITY = 6;

  private final UdpSocket socket;
  private final PacketDestination target;

  /** The TTL that the socket should have and does not have yet, or 0. */
  private int pendingTtl;

  private BfdSendSocket(UdpSocket socket, PacketDestination target) {
    this.socket = socket;
    this.target = target;
  }

  /**
   * Opens a socket.
   *
   * @param device the interface or VRF to which the socket is bound, or empty to leave it unbound
   * @param ifindex the index of the session's interface, or 0 for any
   * @throws SyscallException if the interface does not exist, the source address is not local, or
   *     no port is free
   */
  static BfdSendSocket open(
      BfdSettings settings, String device, int ifindex, int toPort, RandomGenerator random) {
    Endpoints ends = settings.ends();
    UdpSocket socket = UdpSocket.open(Family.of(ends.peer()));
    try {
      if (!device.isEmpty()) {
        socket.bindDevice(device);
      }
      socket.setTos(TOS);
      socket.setPriority(PRIORITY);
      socket.setTtl(settings.hops().sent());
      bind(socket, ends, random);
      int scope = ends.peer().isLinkLocalAddress() ? ifindex : 0;
      return new BfdSendSocket(
          socket, new PacketDestination(Arena.ofAuto(), ends.peer(), toPort, null, scope, -1));
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** Binds the socket to a random source port, or to the next free port after that one. */
  private static void bind(UdpSocket socket, Endpoints ends, RandomGenerator random) {
    int first = random.nextInt(PORTS);
    int result = -Errno.EADDRINUSE;
    for (int i = 0; i < PORTS && result == -Errno.EADDRINUSE; i++) {
      result = socket.bind(ends.local(), FIRST_PORT + (first + i) % PORTS);
    }
    if (result < 0) {
      String from = ends.local() == null ? "" : " from " + Addresses.text(ends.local());
      throw new SyscallException(
          "bind", -result, "send BFD packets" + from + " to " + Addresses.text(ends.peer()));
    }
  }

  /** Sets the TTL of the following packets. */
  void setTtl(int ttl) {
    pendingTtl = ttl;
  }

  /** Sends a packet, and returns the number of bytes sent or {@code -errno}. */
  int send(MemorySegment packet, int length) {
    if (pendingTtl != 0) {
      try {
        socket.setTtl(pendingTtl);
        pendingTtl = 0;
      } catch (SyscallException e) {
        return -e.errno();
      }
    }
    return socket.send(packet, length, target);
  }

  @Override
  public void close() {
    socket.close();
  }
}
