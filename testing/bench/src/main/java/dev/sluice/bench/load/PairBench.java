package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;

/**
 * Two benchmarks of a pair of real daemons. {@code load-idle} measures the time from the start to
 * the first served client, and the CPU time and memory without traffic. {@code load-persistent}
 * measures memory and garbage collection pauses with a million persistent clients.
 */
public final class PairBench {
  private static final int CONNECT_MILLIS = 50;

  private PairBench() {}

  /** The README's file: a start on a fresh machine, and the master without clients. */
  public static void idle(BenchRun run) {
    try (Table table = run.figures("master with the README's file")) {
      var starts = new Measurements();
      for (int round = 0; run.includes("start") && round < run.fullOrQuick(7, 3); round++) {
        try (var pair = new DaemonPair(run)) {
          starts.add("start until the VIP answers, ms", startFirst(pair));
        }
      }
      starts.rows(table);
      if (run.includes("idle")) {
        try (var pair = new DaemonPair(run)) {
          double _ = startFirst(pair);
          pair.b.start();
          pair.both().forEach(LabDirector::awaitInSync);
          measureIdle(run, List.of(pair.a)).rows(table);
        }
      }
    }
  }

  /** Starts the first director alone; returns the milliseconds until a client is connected. */
  private static double startFirst(DaemonPair pair) {
    pair.configureAsInReadme(DaemonPair.VIP);
    var _ = EchoServer.start(pair.server, 80);
    return BenchRun.millis(() -> {
      pair.a.start();
      pair.lab.await("the VIP to answer", () -> connects(pair.client));
    });
  }

  private static boolean connects(LabHost client) {
    try (Socket socket = NetworkNamespace.in(client.namespaceFile(), PairBench::socket)) {
      socket.connect(new InetSocketAddress(DaemonPair.VIP, 80), CONNECT_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    } catch (Exception e) {
      throw new IllegalStateException("no socket in " + client, e);
    }
  }

  /**
   * Returns a bound socket. Binding creates the file descriptor, which ties the socket to this
   * thread's network namespace.
   */
  private static Socket socket() throws IOException {
    var socket = new Socket();
    socket.bind(null);
    return socket;
  }

  /** The cost of daemons that nobody talks to. */
  static Measurements measureIdle(BenchRun run, List<LabDirector> directors) {
    var figures = new Measurements();
    BenchRun.sleep(run.seconds(60, 15));
    for (int round = 0; round < run.fullOrQuick(3, 1); round++) {
      List<CpuUsage> usage = directors.stream().map(d -> CpuUsage.of(d.process())).toList();
      List<Footprint> before = directors.stream().map(d -> Footprint.of(d.process())).toList();
      long begin = System.nanoTime();
      BenchRun.sleep(run.seconds(30, 15));
      double seconds = BenchRun.millisSince(begin) / 1e3;
      for (int i = 0; i < directors.size(); i++) {
        LabProcess process = directors.get(i).process();
        Footprint now = Footprint.of(process);
        figures.add(
            "idle, CPU ms a second",
            1e3 * CpuUsage.of(process).since(usage.get(i)).seconds() / seconds);
        figures.add("wake-ups a second", now.wakeUpsSince(before.get(i)) / seconds);
        figures.add("resident, MB", now.resident());
        figures.add("BPF maps, MB", now.maps());
      }
    }
    return figures;
  }

  /** Clients that stay connected for longer than their persistence timeout. */
  public static void persistent(BenchRun run) {
    int count = run.fullOrQuick(1_000_000, 100_000);
    try (var pair = new DaemonPair(run);
        Table table =
            run.table(
                "%,d persistent clients".formatted(count),
                "entries",
                "longest pause, ms",
                "most resident, MB",
                "BPF maps, MB")) {
      pair.start(
          "",
          "lvs_settings {\n  connections %d\n}\n".formatted(count * 22 / 10)
              + DaemonPair.service(DaemonPair.LOAD_VIP, 80, "TCP", "persistence_timeout 10"));
      List<Integer> atStart = pair.both().stream().map(d -> DaemonPair.pauses(d).size()).toList();
      try (var clients =
          new SyntheticClients(pair, new Load(Kind.OPEN_TCP, 80, 20_000, count, count))) {
        pair.lab.await("all clients to connect", clients::isDone);
      }
      BenchRun.sleep(run.seconds(60, 15));
      for (int i = 0; i < atStart.size(); i++) {
        LabDirector director = pair.both().get(i);
        Footprint footprint = Footprint.of(director.process());
        table.row(
            i == 0 ? "master" : "backup",
            (long) DaemonPair.metric(director, "sluice_plane_connections"),
            DaemonPair.pauses(director).stream().skip(atStart.get(i)).reduce(0.0, Math::max),
            footprint.peak(),
            footprint.maps());
      }
    }
  }
}
