package dev.sluice.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;

/**
 * Connections that last, a program of its own: {@code HeldConnections serve FIRST-PORT PORTS}
 * answers each line with the same line; {@code HeldConnections hold ADDRESS FIRST-PORT PORTS
 * CONNECTIONS GATE} opens so many connections to each port, asks on each five times a second, and
 * once the file GATE is there asks a last time and says {@code kept PORT} or {@code lost PORT
 * REASON}.
 */
public final class HeldConnections {
  private static final long PAUSE_NANOS = 200_000_000;
  private static final int TIMEOUT_MILLIS = 20_000;

  private HeldConnections() {}

  public static LabProcess serve(Host host, int firstPort, int ports) {
    return start(host, "serve", "" + firstPort, "" + ports);
  }

  public static LabProcess hold(
      Host host, String address, int firstPort, int ports, int connections, Path gate) {
    LabProcess holder =
        start(host, "hold", address, "" + firstPort, "" + ports, "" + connections, gate.toString());
    holder.awaitLog("ready", Duration.ofMinutes(3));
    return holder;
  }

  /** The number of connections to each port that were kept; all ports are in it. */
  public static Map<Integer, Integer> kept(LabProcess holder) {
    holder.awaitLog("done", Duration.ofMinutes(3));
    Map<Integer, Integer> kept = new TreeMap<>();
    for (String line : holder.log().lines().toList()) {
      String[] words = line.split(" ", 3);
      if (words[0].equals("kept") || words[0].equals("lost")) {
        kept.merge(Integer.parseInt(words[1]), words[0].equals("kept") ? 1 : 0, Integer::sum);
      }
    }
    return kept;
  }

  private static LabProcess start(Host host, String... arguments) {
    List<String> command =
        new ArrayList<>(JavaProgram.command(HeldConnections.class, List.of(arguments)));
    command.remove(JavaProgram.IPV4_ONLY);
    LabProcess process = host.start("holder", command);
    if (arguments[0].equals("serve")) {
      process.awaitLog("ready", Duration.ofMinutes(3));
    }
    return process;
  }

  /** The program. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (arguments[0].equals("serve")) {
      serve(Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]));
    } else {
      hold(arguments);
    }
  }

  private static void serve(int firstPort, int ports) throws IOException {
    for (int i = 0; i < ports; i++) {
      var server = new ServerSocket(firstPort + i, 1024);
      var _ = Thread.ofPlatform().start(() -> accept(server));
    }
    System.out.println("ready");
  }

  private static void accept(ServerSocket server) {
    while (true) {
      try {
        Socket socket = server.accept();
        var _ = Thread.startVirtualThread(() -> echo(socket));
      } catch (IOException e) {
        System.out.println("cannot accept: " + e.getMessage());
      }
    }
  }

  private static void echo(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      socket.getInputStream().transferTo(socket.getOutputStream());
    } catch (IOException _) {
      // The client will say so.
    }
  }

  private static void hold(String[] arguments) throws InterruptedException {
    int firstPort = Integer.parseInt(arguments[2]);
    int ports = Integer.parseInt(arguments[3]);
    int connections = Integer.parseInt(arguments[4]);
    Path gate = Path.of(arguments[5]);
    var open = new CountDownLatch(ports * connections);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < ports * connections; i++) {
      int port = firstPort + i % ports;
      threads.add(
          Thread.startVirtualThread(() -> {
            String end = hold(new InetSocketAddress(arguments[1], port), gate, open);
            System.out.println(end.isEmpty() ? "kept " + port : "lost " + port + " " + end);
          }));
    }
    open.await();
    System.out.println("ready");
    for (Thread thread : threads) {
      thread.join();
    }
    System.out.println("done");
  }

  /** Why it ended too early; empty: it did not. */
  private static String hold(InetSocketAddress to, Path gate, CountDownLatch open) {
    try (var socket = new Socket()) {
      socket.connect(to, TIMEOUT_MILLIS);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var in =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
      ask(socket, in);
      open.countDown();
      while (!Files.exists(gate)) {
        LockSupport.parkNanos(PAUSE_NANOS);
        ask(socket, in);
      }
      ask(socket, in);
      return "";
    } catch (IOException e) {
      open.countDown();
      return String.valueOf(e.getMessage());
    }
  }

  private static void ask(Socket socket, BufferedReader in) throws IOException {
    socket.getOutputStream().write("still there?\n".getBytes(StandardCharsets.US_ASCII));
    if (in.readLine() == null) {
      throw new IOException("closed by the server");
    }
  }
}
