package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Wrk;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Nginx;
import java.util.List;

/**
 * Short HTTP connections through a pair of daemons, with all that connection sync costs. It needs
 * only a launcher, so it also measures older builds.
 */
public final class PairConnectionsBench {
  private static final Column[] COLUMNS = {Column.DR, Column.NAT};
  private static final int SECONDS = 2;

  /** Rounds in which the daemons compile their code and the tables fill. */
  private static final int WARM_UPS = 3;

  private PairConnectionsBench() {}

  /** Prints the figures; the rows are {@code dr} and {@code nat}. */
  public static void run(Run run) {
    TakeoverBench.demandKnown(run, List.of(Column.DR.word(), Column.NAT.word()));
    try (Table table =
        run.table("short HTTP connections", "a second", "packets to the backup for each")) {
      for (Column column : TakeoverBench.selected(run, COLUMNS, Column::word)) {
        Figures figures = measure(run, column);
        table.row(column.title, figures.spread("rate"), figures.spread("packets").asRatio());
      }
    }
  }

  /** With a new pair, as the daemons go on working on closed connections. */
  private static Figures measure(Run run, Column column) {
    try (Lab lab = Lab.open()) {
      var network = new Network(lab, List.of(Family.IPV4));
      for (Host server : network.servers) {
        String http =
            "server { listen %d backlog=4096; access_log off; return 200 \"ok\\n\"; }"
                .formatted(column.port());
        Nginx _ = Nginx.start(server, "0.0.0.0", column.port(), http);
      }
      // The router is the client: each further hop would dilute the directors' share.
      network.router.sysctl("net.ipv4.ip_local_port_range", "1024 65000");
      network.router.sysctl("net.ipv4.tcp_tw_reuse", "1");
      Host backup = new Pair(network, run.launcher(), List.of(column)).backup.host();
      String url = "http://%s:%d/".formatted(Family.IPV4.vip(), column.port());
      List<String> wrk =
          List.of("wrk", "-t1", "-c32", "-d" + SECONDS, "-H", "Connection: close", url);
      var figures = new Figures();
      for (int round = -WARM_UPS; round < run.number(7, 2); round++) {
        long before = backup.counters("eth0").rxPackets();
        double rate = Wrk.requestsPerSecond(network.router, wrk);
        if (round >= 0) {
          figures.add("rate", rate);
          figures.add("packets", (backup.counters("eth0").rxPackets() - before) / rate / SECONDS);
        }
      }
      return figures;
    }
  }
}
