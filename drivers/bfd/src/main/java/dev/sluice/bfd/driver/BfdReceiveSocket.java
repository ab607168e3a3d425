package dev.sluice.bfd.driver;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.SenderAddressFilter;
import dev.sluice.linux.socket.UdpSocket;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * A UDP socket on which BFD control packets are received. All sessions with the same address
 * family, port and VRF share one. During a flood, a socket filter makes the kernel drop packets
 * from unknown senders. {@link BfdSocketManager} opens and closes the ports, on the BFD thread.
 */
final class BfdReceiveSocket implements AutoCloseable {
  /** The UDP port of single-hop sessions (RFC 5881 4). */
  static final int SINGLE_HOP = 3784;

  /** The UDP port of multihop sessions (RFC 5883 5). */
  static final int MULTIHOP = 4784;

  /**
   * The buffer's size in bytes. It holds about two thousand packets while the thread is stalled.
   */
  private static final int RECEIVE_BUFFER = 1 << 20;

  /**
   * Identifies a socket.
   *
   * @param number the UDP port
   * @param vrf the VRF device whose interfaces the socket serves, or empty for the interfaces in no
   *     VRF
   * @param vrfIndex the index of that device, or 0. A socket stays bound to the index, so a new
   *     device with the same name needs a new socket
   */
  record Key(Family family, int number, String vrf, int vrfIndex) {
    boolean multihop() {
      return number == MULTIHOP;
    }
  }

  final Key key;
  final UdpSocket socket;
  final UnmatchedPacketRate unmatchedRate = new UnmatchedPacketRate();
  private EventLoop.@Nullable Watch watch;
  private boolean filtered;

  private BfdReceiveSocket(Key key, UdpSocket socket) {
    this.key = key;
    this.socket = socket;
  }

  /**
   * Opens and binds a socket.
   *
   * @param openPorts our sockets that are already open. Each VRF may have a socket on the same
   *     port, so SO_REUSEADDR is set on them during the bind only, which keeps other programs from
   *     sharing the port
   * @return the socket, or null if another program has bound the port
   * @throws SyscallException if the VRF does not exist or no file descriptor is left
   */
  static @Nullable BfdReceiveSocket open(Key key, Collection<BfdReceiveSocket> openPorts) {
    UdpSocket socket = UdpSocket.open(key.family());
    boolean shared = openPorts.stream().anyMatch(port -> port.key.number() == key.number());
    try {
      socket.forceReceiveBuffer(RECEIVE_BUFFER);
      if (!key.vrf().isEmpty()) {
        socket.bindDevice(key.vrf());
      }
      if (shared) {
        share(socket, openPorts, true);
      }
      int result = socket.bind(null, key.number());
      if (shared) {
        share(socket, openPorts, false);
      }
      if (result == 0) {
        return new BfdReceiveSocket(key, socket);
      }
      if (result != -Errno.EADDRINUSE) {
        throw new SyscallException("bind", -result, "listen for BFD on UDP port " + key.number());
      }
      socket.close();
      return null;
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static void share(UdpSocket socket, Collection<BfdReceiveSocket> openPorts, boolean on) {
    socket.setReuseAddress(on);
    openPorts.forEach(port -> port.socket.setReuseAddress(on));
  }

  /**
   * Makes the kernel drop all packets that the filter does not match. Returns false, and keeps the
   * old filter, if one is already installed.
   */
  boolean installFilter(SenderAddressFilter neighbours) {
    boolean before = filtered;
    if (!before) {
      socket.attachFilter(neighbours);
      filtered = true;
    }
    return !before;
  }

  /** Removes the flood filter, so that the kernel passes the packets of all senders again. */
  void open() {
    if (filtered) {
      socket.detachFilter();
      filtered = false;
    }
  }

  void watch(EventLoop loop, EventLoop.FdHandler handler) {
    watch = loop.watch(socket.fd(), EventLoop.READ, handler);
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    socket.close();
  }
}
