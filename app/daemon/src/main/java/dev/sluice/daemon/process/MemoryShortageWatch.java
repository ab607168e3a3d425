package dev.sluice.daemon.process;

import dev.sluice.linux.process.ThreadScheduling;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Gives all threads real-time priority while the machine is short of memory. Even a locked JVM
 * needs new pages. An ordinary thread waits for one until the kernel has written others to the
 * disk, and holds up the VRRP thread at the next safepoint. A real-time thread gets its page from
 * the kernel's reserve: see ALLOC_MIN_RESERVE in mm/page_alloc.c.
 */
final class MemoryShortageWatch {
  private static final System.Logger LOG = System.getLogger(MemoryShortageWatch.class.getName());

  /** A program that has taken all memory often does so again after its restart. */
  private static final long HOLD_NANOS = Duration.ofMinutes(1).toNanos();

  /** The figures of proc_meminfo(5), in kB. */
  record Memory(long total, long available, long swapUsed) {
    static Memory parse(String text) {
      return new Memory(
          figure(text, "MemTotal:"),
          figure(text, "MemAvailable:"),
          figure(text, "SwapTotal:") - figure(text, "SwapFree:"));
    }

    private static long figure(String text, String key) {
      int start = text.indexOf(key) + key.length();
      return Long.parseLong(text.substring(start, text.indexOf(" kB", start)).strip());
    }

    /** Swapping begins before the page cache is used up, which counts as available. */
    boolean isShort(Memory before) {
      return spare() < 0 || swapUsed - before.swapUsed >= 1024;
    }

    /**
     * Returns when to look again: before a program that takes 2 GB a second can use up the rest.
     */
    Duration pause() {
      return Duration.ofMillis(Math.clamp(spare() / 2048, 100, 1000));
    }

    private long spare() {
      return available - 64 * 1024 - total / 32;
    }
  }

  private MemoryShortageWatch() {}

  /** Watches on the calling thread for the rest of the process's life, unless it cannot help. */
  static void run(BooleanSupplier wanted) {
    if (!ThreadScheduling.canMakeAllRealTime() || !ThreadScheduling.roundRobin(1)) {
      return;
    }
    byte[] buffer = new byte[1024];
    try (var file = new RandomAccessFile("/proc/meminfo", "r")) {
      Memory memory = read(file, buffer);
      long endNanos = System.nanoTime();
      boolean raised = false;
      while (true) {
        Memory before = memory;
        memory = read(file, buffer);
        long now = System.nanoTime();
        endNanos = memory.isShort(before) ? now + HOLD_NANOS : endNanos;
        boolean raise = endNanos - now > 0 && wanted.getAsBoolean();
        if (raise || raised) {
          ThreadScheduling.makeAllRealTime(raise);
        }
        if (raise && !raised) {
          LOG.log(
              System.Logger.Level.INFO,
              "the machine is short of memory, with {0} MB available and {1} MB swapped out; the whole daemon has real-time priority while that lasts",
              memory.available >> 10,
              memory.swapUsed >> 10);
        }
        raised = raise;
        LockSupport.parkNanos(memory.pause().toNanos());
      }
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      ThreadScheduling.makeAllRealTime(false);
      LOG.log(
          System.Logger.Level.WARNING,
          "/proc/meminfo cannot be read ({0}), so adverts may be late when the machine swaps",
          e.getMessage());
    }
  }

  private static Memory read(RandomAccessFile file, byte[] buffer) throws IOException {
    file.seek(0);
    return Memory.parse(new String(buffer, 0, file.read(buffer), StandardCharsets.ISO_8859_1));
  }
}
