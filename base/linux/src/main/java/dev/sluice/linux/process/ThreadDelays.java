package dev.sluice.linux.process;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads the kernel's counters of what can delay a thread. The files stay open, so a reading needs
 * no memory of the kernel. Used on one thread.
 */
public final class ThreadDelays implements AutoCloseable {
  /**
   * The counters since the process started. Those that the kernel lacks stay 0.
   *
   * @param majorFaults the pages that any thread has had to read; the others may have to wait for
   *     that thread at a safepoint
   * @param collectionNanos the CPU time of the JVM's thread that collects garbage
   * @param cpuWaitNanos the time that these two threads have waited for a CPU
   */
  public record Totals(long majorFaults, long collectionNanos, long cpuWaitNanos) {}

  /**
   * How much CPU the process gets, since it started.
   *
   * @param runningNanos the CPU time of all its threads
   * @param waitingNanos the time that the observed thread has waited for a CPU
   */
  public record Share(long runningNanos, long waitingNanos) {}

  private static final CFunction GETRUSAGE = Sys.bind("getrusage");
  private static final int RUSAGE_SELF = 0;
  private static final int RUSAGE_BYTES = 144;
  private static final int RU_UTIME = 0;
  private static final int RU_STIME = 16;
  private static final int RU_MAJFLT = 72;

  private final MemorySegment usage = Arena.ofAuto().allocate(RUSAGE_BYTES, Long.BYTES);
  private final byte[] buffer = new byte[64];
  private @Nullable RandomAccessFile own;
  private @Nullable RandomAccessFile collector;

  /** Creates a reader that observes no thread until {@link #attach}. */
  public ThreadDelays() {}

  /** Starts to observe the calling thread. */
  public void attach() {
    if (own == null) {
      own = open(Path.of("/proc/thread-self"));
      collector =
          ThreadScheduling.pausingThreads().stream()
              .findFirst()
              .map(ThreadDelays::open)
              .orElse(null);
    }
  }

  /** Starts to observe the thread with this name, if there is one and none is observed yet. */
  public void attach(String threadName) {
    if (own == null) {
      own =
          ThreadScheduling.threads().stream()
              .filter(task -> ThreadScheduling.threadName(task).equals(threadName))
              .findFirst()
              .map(ThreadDelays::open)
              .orElse(null);
    }
  }

  private static @Nullable RandomAccessFile open(Path task) {
    try {
      return new RandomAccessFile(task.resolve("schedstat").toFile(), "r");
    } catch (IOException _) {
      return null;
    }
  }

  public Totals read() {
    int _ = GETRUSAGE.call(ThreadBuffers.current().errno, RUSAGE_SELF, address(usage));
    Times collecting = times(collector);
    return new Totals(
        usage.get(JAVA_LONG, RU_MAJFLT),
        collecting.running(),
        collecting.waiting() + times(own).waiting());
  }

  /** Reads the process's CPU time, and how long the observed thread has waited. */
  public Share share() {
    int _ = GETRUSAGE.call(ThreadBuffers.current().errno, RUSAGE_SELF, address(usage));
    return new Share(timevalNanos(RU_UTIME) + timevalNanos(RU_STIME), times(own).waiting());
  }

  private long timevalNanos(int offset) {
    return TimeUnit.SECONDS.toNanos(usage.get(JAVA_LONG, offset))
        + TimeUnit.MICROSECONDS.toNanos(usage.get(JAVA_LONG, offset + Long.BYTES));
  }

  private record Times(long running, long waiting) {}

  private Times times(@Nullable RandomAccessFile schedstat) {
    try {
      if (schedstat != null) {
        schedstat.seek(0);
        int length = Math.max(0, schedstat.read(buffer));
        String[] fields = new String(buffer, 0, length, StandardCharsets.US_ASCII).split(" ", 3);
        if (fields.length == 3) {
          return new Times(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
        }
      }
    } catch (IOException _) {
      // The counters only explain a delay, and must never cause one.
    }
    return new Times(0, 0);
  }

  @Override
  public void close() throws IOException {
    for (RandomAccessFile file : new RandomAccessFile[] {own, collector}) {
      if (file != null) {
        file.close();
      }
    }
  }
}
