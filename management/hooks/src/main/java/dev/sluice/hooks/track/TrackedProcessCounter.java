package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.process.ProcfsProcesses;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Counts the running processes that match each {@code vrrp_track_process}. It does no I/O; {@link
 * ProcessTracker} updates it on its event loop. A forked child inherits its parent's matches,
 * because it has the same name and command line. That saves reading /proc for each fork, of which a
 * host may have thousands a second.
 */
final class TrackedProcessCounter {
  private List<TrackProcess> tracked = List.of();
  private final Map<Integer, List<TrackProcess>> byPid = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /** Replaces the trackers, and counts the given processes from scratch. */
  void reset(List<TrackProcess> trackers, List<ProcfsProcesses.Running> running) {
    tracked = List.copyOf(trackers);
    byPid.clear();
    counts.clear();
    running.forEach(this::update);
  }

  /**
   * Corrects the counts from a scan of all processes.
   *
   * @param newer returns true for a PID that has had an event since the scan began, and is
   *     therefore left unchanged
   */
  void correct(List<ProcfsProcesses.Running> running, Predicate<Object> newer) {
    Set<Integer> others = new HashSet<>(byPid.keySet());
    for (ProcfsProcesses.Running process : running) {
      others.remove(process.pid());
      if (!newer.test(process.pid())) {
        update(process);
      }
    }
    others.removeIf(newer);
    others.forEach(this::remove);
  }

  /** Matches a process against the trackers again, and updates the counts. */
  void update(ProcfsProcesses.Running process) {
    List<TrackProcess> matching = new ArrayList<>(0);
    for (TrackProcess tracker : tracked) {
      if (TrackedProcessMatcher.matches(tracker, process)) {
        matching.add(tracker);
      }
    }
    remove(process.pid());
    put(process.pid(), matching);
  }

  /** Counts a new child process for the same trackers as its parent. */
  void onFork(int parent, int pid) {
    List<TrackProcess> same = byPid.get(parent);
    remove(pid);
    if (same != null) {
      put(pid, same);
    }
  }

  /** Stops counting a process. */
  void remove(int pid) {
    List<TrackProcess> before = byPid.remove(pid);
    if (before != null) {
      before.forEach(tracker -> counts.merge(tracker.name(), -1, Integer::sum));
    }
  }

  private void put(int pid, List<TrackProcess> trackers) {
    if (!trackers.isEmpty()) {
      byPid.put(pid, trackers);
      trackers.forEach(tracker -> counts.merge(tracker.name(), 1, Integer::sum));
    }
  }

  /** Returns the PIDs of all processes that match a tracker. */
  Set<Integer> pids() {
    return Set.copyOf(byPid.keySet());
  }

  /** Returns the number of processes that match the named tracker. */
  int count(String tracker) {
    return counts.getOrDefault(tracker, 0);
  }
}
