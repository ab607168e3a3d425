package dev.sluice.linux.socket;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.ThreadBuffers;
import java.net.Inet4Address;
import java.net.InetAddress;

/** Binds and connects a fresh non-blocking socket as {@link StreamSocket.Options} say. */
final class SocketSetup {
  private static final int IPPROTO_IP = 0;
  private static final int IP_TOS = 1;
  private static final int IP_BIND_ADDRESS_NO_PORT = 24;

  private SocketSetup() {}

  /**
   * How far it came.
   *
   * @param errno 0: connected, or on the way
   * @param step the last call that was made, for messages
   */
  record Started(int errno, String step) {}

  static Started connect(int fd, InetAddress address, int port, StreamSocket.Options options) {
    String step = "setsockopt";
    int result = 0;
    if (options.mark() != 0) {
      step = "setsockopt(SO_MARK " + options.mark() + ")";
      result = Sockets.intOption(fd, Sockets.SOL_SOCKET, Sockets.SO_MARK, options.mark());
    }
    if (result >= 0 && options.priority() != 0) {
      step = "setsockopt(IP_TOS)"; // first, as it changes the priority
      int tos = StreamSocket.Options.DSCP_WITH_PRIORITY << 2;
      result =
          address instanceof Inet4Address
              ? Sockets.intOption(fd, IPPROTO_IP, IP_TOS, tos)
              : Sockets.intOption(fd, RawIpSocket.SOL_IPV6, PacketBuffer.IPV6_TCLASS, tos);
    }
    if (result >= 0 && options.priority() != 0) {
      step = "setsockopt(SO_PRIORITY)";
      result = Sockets.intOption(fd, Sockets.SOL_SOCKET, Sockets.SO_PRIORITY, options.priority());
    }
    String device = options.bindDevice();
    if (result >= 0 && device != null) {
      step = "setsockopt(SO_BINDTODEVICE " + device + ")";
      result = Sockets.bindDevice(fd, device);
    }
    boolean binds =
        options.bindAddress() != null || options.bindPort() != 0 || options.priority() != 0;
    if (result >= 0 && binds) {
      step = "bind";
      result = bind(fd, address, options);
    }
    if (result >= 0) {
      step = "connect";
      result = Sockets.connect(fd, Sockaddr.internet(ThreadBuffers.mine().address, address, port));
    }
    boolean failed = result < 0 && result != -Errno.EINPROGRESS;
    return new Started(failed ? -result : 0, step);
  }

  private static int bind(int fd, InetAddress address, StreamSocket.Options options) {
    if (options.bindPort() == 0 && options.priority() == 0) {
      // The port is found when connecting, and serves connections to many servers at a time.
      int _ = Sockets.intOption(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    }
    InetAddress own = options.bindAddress();
    if (own == null) {
      own = Addresses.of(new byte[Addresses.width(address) / 8]);
    }
    if (Addresses.family(own) != Addresses.family(address)) {
      return -Errno.EINVAL;
    }
    return Sockets.bind(
        fd, Sockaddr.internet(ThreadBuffers.mine().address, own, options.bindPort()));
  }
}
