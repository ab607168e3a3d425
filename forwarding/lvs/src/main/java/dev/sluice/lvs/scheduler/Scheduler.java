package dev.sluice.lvs.scheduler;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A scheduler whose picks depend only on the order and weights of its servers and on its previous
 * picks, that is {@code rr} or {@code wrr}. Servers with weight 0 are never picked.
 *
 * <p>A scheduler is immutable, and {@link #pick} returns the next state together with the server.
 * {@link PickSequence} uses this to precompute all picks for the eBPF data plane.
 *
 * @param <K> the type that identifies a server
 */
public sealed interface Scheduler<K> extends SchedulerServerOrder<K>
    permits RoundRobin, WeightedRoundRobin {

  /**
   * The result of one pick.
   *
   * @param key the picked server, or null if no server has a weight above 0
   * @param next the scheduler's state after the pick; unchanged if no server was picked
   */
  record Pick<K>(@Nullable K key, Scheduler<K> next) {}

  /** Picks the server for one new connection. */
  Pick<K> pick();

  @Override
  Scheduler<K> add(K key, int weight, int index);

  /** Returns the scheduler with a new server at the head of the list, where IPVS inserts it. */
  default Scheduler<K> add(K key, int weight) {
    return add(key, weight, 0);
  }

  @Override
  Scheduler<K> remove(K key);

  @Override
  Scheduler<K> withWeight(K key, int weight);

  /**
   * Returns a scheduler without servers for the IPVS name {@code rr} or {@code wrr}. The result is
   * empty for all other schedulers, which need more than order and weights.
   */
  static <K> Optional<Scheduler<K>> named(String name) {
    return switch (name) {
      case "rr" -> Optional.of(RoundRobin.empty());
      case "wrr" -> Optional.of(WeightedRoundRobin.empty());
      default -> Optional.empty();
    };
  }
}
