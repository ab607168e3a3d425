package dev.sluice.lvs.connection;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the IPVS connection table, parsed from a line of {@code /proc/net/ip_vs_conn}
 * (written by the kernel's {@code ip_vs_conn_seq_show}). The entry is a connection, or a template
 * that keeps a persistent client on its server.
 *
 * @param protocol {@code TCP}, {@code UDP} or {@code SCTP}; or {@code IP} for a template of a
 *     firewall-mark service, whose mark is in the first bytes of the virtual address
 * @param engine the persistence engine, or null if there is none
 * @param callId the value by which the engine identifies the client, such as a SIP Call-ID; null
 *     without an engine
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
    @Nullable String callId) {
  private static final Pattern SPACES = Pattern.compile(" +");
  private static final int COLUMNS = 9;

  /**
   * Parses a line. Returns empty for the heading, and for the continuation of a Call-ID that
   * contains a line break.
   */
  public static Optional<KernelConnection> parse(String line) {
    String[] tokens = SPACES.split(line, COLUMNS + 2);
    if (tokens.length < COLUMNS) {
      return Optional.empty();
    }
    boolean engine = tokens.length > COLUMNS + 1;
    try {
      return Optional.of(
          new KernelConnection(
              tokens[0],
              address(tokens[1]),
              Integer.parseInt(tokens[2], 16),
              address(tokens[3]),
              Integer.parseInt(tokens[4], 16),
              new RealKey(address(tokens[5]), Integer.parseInt(tokens[6], 16)),
              tokens[7],
              Long.parseLong(tokens[8]),
              engine ? tokens[COLUMNS] : null,
              engine ? tokens[COLUMNS + 1] : null));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static InetAddress address(String hex) {
    return Addresses.of(HexFormat.of().parseHex(hex.replace(":", "")));
  }

  /**
   * Returns whether the entry is a persistence template. The state is checked too, because FTP's
   * expected data connections also have client port 0.
   */
  public boolean template() {
    return clientPort == 0 && (state.equals("NONE") || state.equals("ASSURED"));
  }

  /**
   * Converts the entry to the form that all data planes use. Returns empty for a protocol that no
   * service can have.
   */
  public Optional<DataPlane.Connection> connection() {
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
            new DataPlane.Connection(
                s, client, clientPort, server, state, expiresInSeconds, callId));
  }
}
