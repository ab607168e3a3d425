package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.Random;

/**
 * Servers that send back what they get, and clients that compare it: long transfers in both
 * directions at once, so that segments come in sizes that only offloads make.
 */
final class Echo {
  private static final int TIMEOUT_MILLIS = 60_000;

  private Echo() {}

  private static StandardProtocolFamily family(InetAddress address) {
    return address.getAddress().length == 4
        ? StandardProtocolFamily.INET
        : StandardProtocolFamily.INET6;
  }

  /** Listens on a host until its network is gone. */
  static void serve(LabHost host, String address, int port) throws Exception {
    InetAddress ip = Rig.ip(address);
    ServerSocketChannel server =
        NetworkNamespace.in(
            host.namespaceFile(),
            () -> ServerSocketChannel.open(family(ip)).bind(new InetSocketAddress(ip, port)));
    start(() -> {
      while (true) {
        SocketChannel client = server.accept();
        start(() -> sendBack(client));
      }
    });
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void start(Task task) {
    Thread _ =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              try {
                task.run();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
  }

  private static void sendBack(SocketChannel client) throws IOException {
    try (client) {
      long _ = client.socket().getInputStream().transferTo(client.socket().getOutputStream());
    }
  }

  /** Sends so many bytes from a host, and gets them back. */
  static void talk(LabHost host, String address, int port, int bytes) throws Exception {
    byte[] data = new byte[bytes];
    new Random(bytes).nextBytes(data);
    InetAddress ip = Rig.ip(address);
    try (SocketChannel channel =
        NetworkNamespace.in(host.namespaceFile(), () -> SocketChannel.open(family(ip)))) {
      channel.socket().connect(new InetSocketAddress(ip, port), TIMEOUT_MILLIS);
      channel.socket().setSoTimeout(TIMEOUT_MILLIS);
      start(() -> {
        OutputStream out = channel.socket().getOutputStream();
        out.write(data);
        channel.shutdownOutput();
      });
      InputStream in = channel.socket().getInputStream();
      byte[] back = in.readAllBytes();
      assertThat(back).hasSize(bytes);
      assertThat(Arrays.equals(back, data)).as("byte for byte").isTrue();
    }
  }
}
