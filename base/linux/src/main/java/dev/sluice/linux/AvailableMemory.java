package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The memory that the machine, and this process's container or service, can still give. */
public final class AvailableMemory {
  /** Assumed where /proc is missing. */
  private static final long USUAL_BYTES = 8L << 30;

  private AvailableMemory() {}

  /** The present amount; the page cache counts as free. */
  public static long bytes() {
    return bytes(Path.of("/proc"), Path.of("/sys/fs/cgroup"));
  }

  static long bytes(Path proc, Path cgroups) {
    long least = number(proc.resolve("meminfo"), "MemAvailable:", USUAL_BYTES >> 10) << 10;
    for (String line : lines(proc.resolve("self/cgroup"))) {
      String[] fields = line.split(":", 3);
      if (fields.length == 3 && (fields[1].isEmpty() || fields[1].equals("memory"))) {
        Path root = cgroups.resolve(fields[1]);
        // Each ancestor's limit applies. A container may see its own group as the root.
        for (Path group = Path.of(root + fields[2]).normalize();
            group != null && group.startsWith(root);
            group = group.getParent()) {
          long room =
              fields[1].isEmpty()
                  ? room(group, "memory.max", "memory.current", "")
                  : room(group, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_");
          least = Math.min(least, room);
        }
      }
    }
    return least;
  }

  private static long room(Path group, String limitFile, String usageFile, String statPrefix) {
    long limit = number(group.resolve(limitFile), "", Long.MAX_VALUE);
    Path stat = group.resolve("memory.stat");
    long used =
        number(group.resolve(usageFile), "", 0)
            - number(stat, statPrefix + "active_file ", 0)
            - number(stat, statPrefix + "inactive_file ", 0);
    return Math.max(0, limit - Math.max(0, used));
  }

  private static long number(Path file, String prefix, long otherwise) {
    for (String line : lines(file)) {
      if (line.startsWith(prefix)) {
        try {
          return Long.parseLong(line.substring(prefix.length()).replace("kB", "").strip());
        } catch (NumberFormatException _) {
          return otherwise; // "max"
        }
      }
    }
    return otherwise;
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException _) {
      return List.of();
    }
  }
}
