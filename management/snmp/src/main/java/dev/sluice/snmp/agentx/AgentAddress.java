package dev.sluice.snmp.agentx;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * The address of the SNMP agent's AgentX socket, in net-snmp's syntax: {@code /run/agentx}, {@code
 * unix:/run/agentx}, {@code tcp:127.0.0.1:705} or {@code localhost:705}.
 */
public record AgentAddress(String text) {
  private static final String DEFAULT_SOCKET = "/var/agentx/master";
  private static final int DEFAULT_PORT = 705;

  /** Returns the configured address, or net-snmp's default if none is configured. */
  public static AgentAddress of(@Nullable String written) {
    return new AgentAddress(written == null || written.isEmpty() ? DEFAULT_SOCKET : written);
  }

  /** Opens a non-blocking channel, and begins to connect it. */
  SocketChannel connect() throws IOException {
    SocketAddress address = address();
    SocketChannel channel =
        address instanceof UnixDomainSocketAddress
            ? SocketChannel.open(StandardProtocolFamily.UNIX)
            : SocketChannel.open();
    try {
      channel.configureBlocking(false);
      channel.connect(address);
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  private SocketAddress address() throws IOException {
    if (text.startsWith("/")) {
      return UnixDomainSocketAddress.of(text);
    }
    if (text.startsWith("unix:")) {
      return UnixDomainSocketAddress.of(text.substring("unix:".length()));
    }
    String hostAndPort = text.replaceFirst("^tcp6?:", "");
    if (hostAndPort.startsWith("udp")) {
      throw new IOException("AgentX needs a stream: write unix:PATH or tcp:ADDRESS:PORT");
    }
    int colon = hostAndPort.lastIndexOf(':');
    String port = hostAndPort.substring(colon + 1);
    if (!port.matches("\\d{1,5}") || Integer.parseInt(port) > 0xffff) {
      return resolved(hostAndPort, DEFAULT_PORT);
    }
    String host = colon < 0 ? "localhost" : hostAndPort.substring(0, colon);
    return resolved(host, Integer.parseInt(port));
  }

  private static InetSocketAddress resolved(String host, int port) throws IOException {
    var address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw new IOException("'" + host + "' is neither a known host nor an absolute path");
    }
    return address;
  }

  @Override
  public String toString() {
    return text;
  }
}
