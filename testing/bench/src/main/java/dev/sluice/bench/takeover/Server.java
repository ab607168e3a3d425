package dev.sluice.bench.takeover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A real server of the takeover and pairwise benchmarks, which responds to {@link Messages} over
 * TCP and UDP on the thread of the {@link TrafficLoop}. It validates nothing, because the client
 * detects and counts every failure.
 */
final class Server {
  private static final int BUFFER_BYTES = 2 * Messages.REQUEST_BYTES;

  private final TrafficLoop loop;
  private final int number;
  private final Set<NetworkChannel> sockets = new HashSet<>();
  private final ByteBuffer datagram = ByteBuffer.allocate(BUFFER_BYTES);

  /** A server that puts this number into its answers; it has no sockets yet. */
  Server(TrafficLoop loop, int number) {
    this.loop = loop;
    this.number = number;
  }

  /** Serves bound TCP listeners and UDP sockets. */
  void serve(List<? extends NetworkChannel> bound) {
    loop.execute(() -> bound.forEach(this::watch));
  }

  /**
   * Closes all sockets.
   *
   * @param abort whether the kernel also forgets the connections, as after a power cut
   */
  void kill(boolean abort) {
    loop.execute(() -> List.copyOf(sockets).forEach(socket -> close(socket, abort)));
  }

  private void watch(NetworkChannel socket) {
    sockets.add(socket);
    try {
      switch (socket) {
        case ServerSocketChannel tcp ->
            loop.watch(tcp.configureBlocking(false), SelectionKey.OP_ACCEPT, () -> accept(tcp));
        case DatagramChannel udp ->
            loop.watch(udp.configureBlocking(false), SelectionKey.OP_READ, () -> receive(udp));
        default -> throw new IllegalArgumentException("not a server's socket: " + socket);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void accept(ServerSocketChannel listener) {
    try {
      for (SocketChannel next = listener.accept(); next != null; next = listener.accept()) {
        sockets.add(next);
        next.configureBlocking(false);
        next.setOption(StandardSocketOptions.TCP_NODELAY, true);
        loop.watch(next, SelectionKey.OP_READ, new Accepted(next)::read);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("a server cannot accept connections", e);
    }
  }

  /** Answers one datagram. One that is no request, such as a health check's, gets one byte. */
  private void receive(DatagramChannel socket) {
    try {
      if (socket.receive(datagram.clear()) instanceof InetSocketAddress peer) {
        ProxyHeader header = ProxyHeader.take(datagram, peer);
        byte[] response =
            header == null || datagram.position() != Messages.REQUEST_BYTES
                ? new byte[1]
                : Messages.response(
                    number, header, Messages.take(datagram, Messages.REQUEST_BYTES));
        int _ = socket.send(ByteBuffer.wrap(response), peer);
      }
    } catch (IOException _) {
      // The answer cannot be sent, as from an address that the machine has just lost.
    }
  }

  private void close(NetworkChannel socket, boolean abort) {
    sockets.remove(socket);
    try (socket) {
      if (abort && socket instanceof SocketChannel) {
        socket.setOption(StandardSocketOptions.SO_LINGER, 0);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The server's end of a TCP connection. */
  private final class Accepted {
    private final SocketChannel channel;
    private final InetSocketAddress peer;
    private final ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES);
    private @Nullable ProxyHeader header;

    Accepted(SocketChannel channel) throws IOException {
      this.channel = channel;
      peer = (InetSocketAddress) channel.getRemoteAddress();
    }

    void read() {
      try {
        if (channel.read(received) <= 0) {
          close(channel, false);
          return;
        }
      } catch (IOException _) {
        close(channel, false);
        return;
      }
      if (header == null) {
        header = ProxyHeader.take(received, peer);
      }
      if (header != null && received.position() >= Messages.REQUEST_BYTES) {
        byte[] request = Messages.take(received, Messages.REQUEST_BYTES);
        byte[] response = Messages.response(number, header, request);
        loop.after(
            Messages.waitMillis(request) * TrafficLoop.MILLISECOND,
            () -> send(response, Messages.isLast(request)));
      }
    }

    private void send(byte[] response, boolean last) {
      try {
        if (channel.write(ByteBuffer.wrap(response)) < response.length || last) {
          close(channel, false);
        }
      } catch (IOException _) {
        close(channel, false);
      }
    }
  }
}
