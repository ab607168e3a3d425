package dev.sluice.bench.redispatch;

import dev.sluice.bench.redispatch.Farm.Death;
import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Connections that fail or wait, with {@code redispatch} and without. The rows are {@code DR},
 * {@code NAT}, {@code FNAT}, {@code syn_proxy} and {@code haproxy}. Root.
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
  public static void deaths(Run run) {
    Map<String, Farm> farms = new LinkedHashMap<>();
    try (Table table = run.table("balancer", "death", "failed of 700", "waited a second");
        ExecutorService threads = Executors.newCachedThreadPool()) {
      start(run, farms);
      Map<String, CompletableFuture<Figures>> rows = new LinkedHashMap<>();
      farms.forEach((name, farm) ->
          rows.put(name, CompletableFuture.supplyAsync(() -> measure(run, farm), threads)));
      rows.forEach((name, row) -> {
        for (Death death : Death.values()) {
          Figures figures = row.join();
          table.row(
              name, death.text, figures.spread(FAILED + death), figures.spread(WAITED + death));
        }
      });
    } finally {
      farms.values().forEach(Farm::close);
    }
  }

  /** One after the other, so that no start delays a measurement. */
  private static void start(Run run, Map<String, Farm> farms) {
    if (run.includes("haproxy")) {
      farms.computeIfAbsent("HAProxy", _ -> new Farm()).startHaproxy();
    }
    for (String kind : KINDS.stream().filter(run::includes).toList()) {
      for (boolean redispatch : List.of(true, false)) {
        Farm farm = farms.computeIfAbsent(name(kind, redispatch), _ -> new Farm());
        farm.startSluice(run.launcher(), kind, redispatch);
        farm.awaitAllServers();
      }
    }
  }

  private static Figures measure(Run run, Farm farm) {
    var figures = new Figures();
    for (int round = 0; round < run.number(5, 1); round++) {
      for (Death death : Death.values()) {
        farm.awaitAllServers();
        Farm.Tally tally =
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
