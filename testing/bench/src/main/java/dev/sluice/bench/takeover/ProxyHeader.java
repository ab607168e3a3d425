package dev.sluice.bench.takeover;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The PROXY protocol header, version 1 or 2, that a benchmark's {@link Server} has received, with
 * its parser. A request begins with a zero byte, so the server can detect a header without being
 * configured for it.
 *
 * @param version the header's version, or 0 if there was no header
 * @param client the client's address and port, as {@link Messages#client} encodes them
 */
@SuppressWarnings("ArrayRecordComponent") // it is never compared
record ProxyHeader(int version, byte[] client) {
  /** A header of version 2, up to its command PROXY. */
  private static final byte[] V2 = HexFormat.of().parseHex("0d0a0d0a000d0a515549540a21");

  private static final int V2_FIXED_BYTES = 16;
  private static final int V2_FAMILY_IPV4 = 1;
  private static final int V1_FIELDS = 6;
  private static final byte[] NOBODY = Messages.client(0, new byte[0]);

  /**
   * Removes the header from a buffer that is being filled. Returns null if more bytes are needed.
   */
  static @Nullable ProxyHeader take(ByteBuffer received, InetSocketAddress peer) {
    if (received.position() < V2_FIXED_BYTES) {
      return null;
    }
    if (received.slice(0, V2.length).equals(ByteBuffer.wrap(V2))) {
      return takeBinary(received);
    }
    return received.get(0) == 'P' ? takeText(received) : new ProxyHeader(0, Messages.client(peer));
  }

  private static @Nullable ProxyHeader takeBinary(ByteBuffer received) {
    int length = V2_FIXED_BYTES + received.getChar(V2_FIXED_BYTES - 2);
    if (received.position() < length) {
      return null;
    }
    byte[] header = Messages.take(received, length);
    int addressBytes = header[V2.length] >> 4 == V2_FAMILY_IPV4 ? 4 : 16;
    int portAt = V2_FIXED_BYTES + 2 * addressBytes;
    if (length < portAt + 2) {
      return new ProxyHeader(2, NOBODY);
    }
    byte[] address = Arrays.copyOfRange(header, V2_FIXED_BYTES, V2_FIXED_BYTES + addressBytes);
    return new ProxyHeader(2, Messages.client(ByteBuffer.wrap(header).getChar(portAt), address));
  }

  private static @Nullable ProxyHeader takeText(ByteBuffer received) {
    String text =
        StandardCharsets.ISO_8859_1.decode(received.slice(0, received.position())).toString();
    int end = text.indexOf("\r\n");
    if (end < 0) {
      return null;
    }
    byte[] _ = Messages.take(received, end + 2);
    String[] fields = text.substring(0, end).split(" ", -1);
    try {
      return new ProxyHeader(
          1,
          fields.length == V1_FIELDS
              ? Messages.client(
                  Integer.parseInt(fields[4]), InetAddress.ofLiteral(fields[2]).getAddress())
              : NOBODY);
    } catch (IllegalArgumentException _) {
      return new ProxyHeader(1, NOBODY);
    }
  }
}
