package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Lets as many tries run at once as {@link CheckLimits} allow; the others queue, first come first
 * served. A waiter waits for its target (and its kind) without holding up the line.
 *
 * <p>When the process has no descriptor left although the limits allowed one, the gate takes the
 * present number of tries as the limit for {@link #RECOVERY_NANOS}, so that checks wait instead of
 * failing.
 *
 * <p>The loop's thread only.
 */
final class Gate {
  private static final long RECOVERY_NANOS = 1_000_000_000L;
  private static final System.Logger LOG = System.getLogger(Gate.class.getName());

  /** A check that wants to begin a try. */
  interface Waiter {
    /** Called to begin: the gate counts the waiter until {@link Gate#leave}. */
    void admitted();

    /** Whether it still waits to begin. */
    boolean waiting();

    /** The limit of the address that it connects to. */
    Target target();

    /** The limit of the check's kind; null: none. */
    @Nullable Target kind();
  }

  /** A limit for the tries that go to one target, or are of one kind. */
  static final class Target {
    private final int most;
    private int inside;
    private @Nullable ArrayDeque<Waiter> line;

    Target(int most) {
      this.most = most;
    }

    private boolean full() {
      return inside >= most;
    }
  }

  private final CheckLimits limits;
  private final Target everything;
  final Target scripts;
  final Target handshakes;
  private final EventLoop.Timer recovery;

  /** The present limit; below the configured one when descriptors have run out. */
  private int allowed;

  private @Nullable String want;
  private boolean warned;
  private boolean opening;
  private int peak;
  private int queued;
  private long exhausted;

  Gate(EventLoop loop, CheckLimits limits) {
    this.limits = limits;
    allowed = limits.inAll();
    everything = new Target(limits.inAll());
    scripts = new Target(limits.scripts());
    handshakes = new Target(limits.handshakes());
    recovery = loop.timer(this::recover);
  }

  private void queue(Target at, Waiter waiter, boolean first) {
    ArrayDeque<Waiter> line = at.line;
    if (line == null) {
      line = new ArrayDeque<>(4);
      at.line = line;
    }
    if (first) {
      line.addFirst(waiter);
    } else {
      line.addLast(waiter);
    }
    queued++;
  }

  private @Nullable Waiter next(Target at) {
    ArrayDeque<Waiter> line = at.line;
    Waiter first = null;
    while (line != null && first == null) {
      Waiter head = line.poll();
      if (head == null) {
        at.line = null;
        return null;
      }
      queued--;
      first = head.waiting() ? head : null;
    }
    if (line != null && line.isEmpty()) {
      at.line = null;
    }
    return first;
  }

  /** Creates a target with the configured limit. */
  Target target() {
    return new Target(limits.perTarget());
  }

  /** Begins the waiter now, or when there is room. */
  void enter(Waiter waiter) {
    if (everything.line != null) {
      queue(everything, waiter, false);
      open();
    } else {
      admitOrQueue(waiter);
    }
  }

  private void admitOrQueue(Waiter waiter) {
    Target kind = waiter.kind();
    if (waiter.target().full()) {
      queue(waiter.target(), waiter, false);
    } else if (kind != null && kind.full()) {
      queue(kind, waiter, false);
    } else if (everything.inside >= allowed) {
      queue(everything, waiter, false);
    } else {
      everything.inside++;
      waiter.target().inside++;
      if (kind != null) {
        kind.inside++;
      }
      peak = Math.max(peak, everything.inside);
      waiter.admitted();
    }
  }

  /** The waiter's try has ended; the next in the queue takes its place. */
  void leave(Waiter waiter) {
    Target kind = waiter.kind();
    everything.inside--;
    waiter.target().inside--;
    recall(waiter.target());
    if (kind != null) {
      kind.inside--;
      recall(kind);
    }
    open();
  }

  /** The waiter gave up while it was waiting; a place that it was offered goes to the next. */
  void gone(Waiter waiter) {
    recall(waiter.target());
    Target kind = waiter.kind();
    if (kind != null) {
      recall(kind);
    }
    open();
  }

  /** Moves a waiter for this target to the end of the common queue. */
  private void recall(Target target) {
    if (target.line != null && !target.full()) {
      Waiter next = next(target);
      if (next != null) {
        queue(everything, next, false);
      }
    }
  }

  /**
   * Lets waiters begin while there is room; one that ends at once calls this again, and the
   * outermost call goes on.
   */
  private void open() {
    if (opening) {
      return;
    }
    opening = true;
    try {
      while (everything.line != null && everything.inside < allowed) {
        Waiter next = next(everything);
        if (next != null) {
          admitOrQueue(next);
        }
      }
    } finally {
      opening = false;
    }
  }

  /** The waiter found no descriptor: it left, and is the first in the queue. */
  void exhausted(Waiter waiter, String why) {
    exhausted++;
    want = why; // reported later: a log may need a descriptor, too
    // Before leaving, or the next in the queue would find no descriptor either.
    allowed = Math.clamp(everything.inside - 1L, 1, limits.inAll());
    boolean alone = everything.inside <= 1;
    everything.inside--;
    waiter.target().inside--;
    Target kind = waiter.kind();
    if (kind != null) {
      kind.inside--;
    }
    queue(everything, waiter, true);
    if (alone) {
      allowed = 0; // nobody's end will open the gate: only time does
    }
    if (!recovery.armed()) {
      recovery.after(alone ? RECOVERY_NANOS / 10 : RECOVERY_NANOS);
    }
  }

  private void recover() {
    allowed = limits.inAll();
    open();
    if (want != null && !warned) {
      warned = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "checks were delayed for lack of resources: {0}; raise the limit of open files (LimitNOFILE= of the"
              + " unit)",
          want);
    }
  }

  int inside() {
    return everything.inside;
  }

  /** The number of checks that wait. */
  int queued() {
    return queued;
  }

  int peak() {
    return peak;
  }

  long wants() {
    return exhausted;
  }
}
