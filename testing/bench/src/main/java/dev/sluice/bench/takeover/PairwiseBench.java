package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.takeover.FailureClassifier.Finding;
import dev.sluice.lab.Lab;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The pairwise test, {@code ./dev bench pairwise}, which finds bugs in the interaction of two
 * features. A pair of real daemons serves generated services that cover all supported pairs of
 * {@link Features}, while a seeded sequence of failures and operations is applied under traffic.
 *
 * <p>This class runs each {@link Series} with a {@link SeriesRun}, and prints the totals. See
 * docs/development/pairwise.md.
 */
public final class PairwiseBench {
  private static final int MAX_GROUPS_SHOWN = 30;

  private final BenchRun run;
  private final Map<KnownCase, Integer> knownCases = new EnumMap<>(KnownCase.class);
  private final List<Finding> findings = new ArrayList<>();
  private int events;
  private int requests;

  private PairwiseBench(BenchRun run) {
    this.run = run;
  }

  /** Prints the tables, and exits with status 1 after a finding. */
  public static void run(BenchRun run) {
    TakeoverBench.demandKnown(run, Selection.knownNames());
    if (!play(run).isEmpty()) {
      System.exit(1);
    }
  }

  /** Plays the run's piece, prints what happened, and returns the findings. */
  static List<Finding> play(BenchRun run) {
    var bench = new PairwiseBench(run);
    Series.of(run.eventRange()).forEach(bench::play);
    if (bench.events == 0 && bench.findings.isEmpty()) {
      TakeoverBench.refuse("--only leaves no service or no event of this piece");
    }
    bench.printTotals();
    return bench.findings;
  }

  private void play(Series whole) {
    var selection = new Selection(run.only());
    Series series = whole.select(selection);
    List<Service> services = series.services(selection);
    if (series.steps().isEmpty() || services.isEmpty()) {
      return;
    }
    try (Lab lab = Lab.open()) {
      var played = new SeriesRun(run, lab, series, services);
      run.text(
          "%d services, %s:",
          services.size(),
          series.alone() == null
              ? "of all kinds"
              : "only of the kind " + Selection.optionName(series.alone()));
      try (Table table =
          run.table(
              "event",
              "what",
              "seconds",
              "requests",
              "documented failures",
              "other failures",
              "clients' longest pause, ms")) {
        played.play(table);
      }
      events += played.events;
      requests += played.requests();
      played.classifier.knownCases.forEach((known, n) -> knownCases.merge(known, n, Integer::sum));
      findings.addAll(played.classifier.findings);
      if (!played.classifier.findings.isEmpty()) {
        print(played.classifier.findings);
        run.text(
            "All findings, the configuration and the daemons' logs are in %s", played.evidence);
      }
    }
  }

  /** Prints the first of each group of equal findings. */
  private void print(List<Finding> some) {
    some.stream()
        .collect(Collectors.groupingBy(Finding::summary, LinkedHashMap::new, Collectors.toList()))
        .values()
        .stream()
        .limit(MAX_GROUPS_SHOWN)
        .forEach(group ->
            run.text(
                "%d x %s%n%s",
                group.size(),
                group.getFirst().summary(),
                group.getFirst().details().indent(4).stripTrailing()));
  }

  private void printTotals() {
    try (Table table = run.table("documented case", "count")) {
      for (KnownCase known : KnownCase.values()) {
        table.row("`" + Selection.optionName(known) + "`", knownCases.getOrDefault(known, 0));
      }
    }
    run.text(
        "Seed %d: %d events, %d requests, %d findings.",
        run.eventRange().seed(), events, requests, findings.size());
  }
}
