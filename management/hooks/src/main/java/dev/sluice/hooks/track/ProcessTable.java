package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.process.Processes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Counts running processes for each tracker; pure bookkeeping. A process that forks has a child of
 * the same name and command line, so a fork needs no look at /proc: a machine may fork thousands of
 * times a second.
 */
final class ProcessTable {
  private List<TrackProcess> tracked = List.of();
  private final Map<Integer, List<TrackProcess>> byPid = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /** Counts all processes again. */
  void reset(List<TrackProcess> trackers, List<Processes.Running> running) {
    tracked = List.copyOf(trackers);
    byPid.clear();
    counts.clear();
    running.forEach(this::seen);
  }

  /** Corrects the counts from a list of all processes, except for those with newer events. */
  void correct(List<Processes.Running> running, Predicate<Object> newer) {
    Set<Integer> others = new HashSet<>(byPid.keySet());
    for (Processes.Running process : running) {
      others.remove(process.pid());
      if (!newer.test(process.pid())) {
        seen(process);
      }
    }
    others.removeIf(newer);
    others.forEach(this::gone);
  }

  /** Updates a process. */
  void seen(Processes.Running process) {
    List<TrackProcess> now = new ArrayList<>(0);
    for (TrackProcess tracker : tracked) {
      if (ProcessMatch.matches(tracker, process)) {
        now.add(tracker);
      }
    }
    gone(process.pid());
    put(process.pid(), now);
  }

  /** Adds the child of a process. */
  void forked(int parent, int pid) {
    List<TrackProcess> same = byPid.get(parent);
    gone(pid);
    if (same != null) {
      put(pid, same);
    }
  }

  /** Removes a process. */
  void gone(int pid) {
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

  /** All processes that a tracker counts. */
  Set<Integer> pids() {
    return Set.copyOf(byPid.keySet());
  }

  /** Number of a tracker's processes. */
  int count(String tracker) {
    return counts.getOrDefault(tracker, 0);
  }
}
