package dev.sluice.bench.sync;

import static dev.sluice.scenarios.DirectorPair.FIRST_SERVER;
import static dev.sluice.scenarios.DirectorPair.SECOND_SERVER;
import static dev.sluice.scenarios.DirectorPair.VIP;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DirectorPair;
import dev.sluice.sync.key.KeyRotation;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The benchmark {@code sync}: how many of 10,000 synchronized TCP connections break when the master
 * loses power. It opens the connections through a pair of real daemons, isolates the master, and
 * tests each connection after the takeover. Needs root.
 */
public final class SyncBench {
  private static final int HELD = 10_000;

  /** The age from which a connection has to survive. */
  private static final Duration OLD_ENOUGH = Duration.ofMillis(500);

  private SyncBench() {}

  /** Prints the figures. */
  public static void run(BenchRun run) {
    int rounds = run.fullOrQuick(3, 1);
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
    try (Lab lab = Lab.open();
        var held = new IdleConnections()) {
      var pair = new DirectorPair(lab, new LabDirector.Program.Sluice(launcher));
      EchoServer.start(pair.server("web01", FIRST_SERVER), 80);
      EchoServer.start(pair.server("web02", SECOND_SERVER), 80);
      KeyRotation.create(pair.key);
      pair.configure(priority -> configuration(priority, pair.key));
      pair.both().forEach(LabDirector::start);
      pair.awaitInSync(FIRST_SERVER, SECOND_SERVER);
      held.open(pair.client, new InetSocketAddress(VIP, 80), HELD);
      BenchRun.sleep(OLD_ENOUGH);
      pair.lan.isolate(pair.a.host());
      pair.b.awaitMaster("web", VIP);
      return held.lost();
    }
  }

  private static String configuration(int priority, Path key) {
    return ConfigBlocks.connectionSync(key, DirectorPair.A, DirectorPair.B)
        + ConfigBlocks.instance(priority, "0.2", VIP + "/24")
        + ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\n}", FIRST_SERVER, SECOND_SERVER);
  }
}
