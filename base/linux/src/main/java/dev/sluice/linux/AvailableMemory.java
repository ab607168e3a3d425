package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Estimates how much memory this process can still get: the minimum of the host's {@code
 * MemAvailable} and of what is left under the limit of each enclosing cgroup (version 1 or 2), such
 * as a container or a systemd service. The eBPF data plane uses the estimate to size its tables.
 * Each call reads /proc and /sys on the calling thread.
 */
public final class AvailableMemory {
  /** Assumed where /proc is missing. */
  private static final long DEFAULT_BYTES = 8L << 30;

  private AvailableMemory() {}

  /** Returns the number of bytes that are available now. The page cache counts as free. */
  public static long bytes() {
    return bytes(Path.of("/proc"), Path.of("/sys/fs/cgroup"));
  }

  /** Returns the machine's memory, or a cgroup's limit if that is less. */
  public static long installedBytes() {
    return bytes(Path.of("/proc"), Path.of("/sys/fs/cgroup"), /* total= */ true);
  }

  static long bytes(Path proc, Path cgroups) {
    return bytes(proc, cgroups, /* total= */ false);
  }

  private static long bytes(Path proc, Path cgroups, boolean total) {
    String key = total ? "MemTotal:" : "MemAvailable:";
    long minBytes = readLong(proc.resolve("meminfo"), key, DEFAULT_BYTES >> 10) << 10;
    for (String line : lines(proc.resolve("self/cgroup"))) {
      String[] fields = line.split(":", 3);
      if (fields.length == 3 && (fields[1].isEmpty() || fields[1].equals("memory"))) {
        Path root = cgroups.resolve(fields[1]);
        // Each ancestor's limit applies. A container may see its own group as the root.
        for (Path group = Path.of(root + fields[2]).normalize();
            group != null && group.startsWith(root);
            group = group.getParent()) {
          long available =
              fields[1].isEmpty()
                  ? availableInCgroup(group, "memory.max", "memory.current", "", total)
                  : availableInCgroup(
                      group, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_", total);
          minBytes = Math.min(minBytes, available);
        }
      }
    }
    return minBytes;
  }

  private static long availableInCgroup(
      Path group, String limitFile, String usageFile, String statPrefix, boolean total) {
    long limit = readLong(group.resolve(limitFile), "", Long.MAX_VALUE);
    Path stat = group.resolve("memory.stat");
    long used =
        readLong(group.resolve(usageFile), "", 0)
            - readLong(stat, statPrefix + "active_file ", 0)
            - readLong(stat, statPrefix + "inactive_file ", 0);
    return total ? limit : Math.max(0, limit - Math.max(0, used));
  }

  private static long readLong(Path file, String prefix, long otherwise) {
    for (String line : lines(file)) {
      if (line.startsWith(prefix)) {
        try {
          return Long.parseLong(line.substring(prefix.length()).replace("kB", "").strip());
        } catch (NumberFormatException _) {
          return otherwise; // the file contains "max"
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
