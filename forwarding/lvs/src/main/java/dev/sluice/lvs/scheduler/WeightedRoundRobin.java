package dev.sluice.lvs.scheduler;

import java.util.List;

/**
 * The interleaved weighted round-robin scheduler {@code wrr}, as an immutable value that picks
 * exactly as IPVS does.
 *
 * <p>The scheduler makes repeated passes over the server list, and each pass picks the servers
 * whose weight is at least the current level. The level falls after each pass, and starts from the
 * top again when it reaches 0. For example, servers A and B with weights 3 and 1 are picked as A,
 * A, A, B.
 *
 * <p>After a change of the servers, the next pick starts at the head of the list. The level is
 * kept, as far as it still fits the new weights.
 *
 * @param servers the servers in list order
 * @param last the index of the server picked last, or -1 to start at the head of the list
 * @param level the current weight threshold, which IPVS calls {@code cw}
 * @param step how far the level falls after a pass, which is the greatest common divisor of the
 *     weights
 * @param top the level at which a round starts, or 0 if no server has a weight above 0
 */
public record WeightedRoundRobin<K>(List<Server<K>> servers, int last, int level, int step, int top)
    implements Scheduler<K> {

  public WeightedRoundRobin {
    servers = List.copyOf(servers);
  }

  /** Returns a scheduler without servers. */
  public static <K> WeightedRoundRobin<K> empty() {
    return new WeightedRoundRobin<>(List.of(), -1, 0, 1, 0);
  }

  /** Returns the initial state of a scheduler with these servers. */
  public static <K> WeightedRoundRobin<K> of(List<Server<K>> servers) {
    return WeightedRoundRobin.<K>empty().withServers(servers);
  }

  @Override
  public Pick<K> pick() {
    if (top == 0) {
      return new Pick<>(null, this);
    }
    int cursor = last;
    int current = level;
    while (true) {
      for (int i = cursor + 1; i < servers.size(); i++) {
        if (servers.get(i).weight() > 0 && servers.get(i).weight() >= current) {
          return new Pick<>(
              servers.get(i).key(), new WeightedRoundRobin<>(servers, i, current, step, top));
        }
      }
      cursor = -1;
      current -= step;
      if (current <= 0) {
        current = top;
      }
    }
  }

  @Override
  public WeightedRoundRobin<K> add(K key, int weight, int index) {
    return withServers(ServerList.add(servers, key, weight, index));
  }

  @Override
  public WeightedRoundRobin<K> remove(K key) {
    return withServers(ServerList.remove(servers, key));
  }

  @Override
  public WeightedRoundRobin<K> withWeight(K key, int weight) {
    return withServers(ServerList.withWeight(servers, key, weight));
  }

  private WeightedRoundRobin<K> withServers(List<Server<K>> next) {
    int divisor = gcdOfWeights(next);
    int highest = top(next, divisor);
    int newLevel;
    if (level > highest || level == 0) {
      newLevel = highest;
    } else if (divisor > 1) {
      newLevel = level / divisor * divisor + 1;
    } else {
      newLevel = level;
    }
    return new WeightedRoundRobin<>(next, -1, newLevel, divisor, highest);
  }

  private static <K> int gcdOfWeights(List<Server<K>> servers) {
    int divisor = 0;
    for (Server<K> s : servers) {
      int a = divisor;
      int b = s.weight();
      while (b != 0) {
        int remainder = a % b;
        a = b;
        b = remainder;
      }
      divisor = a;
    }
    return divisor == 0 ? 1 : divisor;
  }

  private static <K> int top(List<Server<K>> servers, int divisor) {
    int maxWeight = 0;
    for (Server<K> s : servers) {
      maxWeight = Math.max(maxWeight, s.weight());
    }
    return maxWeight == 0 ? 0 : maxWeight - (divisor - 1);
  }
}
