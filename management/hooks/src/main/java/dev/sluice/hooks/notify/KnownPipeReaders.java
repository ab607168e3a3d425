package dev.sluice.hooks.notify;

import java.util.HashSet;
import java.util.Set;

/**
 * Decides whether the processes that read a notify pipe are new, and therefore need the current
 * state of all objects. Each {@link NotifyPipeWriter} has one instance, and calls it under its
 * lock.
 *
 * <p>A line in a pipe goes to only one reader. So as long as a known reader has the pipe open, a
 * second reader gets no summary. A reader that closes and reopens the pipe, as a shell loop does
 * for each line, stays known while its process lives. If it got all states each time, it would
 * never finish.
 */
final class KnownPipeReaders {
  private final Set<Integer> known = new HashSet<>();

  /**
   * Marks the process with this PID as known, because it already has all states or gets them in
   * another way.
   */
  void markKnown(int reader) {
    known.add(reader);
  }

  /**
   * Records the current readers.
   *
   * @param reading the PIDs of the processes that have the pipe open for reading
   * @param living the PIDs of all processes that could open the pipe again
   * @return whether the current readers must get all states
   */
  boolean isNew(Set<Integer> reading, Set<Integer> living) {
    known.retainAll(living);
    if (reading.isEmpty() || reading.stream().anyMatch(known::contains)) {
      return false;
    }
    known.addAll(reading);
    return true;
  }
}
