package dev.sluice.bench.redispatch;

import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A client, a balancer, and three servers that answer a byte with their number. */
final class Farm implements AutoCloseable {
  private static final String VIP = "192.0.2.10";
  private static final int SERVERS = 3;
  private static final Duration SPACING = Duration.ofMillis(20);

  /** How the first server dies. */
  enum Death {
    REFUSES("program ends"),
    SILENT("power is lost");

    final String text;

    Death(String text) {
      this.text = text;
    }
  }

  record Tally(int failed, long waited) {}

  private final Lab lab = Lab.open();
  private final Segment front = lab.segment("front");
  private final Segment back = lab.segment("back");
  private final Host client = lab.host("client");
  private final Host director = front.join(lab.host("director"), "192.0.2.1/24");
  private final List<Host> servers = new ArrayList<>();
  private final List<ServerSocket> listeners = new ArrayList<>();
  private boolean direct;
  private int nextPort = 10_000;

  Farm() {
    back.join(director, "eth1", "198.51.100.1/24").address("eth0", VIP + "/32");
    director.sysctl("net.ipv4.ip_forward", "1");
    front.join(client, "192.0.2.100/24");
  }

  void startSluice(Path launcher, String kind, boolean redispatch) {
    direct = kind.equals("DR");
    startServers();
    String configuration =
        """
        virtual_server %s 80 {
          lb_algo rr
          lb_kind %s
          protocol TCP
          delay_loop 2
          %s
        %s}
        """
            .formatted(
                VIP,
                kind.equals("syn_proxy") ? "FNAT\n syn_proxy on" : kind,
                redispatch ? "redispatch" : "",
                eachServer(
                    """
                    real_server ADDRESS 80 {
                      TCP_CHECK {
                        connect_timeout 1
                        retry 1
                        delay_before_retry 2
                      }
                    }
                    """));
    Director.sluice(director, launcher, configuration).start();
  }

  void startHaproxy() {
    startServers();
    String configuration =
        """
        listen web
          bind %s:80
          timeout connect 1s
          timeout client 9s
          timeout server 9s
          retries 3
          option redispatch 1
        %s
        """
            .formatted(VIP, eachServer("server ADDRESS ADDRESS:80 check inter 2s fall 2\n"));
    try {
      Path file = Files.writeString(lab.folder("haproxy").resolve("haproxy.cfg"), configuration);
      director.start("haproxy", List.of("haproxy", "-db", "-f", file.toString()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String eachServer(String lines) {
    return IntStream.range(0, SERVERS)
        .mapToObj(i -> lines.replace("ADDRESS", address(21 + i)))
        .collect(Collectors.joining());
  }

  private String address(int host) {
    return (direct ? "192.0.2." : "198.51.100.") + host;
  }

  private Segment serversSegment() {
    return direct ? front : back;
  }

  private void startServers() {
    for (int i = 0; i < SERVERS; i++) {
      Host server = serversSegment().join(lab.host("server" + i), address(21 + i) + "/24");
      server.ip("route", "add", "default", "via", address(1));
      servers.add(direct ? server.hideVip(VIP) : server);
      listeners.add(listen(i));
    }
  }

  private ServerSocket listen(int number) {
    ServerSocket listener = in(servers.get(number), () -> new ServerSocket(80, 1024));
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket accepted = listener.accept();
          Thread.startVirtualThread(() -> answer(accepted, number));
        }
      } catch (IOException _) {
        // Closed.
      }
    });
    return listener;
  }

  private static void answer(Socket socket, int number) {
    try (socket) {
      if (socket.getInputStream().read() >= 0) {
        socket.getOutputStream().write(number);
      }
    } catch (IOException _) {
      // Its client counts that.
    }
  }

  void kill(Death death) {
    switch (death) {
      case REFUSES -> stop(listeners.getFirst());
      case SILENT -> serversSegment().isolate(servers.getFirst());
    }
  }

  void revive(Death death) {
    switch (death) {
      case REFUSES -> listeners.set(0, listen(0));
      case SILENT -> serversSegment().readmit(servers.getFirst());
    }
  }

  void awaitAllServers() {
    Set<Integer> answered = new HashSet<>(Set.of(-1));
    lab.await(
        "every server to answer",
        () -> {
          answered.add(in(client, () -> ask(0, 5000)));
          return answered.size() > SERVERS;
        });
  }

  /** Opens 50 connections a second; {@code beside} runs with each one's number. */
  Tally connect(int count, Duration limit, IntConsumer beside) {
    Queue<Double> millis = new ConcurrentLinkedQueue<>();
    // Threads begin in the namespace of the one that makes them.
    in(
        client,
        () -> {
          try (ExecutorService threads = Executors.newCachedThreadPool()) {
            long start = System.nanoTime();
            for (int i = 0; i < count; i++) {
              int number = i;
              int port = nextPort++;
              Run.pass(SPACING.multipliedBy(i).minusNanos(System.nanoTime() - start));
              threads.execute(() -> {
                long begin = System.nanoTime();
                if (ask(port, (int) limit.toMillis()) >= 0
                    && Run.millisSince(begin) < limit.toMillis()) {
                  millis.add(Run.millisSince(begin));
                }
                beside.accept(number);
              });
            }
          }
          return count;
        });
    return new Tally(count - millis.size(), millis.stream().filter(time -> time > 900).count());
  }

  /** The number of the server that answers; -1: none does. */
  private static int ask(int port, int millis) {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(port));
      socket.setSoTimeout(millis);
      socket.connect(new InetSocketAddress(VIP, 80), millis);
      socket.getOutputStream().write('?');
      return socket.getInputStream().read();
    } catch (IOException _) {
      return -1;
    }
  }

  static <T> T in(Host host, Callable<T> task) {
    try {
      return NetworkNamespace.in(host.namespaceFile(), task);
    } catch (Exception e) {
      throw new IllegalStateException("the measurement on " + host + " failed", e);
    }
  }

  private static void stop(ServerSocket listener) {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    listeners.forEach(Farm::stop);
    lab.close();
  }
}
