package dev.sluice.check;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.socket.ConnectedDatagramSocket;
import dev.sluice.linux.socket.TcpClientSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Opens the ICMP echo sockets of {@code PING_CHECK}, on the check thread. Most systems allow such
 * sockets to no group. If the kernel refuses, this class widens {@code net.ipv4.ping_group_range}
 * to include the daemon's group, as keepalived does. It never removes a group from the range.
 */
final class PingSocketFactory {
  private static final String RANGE = "net.ipv4.ping_group_range";

  private PingSocketFactory() {}

  /**
   * Opens an ICMP echo socket.
   *
   * @throws SyscallException if the kernel refuses, and widening the group range does not help
   */
  static ConnectedDatagramSocket open(InetAddress address, TcpClientSocket.Options options) {
    try {
      return ConnectedDatagramSocket.echo(address, options);
    } catch (SyscallException e) {
      if (e.errno() != Errno.EACCES || !widened()) {
        throw e;
      }
      return ConnectedDatagramSocket.echo(address, options);
    }
  }

  private static boolean widened() {
    try {
      String now = Sysctl.read(RANGE).orElse("1 0");
      TemporarySysctls.set(RANGE, widened(now, ownGroup()));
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
