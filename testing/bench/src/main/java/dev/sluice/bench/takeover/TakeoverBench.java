package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.lab.Lab;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The benchmark {@code takeover}: how many client requests fail when a director fails, stops or
 * hands over. It prints a {@link TakeoverMatrix} for each group of service kinds, with one {@link
 * MatrixEvent} per row, and one for keepalived with HAProxy as the reference. See
 * docs/development/benchmarks.md#takeovers.
 */
public final class TakeoverBench {
  private static final List<MatrixEvent> ALL_EVENTS = List.of(MatrixEvent.values());
  private static final List<MatrixEvent> HAPROXY_EVENTS =
      List.of(MatrixEvent.POWER, MatrixEvent.STOP, MatrixEvent.KILL);
  private static final List<MatrixColumn> METHODS =
      List.of(MatrixColumn.DR, MatrixColumn.NAT, MatrixColumn.FULLNAT);

  /** Three at a time, as all clients and servers have one thread. */
  private static final List<List<MatrixColumn>> FEATURES =
      List.of(
          List.of(MatrixColumn.TUNNEL, MatrixColumn.MAGLEV, MatrixColumn.PERSISTENCE),
          List.of(MatrixColumn.PROXY, MatrixColumn.SYN_PROXY_NAT, MatrixColumn.SYN_PROXY_FULLNAT));

  private final BenchRun run;
  private final List<Family> families;
  private final List<MatrixEvent> events;
  private final List<MatrixColumn> columns;

  private TakeoverBench(BenchRun run) {
    this.run = run;
    families = selected(run, Family.values(), Family::optionName);
    events = selected(run, MatrixEvent.values(), MatrixEvent::optionName);
    columns = selected(run, MatrixColumn.values(), MatrixColumn::optionName);
  }

  /** Prints the tables, and exits with status 1 if a request through sluice has failed. */
  public static void run(BenchRun run) {
    demandKnown(
        run,
        Stream.of(
                Stream.of(MatrixEvent.values()).map(MatrixEvent::optionName),
                Stream.of(MatrixColumn.values()).map(MatrixColumn::optionName),
                Stream.of(Family.values()).map(Family::optionName))
            .flatMap(names -> names)
            .toList());
    List<String> findings = new TakeoverBench(run).measure();
    findings.forEach(finding -> run.text("%s", finding));
    if (!findings.isEmpty()) {
      System.exit(1);
    }
  }

  /** Exits with status 2 at a word of {@code --only} that would select nothing. */
  static void demandKnown(BenchRun run, List<String> names) {
    for (String name : run.only()) {
      if (!names.contains(name)) {
        refuse("--only knows no '" + name + "' here: " + String.join(", ", names));
      }
    }
  }

  static void refuse(String why) {
    System.err.println("bench: " + why);
    System.exit(2);
  }

  /** Those that {@code --only} names; all if it names none of them. */
  static <T> List<T> selected(BenchRun run, T[] all, Function<T, String> name) {
    List<T> named = Stream.of(all).filter(each -> run.only().contains(name.apply(each))).toList();
    return named.isEmpty() ? List.of(all) : named;
  }

  private List<String> measure() {
    boolean named = !events.equals(ALL_EVENTS) && columns.size() < MatrixColumn.values().length;
    if (columns.equals(List.of(MatrixColumn.HAPROXY))
        && events.stream().noneMatch(HAPROXY_EVENTS::contains)) {
      refuse("haproxy has only the rows power, stop and kill");
    }
    run.text(
        "Failed requests (slower than 1 s). %d new connections a second for each column, over %s;"
            + " %d ms of round trip.",
        ColumnLoad.RATE,
        String.join(" and ", families.stream().map(Family::optionName).toList()),
        DelayLine.ROUND_TRIP_MILLIS);
    List<String> findings = new ArrayList<>(table(METHODS, ALL_EVENTS));
    for (List<MatrixColumn> some : FEATURES) {
      findings.addAll(table(some, named ? ALL_EVENTS : List.of(MatrixEvent.KILL)));
    }
    List<String> _ = table(List.of(MatrixColumn.HAPROXY), HAPROXY_EVENTS);
    return findings;
  }

  /** Measures what is selected of these columns and rows, with a new pair. */
  private List<String> table(List<MatrixColumn> someColumns, List<MatrixEvent> someEvents) {
    List<MatrixColumn> across = someColumns.stream().filter(columns::contains).toList();
    List<MatrixEvent> down = someEvents.stream().filter(events::contains).toList();
    if (across.isEmpty() || down.isEmpty()) {
      return List.of();
    }
    try (Lab lab = Lab.open()) {
      return new TakeoverMatrix(run, lab, families, across).measure(run, down);
    }
  }
}
