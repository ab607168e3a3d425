package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.Spread;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** The runs of one {@link Fault}, and the cells of their row. Counts are sums over the runs. */
record FaultFigures(List<Run> runs, Duration limit) {
  static final List<String> HEAD =
      List.of(
          "failed",
          "requests",
          "until served again, s",
          "longest request, s",
          "moves",
          "then the VIP is at",
          "failed after the repair",
          "moves after the repair",
          "as before after, s",
          "clients' longest pause, ms");

  /**
   * What happened during a fault, or from its repair until the lab was as before.
   *
   * @param failed how many of the requests that began in this phase failed
   * @param maxLatencyNanos the longest of them that was answered
   */
  record Phase(int requests, int failed, long maxLatencyNanos, long pauseNanos, int moves) {}

  /**
   * One fault with its repair.
   *
   * @param holders the directors that had the VIP just before the repair
   * @param returnNanos the time from the repair until the lab was as before, or {@link #NEVER}
   */
  record Run(Phase fault, Outage outage, String holders, Phase repair, long returnNanos) {
    static final long NEVER = -1;
  }

  /** The cells under {@link #HEAD}. */
  List<Object> cells() {
    return List.of(
        failed(),
        sum(run -> run.fault().requests()),
        outage(),
        max(run -> Math.max(run.fault().maxLatencyNanos(), run.repair().maxLatencyNanos())) / 1e9,
        sum(run -> run.fault().moves()),
        runs.stream().map(Run::holders).distinct().collect(Collectors.joining("; ")),
        sum(run -> run.repair().failed()),
        sum(run -> run.repair().moves()),
        hasReturned() ? seconds(runs.stream().map(Run::returnNanos).toList()) : "never",
        (long) (max(run -> Math.max(run.fault().pauseNanos(), run.repair().pauseNanos())) / 1e6));
  }

  int failed() {
    return sum(run -> run.fault().failed());
  }

  /** During the fault and after its repair. */
  int moves() {
    return sum(run -> run.fault().moves() + run.repair().moves());
  }

  boolean hasReturned() {
    return runs.stream().allMatch(run -> run.returnNanos() != Run.NEVER);
  }

  boolean isServedWithin(Duration target) {
    return runs.stream().allMatch(run -> isOver(run) && run.outage().nanos() <= target.toNanos());
  }

  /** A run without an end has no length, so it is named beside the others' figure. */
  String outage() {
    List<Long> ended =
        runs.stream().filter(FaultFigures::isOver).map(run -> run.outage().nanos()).toList();
    String endless = "not within " + limit.toSeconds();
    if (ended.isEmpty()) {
      return endless;
    }
    int others = runs.size() - ended.size();
    return seconds(ended)
        + (others == 0 ? "" : "; %s in %d of %d runs".formatted(endless, others, runs.size()));
  }

  private static boolean isOver(Run run) {
    return run.outage().state() == Outage.State.NONE || run.outage().state() == Outage.State.ENDED;
  }

  private static String seconds(List<Long> nanos) {
    Spread spread = Spread.of(nanos.stream().map(each -> each / 1e9).toList());
    return nanos.size() == 1
        ? String.format(Locale.ROOT, "%.1f", spread.median())
        : spread.toString();
  }

  private int sum(ToIntFunction<Run> count) {
    return runs.stream().mapToInt(count).sum();
  }

  private double max(ToDoubleFunction<Run> figure) {
    return runs.stream().mapToDouble(figure).max().orElse(0);
  }
}
