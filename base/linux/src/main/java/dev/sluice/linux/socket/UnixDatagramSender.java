package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Sends datagrams to a Unix domain socket without blocking, for {@link SyslogSender} and {@link
 * SystemdNotify}. The JDK supports Unix domain sockets only as streams. Any thread may send.
 */
final class UnixDatagramSender implements AutoCloseable {
  private final int fd;
  private final String to;

  /**
   * Opens a socket for sending.
   *
   * @param to the receiver's path, or its abstract name with a leading {@code @}
   */
  UnixDatagramSender(String to) {
    this.to = to;
    fd =
        SocketSyscalls.open(
            Sockaddr.AF_UNIX, SocketSyscalls.SOCK_DGRAM, 0, "open a socket to send to " + to);
  }

  /** Sends a datagram without blocking. Returns the number of bytes sent, or {@code -errno}. */
  int send(byte[] message) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocate(Math.max(1, message.length));
      MemorySegment.copy(message, 0, bytes, JAVA_BYTE, 0, message.length);
      int addressLength = Sockaddr.unix(ThreadBuffers.current().address, to);
      return SocketSyscalls.sendTo(fd, bytes, message.length, addressLength);
    }
  }

  @Override
  public void close() {
    Fd.close(fd);
  }
}
