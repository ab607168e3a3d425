package dev.sluice.bench.redispatch;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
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

/**
 * The lab network of one row of {@link RedispatchBench}: a client, a load balancer (sluice or
 * HAProxy), and three servers that respond to a byte with their number. The first server can be
 * killed and revived. One thread controls a testbed, and each connection runs on a thread of its
 * own.
 */
final class RedispatchTestbed implements AutoCloseable {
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
  private final VirtualSwitch front = lab.segment("front");
  private final VirtualSwitch back = lab.segment("back");
  private final LabHost client = lab.host("client");
  private final LabHost director = front.join(lab.host("director"), "192.0.2.1/24");
  private final List<LabHost> servers = new ArrayList<>();
  private final List<ServerSocket> listeners = new ArrayList<>();
  private boolean direct;
  private int nextPort = 10_000;

  RedispatchTestbed() {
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
    LabDirector.sluice(director, launcher, configuration).start();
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

  private VirtualSwitch serversSegment() {
    return direct ? front : back;
  }

  private void startServers() {
    for (int i = 0; i < SERVERS; i++) {
      LabHost server = serversSegment().join(lab.host("server" + i), address(21 + i) + "/24");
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
          Thread.startVirtualThread(() -> respond(accepted, number));
        }
      } catch (IOException _) {
        // Closed.
      }
    });
    return listener;
  }

  private static void respond(Socket socket, int number) {
    try (socket) {
      if (socket.getInputStream().read() >= 0) {
        socket.getOutputStream().write(number);
      }
    } catch (IOException _) {
      // The client counts the failure.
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
          answered.add(in(client, () -> request(0, 5000)));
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
              BenchRun.sleep(SPACING.multipliedBy(i).minusNanos(System.nanoTime() - start));
              threads.execute(() -> {
                long begin = System.nanoTime();
                if (request(port, (int) limit.toMillis()) >= 0
                    && BenchRun.millisSince(begin) < limit.toMillis()) {
                  millis.add(BenchRun.millisSince(begin));
                }
                beside.accept(number);
              });
            }
          }
          return count;
        });
    return new Tally(count - millis.size(), millis.stream().filter(time -> time > 900).count());
  }

  /** Sends a request, and returns the number of the server that responds, or -1 if none does. */
  private static int request(int port, int millis) {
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

  static <T> T in(LabHost host, Callable<T> task) {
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
    listeners.forEach(RedispatchTestbed::stop);
    lab.close();
  }
}
