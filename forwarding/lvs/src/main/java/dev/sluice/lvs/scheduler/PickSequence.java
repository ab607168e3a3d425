package dev.sluice.lvs.scheduler;

import dev.sluice.lvs.scheduler.Scheduler.Pick;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * All picks that a round-robin {@link Scheduler} will make as long as its servers do not change.
 * The picks consist of a preamble that occurs once, followed by a period that repeats forever.
 *
 * <p>The eBPF data plane writes this sequence into a BPF map, so that the kernel program only has
 * to advance a counter. When the servers change, {@link #stateAfter} converts that counter back
 * into the scheduler's state.
 *
 * @param picks the preamble followed by one period; empty if no server has a weight above 0
 * @param preamble the number of picks before the period begins
 * @param states the scheduler's state before each pick
 */
public record PickSequence<K>(List<K> picks, int preamble, List<Scheduler<K>> states) {

  public PickSequence {
    picks = List.copyOf(picks);
    states = List.copyOf(states);
  }

  /** Returns the sequence without picks. */
  public static <K> PickSequence<K> none() {
    return new PickSequence<>(List.of(), 0, List.of());
  }

  /**
   * Runs the scheduler from the given state until a state repeats. Returns empty if the sequence
   * would be longer than the limit.
   *
   * @param limit the maximum number of picks, which must be at least the number of servers
   */
  public static <K> Optional<PickSequence<K>> of(Scheduler<K> from, int limit) {
    List<K> picks = new ArrayList<>();
    List<Scheduler<K>> states = new ArrayList<>();
    Map<Long, Integer> indexByPosition = new HashMap<>();
    Scheduler<K> state = from;
    while (picks.size() <= limit) {
      Integer first = indexByPosition.putIfAbsent(position(state), picks.size());
      if (first != null) {
        return Optional.of(new PickSequence<>(picks, first, states));
      }
      Pick<K> pick = state.pick();
      K key = pick.key();
      if (key == null) {
        return Optional.of(none());
      }
      states.add(state);
      picks.add(key);
      state = pick.next();
    }
    return Optional.empty();
  }

  /**
   * Encodes the scheduler's cursor, which is all that differs between two states of one sequence.
   */
  private static long position(Scheduler<?> scheduler) {
    return switch (scheduler) {
      case RoundRobin<?> rr -> rr.last();
      case WeightedRoundRobin<?> wrr -> (long) wrr.last() << 32 | wrr.level();
    };
  }

  /** Returns the length of the repeating part, or 0 if no server has a weight above 0. */
  public int period() {
    return picks.size() - preamble;
  }

  /**
   * Returns the scheduler's state after the given number of picks.
   *
   * @param before the scheduler from which this sequence was computed
   */
  public Scheduler<K> stateAfter(long count, Scheduler<K> before) {
    if (count <= 0 || picks.isEmpty()) {
      return before;
    }
    int index =
        count < preamble
            ? (int) count
            : preamble + (int) Long.remainderUnsigned(count - preamble, period());
    return states.get(index);
  }
}
