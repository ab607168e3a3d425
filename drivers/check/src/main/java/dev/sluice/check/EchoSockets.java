package dev.sluice.check;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.socket.ConnectedDatagram;
import dev.sluice.linux.socket.StreamSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Opens echo sockets for PING_CHECK. Most systems allow them to no group; like keepalived, it then
 * adds our own group to {@code net.ipv4.ping_group_range}, and removes none.
 */
final class EchoSockets {
  private static final String RANGE = "net.ipv4.ping_group_range";

  private EchoSockets() {}

  /**
   * Opens a socket.
   *
   * @throws SyscallException when the kernel refuses nevertheless
   */
  static ConnectedDatagram open(InetAddress address, StreamSocket.Options options) {
    try {
      return ConnectedDatagram.echo(address, options);
    } catch (SyscallException e) {
      if (e.errno() != Errno.EACCES || !widened()) {
        throw e;
      }
      return ConnectedDatagram.echo(address, options);
    }
  }

  private static boolean widened() {
    try {
      String now = Sysctl.read(RANGE).orElse("1 0");
      TemporarySysctls.borrow(RANGE, widened(now, ownGroup()));
      return true;
    } catch (SyscallException | IOException e) {
      return false;
    }
  }

  /** Widens a range "FROM TO", which is empty when FROM is above TO, to include a group. */
  static String widened(String range, long group) {
    long[] ends =
        Arrays.stream(range.strip().split("\\s+", -1)).mapToLong(Long::parseLong).toArray();
    if (ends[0] > ends[1]) {
      return group + " " + group;
    }
    return Math.min(ends[0], group) + " " + Math.max(ends[1], group);
  }

  private static long ownGroup() throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
      if (line.startsWith("Gid:")) {
        return Long.parseLong(line.split("\\s+", -1)[2]);
      }
    }
    return 0;
  }
}
