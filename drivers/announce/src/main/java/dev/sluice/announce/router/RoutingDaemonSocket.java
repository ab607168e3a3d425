package dev.sluice.announce.router;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * A client connection to the Unix control socket of BIRD or FRR. Each response has a timeout and a
 * size limit, so that a hung or misbehaving routing daemon cannot block the caller. The session
 * readers open one for each poll. Not thread-safe.
 */
final class RoutingDaemonSocket implements AutoCloseable {
  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  /** The number of trailing bytes that are searched for the end of a response. */
  private static final int TAIL = 1024;

  private final SocketChannel channel;
  private final Duration timeout;

  RoutingDaemonSocket(Path path, Duration timeout) throws IOException {
    this.timeout = timeout;
    channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      // A blocking connect could hang, because the accept queue of a hung daemon may be full.
      channel.configureBlocking(false);
      if (!channel.connect(UnixDomainSocketAddress.of(path))) {
        throw timeout();
      }
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** Sends a command, which is shorter than any socket's buffer. */
  void send(String command) throws IOException {
    int _ = channel.write(StandardCharsets.ISO_8859_1.encode(command));
  }

  /**
   * Reads one complete response.
   *
   * @param ends tests whether the last bytes received end the response
   */
  String readResponse(Predicate<String> ends) throws IOException {
    long end = System.nanoTime() + timeout.toNanos();
    var all = new ByteArrayOutputStream();
    ByteBuffer piece = ByteBuffer.allocate(1 << 14);
    String tail = "";
    try (Selector selector = Selector.open()) {
      channel.register(selector, SelectionKey.OP_READ);
      while (!ends.test(tail)) {
        long left = Duration.ofNanos(end - System.nanoTime()).toMillis();
        if (left <= 0) {
          throw timeout();
        }
        int _ = selector.select(_ -> {}, left);
        int length = channel.read(piece.clear());
        if (length < 0) {
          throw new IOException("it closed the connection");
        }
        if (all.size() > MAX_RESPONSE_BYTES) {
          throw new IOException("its answer is longer than " + (MAX_RESPONSE_BYTES >> 20) + " MB");
        }
        all.write(piece.array(), 0, length);
        tail += new String(piece.array(), 0, length, StandardCharsets.ISO_8859_1);
        tail = tail.substring(Math.max(0, tail.length() - TAIL));
      }
    }
    return all.toString(StandardCharsets.ISO_8859_1);
  }

  private SocketTimeoutException timeout() {
    return new SocketTimeoutException("no answer within " + timeout.toSeconds() + " s");
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
