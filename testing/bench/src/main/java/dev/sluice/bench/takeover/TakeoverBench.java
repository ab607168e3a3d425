package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Lab;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The requests that fail when a director does: docs/development/benchmarks.md#takeovers. */
public final class TakeoverBench {
  private static final List<Event> ALL_EVENTS = List.of(Event.values());
  private static final List<Event> HAPROXY_EVENTS = List.of(Event.POWER, Event.STOP, Event.KILL);
  private static final List<Column> METHODS = List.of(Column.DR, Column.NAT, Column.FULLNAT);

  /** Three at a time, as all clients and servers have one thread. */
  private static final List<List<Column>> FEATURES =
      List.of(
          List.of(Column.TUNNEL, Column.MAGLEV, Column.PERSISTENCE),
          List.of(Column.PROXY, Column.SYN_PROXY_NAT, Column.SYN_PROXY_FULLNAT));

  private final Run run;
  private final List<Family> families;
  private final List<Event> events;
  private final List<Column> columns;

  private TakeoverBench(Run run) {
    this.run = run;
    families = selected(run, Family.values(), Family::word);
    events = selected(run, Event.values(), Event::word);
    columns = selected(run, Column.values(), Column::word);
  }

  /** Prints the tables, and exits with status 1 if a request through sluice has failed. */
  public static void run(Run run) {
    demandKnown(
        run,
        Stream.of(
                Stream.of(Event.values()).map(Event::word),
                Stream.of(Column.values()).map(Column::word),
                Stream.of(Family.values()).map(Family::word))
            .flatMap(words -> words)
            .toList());
    List<String> findings = new TakeoverBench(run).measure();
    findings.forEach(finding -> run.text("%s", finding));
    if (!findings.isEmpty()) {
      System.exit(1);
    }
  }

  /** Exits with status 2 at a word of {@code --only} that would select nothing. */
  static void demandKnown(Run run, List<String> words) {
    for (String word : run.only()) {
      if (!words.contains(word)) {
        refuse("--only knows no '" + word + "' here: " + String.join(", ", words));
      }
    }
  }

  static void refuse(String why) {
    System.err.println("bench: " + why);
    System.exit(2);
  }

  /** Those that {@code --only} names; all if it names none of them. */
  private static <T> List<T> selected(Run run, T[] all, Function<T, String> word) {
    List<T> named = Stream.of(all).filter(each -> run.only().contains(word.apply(each))).toList();
    return named.isEmpty() ? List.of(all) : named;
  }

  private List<String> measure() {
    boolean named = !events.equals(ALL_EVENTS) && columns.size() < Column.values().length;
    if (columns.equals(List.of(Column.HAPROXY))
        && events.stream().noneMatch(HAPROXY_EVENTS::contains)) {
      refuse("haproxy has only the rows power, stop and kill");
    }
    run.text(
        "Failed requests (slower than 1 s). %d new connections a second for each column, over %s;"
            + " %d ms of round trip.",
        ColumnLoad.RATE,
        String.join(" and ", families.stream().map(Family::word).toList()),
        DelayLine.ROUND_TRIP_MILLIS);
    List<String> findings = new ArrayList<>(table(METHODS, ALL_EVENTS));
    for (List<Column> some : FEATURES) {
      findings.addAll(table(some, named ? ALL_EVENTS : List.of(Event.KILL)));
    }
    List<String> _ = table(List.of(Column.HAPROXY), HAPROXY_EVENTS);
    return findings;
  }

  /** Measures what is selected of these columns and rows, with a new pair. */
  private List<String> table(List<Column> someColumns, List<Event> someEvents) {
    List<Column> across = someColumns.stream().filter(columns::contains).toList();
    List<Event> down = someEvents.stream().filter(events::contains).toList();
    if (across.isEmpty() || down.isEmpty()) {
      return List.of();
    }
    try (Lab lab = Lab.open()) {
      return new Matrix(run, lab, families, across).measure(run, down);
    }
  }
}
