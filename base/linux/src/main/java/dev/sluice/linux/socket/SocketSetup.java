package dev.sluice.linux.socket;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.ThreadBuffers;
import java.net.Inet4Address;
import java.net.InetAddress;

/**
 * Applies {@link TcpClientSocket.Options} to a new non-blocking socket, binds it if necessary, and
 * starts to connect it. {@link TcpClientSocket} and {@link ConnectedDatagramSocket} share this
 * code. A failure is returned together with the name of the failed call, instead of being thrown.
 */
final class SocketSetup {
  private static final int IPPROTO_IP = 0;
  private static final int IP_TOS = 1;
  private static final int IP_BIND_ADDRESS_NO_PORT = 24;

  private SocketSetup() {}

  /**
   * The result of the setup.
   *
   * @param errno the error, or 0 if the socket is connected or still connecting
   * @param step the last call that was made, for messages
   */
  record Started(int errno, String step) {}

  static Started connect(int fd, InetAddress address, int port, TcpClientSocket.Options options) {
    String step = "setsockopt";
    int result = 0;
    if (options.mark() != 0) {
      step = "setsockopt(SO_MARK " + options.mark() + ")";
      result =
          SocketSyscalls.intOption(
              fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_MARK, options.mark());
    }
    if (result >= 0 && options.priority() != 0) {
      step = "setsockopt(IP_TOS)"; // Set the TOS first, because doing so also changes the priority.
      int tos = TcpClientSocket.Options.DSCP_WITH_PRIORITY << 2;
      result =
          address instanceof Inet4Address
              ? SocketSyscalls.intOption(fd, IPPROTO_IP, IP_TOS, tos)
              : SocketSyscalls.intOption(fd, RawIpSocket.SOL_IPV6, PacketBuffer.IPV6_TCLASS, tos);
    }
    if (result >= 0 && options.priority() != 0) {
      step = "setsockopt(SO_PRIORITY)";
      result =
          SocketSyscalls.intOption(
              fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_PRIORITY, options.priority());
    }
    String device = options.bindDevice();
    if (result >= 0 && device != null) {
      step = "setsockopt(SO_BINDTODEVICE " + device + ")";
      result = SocketSyscalls.bindDevice(fd, device);
    }
    boolean binds =
        options.bindAddress() != null || options.bindPort() != 0 || options.priority() != 0;
    if (result >= 0 && binds) {
      step = "bind";
      result = bind(fd, address, options);
    }
    if (result >= 0) {
      step = "connect";
      result =
          SocketSyscalls.connect(
              fd, Sockaddr.internet(ThreadBuffers.current().address, address, port));
    }
    boolean failed = result < 0 && result != -Errno.EINPROGRESS;
    return new Started(failed ? -result : 0, step);
  }

  private static int bind(int fd, InetAddress address, TcpClientSocket.Options options) {
    if (options.bindPort() == 0 && options.priority() == 0) {
      // Let connect choose the port, so that one port can serve connections to many servers at
      // once.
      int _ = SocketSyscalls.intOption(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    }
    InetAddress localAddress = options.bindAddress();
    if (localAddress == null) {
      localAddress = Addresses.of(new byte[Addresses.width(address) / 8]);
    }
    if (Addresses.family(localAddress) != Addresses.family(address)) {
      return -Errno.EINVAL;
    }
    return SocketSyscalls.bind(
        fd, Sockaddr.internet(ThreadBuffers.current().address, localAddress, options.bindPort()));
  }
}
