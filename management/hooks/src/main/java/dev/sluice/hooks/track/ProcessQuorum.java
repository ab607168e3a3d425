package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.Wording;

/**
 * The immutable state of one {@code vrrp_track_process}, which is up while {@code quorum <= count
 * <= quorum_max}. The first count decides immediately. A later change takes effect only if it still
 * holds after a delay: {@code fork_delay} if the count rose, and {@code terminate_delay} if it
 * fell. {@link ProcessTracker} advances the state with {@link #on}.
 *
 * <pre>
 * stable  --the count contradicts up--> pending
 * pending --the count agrees with up--> stable
 * pending --the delay has passed------> stable, with up inverted
 * </pre>
 *
 * @param count the latest number of matching processes
 * @param up whether the tracker is currently up
 * @param dueNanos when the pending change takes effect, or {@link #NONE} if no change is pending
 */
record ProcessQuorum(int count, boolean up, long dueNanos) {
  static final long NONE = Long.MAX_VALUE;

  /** Returns the initial state for the first count, to which no delay applies. */
  static ProcessQuorum first(TrackProcess config, int count) {
    return new ProcessQuorum(count, isInRange(config, count), NONE);
  }

  /** Returns the next state for a new count, or for the same count at a later time. */
  ProcessQuorum on(TrackProcess config, int newCount, long nowNanos) {
    boolean inRange = isInRange(config, newCount);
    if (inRange == up) {
      return new ProcessQuorum(newCount, up, NONE);
    }
    if (newCount == count && dueNanos != NONE) {
      return nowNanos >= dueNanos ? new ProcessQuorum(newCount, inRange, NONE) : this;
    }
    long delay = (newCount > count ? config.forkDelay() : config.terminateDelay()).toNanos();
    if (delay == 0) {
      return new ProcessQuorum(newCount, inRange, NONE);
    }
    // Do not restart a pending delay. Otherwise a program whose process count keeps changing would
    // never change its state.
    return dueNanos != NONE && nowNanos >= dueNanos
        ? new ProcessQuorum(newCount, inRange, NONE)
        : new ProcessQuorum(newCount, up, dueNanos != NONE ? dueNanos : nowNanos + delay);
  }

  private static boolean isInRange(TrackProcess config, int count) {
    return count >= config.quorum() && count <= config.quorumMax();
  }

  /** Returns a description of the state for the log, such as "2 run, 1 or more wanted". */
  String evidence(TrackProcess config) {
    return Wording.count(count, "runs, ", "run, ")
        + config.quorum()
        + (config.quorumMax() == Integer.MAX_VALUE ? " or more" : " to " + config.quorumMax())
        + " wanted";
  }
}
