package dev.sluice.bench.takeover;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What clients and servers exchange. A request has the server's waiting time and a random number;
 * its answer has the server's number, the client as the server saw it, and the request itself. So a
 * client knows every byte that it must get.
 */
final class Messages {
  static final int REQUEST_BYTES = 200;
  static final int ANSWER_BYTES = 1000;

  /** The port, and an address that begins at the same place in both families. */
  private static final int CLIENT_BYTES = 18;

  private static final int CLIENT_AT = 1;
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

  static byte[] answer(int server, byte[] client, byte[] request) {
    return ByteBuffer.allocate(ANSWER_BYTES).put((byte) server).put(client).put(request).array();
  }

  static int serverOf(byte[] answer) {
    return answer[0];
  }

  static byte[] clientOf(byte[] answer) {
    return Arrays.copyOfRange(answer, CLIENT_AT, REQUEST_AT);
  }
}
