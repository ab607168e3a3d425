package dev.sluice.vrrp.driver;

import dev.sluice.linux.Wording;
import dev.sluice.linux.process.ThreadDelays.Totals;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how late the VRRP thread has recently been, and explains a long delay by what the
 * kernel has counted meanwhile. Used only on the VRRP thread.
 */
final class RecentDelays {
  /** A shorter delay costs not even {@code fast_failover} a packet, and needs no explanation. */
  private static final long LONG_DELAY_NANOS = 50_000_000;

  private static final long SAMPLE_INTERVAL_NANOS = 1_000_000_000;
  private static final long WINDOW_NANOS = Duration.ofMinutes(5).toNanos();

  private record Peak(long atNanos, long lateNanos) {}

  /** The delays of the window that no later one has exceeded, which puts the longest first. */
  private final ArrayDeque<Peak> peaks = new ArrayDeque<>();

  private final Supplier<Totals> counters;

  // The newer sample may have been taken just after a delay, so the older one is the baseline.
  private Totals older;
  private Totals newer;
  private long sampledNanos;
  private VrrpSnapshot.@Nullable Delay explained;

  RecentDelays(Supplier<Totals> counters, long nowNanos) {
    this.counters = counters;
    this.newer = counters.get();
    this.older = newer;
    this.sampledNanos = nowNanos;
  }

  /** Renews the baseline of the counters, at most once a second. */
  void sample(long nowNanos) {
    if (nowNanos - sampledNanos >= SAMPLE_INTERVAL_NANOS) {
      older = newer;
      newer = counters.get();
      sampledNanos = nowNanos;
    }
  }

  void add(long lateNanos, long nowNanos) {
    if (lateNanos > maxNanos(nowNanos) && lateNanos >= LONG_DELAY_NANOS) {
      explained = new VrrpSnapshot.Delay(Instant.now(), lateNanos, cause(lateNanos));
    }
    while (!peaks.isEmpty() && peaks.getLast().lateNanos() <= lateNanos) {
      peaks.removeLast();
    }
    peaks.addLast(new Peak(nowNanos, lateNanos));
  }

  /** Returns the longest delay of the last five minutes. */
  long maxNanos(long nowNanos) {
    while (!peaks.isEmpty() && nowNanos - peaks.getFirst().atNanos() > WINDOW_NANOS) {
      peaks.removeFirst();
    }
    return peaks.isEmpty() ? 0 : peaks.getFirst().lateNanos();
  }

  VrrpSnapshot.@Nullable Delay explained() {
    return explained;
  }

  private String cause(long lateNanos) {
    Totals now = counters.get();
    long collecting = now.collectionNanos() - older.collectionNanos();
    long waiting = now.cpuWaitNanos() - older.cpuWaitNanos();
    long faults = now.majorFaults() - older.majorFaults();
    if (collecting + waiting >= lateNanos / 2) {
      return collecting > waiting
          ? "the likely cause is garbage collection, which took " + collecting / 1_000_000 + " ms"
          : "the likely cause is a wait for the CPU, which took " + waiting / 1_000_000 + " ms";
    }
    return faults > 0
        ? "the likely cause is page faults: it had to read %s from the disk"
            .formatted(Wording.count(faults, "page"))
        : "it saw no page fault, garbage collection or wait for the CPU, so it was probably paused, or waited for free memory";
  }
}
