package dev.sluice.bench.rig;

import dev.sluice.lab.Director;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A run of {@code ./dev bench}.
 *
 * @param root the checkout whose build is measured
 * @param launcher the program that starts the measured daemon
 * @param quick fewer and shorter rounds: shows that everything works, and large differences
 * @param out for the tables
 * @param piece the events to play, where a measurement has seeded ones
 * @param only the rows to measure, where a measurement has names for them; empty: all
 * @param beside the launcher of another build that runs at the same time; null: none
 * @param after the seconds of load after which to measure, ascending; empty: the default
 */
public record Run(
    Path root,
    Path launcher,
    boolean quick,
    PrintStream out,
    Piece piece,
    List<String> only,
    @Nullable Path beside,
    List<Integer> after) {

  /** The same run with the daemons of another build. */
  public Run withLauncher(Path other) {
    return new Run(root, other, quick, out, piece, only, beside, after);
  }

  /** Whether the row with this name is to be measured. */
  public boolean includes(String row) {
    return only.isEmpty() || only.contains(row);
  }

  /** One of two numbers, by whether the run is quick. */
  public int number(int thorough, int inQuick) {
    return quick ? inQuick : thorough;
  }

  /** One of two times in seconds, by whether the run is quick. */
  public Duration seconds(int thorough, int inQuick) {
    return Duration.ofSeconds(number(thorough, inQuick));
  }

  /** sluice, and Debian's keepalived to compare with. */
  public Map<String, Director.Program> programs() {
    var programs = new LinkedHashMap<String, Director.Program>();
    programs.put("sluice", new Director.Program.Sluice(launcher()));
    programs.put("keepalived", Director.Program.keepalived());
    return programs;
  }

  /** Begins a table. */
  public Table table(String... head) {
    return new Table(out, List.of(head));
  }

  /** Begins a table of rows that each have a name and a {@link Spread}. */
  public Table figures(String what) {
    return table(what, "median (least .. most)");
  }

  /** Prints a line of text, and an empty one. */
  public void text(String format, Object... arguments) {
    out.printf(format + "%n%n", arguments);
  }

  /** Lets time pass that is measured. */
  public static void pass(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() - end < 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  /** How long it takes, in milliseconds. */
  public static double millis(Runnable task) {
    long begin = System.nanoTime();
    task.run();
    return millisSince(begin);
  }

  /** Since a time of {@link System#nanoTime}, in milliseconds. */
  public static double millisSince(long begin) {
    return (System.nanoTime() - begin) / 1e6;
  }
}
