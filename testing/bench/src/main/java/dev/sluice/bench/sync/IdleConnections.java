package dev.sluice.bench.sync;

import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds thousands of idle TCP connections to an {@link EchoServer}, so that a benchmark can test
 * whether they survive a failover. A connection sends one byte when it is opened and when it is
 * tested. The methods block the caller, and the class is not thread-safe.
 */
public final class IdleConnections implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 10_000;

  private final List<SocketChannel> connections = new ArrayList<>();

  /** Holds none yet. */
  public IdleConnections() {}

  /** Opens the given number of connections, and exchanges one byte on each. */
  public void open(LabHost from, InetSocketAddress to, int count) throws Exception {
    boolean _ =
        NetworkNamespace.in(
            from.namespaceFile(),
            () -> {
              for (int i = 0; i < count; i++) {
                SocketChannel channel = SocketChannel.open();
                channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
                channel.socket().connect(to, TIMEOUT_MILLIS);
                connections.add(channel);
                if (!responds(channel)) {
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
      lost += responds(channel) ? 0 : 1;
    }
    return lost;
  }

  /** Returns whether all connections still respond. Stops at the first connection that does not. */
  public boolean allRespond() {
    return connections.stream().allMatch(IdleConnections::send)
        && connections.stream().allMatch(IdleConnections::receive);
  }

  private static boolean responds(SocketChannel channel) {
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
      channel.socket().setSoTimeout(TIMEOUT_MILLIS);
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
