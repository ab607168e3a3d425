package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** A UDP client with one source port, of servers that answer each datagram with their names. */
record DatagramFlow(DatagramSocket socket, InetSocketAddress service) {
  private static final int PORT = 53;
  private static final int TRIES = 30;

  /** Answers at a virtual address, until the lab ends. */
  static void serve(LabHost host, String vip) {
    DatagramSocket socket = bind(host, new InetSocketAddress(vip, PORT));
    byte[] name = host.name().getBytes(StandardCharsets.US_ASCII);
    var _ = Thread.ofPlatform().daemon().start(() -> answer(socket, name));
  }

  private static void answer(DatagramSocket socket, byte[] name) {
    var question = new DatagramPacket(new byte[1], 1);
    try {
      while (true) {
        socket.receive(question);
        socket.send(new DatagramPacket(name, name.length, question.getSocketAddress()));
      }
    } catch (IOException _) {
      // It was closed.
    }
  }

  /** Its port stays taken until the lab ends, so each flow is a new one. */
  static DatagramFlow open(LabHost client, String vip) {
    return new DatagramFlow(
        bind(client, new InetSocketAddress(0)), new InetSocketAddress(vip, PORT));
  }

  private static DatagramSocket bind(LabHost host, InetSocketAddress address) {
    try {
      DatagramSocket socket =
          NetworkNamespace.in(host.namespaceFile(), () -> new DatagramSocket(address));
      host.lab().onClose("a socket of " + host, socket::close);
      return socket;
    } catch (Exception e) {
      throw new LabException(host + " cannot bind " + address + ": " + e.getMessage());
    }
  }

  /** The name of the server that answers. A lost datagram is sent again, as any client does. */
  String ask() throws IOException {
    var answer = new DatagramPacket(new byte[64], 64);
    socket.setSoTimeout(2_000);
    for (int i = 0; i < TRIES; i++) {
      try {
        socket.send(new DatagramPacket(new byte[1], 1, service));
        socket.receive(answer);
        return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.US_ASCII);
      } catch (SocketTimeoutException _) {
        // The next try.
      }
    }
    return "nobody";
  }
}
