package dev.sluice.linux.thread;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;

/**
 * A process-wide registry of work that must make progress, such as an event loop or a write to a
 * disk. A worker records when its next step is due, and other threads can ask which steps are late.
 * That takes no heartbeat, so an idle worker is never woken. Thread-safe.
 */
public final class StallMonitor {
  private static final Set<Watch> WATCHES = ConcurrentHashMap.newKeySet();

  private StallMonitor() {}

  /** What the work may be waiting for. */
  public enum Kind {
    /** The work waits for nothing outside the process, so a restart ends its stall. */
    LOOP,
    /**
     * The work waits for a disk or another program, on which a restarted daemon would hang, too.
     */
    IO
  }

  /**
   * Work that is late.
   *
   * @param work the subject of a sentence, such as "the loop vrrp" or "writing the log"
   */
  public record Stall(String work, Kind kind, long lateNanos) {}

  /** Registers work that is idle for now. */
  public static Watch watch(String work, Kind kind) {
    return watch(work, kind, _ -> 0);
  }

  /**
   * Registers work that can also be late because it does not take up its queue.
   *
   * @param queueLateNanos maps the current time to how late the head of the queue is
   */
  static Watch watch(String work, Kind kind, LongUnaryOperator queueLateNanos) {
    var watch = new Watch(work, kind, queueLateNanos);
    WATCHES.add(watch);
    return watch;
  }

  /** Registers one operation that begins now, and ends when the watch is closed. */
  public static Watch during(String work, Kind kind) {
    Watch watch = watch(work, kind);
    watch.dueAt(System.nanoTime());
    return watch;
  }

  /** Returns the work that is late by at least this much, the latest first. */
  public static List<Stall> lateBy(long minNanos, long nowNanos) {
    return WATCHES.stream()
        .map(watch -> new Stall(watch.work, watch.kind, watch.lateNanos(nowNanos)))
        .filter(stall -> stall.lateNanos >= minNanos)
        .sorted(Comparator.comparingLong(Stall::lateNanos).reversed())
        .toList();
  }

  /** The registration of one worker. Times are on the scale of {@link System#nanoTime}. */
  public static final class Watch implements AutoCloseable {
    private static final long IDLE = Long.MAX_VALUE;

    private final String work;
    private final Kind kind;
    private final LongUnaryOperator queueLateNanos;
    private volatile long dueNanos = IDLE;

    private Watch(String work, Kind kind, LongUnaryOperator queueLateNanos) {
      this.work = work;
      this.kind = kind;
      this.queueLateNanos = queueLateNanos;
    }

    /** Records that the work is late from this time on, unless it reports again. */
    public void dueAt(long nanos) {
      dueNanos = nanos;
    }

    /** Records that nothing is due. */
    public void idle() {
      dueNanos = IDLE;
    }

    /** Returns how late the work is, or 0. */
    public long lateNanos(long nowNanos) {
      long due = dueNanos;
      return Math.max(
          due == IDLE ? 0 : nowNanos - due, Math.max(0, queueLateNanos.applyAsLong(nowNanos)));
    }

    @Override
    public void close() {
      WATCHES.remove(this);
    }
  }
}
