package dev.sluice.sync.ipvs;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.linux.socket.RawIpSocket.Family;
import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.linux.socket.UdpSocket;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The multicast socket of one role of the IPVS sync daemon. It is bound to an interface, and is
 * valid only as long as that interface exists. The master sends through a UDP socket, and the
 * backup receives through a raw socket. Each role uses its socket on its own thread.
 *
 * @param ifindex the interface's index, which distinguishes it from a later interface with the same
 *     name
 * @param closer closes the socket
 */
record SyncSocket<S>(S socket, int ifindex, Runnable closer) implements AutoCloseable {
  private static final int UDP = 17;
  private static final int UDP_DESTINATION_PORT_OFFSET = 2;
  private static final int UDP_LENGTH_OFFSET = 4;
  private static final int UDP_CHECKSUM_OFFSET = 6;
  private static final int UDP_HEADER_BYTES = 8;

  /** Enough for a few thousand messages, which arrive in a burst when a master starts. */
  private static final int RECEIVE_BUFFER_BYTES = 8 << 20;

  /** Signals that a role cannot work at the moment. The message gives the cause and the fix. */
  static final class NotReadyException extends Exception {
    private static final long serialVersionUID = 1;

    NotReadyException(String text, @Nullable Throwable cause) {
      super(text, cause);
    }

    @Override
    public String getMessage() {
      return String.valueOf(super.getMessage());
    }
  }

  static SyncSocket<UdpSocket> openSender(SyncSettings settings) throws NotReadyException {
    return open(
        settings,
        ifindex -> {
          UdpSocket socket = UdpSocket.open(Family.of(settings.group()));
          return configureOrClose(
              new SyncSocket<>(socket, ifindex, socket::close),
              () -> {
                socket.bindDevice(settings.device());
                socket.sendMulticastBy(ifindex, settings.ttl());
              });
        });
  }

  /**
   * Opens a raw socket that receives from all ports of the group to which a master may send. {@link
   * #udpPayload} extracts the payload. One UDP socket for each port would keep other programs from
   * using these ports.
   */
  static SyncSocket<RawIpSocket> openReceiver(SyncSettings settings) throws NotReadyException {
    return open(
        settings,
        ifindex -> {
          Family family = Family.of(settings.group());
          RawIpSocket socket = RawIpSocket.open(family, UDP);
          return configureOrClose(
              new SyncSocket<>(socket, ifindex, socket::close),
              () -> {
                socket.attachFilter(
                    new SocketFilter()
                        .within(UDP_DESTINATION_PORT_OFFSET, settings.port(), settings.lastPort()));
                socket.forceReceiveBuffer(RECEIVE_BUFFER_BYTES);
                if (family == Family.IPV6) {
                  socket.setChecksumOffset(UDP_CHECKSUM_OFFSET);
                }
                socket.bindDevice(settings.device());
                socket.setMulticastAll(false);
                socket.bind(settings.group());
                socket.joinMulticast(settings.group(), ifindex);
              });
        });
  }

  /** Returns the UDP payload of a packet from the raw socket. */
  static ByteBuffer udpPayload(PacketBuffer in) {
    ByteBuffer packet = in.data().asByteBuffer().limit(in.length());
    // An IPv4 raw socket delivers the IP header, whose first byte gives its length in 32-bit words.
    // An IPv6 raw socket does not.
    int udpOffset = in.ipv4() ? (packet.get(0) & 0xf) * Integer.BYTES : 0;
    if (packet.limit() < udpOffset + UDP_HEADER_BYTES) {
      return packet.slice(0, 0);
    }
    int declaredLength =
        (packet.getShort(udpOffset + UDP_LENGTH_OFFSET) & 0xffff) - UDP_HEADER_BYTES;
    int availableLength = packet.limit() - udpOffset - UDP_HEADER_BYTES;
    return packet.slice(
        udpOffset + UDP_HEADER_BYTES, Math.clamp(declaredLength, 0, availableLength));
  }

  private static <S> SyncSocket<S> configureOrClose(SyncSocket<S> socket, Runnable setup) {
    try {
      setup.run();
      return socket;
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static <S> SyncSocket<S> open(SyncSettings settings, IntFunction<SyncSocket<S>> factory)
      throws NotReadyException {
    try {
      Link link = findLink(settings.device()).orElse(null);
      if (link == null) {
        throw new NotReadyException(
            "there is no interface "
                + settings.device()
                + "; it starts automatically when the interface appears",
            null);
      }
      return factory.apply(link.index());
    } catch (SyscallException e) {
      throw new NotReadyException("cannot " + e.getMessage() + "; sluice will retry", e);
    }
  }

  private static Optional<Link> findLink(String name) {
    try (var netlink = RtnetlinkClient.open()) {
      return netlink.link(name);
    }
  }

  /** Returns whether the interface to which the socket is bound still exists. */
  boolean isInterfacePresent(String device) {
    try {
      return findLink(device).filter(link -> link.index() == ifindex).isPresent();
    } catch (SyscallException _) {
      // No file descriptor was available for the query. The interface most likely still exists.
      return true;
    }
  }

  @Override
  public void close() {
    closer.run();
  }
}
