package dev.sluice.bench;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Spread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Implements {@code ./dev bench --against CHECKOUT}, which compares this build with another one.
 * The two builds take turns to run the same benchmark several times, each in its own JVM. The
 * tables are then printed once, with both medians and their ratio in each numeric cell.
 *
 * <p>The class parses the text that a benchmark prints, so that it can compare with a checkout of
 * any age. {@link Main} calls it on the main thread.
 */
final class BuildComparison {
  /** The number of runs of each build. The builds alternate in going first. */
  private static final int ROUNDS = 4;

  private static final int QUICK_ROUNDS = 2;

  /** The benchmark that counts instructions. Its figures repeat, so one run is enough. */
  private static final String COUNTING = "ipvs";

  /** A median with its spread, or a cell that is a number. */
  private static final Pattern FIGURE =
      Pattern.compile(
          "(-?[\\d,.]+) \\(-?[\\d,.]+ ?\\.\\. ?-?[\\d,.]+[^)]*\\)|^ *([+-]?[\\d,.]+) *$");

  private final BenchRun run;
  private final Path other;

  /** Compares the build of this run with that of another checkout. */
  BuildComparison(BenchRun run, Path other) {
    this.run = run;
    this.other = other;
  }

  private static Path jar(Path checkout) {
    // Older checkouts have their modules at the top.
    String module = Files.exists(checkout.resolve("bench/pom.xml")) ? "bench" : "testing/bench";
    return checkout.resolve(module).resolve("target/sluice-bench.jar");
  }

  /** Prints {@code other → this}, and the ratio of the runs that stood side by side. */
  void measure(String name) {
    List<Map<String, String>> before = new ArrayList<>();
    List<Map<String, String>> after = new ArrayList<>();
    int rounds = name.equals(COUNTING) ? 1 : run.fullOrQuick(ROUNDS, QUICK_ROUNDS);
    for (int round = 0; round < rounds; round++) {
      if (round % 2 == 0) {
        before.add(measure(other, name));
        if (before.getFirst().isEmpty()) {
          run.text("%s has no such measurement; run it without --against.", other);
          return;
        }
        after.add(measure(run.root(), name));
      } else {
        after.add(measure(run.root(), name));
        before.add(measure(other, name));
      }
    }
    run.text(
        "%s → %s, × the ratio (least .. most); medians of %d runs each.",
        other, run.root(), rounds);
    after.getFirst().forEach((key, line) -> run.out().println(merged(key, line, before, after)));
    before
        .getFirst()
        .forEach((key, line) -> {
          if (!after.getFirst().containsKey(key)) {
            run.out().println("only in " + other + ": " + line);
          }
        });
  }

  /**
   * Runs a benchmark of one checkout, and returns its output lines by their keys. The map is empty
   * if the checkout does not have that benchmark.
   */
  private Map<String, String> measure(Path checkout, String name) {
    // These need only a launcher, so they also measure checkouts that do not have them.
    boolean counting = name.equals(COUNTING);
    Path jar = jar(counting || name.startsWith("load-") ? run.root() : checkout);
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=dev.sluice.linux",
                "-Dsluice.root=" + (counting ? run.root() : checkout),
                "--module-path",
                jar.resolveSibling("module-path") + ":" + jar,
                "--module",
                "dev.sluice.bench/dev.sluice.bench.Main",
                name));
    if (counting) {
      command.addAll(List.of("--launcher", checkout.resolve("sluice").toString()));
    }
    if (!run.only().isEmpty()) {
      command.addAll(List.of("--only", String.join(",", run.only())));
    }
    if (run.quick()) {
      command.add("--quick");
    }
    try {
      Process process =
          new ProcessBuilder(command)
              .directory(checkout.toFile())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int status = process.waitFor();
      if (status == Main.USAGE) {
        return Map.of();
      }
      if (status != 0) {
        throw new IllegalStateException(checkout + " cannot measure " + name + ": " + text);
      }
      return keyed(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while " + checkout + " measured " + name, e);
    }
  }

  /**
   * Gives each output line a key that matches the same line of another run: the table's header and
   * the row's first cell, with the numbers masked.
   */
  static Map<String, String> keyed(String text) {
    Map<String, String> lines = new LinkedHashMap<>();
    Map<String, Integer> seen = new HashMap<>();
    String head = "";
    for (String line : text.lines().skip(3).toList()) {
      boolean row = line.startsWith("|");
      head = !row ? "" : head.isEmpty() ? line : head;
      String label = row ? line.split("\\|", -1)[1] : line;
      // Older builds write how many runs there were, too: "3 (2 .. 4, n=5)".
      String key = head + "\n" + label.replaceAll("([\\d.,]|, n=)+", "#");
      lines.put(key + "\n" + seen.merge(key, 1, Integer::sum), line);
    }
    return lines;
  }

  private static String merged(
      String key, String line, List<Map<String, String>> before, List<Map<String, String>> after) {
    String[] cells = line.split("\\|", -1);
    // The first cell of a row says what it is about.
    for (int i = cells.length == 1 ? 0 : 2; i < cells.length; i++) {
      Matcher figure = FIGURE.matcher(cells[i]);
      List<Double> old = figures(before, key, i);
      List<Double> now = figures(after, key, i);
      if (figure.find() && old.size() == now.size() && !old.equals(now)) {
        cells[i] = cells[i].replace(figure.group().strip(), compared(old, now));
      }
    }
    return String.join("|", cells);
  }

  /** The figure of each run that has one. */
  private static List<Double> figures(List<Map<String, String>> runs, String key, int cell) {
    List<Double> figures = new ArrayList<>();
    for (Map<String, String> run : runs) {
      String[] cells = run.getOrDefault(key, "").split("\\|", -1);
      Matcher figure = FIGURE.matcher(cell < cells.length ? cells[cell] : "");
      if (figure.find()) {
        String number = figure.group(1) == null ? figure.group(2) : figure.group(1);
        figures.add(Double.valueOf(number.replace(",", "")));
      }
    }
    return figures;
  }

  private static String compared(List<Double> old, List<Double> now) {
    String both = "%s → %s".formatted(median(old), median(now));
    // No ratio for what is lost in the noise around zero.
    if (Stream.of(old, now).flatMap(List::stream).anyMatch(figure -> figure <= 0)) {
      return both;
    }
    Spread ratio =
        Spread.of(IntStream.range(0, old.size()).mapToObj(i -> now.get(i) / old.get(i)).toList());
    return String.format(
        Locale.ROOT, "%s, × %.2f (%.2f .. %.2f)", both, ratio.median(), ratio.low(), ratio.high());
  }

  private static String median(List<Double> figures) {
    double median = Spread.of(figures).median();
    double size = Math.abs(median);
    return String.format(Locale.ROOT, size < 10 ? "%.2f" : size < 100 ? "%.1f" : "%.0f", median);
  }
}
