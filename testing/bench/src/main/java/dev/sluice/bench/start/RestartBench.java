package dev.sluice.bench.start;

import dev.sluice.bench.rig.Lan;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.PinnedPlanes;
import dev.sluice.lab.Probe;
import dev.sluice.lab.WebServer;
import dev.sluice.scenarios.CapturedFrame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * The MASTER of a pair is killed at random moments and started again at once; its peer is
 * keepalived, adverts come each second. What counts is the silence that the peer hears, whether it
 * took over, and what clients lost: one that asks all the time, and connections that last through
 * several kills.
 */
public final class RestartBench {
  private static final String VIP = "10.99.0.100";
  private static final int MASTER = 1;
  private static final int PEER = 2;

  /** Lines of a lasting answer, ten a second. */
  private static final int LASTING_LINES = 200;

  private RestartBench() {}

  /** The version that is started again. */
  private enum Next {
    SAME("the same version"),
    UPGRADE("one with other tables");

    private final String words;

    Next(String words) {
      this.words = words;
    }
  }

  /** Prints the figures. */
  public static void run(Run run) {
    try (Table table =
        run.table(
            "MASTER killed, and started again",
            "longest silence between adverts, ms",
            "adverts of the peer",
            "requests failed",
            "connections of %d s lost".formatted(LASTING_LINES / 10))) {
      for (Next next : Next.values()) {
        measure(run, next, table);
      }
    }
  }

  private static void measure(Run run, Next next, Table table) {
    try (Lan lan = new Lan()) {
      Host client = lan.host("client", 9);
      Host web = lan.host("web", 11).hideVip(VIP);
      String service =
          ConfigBlocks.service(VIP, "DR", "TCP_CHECK {\nconnect_timeout 2\n}", lan.address(11));
      Director master =
          Director.sluice(
              lan.host("a", MASTER),
              run.launcher(),
              ConfigBlocks.instance(150, "1", VIP + "/16") + service);
      Director peer =
          Director.keepalived(lan.host("b", PEER), ConfigBlocks.instance(100, "1", VIP + "/16"));
      var _ = WebServer.start(web, 80, 100);
      master.start();
      peer.start();
      lan.lab.await("the pair to settle", () -> master.holds(VIP) && !peer.holds(VIP));
      master.awaitReal(lan.address(11), "up");
      Probe asking = Probe.start(client, new Probe.Plan(VIP, 80, "/", 20, 5_000, 0));
      asking.awaitAnswers(100, Lab.PATIENCE);
      Probe lasting =
          Probe.start(client, new Probe.Plan(VIP, 80, "/drip/" + LASTING_LINES, 1_000, 30_000, 0));
      long begin = System.nanoTime();
      int kills = run.number(20, 3);
      List<Double> silences = new ArrayList<>();
      for (int i = 0; i < kills; i++) {
        silences.add(kill(lan, master, next));
      }
      long end = System.nanoTime();
      lan.lab.await(
          "the last long answers",
          () -> lasting.samples(Long.MIN_VALUE).stream().anyMatch(s -> s.startNanos() > end));
      Probe.Summary asked = asking.summary(begin);
      Probe.Summary lasted = lasting.summary(Long.MIN_VALUE);
      table.row(
          "%d times, %s".formatted(kills, next.words),
          Spread.of(silences),
          lan.adverts(PEER, begin).size(),
          "%d of %d".formatted(asked.failed(), asked.requests()),
          "%d of %d".formatted(lasted.failed(), lasted.requests()));
    }
  }

  /** Kills it somewhere between two adverts; answers the longest silence until it speaks again. */
  private static double kill(Lan lan, Director master, Next next) {
    Run.pass(Duration.ofMillis(3_000 + ThreadLocalRandom.current().nextInt(1_000)));
    long killed = System.nanoTime();
    master.process().kill();
    if (next == Next.UPGRADE) {
      PinnedPlanes.changeLayout(master.host());
    }
    master.start();
    lan.lab.await("three adverts after the kill", () -> lan.adverts(MASTER, killed).size() >= 3);
    long before =
        lan.adverts(MASTER, killed - 2_000_000_000L).stream()
            .mapToLong(CapturedFrame.Advert::nanos)
            .filter(at -> at <= killed)
            .max()
            .orElseThrow(() -> new IllegalStateException("no advert before the kill"));
    Stream<Long> after =
        lan.adverts(MASTER, killed).stream().map(CapturedFrame.Advert::nanos).limit(3);
    return Lan.longestGap(Stream.concat(Stream.of(before), after).toList());
  }
}
