package dev.sluice.bench.scale;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The benchmark {@code commands}: the time of each command and HTTP route with few and with many
 * services, and what the commands cost the daemon. With {@code --against}, the daemons of both
 * builds run at the same time, and each command goes to them in turn.
 */
public final class CommandBench {
  private static final List<Integer> SIZES = List.of(2, 1_000, 10_000);
  private static final List<Integer> QUICK_SIZES = List.of(2, 10_000);

  /** A command is not repeated after it has taken this long in all. */
  private static final double REPEAT_MILLIS = 2_000;

  private final BenchRun run;
  private final List<Path> launchers = new ArrayList<>();
  private final List<Integer> sizes;
  private final List<TimedCommand> commands;

  /** The figure of each build, by row and column. */
  private final Map<String, Map<String, List<Double>>> rows = new LinkedHashMap<>();

  private final Map<String, String> statuses = new HashMap<>();

  private CommandBench(BenchRun run) {
    this.run = run;
    Path other = run.faults().against();
    if (other != null) {
      launchers.add(other.resolve("sluice"));
    }
    launchers.add(run.launcher());
    List<Integer> named =
        run.only().stream()
            .filter(w -> w.matches("[1-9]\\d{0,4}"))
            .map(Integer::valueOf)
            .sorted()
            .toList();
    sizes = !named.isEmpty() ? named : run.quick() ? QUICK_SIZES : SIZES;
    List<TimedCommand> chosen =
        TimedCommand.ALL.stream()
            .filter(
                c -> run.only().contains(c.verb()) || (c.namesOne() && run.only().contains("one")))
            .toList();
    commands = chosen.isEmpty() ? TimedCommand.ALL : chosen;
  }

  /** Measures all sizes, and prints the table. */
  public static void run(BenchRun run) {
    var bench = new CommandBench(run);
    bench.sizes.forEach(bench::measure);
    bench.print();
  }

  private void measure(int size) {
    boolean busy = !run.only().contains("idle");
    boolean largest = size == sizes.getLast();
    String advertSeconds = run.only().contains("fast") ? "0.01" : "1";
    var file = new VariedServices(size, run.eventRange().seed(), busy);
    List<CommandTarget> targets = new ArrayList<>();
    try {
      launchers.forEach(launcher -> targets.add(new CommandTarget(launcher, file, advertSeconds)));
      String column = column(size);
      note("start", column, targets, CommandTarget::start);
      if (largest) {
        fill(targets, busy ? run.fullOrQuick(1_000_000, 100_000) : 1);
        BenchRun.sleep(run.seconds(35, 5));
        note("connections", column, targets, CommandTarget::connections);
      }
      note("resident MB before the commands", column, targets, CommandTarget::residentMegabytes);
      long begin = System.nanoTime();
      List<Integer> earlierPauses = targets.stream().map(t -> t.pauses().size()).toList();
      commands.forEach(command -> time(command, size, targets));
      note("resident MB after them", column, targets, CommandTarget::residentMegabytes);
      if (largest && !run.quick()) {
        BenchRun.sleep(Duration.ofMinutes(1));
        note("resident MB a minute later", column, targets, CommandTarget::residentMegabytes);
      }
      double interval = 1e3 * Double.parseDouble(advertSeconds);
      note(
          "longest delay of an advert",
          column,
          targets,
          t -> Math.max(0, t.maxAdvertGapMillis(begin) - interval));
      note(
          "longest pause of the daemon",
          column,
          targets,
          t ->
              t.pauses().stream()
                  .skip(earlierPauses.get(targets.indexOf(t)))
                  .reduce(0.0, Math::max));
    } finally {
      targets.forEach(CommandTarget::close);
    }
  }

  private static void fill(List<CommandTarget> targets, int connections) {
    List<SyntheticClients> clients = targets.stream().map(t -> t.connect(connections)).toList();
    try {
      Await.until(
          "the connections",
          Duration.ofMinutes(3),
          () -> clients.stream().allMatch(SyntheticClients::isDone));
    } finally {
      clients.forEach(SyntheticClients::close);
    }
  }

  private void time(TimedCommand command, int size, List<CommandTarget> targets) {
    Map<CommandTarget, List<CommandTarget.Call>> calls = new HashMap<>();
    double spent = 0;
    for (int round = 0; round < 3 && spent < REPEAT_MILLIS * targets.size(); round++) {
      for (CommandTarget target : round % 2 == 0 ? targets : targets.reversed()) {
        CommandTarget.Call call = target.call(command.words());
        calls.computeIfAbsent(target, _ -> new ArrayList<>()).add(call);
        spent += call.millis();
        if (call.status() != 0) {
          statuses.put(command.words(), " (status " + call.status() + ")");
        }
        if (!command.undo().isEmpty()) {
          spent += target.call(command.undo()).millis();
        }
      }
    }
    note(
        command.words(),
        column(size),
        targets,
        t -> median(calls.getOrDefault(t, List.of()), CommandTarget.Call::millis));
    if (size == sizes.getLast()) {
      note(
          command.words(),
          "CPU",
          targets,
          t -> median(calls.getOrDefault(t, List.of()), CommandTarget.Call::cpuMillis));
    }
  }

  private static double median(
      List<CommandTarget.Call> calls, ToDoubleFunction<CommandTarget.Call> figure) {
    return Spread.of(calls.stream().map(figure::applyAsDouble).toList()).median();
  }

  private void note(
      String row,
      String column,
      List<CommandTarget> targets,
      ToDoubleFunction<CommandTarget> figure) {
    rows.computeIfAbsent(row, _ -> new HashMap<>())
        .put(column, targets.stream().map(figure::applyAsDouble).toList());
  }

  private static String column(int size) {
    return String.format(Locale.ROOT, "%,d services", size);
  }

  private void print() {
    run.text(
        "Times are in ms. Seed %d. Builds: %s.",
        run.eventRange().seed(),
        String.join(" → ", launchers.stream().map(Path::toString).toList()));
    List<String> columns = new ArrayList<>(sizes.stream().map(CommandBench::column).toList());
    columns.add("CPU");
    List<String> head = new ArrayList<>(columns);
    head.addFirst("");
    head.add("growth");
    try (Table table = run.table(head.toArray(String[]::new))) {
      rows.forEach((row, figures) -> {
        List<String> cells = new ArrayList<>(List.of(row + statuses.getOrDefault(row, "")));
        columns.forEach(column -> cells.add(cell(figures.getOrDefault(column, List.of()))));
        boolean namesOne = commands.stream().anyMatch(c -> c.namesOne() && c.words().equals(row));
        cells.add(namesOne ? growth(figures) : "");
        table.row(cells.toArray());
      });
    }
  }

  private static String cell(List<Double> builds) {
    String figures =
        String.join(
            " → ", builds.stream().map(f -> String.format(Locale.ROOT, "%,.0f", f)).toList());
    return builds.size() == 2 && builds.getFirst() >= 1
        ? String.format(Locale.ROOT, "%s, × %.2f", figures, builds.getLast() / builds.getFirst())
        : figures;
  }

  /** Returns each build's time with the most services, divided by that with the fewest. */
  private String growth(Map<String, List<Double>> figures) {
    List<Double> few = figures.getOrDefault(column(sizes.getFirst()), List.of());
    List<Double> many = figures.getOrDefault(column(sizes.getLast()), List.of());
    return String.join(
        " → ",
        IntStream.range(0, few.size())
            .mapToObj(i -> String.format(Locale.ROOT, "%.1f", many.get(i) / few.get(i)))
            .toList());
  }
}
