package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.MixedLoad.Ended;
import dev.sluice.bench.takeover.Tally.Failure;
import dev.sluice.lab.Director;
import dev.sluice.lab.Json;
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

/** Sorts what went wrong in a series into {@link KnownCase known cases} and findings. */
final class Judge {
  /** Reading both tables takes the daemons some time, so a run with many faults stops doing it. */
  private static final int MAX_TABLE_READS = 4;

  /** A fault: a line that equal faults share, and the details of this one. */
  record Finding(String summary, String details) {}

  /** A row of a director's connection table. */
  private record Entry(String director, Json row) {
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

  private final List<Director> directors;
  private final MixedLoad load;
  private final Timeline timeline;
  private int tableReads;

  Judge(Pair pair, MixedLoad load, Timeline timeline) {
    directors = List.of(pair.master, pair.backup);
    this.load = load;
    this.timeline = timeline;
  }

  /** Judges failed requests, soon after they failed: the directors' entries for them expire. */
  void judgeRequests(List<Failure> failures) {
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
                  Selection.word(failure.outcome()),
                  connection.target());
      String details =
          "%s: %s%nasked at %s, failed at %s%n%s"
              .formatted(
                  connection,
                  failure.detail(),
                  timeline.describe(failure.sinceNanos()),
                  timeline.describe(failure.failedNanos()),
                  evidence(connection.from(), entries));
      findings.add(new Finding(summary, details));
    }
  }

  /** Whether a director still shows something that a run must not end with. */
  boolean seesTrouble() {
    return directors.stream()
        .flatMap(director -> problems(director).stream())
        .anyMatch(problem -> KnownCase.ofProblem(problem).isEmpty());
  }

  /** Judges the directors' Trouble after the traffic has ended. */
  void judgeTrouble() {
    for (Director director : directors) {
      for (Json problem : problems(director)) {
        String code = problem.get("code").text();
        String summary = "Trouble on %s: %s".formatted(director.host(), code);
        KnownCase.ofProblem(problem)
            .ifPresentOrElse(
                this::count,
                () -> findings.add(new Finding(summary, problem.get("summary").text())));
      }
    }
  }

  private static List<Json> problems(Director director) {
    return director.ask("status").get("problems").items();
  }

  /** Whether a director counts a connection that no known case explains; all clients have ended. */
  boolean seesStaleEntries() {
    return entriesByClient().values().stream()
        .flatMap(List::stream)
        .anyMatch(entry -> entry.isEstablished() && explain(entry).isEmpty());
  }

  /** Judges the connections that count as established after all clients have ended. */
  void judgeEntries() {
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
    for (Ended ended : load.history(client)) {
      lines.add(
          "%s, server %d: opened at %s, %s at %s"
              .formatted(
                  ended.connection(),
                  ended.server(),
                  timeline.describe(ended.openedNanos()),
                  ended.failed() ? "failed" : "closed",
                  timeline.describe(ended.endedNanos())));
    }
    entries.getOrDefault(client, List.of()).forEach(entry -> lines.add(entry.toString()));
    return String.join("\n", lines);
  }

  private Map<InetSocketAddress, List<Entry>> entriesByClient() {
    return directors.stream()
        .flatMap(director ->
            director.ask("ipvs-connections").get("connections").items().stream()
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
