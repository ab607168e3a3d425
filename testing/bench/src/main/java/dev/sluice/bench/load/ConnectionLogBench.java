package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.scenarios.DirectorPair;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The benchmark {@code load-log}: the CPU time that a real daemon needs for each line of {@code
 * connection_log}. Synthetic clients open 50,000 UDP flows a second, to a service with the log and
 * to one without it.
 */
public final class ConnectionLogBench {
  private static final int PER_SECOND = 50_000;
  private static final int PLAIN_PORT = 80;
  private static final int LOGGED_PORT = 81;
  private static final String LINES = "sluice_connection_log_lines_total";
  private static final String LOST = "sluice_connection_log_lost_lines_total";

  private final DaemonPair pair;
  private final Table table;
  private final int connections;

  private ConnectionLogBench(DaemonPair pair, Table table, int connections) {
    this.pair = pair;
    this.table = table;
    this.connections = connections;
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    try (var pair = new DaemonPair(run);
        Table table =
            run.table(
                "connection log, CPU per connection",
                "log thread, µs",
                "whole daemon, µs",
                "cores at 50,000 a second",
                "new a second",
                "lines",
                "lost")) {
      Path file = pair.lab.folder("log").resolve("connections.log");
      pair.configure(
          "",
          "global_defs {\n  lvs_timeouts udp 2\n}\nlvs_settings {\n  connections 2000000\n}\n"
              + DaemonPair.service(DaemonPair.LOAD_VIP, PLAIN_PORT, "UDP")
              + DaemonPair.service(
                  DaemonPair.LOAD_VIP, LOGGED_PORT, "UDP", "connection_log " + file));
      pair.a.start().awaitMaster("web", DirectorPair.VIP);
      pair.lab.await("the log", () -> file.toFile().exists());
      var bench = new ConnectionLogBench(pair, table, run.fullOrQuick(1_500_000, 400_000));
      bench.measure("logged, cold", LOGGED_PORT);
      bench.measure("not logged", PLAIN_PORT);
      bench.measure("logged", LOGGED_PORT);
    }
  }

  private void measure(String name, int port) {
    String before = DaemonPair.get(pair.a, "/metrics");
    double thread = CpuUsage.ofThreads(pair.a.process(), "sluice-connlog").seconds();
    CpuUsage all = CpuUsage.of(pair.a.process());
    long begin = System.nanoTime();
    long rate = 0;
    // One thread cannot send the three packets of so many TCP connections.
    var load = new Load(Kind.UDP, port, PER_SECOND, connections, connections);
    try (var clients = new SyntheticClients(pair, load)) {
      while (!clients.isDone()) {
        BenchRun.sleep(Duration.ofMillis(200));
        long opened = clients.opened();
        if (opened < connections) {
          rate = Math.round(opened * 1e3 / BenchRun.millisSince(begin));
        }
      }
    }
    double micros = CpuUsage.of(pair.a.process()).since(all).seconds() * 1e6 / connections;
    thread = CpuUsage.ofThreads(pair.a.process(), "sluice-connlog").seconds() - thread;
    BenchRun.sleep(Duration.ofSeconds(3)); // the entries expire, and losses are collected
    String after = DaemonPair.get(pair.a, "/metrics");
    table.row(
        name,
        thread * 1e6 / connections,
        micros,
        micros * PER_SECOND / 1e6,
        rate,
        (long) (DaemonPair.metric(after, LINES) - DaemonPair.metric(before, LINES)),
        (long) (DaemonPair.metric(after, LOST) - DaemonPair.metric(before, LOST)));
  }
}
