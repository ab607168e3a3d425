package dev.sluice.bench.rig;

import dev.sluice.lab.LabProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The CPU time that a process and its children have used so far, read from proc(5).
 *
 * @param seconds the CPU time, in user and kernel mode together
 */
public record CpuUsage(double seconds) {
  /** sysconf(_SC_CLK_TCK) on every Linux that Java runs on. */
  private static final double TICKS_PER_SECOND = 100;

  private static final int UTIME = 11;
  private static final int STIME = 12;

  /** The usage of a program. */
  public static CpuUsage of(LabProcess process) {
    double seconds = 0;
    for (long pid : withChildren(process)) {
      String stat = String.join("", lines(Path.of("/proc/" + pid + "/stat")));
      if (!stat.isEmpty()) {
        // The fields stand after the name, which may hold anything.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        double ticks =
            (Long.parseLong(fields[UTIME]) + Long.parseLong(fields[STIME])) / TICKS_PER_SECOND;
        // The tick counts are coarse, and the scheduler's statistics lack threads that have ended,
        // so take the larger value.
        seconds += Math.max(ticks, scheduled(pid));
      }
    }
    return new CpuUsage(seconds);
  }

  private static double scheduled(long pid) {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      return seconds(threads);
    } catch (IOException _) {
      return 0;
    }
  }

  /** The usage of a program's living threads whose names begin like this. */
  public static CpuUsage ofThreads(LabProcess process, String prefix) {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
      return new CpuUsage(
          seconds(
              threads.filter(t -> String.join("", lines(t.resolve("comm"))).startsWith(prefix))));
    } catch (IOException e) {
      throw new UncheckedIOException(process + " has ended", e);
    }
  }

  private static double seconds(Stream<Path> threads) {
    return threads
            .flatMap(thread -> lines(thread.resolve("schedstat")).stream())
            .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(' '))))
            .sum()
        / 1e9;
  }

  /** The usage between the two. */
  public CpuUsage since(CpuUsage before) {
    return new CpuUsage(seconds - before.seconds);
  }

  /**
   * The memory of a program with its children in MB, as its proportional set size: shared pages
   * count by their share, and the plane's tables as far as the daemon maps them.
   */
  public static double megabytes(LabProcess process) {
    return withChildren(process).stream()
            .flatMap(pid -> lines(Path.of("/proc/" + pid + "/smaps_rollup")).stream())
            .filter(line -> line.startsWith("Pss:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
            .sum()
        / 1024.0;
  }

  private static List<Long> withChildren(LabProcess process) {
    return ProcessHandle.of(process.pid()).stream()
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
