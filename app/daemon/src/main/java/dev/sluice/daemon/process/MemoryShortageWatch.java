package dev.sluice.daemon.process;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.process.ThreadScheduling;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Gives all threads real-time priority while a machine with swap is short of memory. Even a locked
 * JVM needs new pages. An ordinary thread waits for one until the kernel has written others to the
 * disk, and holds up the VRRP thread at the next safepoint. A real-time thread gets its page from
 * the kernel's reserve: see ALLOC_MIN_RESERVE in mm/page_alloc.c.
 */
final class MemoryShortageWatch {
  private static final System.Logger LOG = System.getLogger(MemoryShortageWatch.class.getName());

  /** A program that has taken all memory often does so again after its restart. */
  private static final long HOLD_NANOS = Duration.ofMinutes(1).toNanos();

  private static final long MIN_FREE_KILOBYTES = 16_384;

  /** The figures of proc_meminfo(5), in kB. */
  record Memory(long total, long free, long available, long swap, long swapFree) {
    static Memory parse(String text) {
      return new Memory(
          figure(text, "MemTotal:"),
          figure(text, "MemFree:"),
          figure(text, "MemAvailable:"),
          figure(text, "SwapTotal:"),
          figure(text, "SwapFree:"));
    }

    private static long figure(String text, String key) {
      int start = text.indexOf(key) + key.length();
      return Long.parseLong(text.substring(start, text.indexOf(" kB", start)).strip());
    }

    /**
     * Without swap, the OOM killer soon ends a shortage. With it, swapping can begin before the
     * page cache is used up, which counts as available.
     */
    boolean isShort(Memory before) {
      boolean swapping = before.swapFree - swapFree >= 1024;
      return swap > 0 && (available < margin() || (swapping && free < margin()));
    }

    /**
     * Returns when to look again: before a program that takes 2 GB a second can use up the rest.
     */
    Duration pause() {
      return Duration.ofMillis(
          swap == 0 ? 1000 : Math.clamp((available - margin()) / 2048, 100, 1000));
    }

    private long margin() {
      return Math.min((64 << 10) + total / 32, 1 << 20);
    }
  }

  private MemoryShortageWatch() {}

  /** Watches on the calling thread for the rest of the process's life, unless it cannot help. */
  static void run(BooleanSupplier wanted) {
    if (!ThreadScheduling.canMakeAllRealTime() || !ThreadScheduling.roundRobin(2)) {
      return;
    }
    byte[] buffer = new byte[1024];
    try (var file = new RandomAccessFile("/proc/meminfo", "r")) {
      Memory memory = read(file, buffer);
      long endNanos = System.nanoTime();
      boolean raised = false;
      boolean reserved = false;
      while (true) {
        Memory before = memory;
        memory = read(file, buffer);
        if (memory.swap > 0 && !reserved && wanted.getAsBoolean()) {
          reserved = true;
          enlargeReserve();
        }
        long now = System.nanoTime();
        endNanos = memory.isShort(before) ? now + HOLD_NANOS : endNanos;
        boolean raise = endNanos - now > 0 && wanted.getAsBoolean();
        boolean wasRaised = raised;
        if (raise || raised) {
          raised = !ThreadScheduling.makeAllRealTime(raise) || raise;
        }
        if (raised != wasRaised) {
          LOG.log(
              System.Logger.Level.INFO,
              raised
                  ? "memory is short, with {0} MB available: the whole daemon has real-time priority"
                  : "the daemon has its usual priorities again, with {0} MB of memory available",
              memory.available >> 10);
        }
        LockSupport.parkNanos(memory.pause().toNanos());
      }
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      boolean _ = ThreadScheduling.makeAllRealTime(false);
      LOG.log(
          System.Logger.Level.WARNING,
          "/proc/meminfo cannot be read ({0}), so adverts may be late when the machine swaps",
          e.getMessage());
    }
  }

  /** The reserve is half of this setting. A young JVM outgrows that of a machine with 512 MB. */
  private static void enlargeReserve() {
    String name = "vm.min_free_kbytes";
    try {
      if (Sysctl.read(name).filter(now -> Long.parseLong(now) < MIN_FREE_KILOBYTES).isPresent()) {
        TemporarySysctls.set(name, String.valueOf(MIN_FREE_KILOBYTES));
      }
    } catch (SyscallException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "adverts may be late when the machine swaps, until you set {0}={1}: {2}",
          name,
          String.valueOf(MIN_FREE_KILOBYTES),
          e.getMessage());
    }
  }

  private static Memory read(RandomAccessFile file, byte[] buffer) throws IOException {
    file.seek(0);
    return Memory.parse(new String(buffer, 0, file.read(buffer), StandardCharsets.ISO_8859_1));
  }
}
