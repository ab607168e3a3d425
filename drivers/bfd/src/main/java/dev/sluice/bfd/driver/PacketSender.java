package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Ends;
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
 * A session's own socket for sending: its source port stays the same as long as the session lives
 * (RFC 5881 4). Packets that arrive there are never read.
 */
final class PacketSender implements AutoCloseable {
  private static final int FIRST_PORT = 49_152;
  private static final int PORTS = 65_536 - FIRST_PORT;

  /** Internetwork control, as routing protocols send. */
  private static final int TOS = 0xc0;

  private static final int PRIORITY = 6;

  private final UdpSocket socket;
  private final PacketDestination target;

  private PacketSender(UdpSocket socket, PacketDestination target) {
    this.socket = socket;
    this.target = target;
  }

  /**
   * Opens a socket.
   *
   * @param device to bind it to: the interface, else the VRF; empty: neither
   * @param ifindex of the interface; 0: any
   * @throws SyscallException no such interface, not our address, no port left
   */
  static PacketSender open(
      BfdSettings settings, String device, int ifindex, int toPort, RandomGenerator random) {
    Ends ends = settings.ends();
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
      return new PacketSender(
          socket, new PacketDestination(Arena.ofAuto(), ends.peer(), toPort, null, scope, -1));
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** A random port, or the next one that is free. */
  private static void bind(UdpSocket socket, Ends ends, RandomGenerator random) {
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

  void ttl(int ttl) {
    socket.setTtl(ttl);
  }

  /** The bytes sent, or {@code -errno}. */
  int send(MemorySegment packet, int length) {
    return socket.send(packet, length, target);
  }

  @Override
  public void close() {
    socket.close();
  }
}
