package dev.sluice.bench.start;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.lab.Director;
import dev.sluice.scenarios.ConfigBlocks;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A fresh start, sluice and keepalived in turn: from the first instruction of the command to the
 * first advert on the wire, which comes after the wait that the protocol prescribes; the processor
 * time and the memory that it took; and the time of {@code sluice status}.
 */
public final class StartBench {
  private static final int COMMANDS = 15;
  private static final String VIP = "10.99.0.100";

  private final Figures adverts = new Figures();
  private final Figures processor = new Figures();
  private final Figures memory = new Figures();
  private final Figures commands = new Figures();

  private StartBench() {}

  /** A program with a configuration. */
  private record Start(Director.Program program, String configuration) {}

  /** Prints the figures. */
  public static void run(Run run) {
    var bench = new StartBench();
    String instance = ConfigBlocks.instance(100, "1", VIP + "/16");
    String service = ConfigBlocks.service(VIP, "DR", "", "10.99.0.11", "10.99.0.12", "10.99.0.13");
    var sluice = new Director.Program.Sluice(run.launcher());
    Map<String, Start> starts = new LinkedHashMap<>();
    starts.put("keepalived, one instance", new Start(Director.Program.keepalived(), instance));
    starts.put("sluice, one instance", new Start(sluice, instance));
    starts.put("sluice, one instance and one service", new Start(sluice, instance + service));
    for (int i = 0; i < run.number(5, 2); i++) {
      starts.forEach(bench::start);
    }
    double theirs = bench.adverts.spread("keepalived, one instance").median();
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
            advert.median() - theirs,
            bench.processor.spread(name),
            bench.memory.spread(name));
      }
    }
    run.text("`sluice status`, whole command, ms: %s", bench.commands.spread("status"));
  }

  private void start(String name, Start start) {
    try (Lan lan = new Lan()) {
      Director director = Director.of(lan.host("a", 1), start.program, start.configuration);
      long begin = System.nanoTime();
      director.start();
      lan.lab.await("the first advert", () -> !lan.adverts(1, begin).isEmpty());
      processor.add(name, Usage.of(director.process()).seconds() * 1e3);
      adverts.add(name, (lan.adverts(1, begin).getFirst().nanos() - begin) / 1e6);
      lan.lab.await("ten adverts", () -> lan.adverts(1, begin).size() >= 10);
      memory.add(name, Usage.megabytes(director.process()));
      if (start.configuration.contains("virtual_server")) {
        for (int i = 0; i < COMMANDS; i++) {
          commands.add("status", Run.millis(() -> director.verb("status").orThrow()));
        }
      }
    }
  }
}
