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

/** A connection to a routing daemon, on which no answer is awaited for ever or without an end. */
final class ControlSocket implements AutoCloseable {
  private static final int MOST_BYTES = 8 << 20;

  /** The end of an answer is within so many of its last bytes. */
  private static final int TAIL = 1024;

  private final SocketChannel channel;
  private final Duration patience;

  ControlSocket(Path path, Duration patience) throws IOException {
    this.patience = patience;
    channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.configureBlocking(false); // the queue of a daemon that hangs may be full
      if (!channel.connect(UnixDomainSocketAddress.of(path))) {
        throw timeout();
      }
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** Sends a command, which is shorter than any socket's buffer. */
  void say(String command) throws IOException {
    int _ = channel.write(StandardCharsets.ISO_8859_1.encode(command));
  }

  /**
   * Reads an answer.
   *
   * @param ends whether a text is the end of one
   */
  String answer(Predicate<String> ends) throws IOException {
    long end = System.nanoTime() + patience.toNanos();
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
        if (all.size() > MOST_BYTES) {
          throw new IOException("its answer is longer than " + (MOST_BYTES >> 20) + " MB");
        }
        all.write(piece.array(), 0, length);
        tail += new String(piece.array(), 0, length, StandardCharsets.ISO_8859_1);
        tail = tail.substring(Math.max(0, tail.length() - TAIL));
      }
    }
    return all.toString(StandardCharsets.ISO_8859_1);
  }

  private SocketTimeoutException timeout() {
    return new SocketTimeoutException("no answer within " + patience.toSeconds() + " s");
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
