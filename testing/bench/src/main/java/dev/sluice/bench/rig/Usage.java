package dev.sluice.bench.rig;

import dev.sluice.lab.LabProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The processor time that programs and their children have used so far, by proc(5).
 *
 * @param seconds processor time
 * @param userSeconds the part of it outside the kernel, in hundredths
 */
public record Usage(double seconds, double userSeconds) {
  /** sysconf(_SC_CLK_TCK) on every Linux that Java runs on. */
  private static final double TICKS_PER_SECOND = 100;

  private static final int UTIME = 11;
  private static final int STIME = 12;

  /** The usage of a program. */
  public static Usage of(LabProcess process) {
    return of(List.of(process));
  }

  /** The usage of several programs together. */
  public static Usage of(List<LabProcess> processes) {
    return ofIds(processes.stream().map(LabProcess::pid).toList());
  }

  /** The usage of this JVM. */
  public static Usage ofThisProcess() {
    return ofIds(List.of(ProcessHandle.current().pid()));
  }

  private static Usage ofIds(List<Long> pids) {
    double seconds = 0;
    double user = 0;
    for (long pid : withChildren(pids)) {
      String stat = String.join("", lines(Path.of("/proc/" + pid + "/stat")));
      if (!stat.isEmpty()) {
        // The fields stand after the name, which may hold anything.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double inUser = Long.parseLong(fields[UTIME]) / TICKS_PER_SECOND;
        double ticks = inUser + Long.parseLong(fields[STIME]) / TICKS_PER_SECOND;
        user += inUser;
        // The ticks are whole ones; the scheduler's account lacks the threads that have ended.
        seconds += Math.max(ticks, scheduled(pid));
      }
    }
    return new Usage(seconds, user);
  }

  private static double scheduled(long pid) {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      return threads
              .flatMap(thread -> lines(thread.resolve("schedstat")).stream())
              .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(' '))))
              .sum()
          / 1e9;
    } catch (IOException _) {
      return 0;
    }
  }

  /** The usage between the two. */
  public Usage since(Usage before) {
    return new Usage(seconds - before.seconds, userSeconds - before.userSeconds);
  }

  /**
   * The memory of a program with its children in MB, as its proportional set size: shared pages
   * count by their share, and the plane's tables as far as the daemon maps them.
   */
  public static double megabytes(LabProcess process) {
    return withChildren(List.of(process.pid())).stream()
            .flatMap(pid -> lines(Path.of("/proc/" + pid + "/smaps_rollup")).stream())
            .filter(line -> line.startsWith("Pss:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
            .sum()
        / 1024.0;
  }

  private static List<Long> withChildren(List<Long> pids) {
    return pids.stream()
        .flatMap(pid -> ProcessHandle.of(pid).stream())
        .flatMap(one -> Stream.concat(Stream.of(one), one.descendants()))
        .map(ProcessHandle::pid)
        .toList();
  }

  /** Nothing where the process has ended meanwhile. */
  static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException _) {
      return List.of();
    }
  }
}
