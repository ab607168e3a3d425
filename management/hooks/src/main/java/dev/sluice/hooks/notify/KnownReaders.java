package dev.sluice.hooks.notify;

import java.util.HashSet;
import java.util.Set;

/**
 * Tracks the readers of a pipe, to find new ones. A line goes to one reader only, so while one that
 * knows all states reads on, a second one gets no summary. A reader that closes the pipe and opens
 * it again, as shell loops do for each line, is not new while its process lives: with all states
 * each time, it would never come to an end. Used by one thread at a time.
 */
final class KnownReaders {
  private final Set<Integer> known = new HashSet<>();

  /** Marks a reader that knows all states already, or gets them in another way. */
  void knows(int reader) {
    known.add(reader);
  }

  /**
   * Takes the present readers.
   *
   * @param living all processes that could open it again
   * @return whether the present readers must get all states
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
