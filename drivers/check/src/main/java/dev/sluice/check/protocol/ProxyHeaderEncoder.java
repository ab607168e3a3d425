package dev.sluice.check.protocol;

import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Builds the PROXY protocol header with which a health check starts its connection to a server that
 * expects one (HAProxy's proxy-protocol.txt, 2.1 and 2.2). The header carries the connection's real
 * addresses, because not every server accepts a header without addresses.
 */
public final class ProxyHeaderEncoder {
  private static final byte[] SIGNATURE =
      "\r\n\r\n\0\r\nQUIT\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte VERSION_2_PROXY = 0x21;
  private static final byte TCP_OVER_IPV4 = 0x11;
  private static final byte TCP_OVER_IPV6 = 0x21;

  private ProxyHeaderEncoder() {}

  /** Returns the bytes to send first, which are empty if the server expects no header. */
  public static ByteBuffer of(ClientAddress kind, InetSocketAddress from, InetSocketAddress to) {
    boolean ipv4 = to.getAddress() instanceof Inet4Address;
    return switch (kind) {
      case HIDDEN, TOA -> ByteBuffer.allocate(0);
      case PROXY_V1 ->
          StandardCharsets.US_ASCII.encode(
              String.join(
                      " ",
                      ipv4 ? "PROXY TCP4" : "PROXY TCP6",
                      Addresses.text(from.getAddress()),
                      Addresses.text(to.getAddress()),
                      Integer.toString(from.getPort()),
                      Integer.toString(to.getPort()))
                  + "\r\n");
      case PROXY_V2 -> {
        int length = ipv4 ? 12 : 36;
        yield ByteBuffer.allocate(16 + length)
            .put(SIGNATURE)
            .put(VERSION_2_PROXY)
            .put(ipv4 ? TCP_OVER_IPV4 : TCP_OVER_IPV6)
            .putShort((short) length)
            .put(from.getAddress().getAddress())
            .put(to.getAddress().getAddress())
            .putShort((short) from.getPort())
            .putShort((short) to.getPort())
            .flip();
      }
    };
  }
}
