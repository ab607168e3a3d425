package dev.sluice.bench.vrrp;

import static dev.sluice.scenarios.DirectorPair.VIP;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.sync.EchoServer;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.IcmpProbe;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;

/**
 * The benchmark {@code vrrp-outage}: how long a VIP is unreachable when the master loses power or
 * is stopped. A client pings the VIP every millisecond, and the longest gap is the outage. sluice
 * and keepalived are measured alternately, at several advert intervals.
 */
public final class OutageBench {
  private final Measurements outages = new Measurements();

  private OutageBench() {}

  /** The end of the master: a row of the table. */
  private enum End {
    POWER_CUT("power cut"),
    SIGTERM("SIGTERM"),
    PAIR("SIGTERM, unicast pair");

    private final String title;

    End(String title) {
      this.title = title;
    }
  }

  /** Prints milliseconds; rounds of the two programs in turn. */
  public static void run(BenchRun run) {
    try (Table table =
        run.table("advert_int", "the master's end", "sluice, ms", "keepalived, ms", "ratio")) {
      List<String> usual = run.quick() ? List.of("0.1") : List.of("1", "0.1", "0.01");
      for (String interval : run.only().isEmpty() ? usual : run.only()) {
        var bench = new OutageBench();
        for (int round = 0; round < run.fullOrQuick(5, 1); round++) {
          run.programs()
              .forEach((name, program) -> {
                bench.measure(name, program, interval, List.of(End.PAIR));
                bench.measure(name, program, interval, List.of(End.POWER_CUT, End.SIGTERM));
              });
        }
        for (End end : End.values()) {
          var sluice = bench.outages.spread("sluice" + end);
          var keepalived = bench.outages.spread("keepalived" + end);
          // The probe does not see fractions of a millisecond.
          Object ratio = keepalived.median() < 0.5 ? "" : sluice.median() / keepalived.median();
          table.row(interval + " s", end.title, sluice, keepalived, ratio);
        }
      }
      table.row("the README's file", End.POWER_CUT.title, withReadmeFile(run), "", "");
    }
  }

  private static Spread withReadmeFile(BenchRun run) {
    List<Double> outages = new ArrayList<>();
    for (int round = 0; round < run.fullOrQuick(5, 1); round++) {
      try (var pair = new DaemonPair(run)) {
        pair.configureAsInReadme(DaemonPair.VIP);
        var _ = EchoServer.start(pair.server, 80);
        pair.both().forEach(LabDirector::start);
        pair.awaitInSync(DirectorPair.FIRST_SERVER);
        outages.add(outage(pair, End.POWER_CUT));
      }
    }
    return Spread.of(outages);
  }

  private void measure(String name, LabDirector.Program program, String interval, List<End> ends) {
    boolean unicast = ends.contains(End.PAIR);
    try (Lab lab = Lab.open()) {
      var pair = new DirectorPair(lab, program);
      Capture wire = Capture.on(lab, pair.lan);
      pair.configure(priority ->
          ConfigBlocks.instance(
              priority, interval, VIP + "/24", unicast ? DirectorPair.unicast(priority) : ""));
      pair.both().forEach(LabDirector::start);
      for (End end : ends) {
        if (end != ends.getFirst()) {
          pair.lan.readmit(pair.a.host());
          pair.a.start();
        }
        settle(pair, wire);
        outages.add(name + end, outage(pair, end));
      }
    }
  }

  /** Waits until a is the only master, and b has received five of its adverts. */
  private static void settle(DirectorPair pair, Capture wire) {
    pair.awaitOnlyMaster();
    // On a busy host, b may not even have started yet.
    pair.lab.await("b waits", () -> pair.b.process().log().contains("BACKUP"));
    long now = System.nanoTime();
    pair.lab.await("five adverts of a", () -> wire.adverts(now, DirectorPair.A).size() >= 5);
  }

  private static double outage(DirectorPair pair, End end) {
    var probe = new IcmpProbe(pair.client.namespaceFile(), Inet4Address.ofLiteral(VIP));
    try (probe) {
      pair.lab.await("the probe is answered", () -> probe.isResponding() && probe.sent() > 500);
      switch (end) {
        case POWER_CUT -> {
          pair.lan.isolate(pair.a.host());
          pair.a.process().kill();
        }
        case SIGTERM, PAIR -> pair.a.process().signal("TERM");
      }
      pair.lab.await("b holds the VIP", () -> pair.b.holds(VIP));
      pair.lab.await("the VIP answers again", probe::isResponding);
      int seen = probe.sent();
      pair.lab.await("the network is calm", () -> probe.sent() > seen + 300);
    }
    return probe.maxGapMillis();
  }
}
