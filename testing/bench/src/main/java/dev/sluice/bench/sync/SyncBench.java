package dev.sluice.bench.sync;

import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.LabProcess;
import dev.sluice.sync.key.KeyChange;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** How many of 10,000 shared connections a power cut costs. Root. */
public final class SyncBench {
  private static final String VIP = "10.99.0.100";
  private static final int HELD = 10_000;

  /** The age of a connection that counts. */
  private static final Duration OLD_ENOUGH = Duration.ofMillis(500);

  private SyncBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    int rounds = run.number(3, 1);
    try (Table table = run.figures("what")) {
      List<Double> lost = new ArrayList<>();

      for (int i = 0; i < rounds; i++) {
        lost.add((double) lostByPowerCut(run.launcher()));
      }
      table.row(
          "of 10,000 connections older than 500 ms, lost when the master's power fails",
          Spread.of(lost));

    } catch (Exception e) {
      throw new IllegalStateException("the measurement failed: " + e.getMessage(), e);
    }
  }

  private static int lostByPowerCut(Path launcher) throws Exception {
    try (Lan lan = new Lan();
        var held = new HeldConnections()) {
      Host client = lan.host("client", 9);
      for (int i = 1; i <= 2; i++) {
        Host web = lan.host("web0" + i, 10 + i).hideVip(VIP);
        LabProcess _ = EchoServer.start(web, 80);
      }
      Path key = lan.lab.folder("key").resolve("sync.key");
      KeyChange.make(key);
      Director a =
          Director.sluice(lan.host("a", 1), launcher, configuration(lan, 150, key)).start();
      Director b =
          Director.sluice(lan.host("b", 2), launcher, configuration(lan, 100, key)).start();
      a.awaitMaster("web", VIP);
      for (Director each : List.of(a, b)) {
        each.awaitReal(lan.address(12), "up");
        each.awaitInStep();
      }
      held.open(client, new InetSocketAddress(VIP, 80), HELD);
      Run.pass(OLD_ENOUGH);
      lan.segment.isolate(a.host());
      b.awaitMaster("web", VIP);
      return held.lost();
    }
  }

  private static String configuration(Lan lan, int priority, Path key) {
    return ConfigBlocks.connectionSync(key, lan.address(1), lan.address(2))
        + ConfigBlocks.instance(priority, "0.2", VIP + "/16")
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n}", lan.address(11), lan.address(12));
  }
}
