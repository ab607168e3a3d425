package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;

/**
 * Judges the number of processes: up while {@code quorum <= count <= quorum_max}. A change counts
 * after a delay, {@code fork_delay} when the number rose and {@code terminate_delay} when it fell,
 * if it still holds then. The first count decides at once.
 *
 * <pre>
 * settled --the number says otherwise--> waiting --it says the same as before--> settled
 *                                        waiting --the delay is over--> settled, changed
 * </pre>
 *
 * @param up the present verdict
 * @param dueNanos when a change will count; {@link #NONE}: nothing waits
 */
record Quorum(int count, boolean up, long dueNanos) {
  static final long NONE = Long.MAX_VALUE;

  /** The state after the first count. */
  static Quorum first(TrackProcess config, int count) {
    return new Quorum(count, holds(config, count), NONE);
  }

  /** The state after another count. */
  Quorum on(TrackProcess config, int now, long nowNanos) {
    boolean holds = holds(config, now);
    if (holds == up) {
      return new Quorum(now, up, NONE);
    }
    if (now == count && dueNanos != NONE) {
      return nowNanos >= dueNanos ? new Quorum(now, holds, NONE) : this;
    }
    long delay = (now > count ? config.forkDelay() : config.terminateDelay()).toNanos();
    if (delay == 0) {
      return new Quorum(now, holds, NONE);
    }
    // A delay that has begun does not begin again: else a busy program would never change its
    // state.
    return dueNanos != NONE && nowNanos >= dueNanos
        ? new Quorum(now, holds, NONE)
        : new Quorum(now, up, dueNanos != NONE ? dueNanos : nowNanos + delay);
  }

  private static boolean holds(TrackProcess config, int count) {
    return count >= config.quorum() && count <= config.quorumMax();
  }

  /** The state in words. */
  String evidence(TrackProcess config) {
    return count
        + (count == 1 ? " runs, " : " run, ")
        + config.quorum()
        + (config.quorumMax() == Integer.MAX_VALUE ? " or more" : " to " + config.quorumMax())
        + " wanted";
  }
}
