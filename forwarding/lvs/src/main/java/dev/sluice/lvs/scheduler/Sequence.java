package dev.sluice.lvs.scheduler;

import dev.sluice.lvs.scheduler.Scheduler.Pick;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * All that a scheduler will ever choose as long as nothing changes: some picks once, then others
 * again and again. So a forwarding plane only counts.
 *
 * @param picks the preamble, then one period; empty when no server is usable
 * @param preamble how many picks come before the first repetition
 * @param states the scheduler before each pick
 */
public record Sequence<K>(List<K> picks, int preamble, List<Scheduler<K>> states) {

  public Sequence {
    picks = List.copyOf(picks);
    states = List.copyOf(states);
  }

  /** Without picks. */
  public static <K> Sequence<K> none() {
    return new Sequence<>(List.of(), 0, List.of());
  }

  /**
   * The sequence from this state on; empty: it is longer than the limit.
   *
   * @param limit the most picks, at least the number of servers
   */
  public static <K> Optional<Sequence<K>> of(Scheduler<K> from, int limit) {
    List<K> picks = new ArrayList<>();
    List<Scheduler<K>> states = new ArrayList<>();
    Map<Long, Integer> seen = new HashMap<>();
    Scheduler<K> now = from;
    while (picks.size() <= limit) {
      Integer first = seen.putIfAbsent(position(now), picks.size());
      if (first != null) {
        return Optional.of(new Sequence<>(picks, first, states));
      }
      Pick<K> pick = now.pick();
      K key = pick.key();
      if (key == null) {
        return Optional.of(none());
      }
      states.add(now);
      picks.add(key);
      now = pick.next();
    }
    return Optional.empty();
  }

  /** The position in the list, which is all that differs between two states. */
  private static long position(Scheduler<?> scheduler) {
    return switch (scheduler) {
      case RoundRobin<?> rr -> rr.last();
      case WeightedRoundRobin<?> wrr -> (long) wrr.last() << 32 | wrr.level();
    };
  }

  /** How many picks repeat; 0: there is no usable server. */
  public int period() {
    return picks.size() - preamble;
  }

  /**
   * The scheduler after so many picks.
   *
   * @param before the scheduler this sequence was made of
   */
  public Scheduler<K> after(long count, Scheduler<K> before) {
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
