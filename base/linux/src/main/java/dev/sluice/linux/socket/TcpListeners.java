package dev.sluice.linux.socket;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A snapshot of the listening TCP sockets in the calling thread's network namespace, parsed from
 * /proc/net/tcp and tcp6. Health checks of local programs and diagnostics use it to see whether
 * anything listens on an address and port, and whether connections are waiting to be accepted.
 */
public final class TcpListeners {
  private static final String LISTEN = "0A";

  /** The columns of each listener's line in /proc/net/tcp and tcp6. */
  private final List<String[]> sockets = new ArrayList<>();

  private TcpListeners() {}

  /**
   * Reads the current listeners. The kernel lists listeners first and reading stops after them, so
   * the number of connections does not matter.
   */
  public static TcpListeners read() throws IOException {
    var all = new TcpListeners();
    for (String table : List.of("tcp", "tcp6")) {
      Path file = Path.of("/proc/thread-self/net", table);
      if (Files.exists(file)) {
        try (BufferedReader in = Files.newBufferedReader(file)) {
          all.add(in);
        }
      }
    }
    return all;
  }

  /**
   * Those of one table.
   *
   * <pre>
   *   sl  local_address rem_address   st tx_queue rx_queue …
   *    0: 0100007F:1F90 00000000:0000 0A 00000000:00000002 …
   * </pre>
   */
  static TcpListeners parse(BufferedReader table) throws IOException {
    var all = new TcpListeners();
    all.add(table);
    return all;
  }

  private void add(BufferedReader table) throws IOException {
    String _ = table.readLine();
    for (String line = table.readLine(); line != null; line = table.readLine()) {
      String[] columns = line.strip().split("\\s+", 6);
      if (columns.length < 5 || !columns[3].equals(LISTEN)) {
        return;
      }
      sockets.add(columns);
    }
  }

  /** Whether a program listens for connections to this address and port. */
  public boolean listens(InetAddress address, int port) {
    return !at(address, port).isEmpty();
  }

  /**
   * Returns whether a listener on this address and port has connections that are waiting to be
   * accepted.
   */
  public boolean hasBacklog(InetAddress address, int port) {
    return at(address, port).stream().anyMatch(columns -> !columns[4].endsWith(":00000000"));
  }

  private List<String[]> at(InetAddress address, int port) {
    HexFormat hex = HexFormat.of().withUpperCase();
    String end = ":" + hex.toHexDigits((short) port);
    // The kernel writes each four bytes as one number in this machine's byte order.
    var hexAddress = new StringBuilder();
    byte[] bytes = address.getAddress();
    for (int i = 0; i < bytes.length; i++) {
      hex.toHexDigits(hexAddress, bytes[i - i % 4 + 3 - i % 4]);
    }
    List<String> fitting =
        List.of(
            hexAddress + end,
            "0".repeat(hexAddress.length()) + end,
            // An IPv6 socket may accept IPv4 connections too.
            "0".repeat(32) + end,
            "0000000000000000FFFF0000" + hexAddress + end);
    return sockets.stream().filter(columns -> fitting.contains(columns[1])).toList();
  }
}
