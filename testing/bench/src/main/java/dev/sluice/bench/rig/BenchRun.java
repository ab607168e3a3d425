package dev.sluice.bench.rig;

import dev.sluice.lab.LabDirector;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The options of one invocation of {@code ./dev bench}, which every benchmark receives, with
 * helpers for printing tables and for timing.
 *
 * @param root the checkout whose build is measured
 * @param launcher the program that starts the measured daemon
 * @param quick whether to run fewer and shorter rounds, which shows only that everything works, and
 *     large differences
 * @param out the stream for the tables
 * @param eventRange the events to play, if a benchmark has seeded events
 * @param only the names of the rows to measure, or empty for all rows
 * @param beside the launcher of another build that runs at the same time, or null
 * @param after the seconds of load after which to measure, in ascending order, or empty for the
 *     default
 * @param faults the options that only the benchmark {@code faults} has
 */
public record BenchRun(
    Path root,
    Path launcher,
    boolean quick,
    PrintStream out,
    EventRange eventRange,
    List<String> only,
    @Nullable Path beside,
    List<Integer> after,
    FaultOptions faults) {

  /** The same run with the daemons of another build. */
  public BenchRun withLauncher(Path other) {
    return new BenchRun(root, other, quick, out, eventRange, only, beside, after, faults);
  }

  /** Whether the row with this name is to be measured. */
  public boolean includes(String row) {
    return only.isEmpty() || only.contains(row);
  }

  /** One of two numbers, by whether the run is quick. */
  public int fullOrQuick(int thorough, int inQuick) {
    return quick ? inQuick : thorough;
  }

  /** One of two times in seconds, by whether the run is quick. */
  public Duration seconds(int thorough, int inQuick) {
    return Duration.ofSeconds(fullOrQuick(thorough, inQuick));
  }

  /** sluice, and Debian's keepalived to compare with. */
  public Map<String, LabDirector.Program> programs() {
    var programs = new LinkedHashMap<String, LabDirector.Program>();
    programs.put("sluice", new LabDirector.Program.Sluice(launcher()));
    programs.put("keepalived", LabDirector.Program.keepalived());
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

  /** Sleeps for the whole time, even if the thread is interrupted. */
  public static void sleep(Duration time) {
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
