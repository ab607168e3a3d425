package dev.sluice.bench.sync;

import dev.sluice.lab.Host;
import dev.sluice.lab.LabProcess;
import dev.sluice.scenarios.JavaProgram;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;

/**
 * Sends back what it gets, on thousands of connections: {@code EchoServer PORT}. A process of its
 * own, as both ends of 10,000 connections are more files than one may have.
 */
public final class EchoServer {
  private static final int BACKLOG = 4096;
  private static final String READY = "ready";

  private EchoServer() {}

  /** Starts one. */
  public static LabProcess start(Host host, int port) {
    LabProcess process =
        host.start(
            "echo",
            JavaProgram.command(
                EchoServer.class,
                List.of("-Xmx64m", "-XX:+UseSerialGC"),
                List.of(Integer.toString(port))));
    process.awaitLog(READY, Duration.ofMinutes(1));
    return process;
  }

  /** The program. */
  public static void main(String[] arguments) throws IOException {
    var server = ServerSocketChannel.open();
    server.bind(new InetSocketAddress(Integer.parseInt(arguments[0])), BACKLOG);
    server.configureBlocking(false);
    Selector selector = Selector.open();
    server.register(selector, SelectionKey.OP_ACCEPT);
    System.out.println(READY);
    ByteBuffer room = ByteBuffer.allocateDirect(1024);
    while (selector.isOpen()) {
      int _ = selector.select(key -> serve(server, key, room));
    }
  }

  private static void serve(ServerSocketChannel server, SelectionKey key, ByteBuffer room) {
    try {
      if (key.isAcceptable()) {
        SocketChannel accepted = server.accept();
        if (accepted != null) {
          accepted.configureBlocking(false);
          accepted.register(key.selector(), SelectionKey.OP_READ);
        }
      } else {
        echo((SocketChannel) key.channel(), room);
      }
    } catch (IOException e) {
      drop(key);
    }
  }

  /** Each health check ends with a reset. */
  private static void drop(SelectionKey key) {
    try {
      key.channel().close();
    } catch (IOException _) {
      key.cancel();
    }
  }

  private static void echo(SocketChannel channel, ByteBuffer room) throws IOException {
    room.clear();
    if (channel.read(room) < 0) {
      channel.close();
      return;
    }
    room.flip();
    while (room.hasRemaining()) {
      int _ = channel.write(room);
    }
  }
}
