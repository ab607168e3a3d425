package dev.sluice.bench.vrrp;

import dev.sluice.bench.rig.RouterPair;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.scenarios.CapturedFrame;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/** Hundreds of instances at 1 s: a joint start, what they cost, and a takeover. */
public final class ManyBench {
  /** Longer than the down interval of the lower router. */
  private static final long QUIET_NANOS = Duration.ofMillis(4_500).toNanos();

  /** A machine that is too busy for a router may never let it settle; that is a result as well. */
  private static final Duration SETTLE = Duration.ofSeconds(60);

  private ManyBench() {}

  /** Prints the figures. */
  public static void run(Run run) {
    try (Table table =
        run.table(
            "instances",
            "program",
            "joint start: settled after, s",
            "stray adverts of the lower one",
            "master, CPU s/min",
            "backup, CPU s/min",
            "master, MB",
            "backup, MB",
            "takeover: first to last advert, ms",
            "all addresses after the cut, ms")) {
      for (int count : run.quick() ? List.of(200) : List.of(200, 1000)) {
        run.programs()
            .forEach((name, program) -> {
              var setup = new RouterPair.Setup(program, "1", count, false, "");
              Start start = jointStart(setup);
              Cost cost = costAndTakeover(setup, run.seconds(60, 10));
              table.row(
                  count,
                  name,
                  (start.quiet ? "%.1f" : "never quiet, > %.1f").formatted(start.settledSeconds),
                  start.strays,
                  cost.masterSeconds,
                  cost.backupSeconds,
                  cost.masterMegabytes,
                  cost.backupMegabytes,
                  cost.spreadMillis,
                  (cost.whole ? "%.0f" : "not all, > %.0f").formatted(cost.completeMillis));
            });
      }
    }
  }

  /** The result of a joint start. */
  private record Start(boolean quiet, double settledSeconds, int strays) {}

  private static Start jointStart(RouterPair.Setup setup) {
    try (var pair = new RouterPair(setup)) {
      long begin = System.nanoTime();
      pair.a.start();
      pair.b.start();
      boolean quiet =
          RouterPair.within(
              SETTLE,
              () ->
                  System.nanoTime() - lastOf(pair.advertsOfB(begin), begin) > QUIET_NANOS
                      && pair.allOnA());
      List<CapturedFrame.Advert> strays = pair.advertsOfB(begin);
      long first =
          pair.advertsOfA(begin).stream()
              .mapToLong(CapturedFrame.Advert::nanos)
              .min()
              .orElse(begin);
      return new Start(quiet, Math.max(0, lastOf(strays, first) - first) / 1e9, strays.size());
    }
  }

  /**
   * The cost of the instances.
   *
   * @param whole whether the takeover was complete
   */
  private record Cost(
      double masterSeconds,
      double backupSeconds,
      double masterMegabytes,
      double backupMegabytes,
      double spreadMillis,
      boolean whole,
      double completeMillis) {}

  /**
   * One router after the other, so that a program that does not survive a joint start is measured
   * too. A daemon runs for months, so that its first minute does not count.
   */
  private static Cost costAndTakeover(RouterPair.Setup setup, Duration window) {
    try (var pair = new RouterPair(setup)) {
      pair.a.start();
      pair.lab.await("a holds every address", () -> pair.held(pair.a) == setup.instances());
      pair.b.start();
      Run.pass(window);
      Usage masterBefore = Usage.of(pair.a.process());
      Usage backupBefore = Usage.of(pair.b.process());
      long from = System.nanoTime();
      Run.pass(window);
      Usage master = Usage.of(pair.a.process()).since(masterBefore);
      Usage backup = Usage.of(pair.b.process()).since(backupBefore);
      double minutes = Run.millisSince(from) / 60e3;
      double masterMegabytes = Usage.megabytes(pair.a.process());
      double backupMegabytes = Usage.megabytes(pair.b.process());
      long cut = System.nanoTime();
      pair.powerCut();
      boolean whole =
          RouterPair.within(
              SETTLE,
              () -> pair.allOnB() && firstAdverts(pair, cut).getCount() == setup.instances());
      double complete = Run.millisSince(cut);
      LongSummaryStatistics spread = firstAdverts(pair, cut);
      return new Cost(
          master.seconds() / minutes,
          backup.seconds() / minutes,
          masterMegabytes,
          backupMegabytes,
          (spread.getMax() - spread.getMin()) / 1e6,
          whole,
          complete);
    }
  }

  private static long lastOf(List<CapturedFrame.Advert> adverts, long otherwise) {
    return adverts.stream().mapToLong(CapturedFrame.Advert::nanos).max().orElse(otherwise);
  }

  /** When b spoke first for each instance. */
  private static LongSummaryStatistics firstAdverts(RouterPair pair, long since) {
    Map<String, Long> first = new HashMap<>();
    for (CapturedFrame.Advert advert : pair.advertsOfB(since)) {
      first.putIfAbsent(advert.source() + "/" + advert.vrid(), advert.nanos());
    }
    return first.values().stream().mapToLong(Long::longValue).summaryStatistics();
  }
}
