package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;

/**
 * A port of this machine that leads to a port on the loopback of a host in the lab, for programs
 * that cannot enter its namespace, such as a browser.
 */
final class Relay implements AutoCloseable {
  private final ServerSocket entrance;
  private final Host host;
  private final int port;
  private final CountDownLatch used = new CountDownLatch(1);

  private Relay(ServerSocket entrance, Host host, int port) {
    this.entrance = entrance;
    this.host = host;
    this.port = port;
  }

  /** Opens the same port here, or any other one if that is taken. */
  static Relay open(Host host, int port) {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    ServerSocket entrance;
    try {
      entrance = new ServerSocket(port, 0, loopback);
    } catch (IOException e) {
      try {
        entrance = new ServerSocket(0, 0, loopback);
      } catch (IOException again) {
        throw new LabException("no port is free on this machine's loopback: " + again.getMessage());
      }
    }
    var relay = new Relay(entrance, host, port);
    Thread _ = Thread.ofVirtual().start(relay::accept);
    return relay;
  }

  /** The port here. */
  int port() {
    return entrance.getLocalPort();
  }

  /** Waits until somebody has connected. */
  void awaitUse() throws InterruptedException {
    used.await();
  }

  private void accept() {
    while (!entrance.isClosed()) {
      try {
        Socket client = entrance.accept();
        used.countDown();
        Thread _ = Thread.ofVirtual().start(() -> serve(client));
      } catch (IOException e) {
        // Closed.
      }
    }
  }

  private void serve(Socket client) {
    try (client;
        Socket server = NetworkNamespace.in(host.namespaceFile(), this::connect)) {
      Thread back = Thread.ofVirtual().start(() -> pass(server, client));
      pass(client, server);
      back.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      // Nobody listens there at the moment: the client sees its connection end.
    }
  }

  private Socket connect() throws IOException {
    var socket = new Socket();
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return socket;
  }

  private static void pass(Socket from, Socket to) {
    try {
      long _ = from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException e) {
      // One side is gone, and takes the other with it.
      close(from);
      close(to);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // It is closed.
    }
  }

  @Override
  public void close() {
    try {
      entrance.close();
    } catch (IOException e) {
      // It is closed.
    }
  }
}
