package dev.sluice.daemon.process;

import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.linux.process.ThreadDelays;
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
 *
 * <p>A thread that gets no CPU holds VRRP up in the same way, so that counts as a shortage too.
 */
final class MemoryShortageWatch {
  private static final System.Logger LOG = System.getLogger(MemoryShortageWatch.class.getName());

  /** A program that has taken all memory often does so again after its restart. */
  private static final long HOLD_NANOS = Duration.ofMinutes(1).toNanos();

  /** Shorter waits for a CPU are usual on a busy machine, and cause no failover. */
  private static final long MIN_CPU_WAIT_NANOS = Duration.ofMillis(250).toNanos();

  /** A daemon that is only busy, or shares its CPU fairly, runs more than a tenth of its waits. */
  private static final int MAX_WAIT_RATIO = 10;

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
     * page cache is used up, which counts as available. But Linux also swaps idle pages out to make
     * room for more cache, so swapping proves nothing while much is available.
     */
    boolean isShort(Memory before) {
      boolean swapping = before.swapFree - swapFree >= 1024;
      boolean tight = free < margin() && available < Math.min(5 * margin(), total / 2);
      return swap > 0 && (available < margin() || (swapping && tight));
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

  /** Returns whether other programs have left the daemon almost no CPU between two readings. */
  static boolean isStarved(ThreadDelays.Share before, ThreadDelays.Share now) {
    long waited = now.waitingNanos() - before.waitingNanos();
    return waited >= MIN_CPU_WAIT_NANOS
        && waited > MAX_WAIT_RATIO * (now.runningNanos() - before.runningNanos());
  }

  /** Watches on the calling thread for the rest of the process's life, unless it cannot help. */
  static void run(BooleanSupplier wanted, KernelMemoryReserve reserve) {
    if (!ThreadScheduling.canMakeAllRealTime() || !ThreadScheduling.roundRobin(2)) {
      return;
    }
    byte[] buffer = new byte[1024];
    try (var file = new RandomAccessFile("/proc/meminfo", "r");
        var delays = new ThreadDelays()) {
      Memory memory = read(file, buffer);
      delays.attach(CoreThread.NAME);
      ThreadDelays.Share share = delays.share();
      long endNanos = System.nanoTime();
      boolean raised = false;
      while (true) {
        Memory before = memory;
        memory = read(file, buffer);
        reserve.setWanted(memory.swap > 0 && wanted.getAsBoolean());
        long now = System.nanoTime();
        ThreadDelays.Share earlier = share;
        share = delays.share();
        boolean starved = isStarved(earlier, share);
        endNanos = starved || memory.isShort(before) ? now + HOLD_NANOS : endNanos;
        boolean raise = endNanos - now > 0 && wanted.getAsBoolean();
        boolean wasRaised = raised;
        if (raise || raised) {
          raised = !ThreadScheduling.makeAllRealTime(raise) || raise;
        }
        if (raised != wasRaised) {
          LOG.log(
              System.Logger.Level.INFO,
              raised && starved
                  ? "other programs leave the daemon almost no CPU: the whole daemon has real-time priority"
                  : raised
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

  private static Memory read(RandomAccessFile file, byte[] buffer) throws IOException {
    file.seek(0);
    return Memory.parse(new String(buffer, 0, file.read(buffer), StandardCharsets.ISO_8859_1));
  }
}
