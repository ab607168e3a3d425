package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Table;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark {@code faults}: what clients lose when a director only half works, and whether
 * anything moves the VIP that must not. It plays the {@link Fault}s in each {@link FaultSetup} with
 * one set of daemons for each balancer. See docs/development/benchmarks.md#partial-faults.
 */
public final class FaultsBench {
  /** The two tables. */
  private enum Part {
    PARTIAL("partial faults", Fault.PARTIAL),
    STAY("what must move nothing", Fault.STAY);

    private final String title;

    @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
    private final List<Fault> faults;

    Part(String title, List<Fault> faults) {
      this.title = title;
      this.faults = faults;
    }
  }

  /** What runs on the directors: this build, that of {@code --against}, or the reference. */
  private enum Balancer {
    SLUICE,
    AGAINST,
    KEEPALIVED
  }

  private final BenchRun run;
  private final Duration limit;
  private final List<Fault> faults;
  private final List<Balancer> balancers;
  private final List<String> findings = new ArrayList<>();

  /** The cells of the last table, by the title of their row. */
  private final Map<String, Map<Balancer, String>> comparison = new LinkedHashMap<>();

  FaultsBench(BenchRun run) {
    this.run = run;
    limit = Duration.ofSeconds(run.faults().limitSeconds());
    // A table's name stands for all its rows.
    List<Fault> named =
        Stream.of(Part.values())
            .flatMap(part ->
                part.faults.stream()
                    .filter(fault ->
                        run.only().contains(fault.name())
                            || run.only().contains(Selection.optionName(part))))
            .toList();
    faults = named.isEmpty() ? allFaults().toList() : named;
    balancers = TakeoverBench.selected(run, Balancer.values(), Selection::optionName);
  }

  private static Stream<Fault> allFaults() {
    return Stream.of(Part.values()).flatMap(part -> part.faults.stream());
  }

  /** Prints the tables, and exits with status 1 if this build has missed a target. */
  public static void run(BenchRun run) {
    TakeoverBench.demandKnown(
        run,
        Stream.concat(
                Stream.<Enum<?>[]>of(FaultSetup.values(), Balancer.values(), Part.values())
                    .flatMap(Stream::of)
                    .map(Selection::optionName),
                allFaults().map(Fault::name))
            .toList());
    List<String> findings = new FaultsBench(run).measure();
    findings.forEach(finding -> run.text("%s", finding));
    if (!findings.isEmpty()) {
      System.exit(1);
    }
  }

  /** Prints the tables, and returns the targets that this build has missed. */
  List<String> measure() {
    run.text(
        "%d new connections a second, from clients that wait for %d s. A fault lasts up to %d s."
            + " Counts are sums over %d run(s). The daemons' logs are in %s.",
        FaultPlayer.RATE,
        TakeoverMatrix.REQUEST_TIMEOUT.toSeconds(),
        limit.toSeconds(),
        run.faults().runs(),
        logFolder());
    boolean measured = false;
    for (FaultSetup setup :
        TakeoverBench.selected(run, FaultSetup.values(), Selection::optionName)) {
      for (Balancer balancer : balancers) {
        List<Fault> rows = rows(setup, balancer);
        if (!rows.isEmpty() && canRun(setup, balancer)) {
          measured = true;
          try (var daemons = new Daemons(setup, balancer)) {
            Stream.of(Part.values()).forEach(part -> printTable(daemons, part, rows));
          }
        }
      }
    }
    if (!measured) {
      TakeoverBench.refuse(
          "--only leaves nothing to measure; docs/development/benchmarks.md lists the rows of each set-up");
    }
    printComparison();
    return findings;
  }

  private List<Fault> rows(FaultSetup setup, Balancer balancer) {
    return faults.stream()
        .filter(fault -> fault.fits().test(setup))
        .filter(fault ->
            balancer != Balancer.KEEPALIVED || (setup.isPair() && !fault.mustMoveNothing()))
        .toList();
  }

  private boolean canRun(FaultSetup setup, Balancer balancer) {
    if (balancer == Balancer.AGAINST && run.faults().against() == null) {
      return false;
    }
    if (setup.hasOldPeer() && run.beside() == null) {
      run.text("Left out: %s needs --beside with an older launcher.", Selection.optionName(setup));
      return false;
    }
    if (balancer == Balancer.KEEPALIVED
        && Stream.of("keepalived", "haproxy").anyMatch(p -> ExternalCommand.find(p).isEmpty())) {
      run.text("Left out: the reference needs keepalived and haproxy; ./dev setup installs them.");
      return false;
    }
    return true;
  }

  private @Nullable Path launcher(Balancer balancer) {
    Path against = run.faults().against();
    return switch (balancer) {
      case SLUICE -> run.launcher();
      case AGAINST -> against == null ? null : against.resolve("sluice");
      case KEEPALIVED -> null;
    };
  }

  private String title(Balancer balancer) {
    return switch (balancer) {
      case SLUICE -> "sluice";
      case AGAINST -> String.valueOf(run.faults().against());
      case KEEPALIVED -> MatrixColumn.HAPROXY.title;
    };
  }

  private void printTable(Daemons daemons, Part part, List<Fault> rows) {
    if (rows.stream().noneMatch(part.faults::contains)) {
      return;
    }
    String setup = Selection.optionName(daemons.setup);
    run.text(
        "### `%s`, %s: %s, %s", setup, daemons.setup.title, title(daemons.balancer), part.title);
    String[] head =
        Stream.concat(Stream.of("row"), FaultFigures.HEAD.stream()).toArray(String[]::new);
    try (Table table = run.table(head)) {
      for (Fault fault : rows.stream().filter(part.faults::contains).toList()) {
        FaultFigures figures = daemons.play(fault);
        String row = "`%s`: %s".formatted(fault.name(), fault.title());
        table.row(Stream.concat(Stream.of(row), figures.cells().stream()).toArray());
        if (part == Part.PARTIAL) {
          comparison
              .computeIfAbsent("`%s`, %s".formatted(setup, row), _ -> new HashMap<>())
              .put(
                  daemons.balancer,
                  String.format(Locale.ROOT, "%,d / %s", figures.failed(), figures.outage()));
        }
        if (daemons.balancer == Balancer.SLUICE) {
          checkTargets(daemons.setup, fault, figures);
        }
      }
    }
  }

  private void checkTargets(FaultSetup setup, Fault fault, FaultFigures figures) {
    String row = Selection.optionName(setup) + "," + fault.name();
    if (fault.mustMoveNothing() && figures.moves() > 0) {
      findings.add("%s: %d move(s) of the VIP or its route class".formatted(row, figures.moves()));
    }
    if (!fault.mustMoveNothing() && !figures.isServedWithin(setup.target())) {
      findings.add(
          "%s: clients were not served again within %d s"
              .formatted(row, setup.target().toSeconds()));
    }
    if (!figures.hasReturned()) {
      findings.add(
          "%s: the lab was not as before %d s after the repair"
              .formatted(row, FaultPlayer.RETURN_LIMIT.toSeconds()));
    }
  }

  private void printComparison() {
    List<Balancer> columns =
        balancers.stream()
            .filter(each -> comparison.values().stream().anyMatch(row -> row.containsKey(each)))
            .toList();
    if (columns.size() < 2) {
      return;
    }
    run.text("### Failed requests / seconds until new clients are served again");
    String[] head =
        Stream.concat(Stream.of("row"), columns.stream().map(this::title)).toArray(String[]::new);
    try (Table table = run.table(head)) {
      comparison.forEach((row, cells) ->
          table.row(
              Stream.concat(
                      Stream.of(row), columns.stream().map(each -> cells.getOrDefault(each, "")))
                  .toArray()));
    }
  }

  private Path logFolder() {
    return run.root().resolve(".build/faults");
  }

  /** The lab of one balancer in one set-up. It is built anew only if it has not returned. */
  private final class Daemons implements AutoCloseable {
    final FaultSetup setup;
    final Balancer balancer;
    private @Nullable Lab lab;
    private @Nullable FaultPlayer player;

    Daemons(FaultSetup setup, Balancer balancer) {
      this.setup = setup;
      this.balancer = balancer;
    }

    FaultFigures play(Fault fault) {
      List<FaultFigures.Run> runs = new ArrayList<>();
      var log = new StringBuilder();
      while (runs.size() < run.faults().runs()) {
        FaultPlayer ready = readyPlayer();
        runs.add(ready.play(fault));
        save(fault, log.append(ready.takeLog()));
        if (runs.getLast().returnNanos() == FaultFigures.Run.NEVER) {
          close();
        }
      }
      return new FaultFigures(runs, limit);
    }

    private FaultPlayer readyPlayer() {
      if (player == null) {
        lab = Lab.open();
        Path peer = setup.hasOldPeer() ? run.beside() : null;
        player = new FaultPlayer(FaultLab.start(lab, setup, launcher(balancer), peer), limit);
      }
      return player;
    }

    private void save(Fault fault, CharSequence log) {
      String name =
          "%s.%s.%s.log"
              .formatted(Selection.optionName(setup), fault.name(), Selection.optionName(balancer));
      try {
        Files.writeString(Files.createDirectories(logFolder()).resolve(name), log);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      if (lab != null) {
        lab.close();
      }
      lab = null;
      player = null;
    }
  }
}
