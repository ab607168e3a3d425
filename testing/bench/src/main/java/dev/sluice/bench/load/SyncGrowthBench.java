package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.SyntheticClients.Kind;
import dev.sluice.bench.rig.SyntheticClients.Load;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LenientJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;

/**
 * The benchmark {@code load-growth}: the CPU time per connection and the lag of {@code
 * connection_sync} between two real daemons. It measures with a small connection table, while the
 * table grows tenfold, and with the large table, to show whether the cost depends on the table's
 * size.
 */
public final class SyncGrowthBench {
  private static final int PER_SECOND = 50_000;
  private static final int SHORT_PORT = 80;
  private static final int FIRST_PORT = 81;
  private static final int GROWTH_PORT = 82;
  private static final int FIN_SECONDS = 2;

  private final DaemonPair pair;

  private SyncGrowthBench(DaemonPair pair) {
    this.pair = pair;
  }

  /** CPU time in microseconds. The core thread enters the connections that a director receives. */
  private record Cpu(double sync, double core, double all) {
    static Cpu of(LabDirector director) {
      return new Cpu(
          CpuUsage.ofThreads(director.process(), "sluice-sync").seconds() * 1e6,
          CpuUsage.ofThreads(director.process(), "sluice-core").seconds() * 1e6,
          CpuUsage.of(director.process()).seconds() * 1e6);
    }
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    int entries = run.fullOrQuick(2_000_000, 200_000);
    var brief = new Load(Kind.SHORT_TCP, SHORT_PORT, PER_SECOND, entries / 8, entries);
    try (var pair = new DaemonPair(run);
        Table table =
            run.table(
                "connection sync, CPU per connection",
                "sync threads, µs",
                "core thread, µs",
                "whole daemon, µs",
                "new a second",
                "median lag, ms",
                "longest lag, ms",
                "entries")) {
      pair.start(
          "",
          "global_defs {\n  lvs_timeouts tcpfin %d\n}\nlvs_settings {\n  connections %d\n}\n"
                  .formatted(FIN_SECONDS, 2 * entries)
              + DaemonPair.service(DaemonPair.LOAD_VIP, SHORT_PORT, "TCP")
              + DaemonPair.service(DaemonPair.LOAD_VIP, FIRST_PORT, "TCP")
              + DaemonPair.service(DaemonPair.LOAD_VIP, GROWTH_PORT, "TCP"));
      var bench = new SyncGrowthBench(pair);
      bench.measure(
          table,
          "first tenth, cold",
          new Load(Kind.OPEN_TCP, FIRST_PORT, PER_SECOND, entries / 10, entries));
      bench.measure(table, "short ones, warming up", brief);
      bench.measure(table, "short ones, small table", brief);
      bench.measure(
          table,
          "growing tenfold",
          new Load(Kind.OPEN_TCP, GROWTH_PORT, PER_SECOND, entries / 10 * 9L, entries));
      bench.measure(table, "short ones, large table", brief);
    }
  }

  private void measure(Table table, String name, Load load) {
    List<Cpu> before = pair.both().stream().map(Cpu::of).toList();
    List<Double> lags = new ArrayList<>();
    long begin = System.nanoTime();
    long rate = 0;
    try (var clients = new SyntheticClients(pair, load)) {
      do {
        BenchRun.sleep(Duration.ofMillis(500));
        long opened = clients.opened();
        if (opened < load.connections() || rate == 0) {
          rate = Math.round(opened * 1e3 / BenchRun.millisSince(begin));
        }
        lags.add(lagMillis().orElse(BenchRun.millisSince(begin)));
      } while (!clients.isDone());
    }
    long end = System.nanoTime();
    pair.lab.await(
        "the backup to catch up",
        () -> {
          BenchRun.sleep(Duration.ofMillis(500));
          double waited = BenchRun.millisSince(end);
          return lagMillis().orElse(waited) < waited;
        });
    List<Cpu> after = pair.both().stream().map(Cpu::of).toList();
    lags.sort(null);
    BenchRun.sleep(Duration.ofSeconds(FIN_SECONDS + 1));
    for (int i = 0; i < after.size(); i++) {
      table.row(
          name + (i == 0 ? ": master" : ": backup"),
          (after.get(i).sync - before.get(i).sync) / load.connections(),
          (after.get(i).core - before.get(i).core) / load.connections(),
          (after.get(i).all - before.get(i).all) / load.connections(),
          rate,
          lags.get(lags.size() / 2),
          lags.getLast(),
          (long) DaemonPair.metric(pair.both().get(i), "sluice_plane_connections"));
    }
  }

  /** Returns how far the backup is behind, or empty if the sync link is broken. */
  private OptionalDouble lagMillis() {
    LenientJson behind =
        LenientJson.parse(DaemonPair.get(pair.a, "/api/v1/status"))
            .get("peers")
            .items()
            .getFirst()
            .get("giving")
            .get("behind_ms");
    return behind.present() ? OptionalDouble.of((double) behind.number()) : OptionalDouble.empty();
  }
}
