package dev.sluice.api.control;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * The bytes that a client of the control socket sends. Unlike the JDK's stream of a channel, it
 * knows whether more bytes have arrived. Only the client's thread may use it.
 */
final class RequestInputStream extends InputStream {
  /**
   * The byte (ASCII CAN) that a client sends after a request when it stops waiting. Closing the
   * connection does not cancel a request, because a script may send one and not read the response.
   */
  static final byte CANCEL = 0x18;

  private final SocketChannel channel;

  /** Holds the byte that {@link #available} has read ahead. */
  private final ByteBuffer ahead = ByteBuffer.allocate(1).limit(0);

  RequestInputStream(SocketChannel channel) {
    this.channel = channel;
  }

  @Override
  public int available() throws IOException {
    if (!ahead.hasRemaining()) {
      channel.configureBlocking(false);
      try {
        int _ = channel.read(ahead.clear());
      } finally {
        ahead.flip();
        channel.configureBlocking(true);
      }
    }
    return ahead.remaining();
  }

  @Override
  public int read(byte[] to, int from, int length) throws IOException {
    if (length > 0 && ahead.hasRemaining()) {
      to[from] = ahead.get();
      return 1;
    }
    return channel.read(ByteBuffer.wrap(to, from, length));
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }
}
