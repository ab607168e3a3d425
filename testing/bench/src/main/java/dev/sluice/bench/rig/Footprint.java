package dev.sluice.bench.rig;

import dev.sluice.lab.LabProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A sample of a daemon's memory, threads and file descriptors, read from proc(5). Sizes are in MB.
 *
 * @param resident the resident memory, in which the kernel does not count BPF maps
 * @param peak the maximum resident memory so far
 * @param maps the memory of the daemon's BPF maps
 * @param wakeUps the voluntary context switches of each thread
 */
public record Footprint(
    double resident,
    double peak,
    double maps,
    long threads,
    long descriptors,
    Map<Path, Long> wakeUps) {
  /** That of a running process. */
  public static Footprint of(LabProcess process) {
    Path proc = Path.of("/proc/" + process.pid());
    List<String> status = CpuUsage.lines(proc.resolve("status"));
    List<Path> descriptors = list(proc.resolve("fdinfo"));
    Map<Long, Long> mapBytes = new HashMap<>();
    for (Path descriptor : descriptors) {
      List<String> info = CpuUsage.lines(descriptor);
      if (field(info, "map_id") != 0) {
        mapBytes.put(field(info, "map_id"), field(info, "memlock"));
      }
    }
    return new Footprint(
        field(status, "VmRSS") / 1024.0,
        field(status, "VmHWM") / 1024.0,
        mapBytes.values().stream().mapToDouble(bytes -> bytes / 1048576.0).sum(),
        field(status, "Threads"),
        descriptors.size(),
        list(proc.resolve("task")).stream()
            .collect(
                Collectors.toMap(
                    task -> task,
                    task ->
                        field(CpuUsage.lines(task.resolve("status")), "voluntary_ctxt_switches"))));
  }

  /** The wake-ups since then, without those of threads that have ended. */
  public long wakeUpsSince(Footprint before) {
    return wakeUps.entrySet().stream()
        .mapToLong(
            now -> Math.max(0, now.getValue() - before.wakeUps.getOrDefault(now.getKey(), 0L)))
        .sum();
  }

  private static long field(List<String> lines, String name) {
    return lines.stream()
        .filter(line -> line.startsWith(name + ":"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }

  private static List<Path> list(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
