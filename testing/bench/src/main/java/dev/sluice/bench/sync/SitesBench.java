package dev.sluice.bench.sync;

import static dev.sluice.lab.Fabric.VIP;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.TwoSites;
import dev.sluice.lab.TwoSites.Place;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;

/** The rows of {@link FabricBench} with two sites of two directors each. */
final class SitesBench {
  private static final int BFD_MILLIS = 100;

  private SitesBench() {}

  /** Drains a site, brings it back, and cuts it off. */
  static void measure(Run run, Figures figures) throws Exception {
    int count = run.number(10_000, 1_000);
    String lost = "of %,d connections, lost ".formatted(count);
    try (Lab lab = Lab.open();
        var held = new HeldConnections()) {
      var sites = new TwoSites(lab, run.launcher(), BFD_MILLIS);
      for (Place place : sites.both()) {
        for (Host server : place.servers()) {
          LabProcess _ = EchoServer.start(server, 80);
        }
      }
      List<Director> directors = sites.start(TwoSites.ANYCAST);
      lab.await("all directors to get clients", sites::allCarry);
      directors.forEach(one -> lab.await("the peers", () -> TwoSites.inStep(one, 3)));
      held.open(sites.client(), new InetSocketAddress(VIP, 80), count);
      String _ = directors.getFirst().verb("drain", "site", "north", "--wait").orThrow();
      lab.await("the edge to use south", () -> sites.carrying().equals(List.of(sites.south())));
      figures.add(lost + "when one of two sites is drained", held.lost());
      String _ = directors.getFirst().verb("undrain", "site", "north").orThrow();
      lab.await("all directors to get clients", sites::allCarry);
      figures.add(lost + "when it is back", held.lost());
      LabProcess routes = FabricBench.monitor(sites.edge());
      lab.await("all directors to get clients", sites::allCarry);
      figures.add(
          "from a site's power cut to the edge router's kernel, BFD 3 x 100 ms, ms",
          FabricBench.untilRoute(
              lab,
              routes,
              () -> {
                sites.cutOff(sites.north());
                return Instant.now();
              }));
    }
  }
}
