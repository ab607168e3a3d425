package dev.sluice.lvs.scheduler;

import java.util.List;

/**
 * The weighted servers of one service, in the order in which its scheduler goes through them. The
 * order matters because IPVS breaks ties and fills its hash tables by position in the list.
 *
 * <p>The eBPF data plane keeps one such value for each service, and applies server changes to it,
 * so that it schedules as IPVS does. The value is immutable, and every change returns a new one. A
 * {@link Scheduler} also has a cursor, and a {@link StatelessServerOrder} is only the list.
 *
 * @param <K> the type that identifies a server
 */
public sealed interface SchedulerServerOrder<K> permits StatelessServerOrder, Scheduler {

  /** A server and its weight, which must not be negative. */
  record Server<K>(K key, int weight) {
    public Server {
      if (weight < 0) {
        throw new IllegalArgumentException("weight " + weight + " of " + key);
      }
    }
  }

  /** Returns the servers in the scheduler's order. */
  List<Server<K>> servers();

  /**
   * Returns a copy with an additional server.
   *
   * @param index the position of the new server; 0 is the head of the list, where IPVS inserts it
   */
  SchedulerServerOrder<K> add(K key, int weight, int index);

  /** Returns a copy without the given server. */
  SchedulerServerOrder<K> remove(K key);

  /** Returns a copy in which the given server has another weight. The order does not change. */
  SchedulerServerOrder<K> withWeight(K key, int weight);

  /** Returns the initial state of the given kind of scheduler with these servers. */
  static <K> SchedulerServerOrder<K> of(SchedulerKind kind, List<Server<K>> servers) {
    return switch (kind) {
      case RR -> new RoundRobin<>(servers, -1);
      case WRR -> WeightedRoundRobin.of(servers);
      case LC, WLC, SED, NQ, FO, OVF, LBLC, LBLCR, TWOS, SH, DH, MH, MAGLEV ->
          new StatelessServerOrder<>(servers);
    };
  }
}
