package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * The benchmark {@code load-sync}: the total CPU time and memory of a pair of daemons with the
 * README's configuration, without clients and at fixed rates of short connections.
 *
 * <p>Each rate and build has its own {@link LoadedPair}. All pairs and HAProxy ({@link
 * LoadedProxy}) run at the same time, so that changes in the host's speed affect them alike.
 */
public final class SyncLoadBench implements AutoCloseable {
  private static final List<Integer> RATES = List.of(0, 1_000, 10_000);

  /** HAProxy needs real clients and a real server, and two CPUs cannot run those at 10,000. */
  private static final int HAPROXY_RATE = 1_000;

  private static final double RATE_TOLERANCE = 0.05;

  private static final List<Integer> DEFAULT_AFTER = List.of(60, 600);
  private static final List<Integer> QUICK_AFTER = List.of(15);

  private final BenchRun run;
  private final List<LoadedPair> pairs = new ArrayList<>();
  private final List<LoadedProxy> proxies = new ArrayList<>();
  private final Deque<Runnable> cleanUp = new ArrayDeque<>();

  private SyncLoadBench(BenchRun run) {
    this.run = run;
  }

  /** Prints the figures. */
  public static void run(BenchRun run) {
    List<Integer> rates = RATES.stream().filter(rate -> run.includes(rate.toString())).toList();
    if (rates.isEmpty()) {
      run.text("--only names none of the rates of load-sync, which are %s.", RATES);
      return;
    }
    List<Integer> byDefault = run.quick() ? QUICK_AFTER : DEFAULT_AFTER;
    List<Integer> after = run.after().isEmpty() ? byDefault : run.after();
    Duration period = Duration.ofSeconds(after.getFirst());
    try (var bench = new SyncLoadBench(run)) {
      bench.start(rates);
      long begin = System.nanoTime();
      for (int seconds : after) {
        BenchRun.sleep(Duration.ofSeconds(seconds).minusNanos(System.nanoTime() - begin));
        bench.measure(Math.round(BenchRun.millisSince(begin) / 1e3), period);
      }
    }
  }

  private void start(List<Integer> rates) {
    cleanUp.push(BpfTime.enable());
    for (int rate : rates) {
      for (Path launcher :
          Stream.concat(Stream.ofNullable(run.beside()), Stream.of(run.launcher())).toList()) {
        var pair = new LoadedPair(run.withLauncher(launcher), rate);
        cleanUp.push(pair::close);
        pairs.add(pair);
        pair.start();
      }
    }
    pairs.forEach(LoadedPair::awaitReady);
    if (rates.contains(HAPROXY_RATE)) {
      var proxy = new LoadedProxy();
      cleanUp.push(proxy::close);
      proxies.add(proxy);
      proxy.start(HAPROXY_RATE);
    }
    pairs.forEach(LoadedPair::startClients);
  }

  private void measure(long after, Duration period) {
    List<CounterSample> pairsBefore = pairs.stream().map(LoadedPair::read).toList();
    List<CounterSample> proxiesBefore = proxies.stream().map(LoadedProxy::read).toList();
    BenchRun.sleep(period);
    List<CounterSample> used = new ArrayList<>();
    for (int i = 0; i < pairs.size(); i++) {
      used.add(pairs.get(i).read().since(pairsBefore.get(i)));
    }
    try (Table table =
        run.table(
            "after %d s, for %d s".formatted(after, period.toSeconds()),
            "new a second",
            "master, % of a CPU",
            "backup, %",
            "eBPF, %",
            "sum, %",
            "µs per connection",
            "resident, MB",
            "open connections",
            "CPU ratio",
            "memory ratio")) {
      for (int i = 0; i < pairs.size(); i++) {
        LoadedPair pair = pairs.get(i);
        // The pair of the other build precedes that of this build.
        boolean isCompared = run.beside() != null && i % 2 == 1;
        CounterSample now = used.get(i);
        table.row(
            pair.name(),
            now.perSecond(),
            now.percent(now.master()),
            now.percent(now.backup()),
            now.percent(now.bpf()),
            now.totalPercent(),
            now.connections() == 0 ? "" : now.microsPerConnection(),
            "%.0f, %.0f".formatted(now.masterMegabytes(), now.backupMegabytes()),
            pair.openConnections(),
            isCompared ? now.totalPercent() / used.get(i - 1).totalPercent() : "",
            isCompared ? now.largerMegabytes() / used.get(i - 1).largerMegabytes() : "");
      }
      for (int i = 0; i < proxies.size(); i++) {
        CounterSample now = proxies.get(i).read().since(proxiesBefore.get(i));
        table.row(
            "HAProxy",
            now.perSecond(),
            now.totalPercent(),
            "",
            "",
            now.totalPercent(),
            now.microsPerConnection(),
            "%.0f".formatted(now.masterMegabytes()),
            "",
            "",
            "");
      }
    }
    for (int i = 0; i < pairs.size(); i++) {
      LoadedPair pair = pairs.get(i);
      if (Math.abs(used.get(i).perSecond() - pair.rate()) > pair.rate() * RATE_TOLERANCE) {
        run.text(
            "The clients of %s missed their rate: stop other programs, or select fewer rates with"
                + " --only.",
            pair.name());
      }
      if (pair.hasFailedOver()) {
        run.text("The backup of %s has been master, which distorts its figures.", pair.name());
      }
    }
  }

  @Override
  public void close() {
    pairs.forEach(LoadedPair::stopClients);
    cleanUp.forEach(Runnable::run);
  }
}
