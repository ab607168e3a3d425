package dev.sluice.bench.redispatch;

import dev.sluice.bench.redispatch.Farm.Death;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import java.time.Duration;
import java.util.List;

/**
 * Connections that fail or wait, with {@code redispatch} and without. The rows are {@code DR},
 * {@code NAT}, {@code FNAT}, {@code syn_proxy} and {@code haproxy}. Root.
 */
public final class RedispatchBench {
  private static final List<String> KINDS = List.of("DR", "NAT", "FNAT", "syn_proxy");
  private static final int CONNECTIONS = 700;
  private static final int BEFORE_DEATH = 200;

  private RedispatchBench() {}

  /** One of three servers dies under 50 connections a second. */
  public static void deaths(Run run) {
    try (Table table = run.table("balancer", "death", "failed of 700", "waited a second")) {
      if (run.includes("haproxy")) {
        try (Farm farm = new Farm()) {
          farm.startHaproxy();
          deaths(run, table, "HAProxy", farm);
        }
      }
      for (String kind : KINDS.stream().filter(run::includes).toList()) {
        for (boolean redispatch : List.of(true, false)) {
          try (Farm farm = new Farm()) {
            farm.startSluice(run.launcher(), kind, redispatch);
            deaths(run, table, name(kind, redispatch), farm);
          }
        }
      }
    }
  }

  private static void deaths(Run run, Table table, String name, Farm farm) {
    for (int round = 0; round < run.number(3, 1); round++) {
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
        table.row(name, death.text, tally.failed(), tally.waited());
        farm.revive(death);
      }
    }
  }

  private static String name(String kind, boolean redispatch) {
    return kind + (redispatch ? ", redispatch" : "");
  }
}
