package dev.sluice.bench.start;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.CpuUsage;
import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.LabDirector;
import dev.sluice.scenarios.ConfigBlocks;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The benchmark {@code start}, which alternates cold starts of sluice and keepalived. It measures
 * the time from launching the command to the first VRRP advert on the wire, which includes the wait
 * that the protocol prescribes. It also measures the CPU time and memory of the start, and the time
 * of {@code sluice status}.
 */
public final class StartBench {
  private static final int COMMANDS = 15;
  private static final String VIP = "10.99.0.100";

  private final Measurements adverts = new Measurements();
  private final Measurements processor = new Measurements();
  private final Measurements memory = new Measurements();
  private final Measurements commands = new Measurements();

  private StartBench() {}

  /** A program with a configuration. */
  private record Start(LabDirector.Program program, String configuration) {}

  /** Prints the figures. */
  public static void run(BenchRun run) {
    var bench = new StartBench();
    String instance = ConfigBlocks.instance(100, "1", VIP + "/16");
    String service = ConfigBlocks.service(VIP, "DR", "", "10.99.0.11", "10.99.0.12", "10.99.0.13");
    var sluice = new LabDirector.Program.Sluice(run.launcher());
    Map<String, Start> starts = new LinkedHashMap<>();
    starts.put("keepalived, one instance", new Start(LabDirector.Program.keepalived(), instance));
    starts.put("sluice, one instance", new Start(sluice, instance));
    starts.put("sluice, one instance and one service", new Start(sluice, instance + service));
    for (int i = 0; i < run.fullOrQuick(5, 2); i++) {
      starts.forEach(bench::start);
    }
    double keepalivedMillis = bench.adverts.spread("keepalived, one instance").median();
    try (Table table =
        run.table(
            "a fresh start",
            "first advert, ms",
            "after keepalived's, ms",
            "processor time until then, ms",
            "proportional set size, MB")) {
      for (String name : starts.keySet()) {
        Spread advert = bench.adverts.spread(name);
        table.row(
            name,
            advert,
            advert.median() - keepalivedMillis,
            bench.processor.spread(name),
            bench.memory.spread(name));
      }
    }
    run.text("`sluice status`, whole command, ms: %s", bench.commands.spread("status"));
  }

  private void start(String name, Start start) {
    try (Lan lan = new Lan()) {
      LabDirector director = LabDirector.of(lan.host("a", 1), start.program, start.configuration);
      long begin = System.nanoTime();
      director.start();
      lan.lab.await("the first advert", () -> !lan.adverts(1, begin).isEmpty());
      processor.add(name, CpuUsage.of(director.process()).seconds() * 1e3);
      adverts.add(name, (lan.adverts(1, begin).getFirst().nanos() - begin) / 1e6);
      lan.lab.await("ten adverts", () -> lan.adverts(1, begin).size() >= 10);
      memory.add(name, CpuUsage.megabytes(director.process()));
      if (start.configuration.contains("virtual_server")) {
        for (int i = 0; i < COMMANDS; i++) {
          commands.add("status", BenchRun.millis(() -> director.runCommand("status").orThrow()));
        }
      }
    }
  }
}
