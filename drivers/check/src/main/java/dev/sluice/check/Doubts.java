package dev.sluice.check;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the checks whose verdict may come from a fault on this side, until they have tried again,
 * and calls those who wait for that. The loop's thread only, but for {@link #any}.
 */
public final class Doubts {
  private static final System.Logger LOG = System.getLogger(Doubts.class.getName());

  private final AtomicInteger checks = new AtomicInteger();
  private final List<Runnable> waiting = new ArrayList<>();

  /** Begins without a doubted check. */
  public Doubts() {}

  boolean any() {
    return checks.get() > 0;
  }

  void add(int change) {
    checks.addAndGet(change);
  }

  /** Runs this in the first {@link #settle} without a doubted check. */
  public void whenSettled(List<Runnable> done) {
    waiting.addAll(done);
  }

  /** To be called when the listener has all results so far. */
  public void settle() {
    if (waiting.isEmpty() || any()) {
      return;
    }
    List<Runnable> due = List.copyOf(waiting);
    waiting.clear();
    for (Runnable done : due) {
      try {
        done.run();
      } catch (RuntimeException e) {
        LOG.log(System.Logger.Level.ERROR, "the completion of a recheck could not be processed", e);
      }
    }
  }
}
