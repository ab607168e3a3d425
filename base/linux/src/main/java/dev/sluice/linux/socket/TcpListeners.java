package dev.sluice.linux.socket;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** The listening TCP sockets in the network namespace of the calling thread. */
public final class TcpListeners {
  private static final String LISTEN = "0A";

  /** Their lines of /proc/net/tcp and tcp6, in words. */
  private final List<String[]> sockets = new ArrayList<>();

  private TcpListeners() {}

  /** Reads them. The kernel lists them first, so a million connections cost nothing. */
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
      String[] words = line.strip().split("\\s+", 6);
      if (words.length < 5 || !words[3].equals(LISTEN)) {
        return;
      }
      sockets.add(words);
    }
  }

  /** Whether a program listens for connections to this address and port. */
  public boolean listens(InetAddress address, int port) {
    return !at(address, port).isEmpty();
  }

  /** Whether connections wait that such a program has not accepted. */
  public boolean hasBacklog(InetAddress address, int port) {
    return at(address, port).stream().anyMatch(words -> !words[4].endsWith(":00000000"));
  }

  private List<String[]> at(InetAddress address, int port) {
    HexFormat hex = HexFormat.of().withUpperCase();
    String end = ":" + hex.toHexDigits((short) port);
    // The kernel writes each four bytes as one number in this machine's byte order.
    var own = new StringBuilder();
    byte[] bytes = address.getAddress();
    for (int i = 0; i < bytes.length; i++) {
      hex.toHexDigits(own, bytes[i - i % 4 + 3 - i % 4]);
    }
    List<String> fitting =
        List.of(
            own + end,
            "0".repeat(own.length()) + end,
            // A socket of IPv6 may take IPv4, too.
            "0".repeat(32) + end,
            "0000000000000000FFFF0000" + own + end);
    return sockets.stream().filter(words -> fitting.contains(words[1])).toList();
  }
}
