package dev.sluice.bench.sync;

import dev.sluice.lab.Host;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Thousands of connections to an {@link EchoServer}, which send only when they are tested. */
public final class IdleConnections implements AutoCloseable {
  private static final int PATIENCE_MILLIS = 10_000;

  private final List<SocketChannel> connections = new ArrayList<>();

  /** Holds none yet. */
  public IdleConnections() {}

  /** Opens so many, each with a word to and fro. */
  public void open(Host from, InetSocketAddress to, int count) throws Exception {
    boolean _ =
        NetworkNamespace.in(
            from.namespaceFile(),
            () -> {
              for (int i = 0; i < count; i++) {
                SocketChannel channel = SocketChannel.open();
                channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
                channel.socket().connect(to, PATIENCE_MILLIS);
                connections.add(channel);
                if (!answers(channel)) {
                  throw new IOException("connection " + i + " is not answered");
                }
              }
              return true;
            });
  }

  /** The number of connections that do not answer any more. */
  int lost() {
    int lost = 0;
    for (SocketChannel channel : connections) {
      lost += answers(channel) ? 0 : 1;
    }
    return lost;
  }

  /** Whether none is lost; it does not wait for more than one that is. */
  public boolean allAnswer() {
    return connections.stream().allMatch(IdleConnections::send)
        && connections.stream().allMatch(IdleConnections::receive);
  }

  private static boolean answers(SocketChannel channel) {
    return send(channel) && receive(channel);
  }

  private static boolean send(SocketChannel channel) {
    try {
      channel.socket().getOutputStream().write('?');
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean receive(SocketChannel channel) {
    try {
      channel.socket().setSoTimeout(PATIENCE_MILLIS);
      return channel.socket().getInputStream().read() == '?';
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    for (SocketChannel channel : connections) {
      channel.close();
    }
  }
}
