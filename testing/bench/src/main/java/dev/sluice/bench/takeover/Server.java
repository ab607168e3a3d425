package dev.sluice.bench.takeover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** A server's end of a connection. It judges nothing: whatever goes wrong, the client counts. */
final class Server {
  /** A header of the PROXY protocol's version 2, up to its command PROXY. */
  private static final byte[] PROXY = HexFormat.of().parseHex("0d0a0d0a000d0a515549540a21");

  private static final int PROXY_FIXED_BYTES = 16;
  private static final int TCP_OVER_IPV4 = 0x11;

  private final Loop loop;
  private final SocketChannel channel;
  private final int number;
  private final ByteBuffer received = ByteBuffer.allocate(2 * Messages.REQUEST_BYTES);

  /** Null: the PROXY header is still to come. */
  private byte @Nullable [] client;

  private Server(Loop loop, SocketChannel channel, int number, boolean proxied) throws IOException {
    this.loop = loop;
    this.channel = channel;
    this.number = number;
    client = proxied ? null : Messages.client((InetSocketAddress) channel.getRemoteAddress());
  }

  /** Serves the connections of a bound channel as the server with this number. */
  static void listen(Loop loop, ServerSocketChannel listener, int number, boolean proxied) {
    loop.execute(() -> {
      try {
        listener.configureBlocking(false);
        loop.watch(listener, SelectionKey.OP_ACCEPT, () -> accept(loop, listener, number, proxied));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }

  private static void accept(Loop loop, ServerSocketChannel listener, int number, boolean proxied) {
    try {
      for (SocketChannel next = listener.accept(); next != null; next = listener.accept()) {
        next.configureBlocking(false);
        next.setOption(StandardSocketOptions.TCP_NODELAY, true);
        loop.watch(next, SelectionKey.OP_READ, new Server(loop, next, number, proxied)::read);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("a server cannot accept connections", e);
    }
  }

  private void read() {
    try {
      if (channel.read(received) <= 0) {
        close();
        return;
      }
    } catch (IOException _) {
      close();
      return;
    }
    if (client == null) {
      client = readProxyHeader();
    }
    byte[] from = client;
    if (from != null && received.position() >= Messages.REQUEST_BYTES) {
      byte[] request = take(Messages.REQUEST_BYTES);
      loop.after(Messages.waitMillis(request) * Loop.MILLISECOND, () -> answer(from, request));
    }
  }

  /** The client that it names; null while it is incomplete. Without a header there is no client. */
  private byte @Nullable [] readProxyHeader() {
    if (received.position() < PROXY_FIXED_BYTES) {
      return null;
    }
    if (!Arrays.equals(received.array(), 0, PROXY.length, PROXY, 0, PROXY.length)) {
      return Messages.client(0, new byte[0]);
    }
    int length = PROXY_FIXED_BYTES + received.getChar(PROXY_FIXED_BYTES - 2);
    if (received.position() < length) {
      return null;
    }
    byte[] header = take(length);
    int addressBytes = header[PROXY.length] == TCP_OVER_IPV4 ? 4 : 16;
    return Messages.client(
        ByteBuffer.wrap(header).getChar(PROXY_FIXED_BYTES + 2 * addressBytes),
        Arrays.copyOfRange(header, PROXY_FIXED_BYTES, PROXY_FIXED_BYTES + addressBytes));
  }

  private byte[] take(int bytes) {
    byte[] taken = new byte[bytes];
    received.flip().get(taken).compact();
    return taken;
  }

  private void answer(byte[] from, byte[] request) {
    try {
      int sent = channel.write(ByteBuffer.wrap(Messages.answer(number, from, request)));
      if (sent < Messages.ANSWER_BYTES || Messages.isLast(request)) {
        close();
      }
    } catch (IOException _) {
      close();
    }
  }

  private void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
