package dev.sluice.config.model.track;

import java.time.Duration;
import java.util.List;

/**
 * A {@code vrrp_track_process} block: a tracker that is up while the right number of matching
 * processes run. It adjusts the priority of the VRRP instances that use it.
 *
 * @param command the process name, followed by the arguments that must match
 * @param quorum the minimum number of processes
 * @param quorumMax the maximum number of processes, or {@link Integer#MAX_VALUE} for no limit
 */
public record TrackProcess(
    String name,
    List<String> command,
    Match match,
    boolean fullCommand,
    int weight,
    boolean reverse,
    int quorum,
    int quorumMax,
    Duration terminateDelay,
    Duration forkDelay) {
  public TrackProcess {
    command = List.copyOf(command);
  }

  /** How a process's arguments are compared with the configured ones. */
  public enum Match {
    NONE,
    EXACT,
    INITIAL,
    PARTIAL
  }
}
