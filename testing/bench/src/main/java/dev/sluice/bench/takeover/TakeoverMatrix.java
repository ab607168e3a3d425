package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import dev.sluice.bench.rig.TunnelEnd;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.scenarios.DenyingFirewall;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures one table of the takeover benchmark. It builds a lab with a pair of directors and one
 * service per {@link MatrixColumn}, applies each {@link MatrixEvent} under {@link Load}, and prints
 * the failed requests as a row. {@link TakeoverBench} calls it on the main thread, while the
 * traffic runs on the {@link TrafficLoop}.
 */
final class TakeoverMatrix {
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration BEFORE = Duration.ofMillis(1500);

  /** Longer than the plane holds resets back, and than a new master waits with its probes. */
  private static final Duration AFTER = Duration.ofSeconds(3);

  /** Clients that stand still for longer could miss the moment that matters. */
  private static final long MAX_PAUSE_MILLIS = 100;

  private static final int FAILURES_SHOWN = 10;
  private static final int LOG_LINES = 60;

  private final Lab lab;
  private final List<MatrixColumn> columns;
  private final List<ColumnLoad.Service> services = new ArrayList<>();
  private final TrafficLoop loop;
  private final ColumnLoad load;
  private final PairController pair;
  private final List<String> findings = new ArrayList<>();

  /** An event or its return, with its start by {@link System#nanoTime} and by the logs' clock. */
  private record Row(String title, Tally tally, long nanos, LocalTime time) {}

  /** Builds everything in a lab, which also removes it. */
  TakeoverMatrix(BenchRun run, Lab lab, List<Family> families, List<MatrixColumn> columns) {
    this.lab = lab;
    this.columns = columns;
    var network = new Network(lab, families);
    families.forEach(family -> network.hideOnServers(family, family.vip()));
    loop = network.connectClients();
    load = new ColumnLoad(loop, REQUEST_TIMEOUT);
    List<Integer> ports = columns.stream().map(MatrixColumn::port).toList();
    for (LabHost server : network.servers) {
      int number = 1 + network.servers.indexOf(server);
      new Server(loop, number).serve(Network.bind(server, ports, List.of()));
      if (columns.contains(MatrixColumn.TUNNEL)) {
        TunnelEnd.at(server, run.root());
      }
    }
    for (Family family : families) {
      for (MatrixColumn column : columns) {
        var address = new InetSocketAddress(InetAddress.ofLiteral(family.vip()), column.port());
        services.add(new ColumnLoad.Service(column, address, family::client));
      }
    }
    if (!columns.contains(MatrixColumn.HAPROXY)) {
      network.directors.forEach(DenyingFirewall::on);
    }
    pair =
        columns.contains(MatrixColumn.HAPROXY)
            ? PairController.ofHaproxy(network, MatrixColumn.HAPROXY, false)
            : PairController.ofSluice(
                network,
                run.launcher(),
                (key, weight) -> Configurations.sluice(families, columns, key, weight));
    pair.start();
  }

  /**
   * Prints the table, and returns descriptions of the failed requests and of unreliable
   * measurements.
   */
  List<String> measure(BenchRun run, List<MatrixEvent> events) {
    List<String> head = new ArrayList<>(List.of("event"));
    columns.forEach(column -> head.add(column.title));
    head.addAll(List.of("requests", "slowest, s", "clients' longest pause, ms"));
    try (Table table = run.table(head.toArray(String[]::new))) {
      events.forEach(event -> play(event, table));
    }
    return findings;
  }

  /** The load goes on between an event and its return, so that connections see both. */
  private void play(MatrixEvent event, Table table) {
    Tally first = loop.call(() -> load.start(services));
    BenchRun.sleep(BEFORE);
    if (columns.contains(MatrixColumn.HAPROXY)
        && !loop.call(() -> first.cell(MatrixColumn.HAPROXY).failures.isEmpty())) {
      throw new IllegalStateException("HAProxy fails requests before the event:\n" + lab.logs(20));
    }
    Row row = happen(event.title, first, () -> pair.cause(event));
    if (!event.returnTitle.isEmpty()) {
      Tally second = loop.call(load::nextTally);
      // The return must not rescue a request that hangs.
      lab.await("the requests to end", () -> loop.call(first::isComplete));
      print(row, table);
      row = happen(event.returnTitle, second, () -> pair.undo(event));
    }
    loop.execute(load::stop);
    lab.await("the connections to end", () -> loop.call(load::isIdle));
    print(row, table);
  }

  private static Row happen(String title, Tally tally, Runnable action) {
    LocalTime time = LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.MILLIS);
    var row = new Row(title, tally, System.nanoTime(), time);
    action.run();
    BenchRun.sleep(AFTER);
    return row;
  }

  private void print(Row row, Table table) {
    Tally tally = row.tally();
    long pause = tally.maxPauseNanos / TrafficLoop.MILLISECOND;
    table.row(
        Stream.of(
                Stream.of(row.title()),
                columns.stream().map(tally::cell),
                Stream.of(tally.requests(), tally.maxLatencyNanos() / 1e9, pause))
            .flatMap(cells -> cells)
            .toArray());
    if (!tally.isComplete() || columns.stream().anyMatch(c -> tally.cell(c).answered == 0)) {
      findings.add(row.title() + ": a column has no answers, or a request has no outcome");
    }
    if (pause > MAX_PAUSE_MILLIS) {
      findings.add(
          "%s: the clients stood still for %d ms, which can hide failures; use a quieter machine"
              .formatted(row.title(), pause));
    }
    List<MatrixColumn> failed =
        columns.stream().filter(c -> !tally.cell(c).failures.isEmpty()).toList();
    failed.forEach(column -> findings.add(describe(row, column)));
    if (!failed.isEmpty()) {
      findings.add(lab.logs(LOG_LINES));
    }
  }

  private static String describe(Row row, MatrixColumn column) {
    List<Tally.Failure> failures = row.tally().cell(column).failures;
    var text = new StringBuilder();
    text.append(
        "%s at %s, %s: %d failed"
            .formatted(row.title(), row.time(), column.title, failures.size()));
    for (Tally.Failure failure : failures.stream().limit(FAILURES_SHOWN).toList()) {
      text.append(
          "%n  opened at %+d ms, %s at %+d ms: %s; %s"
              .formatted(
                  (failure.openedNanos() - row.nanos()) / TrafficLoop.MILLISECOND,
                  failure.outcome(),
                  (failure.failedNanos() - row.nanos()) / TrafficLoop.MILLISECOND,
                  failure.detail(),
                  failure.connection()));
    }
    return text.toString();
  }
}
