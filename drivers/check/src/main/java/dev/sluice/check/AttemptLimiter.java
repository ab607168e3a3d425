package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many health check attempts run at once, according to {@link CheckLimits}. A {@link
 * RunningCheck} calls {@link #enter} before an attempt and {@link #leave} after it.
 *
 * <p>There is a global limit, one for each target address, and one each for scripts and for TLS.
 * Each limit has its own FIFO queue, so a check that waits for a hung server does not block the
 * others.
 *
 * <p>If the process runs out of file descriptors below the global limit, the gate lowers that limit
 * to the current number of attempts for {@link #RECOVERY_NANOS}. Checks then wait instead of
 * failing. Confined to the check thread.
 */
final class AttemptLimiter {
  private static final long RECOVERY_NANOS = 1_000_000_000L;
  private static final System.Logger LOG = System.getLogger(AttemptLimiter.class.getName());

  /** A check that wants to start an attempt. */
  interface Waiter {
    /**
     * Called when the attempt may start. It counts against the limits until {@link
     * AttemptLimiter#leave}.
     */
    void onAdmitted();

    /** Returns whether the check still wants to start, which is false after it was canceled. */
    boolean isWaiting();

    /** Returns the limit for the address that the check connects to. */
    Limit target();

    /** Returns the limit for the check's kind (script or TLS), or null if none applies. */
    @Nullable Limit kind();
  }

  /**
   * A concurrency limit with its queue: for one target address, for one kind of check, or for all
   * attempts.
   */
  static final class Limit {
    private final int capacity;
    private int running;
    private @Nullable ArrayDeque<Waiter> waiters;

    Limit(int capacity) {
      this.capacity = capacity;
    }

    private boolean full() {
      return running >= capacity;
    }
  }

  private final CheckLimits limits;
  private final Limit global;
  final Limit scripts;
  final Limit handshakes;
  private final EventLoop.Timer recovery;

  /**
   * The global limit in effect. It is below the configured one while file descriptors are short.
   */
  private int allowed;

  private @Nullable String shortageReason;
  private boolean warned;
  private boolean admitting;
  private int peak;
  private int queued;
  private long exhausted;

  AttemptLimiter(EventLoop loop, CheckLimits limits) {
    this.limits = limits;
    allowed = limits.total();
    global = new Limit(limits.total());
    scripts = new Limit(limits.scripts());
    handshakes = new Limit(limits.handshakes());
    recovery = loop.timer(this::recover);
  }

  private void queue(Limit limit, Waiter waiter, boolean first) {
    ArrayDeque<Waiter> line = limit.waiters;
    if (line == null) {
      line = new ArrayDeque<>(4);
      limit.waiters = line;
    }
    if (first) {
      line.addFirst(waiter);
    } else {
      line.addLast(waiter);
    }
    queued++;
  }

  private @Nullable Waiter next(Limit limit) {
    ArrayDeque<Waiter> line = limit.waiters;
    Waiter first = null;
    while (line != null && first == null) {
      Waiter head = line.poll();
      if (head == null) {
        limit.waiters = null;
        return null;
      }
      queued--;
      first = head.isWaiting() ? head : null;
    }
    if (line != null && line.isEmpty()) {
      limit.waiters = null;
    }
    return first;
  }

  /** Creates the limit for one target address. */
  Limit newTargetLimit() {
    return new Limit(limits.perTarget());
  }

  /** Admits the waiter now, or queues it until all of its limits have capacity. */
  void enter(Waiter waiter) {
    if (global.waiters != null) {
      queue(global, waiter, false);
      admitQueued();
    } else {
      admitOrQueue(waiter);
    }
  }

  private void admitOrQueue(Waiter waiter) {
    Limit kind = waiter.kind();
    if (waiter.target().full()) {
      queue(waiter.target(), waiter, false);
    } else if (kind != null && kind.full()) {
      queue(kind, waiter, false);
    } else if (global.running >= allowed) {
      queue(global, waiter, false);
    } else {
      global.running++;
      waiter.target().running++;
      if (kind != null) {
        kind.running++;
      }
      peak = Math.max(peak, global.running);
      waiter.onAdmitted();
    }
  }

  /** Releases the slots of an attempt that has ended, and admits the next waiters. */
  void leave(Waiter waiter) {
    Limit kind = waiter.kind();
    global.running--;
    waiter.target().running--;
    promoteWaiter(waiter.target());
    if (kind != null) {
      kind.running--;
      promoteWaiter(kind);
    }
    admitQueued();
  }

  /** Handles a waiter that was canceled while queued, by offering its slot to the next waiter. */
  void onCancelled(Waiter waiter) {
    promoteWaiter(waiter.target());
    Limit kind = waiter.kind();
    if (kind != null) {
      promoteWaiter(kind);
    }
    admitQueued();
  }

  /**
   * Moves the first waiter of this limit to the end of the global queue, if the limit has capacity.
   */
  private void promoteWaiter(Limit target) {
    if (target.waiters != null && !target.full()) {
      Waiter next = next(target);
      if (next != null) {
        queue(global, next, false);
      }
    }
  }

  /**
   * Admits waiters from the global queue while there is capacity. An attempt that ends at once
   * calls this method again; that nested call returns, and the outer loop continues.
   */
  private void admitQueued() {
    if (admitting) {
      return;
    }
    admitting = true;
    try {
      while (global.waiters != null && global.running < allowed) {
        Waiter next = next(global);
        if (next != null) {
          admitOrQueue(next);
        }
      }
    } finally {
      admitting = false;
    }
  }

  /**
   * Handles an attempt that found no free file descriptor: lowers the limit, and puts the waiter at
   * the head of the queue.
   */
  void exhausted(Waiter waiter, String why) {
    exhausted++;
    shortageReason = why; // Logged later, because logging may need a file descriptor too.
    // Lower the limit before releasing the slot, or the next waiter would fail in the same way.
    allowed = Math.clamp(global.running - 1L, 1, limits.total());
    boolean alone = global.running <= 1;
    global.running--;
    waiter.target().running--;
    Limit kind = waiter.kind();
    if (kind != null) {
      kind.running--;
    }
    queue(global, waiter, true);
    if (alone) {
      allowed = 0; // No other attempt will end and free a slot, so only the timer reopens the gate.
    }
    if (!recovery.armed()) {
      recovery.after(alone ? RECOVERY_NANOS / 10 : RECOVERY_NANOS);
    }
  }

  private void recover() {
    allowed = limits.total();
    admitQueued();
    if (shortageReason != null && !warned) {
      warned = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "checks were delayed for lack of resources: {0}; if open files ran out, raise their limit (LimitNOFILE= of the"
              + " unit)",
          shortageReason);
    }
  }

  int running() {
    return global.running;
  }

  /** Returns the number of waiting checks. */
  int queued() {
    return queued;
  }

  int peak() {
    return peak;
  }

  long descriptorShortages() {
    return exhausted;
  }
}
