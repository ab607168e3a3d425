package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * HAProxy in TCP mode under constant load, as the reference for {@link SyncLoadBench}. A background
 * thread opens real connections at a fixed rate, and exchanges one byte on each with an echo
 * server.
 */
final class LoadedProxy implements AutoCloseable {
  private static final String PROXY = "10.98.0.1";
  private static final String SERVER = "10.98.0.11";
  private static final int PORT = 80;

  /** Clients connect in batches, as often as the synthetic ones do. */
  private static final int BATCHES_PER_SECOND = 100;

  private final Lab lab = Lab.open();
  private final AtomicLong answered = new AtomicLong();
  private @Nullable LabProcess haproxy;
  private volatile @Nullable Exception failure;
  private volatile boolean closed;

  /** Starts the server, HAProxy and the clients. */
  void start(int rate) {
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.98.0.9/24");
    LabHost proxy = lan.join(lab.host("proxy"), PROXY + "/24");
    for (LabHost host : List.of(client, proxy)) {
      host.sysctl("net.ipv4.ip_local_port_range", "1024 65000");
      host.sysctl("net.ipv4.tcp_tw_reuse", "1");
      // With a large share of the ports in TIME_WAIT, each connect() would search for a free one.
      host.sysctl("net.ipv4.tcp_max_tw_buckets", "4096");
    }
    var _ = EchoServer.start(lan.join(lab.host("server"), SERVER + "/24"), PORT);
    haproxy = proxy.start("haproxy", List.of("haproxy", "-db", "-f", configure().toString()));
    lab.await("HAProxy to listen", () -> proxy.isListening(PROXY, PORT));
    var _ = Thread.ofPlatform().name("proxy-clients").daemon().start(() -> runIn(client, rate));
  }

  private Path configure() {
    try {
      return Files.writeString(
          lab.folder("haproxy").resolve("haproxy.cfg"),
          """
          global
            maxconn 8000
          defaults
            mode tcp
            timeout connect 5s
            timeout client 30s
            timeout server 30s
          listen web
            bind %1$s:%2$d
            server web01 %3$s:%2$d
          """
              .formatted(PROXY, PORT, SERVER));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void runIn(LabHost client, int rate) {
    try {
      long _ = NetworkNamespace.in(client.namespaceFile(), () -> connectUntilClosed(rate));
    } catch (Exception e) {
      failure = e;
    }
  }

  private long connectUntilClosed(int rate) throws IOException {
    long begin = System.nanoTime();
    for (long batch = 1; !closed; batch++) {
      exchange(rate / BATCHES_PER_SECOND);
      Duration due = Duration.ofSeconds(batch).dividedBy(BATCHES_PER_SECOND);
      BenchRun.sleep(due.minusNanos(System.nanoTime() - begin));
    }
    return answered.get();
  }

  private void exchange(int count) throws IOException {
    List<SocketChannel> open = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        open.add(SocketChannel.open(new InetSocketAddress(PROXY, PORT)));
        int _ = open.getLast().write(ByteBuffer.allocate(1));
      }
      for (SocketChannel channel : open) {
        if (channel.read(ByteBuffer.allocate(1)) != 1) {
          throw new IOException("HAProxy closed a connection without an answer");
        }
        answered.incrementAndGet();
      }
    } finally {
      for (SocketChannel channel : open) {
        channel.close();
      }
    }
  }

  CounterSample read() {
    if (failure != null) {
      throw new IllegalStateException("a client of HAProxy has failed", failure);
    }
    LabProcess process = Objects.requireNonNull(haproxy);
    return new CounterSample(
        System.nanoTime() / 1e9,
        answered.get(),
        CpuUsage.of(process).seconds(),
        0,
        0,
        Footprint.of(process).resident(),
        0);
  }

  @Override
  public void close() {
    closed = true;
    lab.close();
  }
}
