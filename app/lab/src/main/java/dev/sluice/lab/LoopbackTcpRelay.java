package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;

/**
 * A TCP relay from a loopback port of the local computer to a loopback port of a host in the lab.
 * It lets a program that cannot enter the host's namespace, such as a browser, reach the demo's
 * dashboard. Each connection is copied by virtual threads.
 */
final class LoopbackTcpRelay implements AutoCloseable {
  private final ServerSocket listener;
  private final LabHost host;
  private final int port;
  private final CountDownLatch used = new CountDownLatch(1);

  private LoopbackTcpRelay(ServerSocket listener, LabHost host, int port) {
    this.listener = listener;
    this.host = host;
    this.port = port;
  }

  /**
   * Starts a relay that listens on the same port number locally, or on any free port if that one is
   * taken.
   */
  static LoopbackTcpRelay open(LabHost host, int port) {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    ServerSocket listener;
    try {
      listener = new ServerSocket(port, 0, loopback);
    } catch (IOException e) {
      try {
        listener = new ServerSocket(0, 0, loopback);
      } catch (IOException again) {
        throw new LabException("no port is free on this machine's loopback: " + again.getMessage());
      }
    }
    var relay = new LoopbackTcpRelay(listener, host, port);
    Thread _ = Thread.ofVirtual().start(relay::accept);
    return relay;
  }

  /** Returns the local port on which the relay listens. */
  int port() {
    return listener.getLocalPort();
  }

  /** Waits until the first client has connected. */
  void awaitFirstConnection() throws InterruptedException {
    used.await();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        used.countDown();
        Thread _ = Thread.ofVirtual().start(() -> serve(client));
      } catch (IOException e) {
        // The listener was closed, which ends the loop.
      }
    }
  }

  private void serve(Socket client) {
    try (client;
        Socket server = NetworkNamespace.in(host.namespaceFile(), this::connect)) {
      Thread back = Thread.ofVirtual().start(() -> copy(server, client));
      copy(client, server);
      back.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      // The target is not listening at the moment, so the client's connection is closed.
    }
  }

  private Socket connect() throws IOException {
    var socket = new Socket();
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return socket;
  }

  private static void copy(Socket from, Socket to) {
    try {
      long _ = from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException e) {
      // One side has failed, so close both.
      close(from);
      close(to);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // A failure to close does not matter.
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      // A failure to close does not matter.
    }
  }
}
