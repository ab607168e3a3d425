package dev.sluice.bench.sync;

import dev.sluice.lab.LabHost;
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
 * A single-threaded TCP echo server, which benchmarks use as a real server: {@code EchoServer
 * PORT}. It runs as a separate process, because both ends of 10,000 connections would exceed one
 * process's limit of open files.
 */
public final class EchoServer {
  private static final int BACKLOG = 4096;
  private static final String READY = "ready";

  private EchoServer() {}

  /** Starts one. */
  public static LabProcess start(LabHost host, int port) {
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
    ByteBuffer buffer = ByteBuffer.allocateDirect(1024);
    while (selector.isOpen()) {
      int _ = selector.select(key -> serve(server, key, buffer));
    }
  }

  private static void serve(ServerSocketChannel server, SelectionKey key, ByteBuffer buffer) {
    try {
      if (key.isAcceptable()) {
        SocketChannel accepted = server.accept();
        if (accepted != null) {
          accepted.configureBlocking(false);
          accepted.register(key.selector(), SelectionKey.OP_READ);
        }
      } else {
        echo((SocketChannel) key.channel(), buffer);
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

  private static void echo(SocketChannel channel, ByteBuffer buffer) throws IOException {
    buffer.clear();
    if (channel.read(buffer) < 0) {
      channel.close();
      return;
    }
    buffer.flip();
    while (buffer.hasRemaining()) {
      int _ = channel.write(buffer);
    }
  }
}
