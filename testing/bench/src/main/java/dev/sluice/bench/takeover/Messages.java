package dev.sluice.bench.takeover;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes and decodes the fixed-size messages between the benchmark's clients and servers.
 *
 * <p>A request has the time for which the server is to wait, a flag for the last request, and a
 * random number. The response has the server's number, the version of the PROXY header, the
 * client's address as the server saw it, and a copy of the request. A client can therefore validate
 * every byte that it receives.
 */
final class Messages {
  static final int REQUEST_BYTES = 200;
  static final int RESPONSE_BYTES = 1000;

  /** The port, and an address that begins at the same place in both families. */
  private static final int CLIENT_BYTES = 18;

  private static final int CLIENT_AT = 2;
  private static final int REQUEST_AT = CLIENT_AT + CLIENT_BYTES;

  private Messages() {}

  static byte[] request(int waitMillis, boolean last, long number) {
    var request = ByteBuffer.allocate(REQUEST_BYTES);
    request.putInt(waitMillis).putInt(last ? 1 : 0);
    while (request.hasRemaining()) {
      request.putLong(number + request.position());
    }
    return request.array();
  }

  static int waitMillis(byte[] request) {
    return ByteBuffer.wrap(request).getInt(0);
  }

  /** Whether the server closes the connection after its answer. */
  static boolean isLast(byte[] request) {
    return ByteBuffer.wrap(request).getInt(4) != 0;
  }

  /** A client's port and address. */
  static byte[] client(int port, byte[] address) {
    return ByteBuffer.allocate(CLIENT_BYTES).putShort((short) port).put(address).array();
  }

  static byte[] client(InetSocketAddress address) {
    return client(address.getPort(), address.getAddress().getAddress());
  }

  static byte[] response(int server, ProxyHeader header, byte[] request) {
    return ByteBuffer.allocate(RESPONSE_BYTES)
        .put((byte) server)
        .put((byte) header.version())
        .put(header.client())
        .put(request)
        .array();
  }

  /** Whether these bytes are a whole answer to the request, by any server for any client. */
  static boolean isResponseTo(byte[] response, byte[] request) {
    if (response.length != RESPONSE_BYTES) {
      return false;
    }
    var header = new ProxyHeader(proxyVersionOf(response), clientOf(response));
    return Arrays.equals(response, response(serverOf(response), header, request));
  }

  /** Takes the first bytes out of a buffer that is being filled. */
  static byte[] take(ByteBuffer received, int bytes) {
    byte[] taken = new byte[bytes];
    received.flip().get(taken).compact();
    return taken;
  }

  static int proxyVersionOf(byte[] response) {
    return response[1];
  }

  static int serverOf(byte[] response) {
    return response[0];
  }

  static byte[] clientOf(byte[] response) {
    return Arrays.copyOfRange(response, CLIENT_AT, REQUEST_AT);
  }
}
