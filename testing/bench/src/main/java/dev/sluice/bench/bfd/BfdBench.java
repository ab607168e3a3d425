package dev.sluice.bench.bfd;

import dev.sluice.bench.rig.CpuStalls;
import dev.sluice.bench.rig.RouterPair;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.Usage;
import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Random;
import java.util.Set;

/**
 * BFD of sluice, Debian's keepalived and FRR's bfdd in one run: how soon a dead peer is noticed,
 * what sessions cost, and whether one fails on a busy machine. The peer of all is BIRD.
 */
public final class BfdBench {
  /** Half of the shortest detection time: longer ones may be why a session failed. */
  private static final Duration WORTH_TELLING = Duration.ofMillis(75);

  /** The time that a session is up before the cut. */
  private static final Duration SETTLED = Duration.ofMillis(500);

  /** The multiplier where only the cost counts: no session shall fail on the way. */
  private static final int PATIENT = 50;

  private static final long NEVER = Long.MAX_VALUE;

  private BfdBench() {}

  // --- detection --------------------------------------------------------------------------------

  /** Prints the time from the cut of the peer's link to Down. */
  public static void detection(Run run) {
    try (Table table =
        run.table("from the cut of the peer's link to Down, ms", "10 ms × 3", "50 ms × 3")) {
      for (BfdDaemon daemon : BfdDaemon.installed()) {
        table.row(daemon, detection(run, daemon, 10), detection(run, daemon, 50));
      }
    }
  }

  private static String detection(Run run, BfdDaemon daemon, int millis) {
    List<Double> figures = new ArrayList<>();
    // The same moments for each program.
    Random moments = new Random(millis);
    try (BfdPair pair = new BfdPair(daemon, run.launcher(), new BfdDaemon.Pace(millis, 3, 1));
        Cable cable = new Cable(pair.peer)) {
      Capture wire = Capture.on(pair.lab, pair.segment);
      int rounds = run.number(20, 3);
      for (int i = 0; i < 2 * rounds && figures.size() < rounds; i++) {
        pair.awaitUp();
        Run.pass(SETTLED.plusMillis(moments.nextInt(100)));
        untilDown(pair, wire, cable, daemon).ifPresent(figures::add);
        cable.mend();
      }
    } catch (LabException e) {
      // Where a session does not stay up, the other rows shall come all the same.
      return "%d rounds, then: %s".formatted(figures.size(), firstLine(e));
    }
    return figures.isEmpty() ? "never up for long enough" : Spread.of(figures).toString();
  }

  /**
   * Down is said to the peer, which no longer hears it, or logged: keepalived logs it first. Empty
   * when a busy machine had taken the session down before.
   */
  private static OptionalDouble untilDown(
      BfdPair pair, Capture wire, Cable cable, BfdDaemon daemon) {
    try (LogWatch log = new LogWatch(pair.processes.getLast(), daemon.down())) {
      long cut = cable.cut();
      Await.until(
          "Down", Lab.PATIENCE, () -> firstDown(wire, cut) != NEVER, () -> pair.lab.logs(9));
      return firstDown(wire, cut - SETTLED.toNanos()) < cut
          ? OptionalDouble.empty()
          : OptionalDouble.of((Math.min(log.nanos(), firstDown(wire, cut)) - cut) / 1e6);
    }
  }

  private static long firstDown(Capture wire, long since) {
    return wire.sessions(since).stream()
        .filter(each -> each.source().equals(BfdPair.ours(0)) && !each.up())
        .mapToLong(CapturedFrame.BfdControl::nanos)
        .findFirst()
        .orElse(NEVER);
  }

  // --- cost -------------------------------------------------------------------------------------

  /** Prints the processor time that sessions take. */
  public static void cost(Run run) {
    try (Table table =
        run.table(
            "sessions at 50 ms",
            "program",
            "packets a second",
            "processor time, ms a second",
            "a session, µs a second",
            "a packet, µs")) {
      for (int sessions : new int[] {1, 100, 500}) {
        for (BfdDaemon daemon : BfdDaemon.installed()) {
          try {
            cost(run, table, daemon, sessions);
          } catch (LabException e) {
            // A result as well, and no reason to lose the other rows.
            table.row(sessions, daemon, "failed: " + firstLine(e), "", "", "");
          }
        }
      }
    }
  }

  private static void cost(Run run, Table table, BfdDaemon daemon, int sessions) {
    var pace = new BfdDaemon.Pace(50, PATIENT, sessions);
    try (BfdPair pair = new BfdPair(daemon, run.launcher(), pace)) {
      pair.awaitUp();
      // A daemon runs for months: its first minute does not count.
      Run.pass(run.seconds(60, 10));
      long packets = pair.packets();
      Usage before = Usage.of(pair.processes);
      long from = System.nanoTime();
      Run.pass(run.seconds(60, 10));
      double work = Usage.of(pair.processes).since(before).seconds();
      double seconds = Run.millisSince(from) / 1e3;
      packets = pair.packets() - packets;
      table.row(
          sessions,
          daemon,
          packets / seconds,
          work * 1e3 / seconds,
          work * 1e6 / seconds / sessions,
          work * 1e6 / packets);
    }
  }

  private static String firstLine(LabException e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
  }

  // --- a busy machine ---------------------------------------------------------------------------

  /**
   * Prints how many sessions are lost on a busy machine. All programs run at the same time, so that
   * they have the same machine.
   */
  public static void steady(Run run) {
    Duration time = run.seconds(600, 30);
    List<BfdDaemon> daemons = BfdDaemon.installed();
    List<BfdPair> pairs = new ArrayList<>();
    List<Capture> wires = new ArrayList<>();
    try {
      for (BfdDaemon daemon : daemons) {
        var pair = new BfdPair(daemon, run.launcher(), new BfdDaemon.Pace(50, 3, 1));
        pairs.add(pair);
        wires.add(Capture.on(pair.lab, pair.segment));
      }
      pairs.forEach(BfdPair::awaitUp);
      CpuStalls standstills = CpuStalls.watch(pairs.getFirst().peer);
      RouterPair.busy(pairs.getFirst().peer);
      long begin = System.nanoTime();
      Run.pass(time);
      try (Table table =
          run.table(
              "50 ms × 3 for %.1f minutes, an endless loop on each core"
                  .formatted(time.toMillis() / 60e3),
              "sessions lost")) {
        for (int i = 0; i < daemons.size(); i++) {
          table.row(daemons.get(i), losses(wires.get(i).sessions(begin)));
        }
      }
      standstills.since(begin).stream()
          .filter(each -> each.millis() >= WORTH_TELLING.toMillis())
          .forEach(each ->
              run.text(
                  "Processor %d stood still for %.0f ms, whatever ran.",
                  each.processor(), each.millis()));
    } finally {
      pairs.forEach(BfdPair::close);
    }
  }

  /** Counts how often one end said Down after both had said Up. */
  private static int losses(List<CapturedFrame.BfdControl> packets) {
    int losses = 0;
    Set<String> up = new HashSet<>(Set.of(BfdPair.ours(0), BfdPair.theirs(0)));
    for (CapturedFrame.BfdControl packet : packets) {
      if (packet.up()) {
        up.add(packet.source());
      } else {
        losses += up.size() == 2 ? 1 : 0;
        up.clear();
      }
    }
    return losses;
  }
}
