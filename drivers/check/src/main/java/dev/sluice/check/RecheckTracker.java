package dev.sluice.check;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks the completion of a recheck. After this host was cut off from the network, servers may
 * have been marked down through no fault of their own, so their checks run again. Each such {@link
 * CheckScheduler} is counted here until its new attempt has ended. When the count is zero, the
 * callbacks of {@link CheckEngine#recheck} run.
 *
 * <p>It is confined to the check thread, except for {@link #isPending}.
 */
public final class RecheckTracker {
  private static final System.Logger LOG = System.getLogger(RecheckTracker.class.getName());

  private final AtomicInteger checks = new AtomicInteger();
  private final List<Runnable> waiting = new ArrayList<>();

  public RecheckTracker() {}

  boolean isPending() {
    return checks.get() > 0;
  }

  void add(int change) {
    checks.addAndGet(change);
  }

  /** Registers callbacks for the first {@link #notifyIfDone} at which no recheck is pending. */
  public void whenDone(List<Runnable> done) {
    waiting.addAll(done);
  }

  /**
   * Runs the callbacks if no recheck is pending. Call it only when the listener has received all
   * results so far.
   */
  public void notifyIfDone() {
    if (waiting.isEmpty() || isPending()) {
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
