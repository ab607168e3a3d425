package dev.sluice.bench.load;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.ManyServices;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import java.util.List;
import java.util.stream.Stream;

/** One director with 10,000 services of ten unchecked servers, with and without answers to ARP. */
public final class ManyServicesBench {
  private static final ManyServices MANY = new ManyServices(10_000, false);

  private ManyServicesBench() {}

  /** Measures the rows {@code answering} and {@code silent}. */
  public static void run(Run run) {
    for (String row : Stream.of("answering", "silent").filter(run::includes).toList()) {
      try (Lan lan = new Lan();
          Table table = run.figures("10,000 services, servers " + row)) {
        Director director = director(run, lan, row.equals("answering"));
        var figures = new Figures();
        for (int round = 0; round < run.number(3, 1); round++) {
          if (round > 0) {
            director.process().terminate(Lab.PATIENCE);
          }
          figures.add("start, ms", Run.millis(() -> start(director)));
          figures.add("start, CPU ms", Usage.of(director.process()).seconds() * 1e3);
        }
        PairBench.measureIdle(run, List.of(director)).rows(table);
        for (int round = 0; round < run.number(5, 3); round++) {
          Usage before = Usage.of(director.process());
          figures.add("status, ms", Run.millis(() -> director.verb("status").orThrow()));
          figures.add(
              "status, the daemon's CPU ms",
              Usage.of(director.process()).since(before).seconds() * 1e3);
        }
        figures.rows(table);
      }
    }
  }

  private static Director director(Run run, Lan lan, boolean answering) {
    if (answering) {
      lan.host("web", 11).ip("route", "add", "local", ManyServices.NEAR, "dev", "lo");
    }
    Host host = lan.host("a", 1);
    host.sysctl("net.ipv4.ip_forward", "1");
    host.ip("route", "add", "local", ManyServices.VIPS, "dev", "lo");
    host.ip("route", "add", ManyServices.NEAR, "dev", "eth0");
    host.ip("route", "add", ManyServices.FAR, "via", lan.address(11));
    return Director.sluice(host, run.launcher(), MANY.text(1));
  }

  /** Without a VRRP instance, the control socket answers when the plane has the services. */
  private static void start(Director director) {
    director.start();
    director
        .host()
        .lab()
        .await("the daemon to answer", () -> director.ask("history").get("until").present());
  }
}
