package dev.sluice.bench.vrrp;

import dev.sluice.bench.rig.CpuStalls;
import dev.sluice.bench.rig.RouterPair;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.ConfigBlocks;
import dev.sluice.lab.Director;
import dev.sluice.scenarios.CapturedFrame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Adverts at 10 ms: how late, and whether a backup ever believed its master dead. */
public final class PunctualityBench {
  private static final long INTERVAL_NANOS = 10_000_000;

  /** The master-down interval is 36 ms: half of it gone, the rest is soon missed. */
  private static final Duration STOOD_STILL = Duration.ofMillis(18);

  private static final Duration BEFORE = Duration.ofMillis(60);
  private static final Duration ONE_TAKEOVER = Duration.ofMillis(100);

  private PunctualityBench() {}

  /** Prints how late adverts are with 300 checks a second, and on a busy machine. */
  public static void late(Run run) {
    try (Table table =
        run.table(
            "load",
            "program",
            "adverts",
            "gap beyond 10 ms: median, µs",
            "p99, µs",
            "worst, ms",
            "adverts of the backup")) {
      Duration time = run.seconds(60, 5);
      var sluice = new Director.Program.Sluice(run.launcher());
      late(table, "300 checks a second in sluice", "sluice", sluice, checks(), time);
      run.programs()
          .forEach((name, program) -> late(table, "all cores busy", name, program, "", time));
    }
  }

  private static void late(
      Table table,
      String load,
      String name,
      Director.Program program,
      String checks,
      Duration time) {
    try (var pair = new RouterPair(new RouterPair.Setup(program, "0.01", 1, false, checks))) {
      start(pair);
      if (checks.isEmpty()) {
        RouterPair.busy(pair.client);
      }
      long begin = System.nanoTime();
      Run.pass(time);
      double[] late = gaps(pair.advertsOfA(begin));
      table.row(
          load,
          name,
          late.length,
          at(late, 0.5) / 1e3,
          at(late, 0.99) / 1e3,
          at(late, 1) / 1e6,
          pair.advertsOfB(begin).size());
    }
  }

  /**
   * Counts how often a backup took over while all cores are busy; it never should. A takeover
   * counts as the machine's where the machine itself stood still in the down interval before it:
   * then the master really was silent.
   */
  public static void steady(Run run) {
    Duration time = run.seconds(600, 10);
    run.text(
        "Both cores busy for %.1f minutes at 10 ms. A takeover counts as the machine's when a"
            + " processor stood still for %d ms or more within the %d ms before it.",
        time.toMillis() / 60e3, STOOD_STILL.toMillis(), BEFORE.toMillis());
    try (Table table =
        run.table(
            "program",
            "takeovers",
            "of them the machine's",
            "false",
            "adverts of the backup",
            "standstills of 20 ms and more",
            "longest, ms")) {
      run.programs()
          .forEach((name, program) -> {
            try (var pair = new RouterPair(new RouterPair.Setup(program, "0.01", 1, false, ""))) {
              start(pair);
              CpuStalls watch = CpuStalls.watch(pair.client);
              RouterPair.busy(pair.client);
              long begin = System.nanoTime();
              Run.pass(time);
              List<CpuStalls.Stall> standstills = watch.since(begin);
              List<CapturedFrame.Advert> adverts = pair.advertsOfB(begin);
              List<Long> takeovers = takeovers(adverts);
              long machines =
                  takeovers.stream()
                      .filter(at -> stoodStill(standstills, at) >= STOOD_STILL.toNanos())
                      .count();
              table.row(
                  name,
                  takeovers.size(),
                  machines,
                  takeovers.size() - machines,
                  adverts.size(),
                  standstills.stream().filter(each -> each.millis() >= 20).count(),
                  standstills.stream().mapToDouble(CpuStalls.Stall::millis).max().orElse(0));
            }
          });
    }
  }

  /** When each began: adverts of the backup after a pause of its own. */
  private static List<Long> takeovers(List<CapturedFrame.Advert> adverts) {
    List<Long> times = new ArrayList<>();
    long before = 0;
    for (CapturedFrame.Advert advert : adverts) {
      if (times.isEmpty() || advert.nanos() - before > ONE_TAKEOVER.toNanos()) {
        times.add(advert.nanos());
      }
      before = advert.nanos();
    }
    return times;
  }

  /** The longest any one processor stood still, in all, shortly before a time. */
  private static long stoodStill(List<CpuStalls.Stall> all, long at) {
    return all.stream()
        .collect(
            Collectors.groupingBy(
                CpuStalls.Stall::processor,
                Collectors.summingLong(each -> each.within(at - BEFORE.toNanos(), at))))
        .values()
        .stream()
        .mapToLong(Long::longValue)
        .max()
        .orElse(0);
  }

  private static void start(RouterPair pair) {
    pair.a.start();
    pair.lab.await("a holds the address", () -> pair.held(pair.a) == 1);
    pair.b.start();
    pair.settle(100);
  }

  /** 300 real servers, each asked once a second; nothing answers, so every check also fails. */
  private static String checks() {
    String check = "TCP_CHECK {\nconnect_timeout 1\n}";
    String[] servers =
        IntStream.rangeClosed(1, 100).mapToObj("10.90.3.%d"::formatted).toArray(String[]::new);
    return IntStream.rangeClosed(1, 3)
        .mapToObj(service -> ConfigBlocks.service("10.90.2." + service, "DR", check, servers))
        .collect(Collectors.joining());
  }

  /** Gaps beyond the interval in nanoseconds, sorted. */
  private static double[] gaps(List<CapturedFrame.Advert> adverts) {
    double[] late = new double[Math.max(1, adverts.size() - 1)];
    for (int i = 1; i < adverts.size(); i++) {
      late[i - 1] = adverts.get(i).nanos() - adverts.get(i - 1).nanos() - INTERVAL_NANOS;
    }
    Arrays.sort(late);
    return late;
  }

  private static double at(double[] sorted, double quantile) {
    return sorted[(int) Math.min(sorted.length - 1L, (long) (quantile * sorted.length))];
  }
}
