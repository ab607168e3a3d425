package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A line of {@code /proc/net/ip_vs_conn} (ip_vs_conn_seq_show).
 *
 * @param protocol {@code TCP}, {@code UDP}, {@code SCTP}; {@code IP}: a template of a firewall
 *     mark, which the first bytes of the virtual address hold
 * @param engine of persistence; null: none
 * @param call what the engine knows the client by; null without one
 */
public record KernelConnection(
    String protocol,
    InetAddress client,
    int clientPort,
    InetAddress virtual,
    int virtualPort,
    RealKey server,
    String state,
    long expiresInSeconds,
    @Nullable String engine,
    @Nullable String call) {
  private static final Pattern SPACES = Pattern.compile(" +");
  private static final int COLUMNS = 9;

  /** Empty: the heading, or the rest of a call that has a line end in it. */
  static Optional<KernelConnection> parse(String line) {
    String[] words = SPACES.split(line, COLUMNS + 2);
    if (words.length < COLUMNS) {
      return Optional.empty();
    }
    boolean engine = words.length > COLUMNS + 1;
    try {
      return Optional.of(
          new KernelConnection(
              words[0],
              address(words[1]),
              Integer.parseInt(words[2], 16),
              address(words[3]),
              Integer.parseInt(words[4], 16),
              new RealKey(address(words[5]), Integer.parseInt(words[6], 16)),
              words[7],
              Long.parseLong(words[8]),
              engine ? words[COLUMNS] : null,
              engine ? words[COLUMNS + 1] : null));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static InetAddress address(String hex) {
    return Addresses.of(HexFormat.of().parseHex(hex.replace(":", "")));
  }

  /** Whether it remembers a client for persistence. FTP's expected connections lack a port, too. */
  public boolean template() {
    return clientPort == 0 && (state.equals("NONE") || state.equals("ASSURED"));
  }

  /** In a plane's terms; empty: of a protocol that no service has. */
  Optional<Plane.Connection> connection() {
    VirtualServer.Key service =
        switch (protocol) {
          case "TCP", "UDP", "SCTP" ->
              new VirtualServer.Key(virtual, virtualPort, Protocol.valueOf(protocol));
          case "IP" ->
              VirtualServer.Key.ofMark(
                  Integer.toUnsignedLong(ByteBuffer.wrap(virtual.getAddress()).getInt()),
                  virtual instanceof Inet6Address ? 6 : 4);
          default -> null;
        };
    return Optional.ofNullable(service)
        .map(s ->
            new Plane.Connection(s, client, clientPort, server, state, expiresInSeconds, call));
  }
}
