package dev.sluice.linux.process;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the memory of this process from being evicted or swapped out: mlock(2). A JVM needs
 * hundreds of reads to run again after that, which takes longer than its peers wait for it.
 *
 * <p>The lock belongs to the process, so its state is static. Thread-safe.
 */
public final class MemoryLock {
  /** How much of the process is locked. */
  public enum Extent {
    NOTHING,
    /** The JVM, its libraries and the start cache. */
    PROGRAM,
    EVERYTHING
  }

  /** MCL_CURRENT, MCL_FUTURE and MCL_ONFAULT: a JVM reserves far more memory than it uses. */
  private static final int USED_PAGES = 1 | 2 | 4;

  private static final int M_MMAP_THRESHOLD = -3;

  /** Just below the size of the blocks in which the JVM's compilers take their memory. */
  private static final int OWN_MAPPING_BYTES = 32_000;

  private static final CFunction MLOCK = Sys.bind("mlock");
  private static final CFunction MLOCKALL = Sys.bind("mlockall");
  private static final CFunction MUNLOCKALL = Sys.bind("munlockall");
  private static final @Nullable CFunction MALLOPT = Sys.bindIfPresent("mallopt");

  private static Extent current = Extent.NOTHING;

  private MemoryLock() {}

  /**
   * Returns whether this process may lock any amount of memory. Under a limit, locking would make
   * later allocations fail. CAP_IPC_LOCK lifts the limit only in the initial user namespace.
   */
  public static boolean isUnlimited() {
    return isUnlimited("Max locked memory")
        || (Capabilities.has(Capability.IPC_LOCK)
            && lines("uid_map").allMatch(line -> line.matches(" *0 +0 +4294967295")));
  }

  /** Returns whether a line of proc_pid_limits(5) has no soft limit. */
  static boolean isUnlimited(String limit) {
    return lines("limits").anyMatch(line -> line.matches(limit + " +unlimited .*"));
  }

  /**
   * Locks this much. It may wait for the disk, because it also reads the parts of the program that
   * have not run yet. Repeat the call for libraries that are loaded later.
   *
   * @return false if the kernel refuses
   */
  public static synchronized boolean set(Extent extent) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    if (extent.compareTo(current) < 0) {
      int _ = MUNLOCKALL.call(errno);
    } else if (extent == Extent.EVERYTHING && current != extent) {
      if (MLOCKALL.call(errno, USED_PAGES) != 0) {
        return false;
      }
      // malloc returns free memory with madvise(2), which is refused for locked pages. A block
      // with a mapping of its own is returned when it is freed.
      if (MALLOPT != null) {
        int _ = MALLOPT.call(errno, M_MMAP_THRESHOLD, OWN_MAPPING_BYTES);
      }
    }
    current = extent;
    if (extent != Extent.NOTHING) {
      for (Range range : programRanges(lines("maps").toList())) {
        // A library may have been unloaded since the listing.
        int _ = MLOCK.call(errno, range.start(), range.end() - range.start());
      }
    }
    return true;
  }

  /** Returns the memory of this process that no file backs, resident or swapped out. */
  public static long privateBytes() {
    return lines("status")
        .filter(line -> line.startsWith("RssAnon:") || line.startsWith("VmSwap:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
        .sum();
  }

  record Range(long start, long end) {}

  /**
   * Finds the readable mappings of executable files and of start caches in the lines of
   * proc_pid_maps(5). Other files, such as the archive of locales, can be large and barely used.
   */
  static List<Range> programRanges(List<String> maps) {
    List<String[]> mapped =
        maps.stream()
            .map(line -> line.split(" +", 6))
            .filter(fields -> fields.length == 6 && fields[5].startsWith("/"))
            .toList();
    Set<String> programs =
        mapped.stream()
            .filter(fields ->
                fields[1].contains("x") || fields[5].contains(".jsa") || fields[5].contains(".aot"))
            .map(fields -> fields[5])
            .collect(Collectors.toSet());
    return mapped.stream()
        .filter(fields -> fields[1].startsWith("r") && programs.contains(fields[5]))
        .map(fields -> fields[0].split("-", 2))
        .map(ends ->
            new Range(Long.parseUnsignedLong(ends[0], 16), Long.parseUnsignedLong(ends[1], 16)))
        .toList();
  }

  private static Stream<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of("/proc/self", file), StandardCharsets.ISO_8859_1).stream();
    } catch (IOException _) {
      return Stream.empty(); // Without /proc, the process has no capability that it knows of.
    }
  }
}
