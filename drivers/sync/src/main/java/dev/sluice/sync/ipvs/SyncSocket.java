package dev.sluice.sync.ipvs;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RouteNetlink;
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
 * The socket of a role, which lasts as long as the interface.
 *
 * @param ifindex the interface's number, which another interface of the same name does not have
 * @param end closes the socket
 */
record SyncSocket<S>(S socket, int ifindex, Runnable end) implements AutoCloseable {
  private static final int UDP = 17;
  private static final int TO_PORT = 2;
  private static final int UDP_LENGTH = 4;
  private static final int UDP_CHECKSUM = 6;
  private static final int UDP_HEADER = 8;

  /** Room for some thousand messages, which come in a burst when a master begins. */
  private static final int RECEIVE_BUFFER = 8 << 20;

  /** Why a role does not work, with the remedy. */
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

  static SyncSocket<UdpSocket> toSend(SyncSettings settings) throws NotReadyException {
    return open(
        settings,
        ifindex -> {
          UdpSocket socket = UdpSocket.open(Family.of(settings.group()));
          return made(
              new SyncSocket<>(socket, ifindex, socket::close),
              () -> {
                socket.bindDevice(settings.device());
                socket.sendMulticastBy(ifindex, settings.ttl());
              });
        });
  }

  /**
   * Opens a socket that receives from all ports of the group that a master may send to; {@link
   * #message} finds the content. A socket for each port would keep other programs from these ports.
   */
  static SyncSocket<RawIpSocket> toHear(SyncSettings settings) throws NotReadyException {
    return open(
        settings,
        ifindex -> {
          Family family = Family.of(settings.group());
          RawIpSocket socket = RawIpSocket.open(family, UDP);
          return made(
              new SyncSocket<>(socket, ifindex, socket::close),
              () -> {
                socket.accept(
                    new SocketFilter().within(TO_PORT, settings.port(), settings.lastPort()));
                socket.forceReceiveBuffer(RECEIVE_BUFFER);
                if (family == Family.IPV6) {
                  socket.setChecksumOffset(UDP_CHECKSUM);
                }
                socket.bindDevice(settings.device());
                socket.setMulticastAll(false);
                socket.bind(settings.group());
                socket.joinMulticast(settings.group(), ifindex);
              });
        });
  }

  /** The content of a received packet's datagram. */
  static ByteBuffer message(PacketBuffer in) {
    ByteBuffer packet = in.data().asByteBuffer().limit(in.length());
    int udp = in.ipv4() ? (packet.get(0) & 0xf) * Integer.BYTES : 0;
    if (packet.limit() < udp + UDP_HEADER) {
      return packet.slice(0, 0);
    }
    int says = (packet.getShort(udp + UDP_LENGTH) & 0xffff) - UDP_HEADER;
    int there = packet.limit() - udp - UDP_HEADER;
    return packet.slice(udp + UDP_HEADER, Math.clamp(says, 0, there));
  }

  private static <S> SyncSocket<S> made(SyncSocket<S> socket, Runnable preparation) {
    try {
      preparation.run();
      return socket;
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static <S> SyncSocket<S> open(SyncSettings settings, IntFunction<SyncSocket<S>> opening)
      throws NotReadyException {
    try {
      Link link = link(settings.device()).orElse(null);
      if (link == null) {
        throw new NotReadyException(
            "there is no interface "
                + settings.device()
                + "; it starts automatically when the interface appears",
            null);
      }
      return opening.apply(link.index());
    } catch (SyscallException e) {
      throw new NotReadyException("cannot " + e.getMessage() + "; sluice will retry", e);
    }
  }

  private static Optional<Link> link(String name) {
    try (var netlink = RouteNetlink.open()) {
      return netlink.link(name);
    }
  }

  /** Whether its interface is still there. */
  boolean lasts(String device) {
    try {
      return link(device).filter(link -> link.index() == ifindex).isPresent();
    } catch (SyscallException _) {
      // No descriptor was left to look with; the interface most likely exists.
      return true;
    }
  }

  @Override
  public void close() {
    end.run();
  }
}
