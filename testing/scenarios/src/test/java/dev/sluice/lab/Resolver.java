package dev.sluice.lab;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** A client of DNS over UDP on one of the lab's hosts, and the servers that it asks. */
final class Resolver {
  private static final String NAME = "who.test";
  private static final int TIMEOUT_MILLIS = 5_000;

  private Resolver() {}

  /** A dnsmasq on this host, which says that {@code who.test} is 192.0.2.{@code number}. */
  static LabProcess serve(LabHost host, int number) {
    LabProcess server =
        host.start(
            "dnsmasq",
            java.util.List.of(
                "dnsmasq",
                "--keep-in-foreground",
                "--conf-file=/dev/null",
                "--pid-file=",
                "--user=root",
                "--no-resolv",
                "--no-hosts",
                "--log-facility=-",
                "--address=/" + NAME + "/192.0.2." + number));
    Await.until(
        "dnsmasq on " + host,
        Lab.AWAIT_TIMEOUT,
        () -> {
          if (!server.alive()) {
            throw new LabException("dnsmasq ended: " + server.log());
          }
          return host.isListening("0.0.0.0", 53);
        });
    return server;
  }

  /** Asks once, from a port of its own: the number of the server that answered. */
  static int ask(LabHost client, String server) throws IOException {
    try (DatagramSocket socket = socket(client)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(new InetSocketAddress(server, 53));
      return ask(socket);
    }
  }

  /** Whether an answer comes. */
  static boolean answers(LabHost client, String server) {
    try {
      return ask(client, server) > 0;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Asks once by a connected socket with a time-out. */
  static int ask(DatagramSocket socket) throws IOException {
    byte[] question = question();
    socket.send(new DatagramPacket(question, question.length));
    var answer = new DatagramPacket(new byte[512], 512);
    try {
      socket.receive(answer);
    } catch (SocketTimeoutException e) {
      throw new SocketTimeoutException(socket.getInetAddress() + " does not answer");
    }
    // The address is the last thing in it.
    return answer.getData()[answer.getLength() - 1];
  }

  /** A socket in that host's network. */
  static DatagramSocket socket(LabHost client) {
    var made =
        new FutureTask<>(() -> {
          NetworkNamespace.enter(client.namespaceFile());
          return new DatagramSocket();
        });
    var _ = Thread.ofPlatform().daemon().start(made);
    try {
      return made.get();
    } catch (ExecutionException | InterruptedException e) {
      throw new LabException("no socket on %s: %s".formatted(client, e.getMessage()));
    }
  }

  /** RFC 1035, section 4: one question for an A record. */
  private static byte[] question() {
    ByteBuffer out = ByteBuffer.allocate(512);
    out.putShort((short) 4711).putShort((short) 0x0100).putShort((short) 1);
    out.putShort((short) 0).putShort((short) 0).putShort((short) 0);
    for (String label : NAME.split("\\.", -1)) {
      out.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
    }
    out.put((byte) 0).putShort((short) 1).putShort((short) 1);
    byte[] bytes = new byte[out.position()];
    out.flip().get(bytes);
    return bytes;
  }
}
