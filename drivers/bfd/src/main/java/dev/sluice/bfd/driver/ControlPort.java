package dev.sluice.bfd.driver;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.SourceFilter;
import dev.sluice.linux.socket.UdpSocket;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** A socket at which all sessions of one kind hear their peers. */
final class ControlPort implements AutoCloseable {
  /** RFC 5881 4. */
  static final int SINGLE_HOP = 3784;

  /** RFC 5883 5. */
  static final int MULTIHOP = 4784;

  /** Some two thousand packets wait here while the thread is held up. */
  private static final int RECEIVE_BUFFER = 1 << 20;

  /**
   * The sessions that share a socket.
   *
   * @param vrf the VRF device whose interfaces it hears; empty: those in no VRF
   */
  record Key(Family family, int number, String vrf) {
    boolean multihop() {
      return number == MULTIHOP;
    }
  }

  final Key key;
  final UdpSocket socket;
  final UnmatchedPacketRate unmatchedRate = new UnmatchedPacketRate();
  private EventLoop.@Nullable Watch watch;
  private boolean guarded;

  private ControlPort(Key key, UdpSocket socket) {
    this.key = key;
    this.socket = socket;
  }

  /**
   * Opens a socket.
   *
   * @param ours that are open already: of one port there may be one for each VRF, while no other
   *     program gets in
   * @return null: another program has the port
   * @throws SyscallException no such VRF, no descriptor left
   */
  static @Nullable ControlPort open(Key key, Collection<ControlPort> ours) {
    UdpSocket socket = UdpSocket.open(key.family());
    boolean shared = ours.stream().anyMatch(port -> port.key.number() == key.number());
    try {
      socket.forceReceiveBuffer(RECEIVE_BUFFER);
      if (!key.vrf().isEmpty()) {
        socket.bindDevice(key.vrf());
      }
      if (shared) {
        share(socket, ours, true);
      }
      int result = socket.bind(null, key.number());
      if (shared) {
        share(socket, ours, false);
      }
      if (result == 0) {
        return new ControlPort(key, socket);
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

  private static void share(UdpSocket socket, Collection<ControlPort> ours, boolean on) {
    socket.setReuseAddress(on);
    ours.forEach(port -> port.socket.setReuseAddress(on));
  }

  /** The kernel drops packets of all senders but these. Returns whether it did not before. */
  boolean guard(SourceFilter neighbours) {
    boolean before = guarded;
    if (!before) {
      socket.accept(neighbours);
      guarded = true;
    }
    return !before;
  }

  /** Lets the kernel pass packets of all senders again. */
  void open() {
    if (guarded) {
      guarded = false;
      socket.acceptAll();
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
