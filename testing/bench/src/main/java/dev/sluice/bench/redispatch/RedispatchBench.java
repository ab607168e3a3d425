package dev.sluice.bench.redispatch;

import dev.sluice.bench.redispatch.RedispatchTestbed.Death;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Table;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The benchmark {@code redispatch-deaths}: how many new connections fail or have to wait when a
 * real server dies. It compares sluice with and without {@code redispatch}, which retries a failed
 * handshake on another server, and HAProxy. The rows are {@code DR}, {@code NAT}, {@code FNAT},
 * {@code syn_proxy} and {@code haproxy}. Needs root.
 */
public final class RedispatchBench {
  private static final List<String> KINDS = List.of("DR", "NAT", "FNAT", "syn_proxy");
  private static final int CONNECTIONS = 700;
  private static final int BEFORE_DEATH = 200;
  private static final String FAILED = "failed";
  private static final String WAITED = "waited";

  private RedispatchBench() {}

  /**
   * One of three servers dies under 50 connections a second. The clients mostly wait, so all rows
   * run at once, each in a network of its own.
   */
  public static void deaths(BenchRun run) {
    Map<String, RedispatchTestbed> farms = new LinkedHashMap<>();
    try (Table table = run.table("balancer", "death", "failed of 700", "waited a second");
        ExecutorService threads = Executors.newCachedThreadPool()) {
      start(run, farms);
      Map<String, CompletableFuture<Measurements>> rows = new LinkedHashMap<>();
      farms.forEach((name, farm) ->
          rows.put(name, CompletableFuture.supplyAsync(() -> measure(run, farm), threads)));
      rows.forEach((name, row) -> {
        for (Death death : Death.values()) {
          Measurements figures = row.join();
          table.row(
              name, death.text, figures.spread(FAILED + death), figures.spread(WAITED + death));
        }
      });
    } finally {
      farms.values().forEach(RedispatchTestbed::close);
    }
  }

  /** One after the other, so that no start delays a measurement. */
  private static void start(BenchRun run, Map<String, RedispatchTestbed> farms) {
    if (run.includes("haproxy")) {
      farms.computeIfAbsent("HAProxy", _ -> new RedispatchTestbed()).startHaproxy();
    }
    for (String kind : KINDS.stream().filter(run::includes).toList()) {
      for (boolean redispatch : List.of(true, false)) {
        RedispatchTestbed farm =
            farms.computeIfAbsent(name(kind, redispatch), _ -> new RedispatchTestbed());
        farm.startSluice(run.launcher(), kind, redispatch);
        farm.awaitAllServers();
      }
    }
  }

  private static Measurements measure(BenchRun run, RedispatchTestbed farm) {
    var figures = new Measurements();
    for (int round = 0; round < run.fullOrQuick(5, 1); round++) {
      for (Death death : Death.values()) {
        farm.awaitAllServers();
        RedispatchTestbed.Tally tally =
            farm.connect(
                CONNECTIONS,
                Duration.ofSeconds(5),
                number -> {
                  if (number == BEFORE_DEATH) {
                    farm.kill(death);
                  }
                });
        figures.add(FAILED + death, tally.failed());
        figures.add(WAITED + death, (double) tally.waited());
        farm.revive(death);
      }
    }
    return figures;
  }

  private static String name(String kind, boolean redispatch) {
    return kind + (redispatch ? ", redispatch" : "");
  }
}
