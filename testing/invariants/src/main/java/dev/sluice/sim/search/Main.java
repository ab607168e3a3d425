package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Story;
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

/** {@code ./dev sim}. */
public final class Main {
  private static final String USAGE =
      """
      usage: ./dev sim --seeds N [--first SEED]
             ./dev sim --replay SEED [--faults 1,3] [--detail story|trace|everything]
      """;
  private static final Set<String> OPTIONS =
      Set.of("--seeds", "--first", "--replay", "--faults", "--detail");

  private Main() {}

  /** Exits with 0 if all invariants held, 1 after a violation, 2 after wrong words. */
  public static void main(String[] words) {
    System.exit(run(List.of(words), System.out, System.err));
  }

  static int run(List<String> words, PrintStream out, PrintStream err) {
    BooleanSupplier command;
    try {
      command = parse(words, out);
    } catch (IllegalArgumentException e) {
      err.print("sim: " + e.getMessage() + "\n" + USAGE);
      return 2;
    }
    return command.getAsBoolean() ? 0 : 1;
  }

  private static BooleanSupplier parse(List<String> words, PrintStream out) {
    Map<String, String> options = new HashMap<>();
    for (int i = 0; i < words.size(); i += 2) {
      if (!OPTIONS.contains(words.get(i)) || i + 1 == words.size()) {
        throw new IllegalArgumentException("'" + words.get(i) + "' is no option with a value");
      }
      options.put(words.get(i), words.get(i + 1));
    }
    if (options.containsKey("--replay")) {
      Story story = story(number(options.get("--replay")), options.get("--faults"));
      Detail detail = detail(options.getOrDefault("--detail", "story"));
      return () -> replay(story, detail, out);
    }
    long seeds = number(options.getOrDefault("--seeds", "0"));
    long first = number(options.getOrDefault("--first", "1"));
    if (seeds == 0) {
      throw new IllegalArgumentException("say how many seeds to play, or which one to replay");
    }
    return () -> search(first, seeds, out);
  }

  private static long number(String word) {
    if (!word.matches("[0-9]{1,18}")) {
      throw new IllegalArgumentException("'" + word + "' is not a number of up to 18 digits");
    }
    return Long.parseLong(word);
  }

  private static Detail detail(String word) {
    return Stream.of(Detail.values())
        .filter(detail -> detail.name().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("'" + word + "' is no detail"));
  }

  /** {@code faults}: the numbers of those to keep, from 1 on; 0: none; null: all. */
  private static Story story(long seed, @Nullable String faults) {
    Story story = RandomStories.of(seed);
    if (faults == null) {
      return story;
    }
    List<Fault> kept = new ArrayList<>();
    for (String word : faults.split(",", -1)) {
      long number = number(word);
      if (number > story.faults().size()) {
        throw new IllegalArgumentException(
            "this seed has only " + story.faults().size() + " faults");
      }
      if (number > 0) {
        kept.add(story.faults().get((int) number - 1));
      }
    }
    return story.with(kept);
  }

  private static boolean replay(Story story, Detail detail, PrintStream out) {
    Simulator.Result result = new Simulator().play(story, detail);
    out.print(Search.tell(story, result));
    return result.violation() == null;
  }

  private static boolean search(long first, long seeds, PrintStream out) {
    var simulator = new Simulator();
    Search.Outcome outcome = Search.of(simulator, first, seeds);
    Findings findings = outcome.findings();
    print(out, "states reached", Landmark.values(), findings::count);
    print(out, "invariants applied", Invariant.values(), findings::count);
    print(out, "failed clients excused", Excuse.values(), findings::count);
    print(out, "stalls of more than 2 s excused", Excuse.values(), findings::stalls);
    out.printf(
        "in all: %d failed clients, and %d stalls%n",
        Stream.of(Excuse.values()).mapToLong(findings::count).sum(),
        Stream.of(Excuse.values()).mapToLong(findings::stalls).sum());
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
