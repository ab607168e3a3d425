package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.search.Simulator.Detail;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The command line of {@code ./dev sim}. With {@code --seeds} it runs the random scenarios of many
 * seeds, and prints the coverage and the failures. With {@code --replay} it runs one seed, and
 * prints what happens.
 */
public final class Main {
  private static final String USAGE =
      """
      usage: ./dev sim --seeds N [--first SEED]
             ./dev sim --replay SEED [--faults 1,3] [--detail story|trace|everything]
      """;
  private static final Set<String> OPTIONS =
      Set.of("--seeds", "--first", "--replay", "--faults", "--detail");

  private Main() {}

  /**
   * Exits with 0 if all invariants held, with 1 after a violation, and with 2 after invalid
   * arguments.
   */
  public static void main(String[] arguments) {
    // This has an effect only on the classes that are not loaded yet, which the director's are not.
    Main.class.getClassLoader().setPackageAssertionStatus("dev.sluice", true);
    System.exit(run(List.of(arguments), System.out, System.err));
  }

  static int run(List<String> arguments, PrintStream out, PrintStream err) {
    BooleanSupplier command;
    try {
      command = parse(arguments, out);
    } catch (IllegalArgumentException e) {
      err.print("sim: " + e.getMessage() + "\n" + USAGE);
      return 2;
    }
    return command.getAsBoolean() ? 0 : 1;
  }

  private static BooleanSupplier parse(List<String> arguments, PrintStream out) {
    Map<String, String> options = new HashMap<>();
    for (int i = 0; i < arguments.size(); i += 2) {
      if (!OPTIONS.contains(arguments.get(i)) || i + 1 == arguments.size()) {
        throw new IllegalArgumentException("'" + arguments.get(i) + "' is no option with a value");
      }
      options.put(arguments.get(i), arguments.get(i + 1));
    }
    if (options.containsKey("--replay")) {
      FaultScenario scenario = scenario(number(options.get("--replay")), options.get("--faults"));
      Detail detail = detail(options.getOrDefault("--detail", "story"));
      return () -> replay(scenario, detail, out);
    }
    long seeds = number(options.getOrDefault("--seeds", "0"));
    long first = number(options.getOrDefault("--first", "1"));
    if (seeds == 0) {
      throw new IllegalArgumentException("say how many seeds to play, or which one to replay");
    }
    return () -> search(first, seeds, out);
  }

  private static long number(String token) {
    if (!token.matches("[0-9]{1,18}")) {
      throw new IllegalArgumentException("'" + token + "' is not a number of up to 18 digits");
    }
    return Long.parseLong(token);
  }

  private static Detail detail(String token) {
    return Stream.of(Detail.values())
        .filter(detail -> detail.name().equalsIgnoreCase(token))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("'" + token + "' is no detail"));
  }

  /**
   * Returns the scenario of a seed.
   *
   * @param faults the comma-separated numbers of the faults to keep, counted from 1; "0" keeps
   *     none, and null keeps all
   */
  private static FaultScenario scenario(long seed, @Nullable String faults) {
    FaultScenario scenario = RandomScenarios.of(seed);
    if (faults == null) {
      return scenario;
    }
    List<Fault> kept = new ArrayList<>();
    for (String token : faults.split(",", -1)) {
      long number = number(token);
      if (number > scenario.faults().size()) {
        throw new IllegalArgumentException(
            "this seed has only " + scenario.faults().size() + " faults");
      }
      if (number > 0) {
        kept.add(scenario.faults().get((int) number - 1));
      }
    }
    return scenario.with(kept);
  }

  private static boolean replay(FaultScenario scenario, Detail detail, PrintStream out) {
    Simulator.Result result = new Simulator().play(scenario, detail);
    out.print(Search.formatRun(scenario, result));
    return result.violation() == null;
  }

  private static boolean search(long first, long seeds, PrintStream out) {
    var simulator = new Simulator();
    Search.Outcome outcome = Search.of(simulator, first, seeds);
    RunCoverage coverage = outcome.coverage();
    print(out, "states reached", CoveragePoint.values(), coverage::count);
    print(out, "invariants applied", Invariant.values(), coverage::count);
    print(out, "failed clients excused", Excuse.values(), coverage::count);
    print(out, "stalls of more than 2 s excused", Excuse.values(), coverage::stalls);
    out.printf(
        "in all: %d failed clients, and %d stalls%n",
        Stream.of(Excuse.values()).mapToLong(coverage::count).sum(),
        Stream.of(Excuse.values()).mapToLong(coverage::stalls).sum());
    SortedMap<Long, Violation> failures = outcome.failures();
    if (!failures.isEmpty()) {
      out.println();
      out.println(
          Search.report(
              simulator, failures.firstKey(), failures.firstEntry().getValue().invariant()));
      list(failures, out);
    }
    out.printf(
        "seeds %d to %d: %d passed, %d failed%n",
        first, first + seeds - 1, seeds - failures.size(), failures.size());
    return failures.isEmpty();
  }

  private static <T> void print(PrintStream out, String heading, T[] all, ToLongFunction<T> count) {
    out.println(heading);
    for (T one : all) {
      out.printf("%12d  %s%n", count.applyAsLong(one), one);
    }
  }

  private static void list(SortedMap<Long, Violation> failures, PrintStream out) {
    Map<String, List<String>> byKind = new TreeMap<>();
    failures.forEach((seed, violation) ->
        byKind
            .computeIfAbsent(violation.kind(), _ -> new ArrayList<>())
            .add("  seed " + seed + ": " + violation.getMessage()));
    byKind.forEach((kind, lines) -> {
      out.println(kind + " (" + lines.size() + ")");
      lines.forEach(out::println);
    });
  }
}
