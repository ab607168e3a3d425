package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.MixedLoad.Ended;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LenientJson;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Classifies what went wrong in a series of the pairwise test: failed requests, stale connection
 * entries, and problems in the directors' status. Each is either a documented limit ({@link
 * KnownCase}), which is only counted, or a {@link Finding}, which fails the test.
 *
 * <p>For a finding, the class collects the client's history and the directors' connection entries
 * as evidence. {@link SeriesRun} calls it on the test's thread.
 */
final class FailureClassifier {
  /** Reading both tables takes the daemons some time, so a run with many faults stops doing it. */
  private static final int MAX_TABLE_READS = 4;

  /**
   * An unexplained failure.
   *
   * @param summary a line that is the same for similar failures, by which they are grouped
   * @param details the evidence for this failure
   */
  record Finding(String summary, String details) {}

  /** A row of a director's connection table. */
  private record Entry(String director, LenientJson row) {
    InetSocketAddress client() {
      return new InetSocketAddress(
          InetAddress.ofLiteral(row.get("client").text()), (int) row.get("client_port").number());
    }

    boolean isEstablished() {
      return row.get("state").text().equals("ESTABLISHED");
    }

    @Override
    public String toString() {
      return "%s has %s of %s from port %d at %s, expiring in %d s"
          .formatted(
              director,
              row.get("state").text(),
              row.get("service_name").text(),
              row.get("client_port").number(),
              row.get("server").text(),
              row.get("expires_in_seconds").number());
    }
  }

  final Map<KnownCase, Integer> knownCases = new EnumMap<>(KnownCase.class);
  final List<Finding> findings = new ArrayList<>();

  private final List<LabDirector> directors;
  private final MixedLoad load;
  private final Timeline timeline;
  private int tableReads;

  FailureClassifier(PairController pair, MixedLoad load, Timeline timeline) {
    directors = List.of(pair.master, pair.backup);
    this.load = load;
    this.timeline = timeline;
  }

  /**
   * Classifies failed requests. Call this soon after the failures, because the directors' entries
   * for them expire.
   */
  void classifyRequests(List<Failure> failures) {
    List<Failure> faults = new ArrayList<>();
    for (Failure failure : failures) {
      KnownCase.of(failure, timeline).ifPresentOrElse(this::count, () -> faults.add(failure));
    }
    if (faults.isEmpty()) {
      return;
    }
    Map<InetSocketAddress, List<Entry>> entries =
        tableReads++ < MAX_TABLE_READS ? entriesByClient() : Map.of();
    faults.sort(Comparator.comparingLong(Failure::sinceNanos));
    for (Failure failure : faults) {
      Connection connection = failure.connection();
      String summary =
          "%s: %s, %s"
              .formatted(
                  eventAt(failure.sinceNanos()),
                  Selection.optionName(failure.outcome()),
                  connection.target());
      String details =
          "%s: %s%nasked at %s, failed at %s%n%s"
              .formatted(
                  connection,
                  failure.detail(),
                  timeline.describe(failure.sinceNanos()),
                  timeline.describe(failure.failedNanos()),
                  evidence(connection.from(), entries) + persistenceEvidence(failure));
      findings.add(new Finding(summary, details));
    }
  }

  /** Whether a director still shows something that a run must not end with. */
  boolean seesTrouble() {
    return directors.stream()
        .flatMap(director -> problems(director).stream())
        .anyMatch(problem -> KnownCase.ofProblem(problem).isEmpty());
  }

  /** Classifies the problems in the directors' status after the traffic has ended. */
  void classifyProblems() {
    for (LabDirector director : directors) {
      for (LenientJson problem : problems(director)) {
        String code = problem.get("code").text();
        String summary = "Trouble on %s: %s".formatted(director.host(), code);
        KnownCase.ofProblem(problem)
            .ifPresentOrElse(
                this::count,
                () -> findings.add(new Finding(summary, problem.get("summary").text())));
      }
    }
  }

  private static List<LenientJson> problems(LabDirector director) {
    return director.query("status").get("problems").items();
  }

  /** Whether a director counts a connection that no known case explains; all clients have ended. */
  boolean seesStaleEntries() {
    return entriesByClient().values().stream()
        .flatMap(List::stream)
        .anyMatch(entry -> entry.isEstablished() && explain(entry).isEmpty());
  }

  /** Classifies the connection entries that are still established after all clients have ended. */
  void classifyEntries() {
    Map<InetSocketAddress, List<Entry>> entries = entriesByClient();
    entries.forEach((client, all) -> {
      for (Entry entry : all.stream().filter(Entry::isEstablished).toList()) {
        explain(entry).ifPresentOrElse(this::count, () -> findings.add(stale(entry, entries)));
      }
    });
  }

  private Optional<KnownCase> explain(Entry entry) {
    return lastConnection(entry).flatMap(ended -> KnownCase.ofStaleEntry(ended, timeline));
  }

  private Finding stale(Entry entry, Map<InetSocketAddress, List<Entry>> entries) {
    String summary =
        lastConnection(entry)
            .map(ended ->
                "%s: an ended connection stays established, %s"
                    .formatted(eventAt(ended.endedNanos()), ended.connection().target()))
            .orElse("an established connection that no client has opened");
    return new Finding(summary, entry.client() + "\n" + evidence(entry.client(), entries));
  }

  private Optional<Ended> lastConnection(Entry entry) {
    String name = entry.row().get("service_name").text();
    return load.history(entry.client()).reversed().stream()
        .filter(ended -> ((Service) ended.connection().target()).name().equals(name))
        .findFirst();
  }

  /** The connections from a client's port, and the directors' entries for it and its address. */
  private String evidence(InetSocketAddress client, Map<InetSocketAddress, List<Entry>> entries) {
    List<String> lines = new ArrayList<>();
    load.history(client).forEach(ended -> lines.add(describe(ended)));
    entries.getOrDefault(client, List.of()).forEach(entry -> lines.add(entry.toString()));
    return String.join("\n", lines);
  }

  /** A change of server can go back to any earlier connection of the client, and to a takeover. */
  private String persistenceEvidence(Failure failure) {
    if (failure.outcome() != Tally.Outcome.OTHER_SERVER) {
      return "";
    }
    Connection connection = failure.connection();
    var text = new StringBuilder();
    load.history(connection.from().getAddress(), connection.target()).stream()
        .filter(ended -> !ended.connection().from().equals(connection.from()))
        .sorted(Comparator.comparingLong(Ended::openedNanos))
        .forEach(ended -> text.append('\n').append(describe(ended)));
    timeline
        .during(Timeline.Condition.VIPS_MOVE, Long.MIN_VALUE, failure.failedNanos())
        .reduce((_, later) -> later)
        .ifPresent(move ->
            text.append(
                "\nthe VIPs last moved from %s to %s"
                    .formatted(
                        timeline.describe(move.fromNanos),
                        timeline.describe(Math.min(move.toNanos, System.nanoTime())))));
    return text.toString();
  }

  private String describe(Ended ended) {
    return "%s, server %d: opened at %s, %s at %s"
        .formatted(
            ended.connection(),
            ended.server(),
            timeline.describe(ended.openedNanos()),
            ended.failed() ? "failed" : "closed",
            timeline.describe(ended.endedNanos()));
  }

  private Map<InetSocketAddress, List<Entry>> entriesByClient() {
    return directors.stream()
        .flatMap(director ->
            director.query("ipvs-connections").get("connections").items().stream()
                .map(row -> new Entry(director.host().name(), row)))
        .collect(Collectors.groupingBy(Entry::client, LinkedHashMap::new, Collectors.toList()));
  }

  private String eventAt(long nanos) {
    Series.Step step = timeline.stepAt(nanos);
    return "event %d (%s)".formatted(step.number(), step.title());
  }

  private void count(KnownCase known) {
    knownCases.merge(known, 1, Integer::sum);
  }
}
