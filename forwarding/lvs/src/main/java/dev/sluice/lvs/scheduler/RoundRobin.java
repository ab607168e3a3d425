package dev.sluice.lvs.scheduler;

import java.util.List;

/**
 * The round-robin scheduler {@code rr}, as an immutable value that picks exactly as IPVS does. It
 * picks the servers one after the other in list order. Weights are ignored, except that a server
 * with weight 0 is skipped.
 *
 * @param servers the servers in list order
 * @param last the index of the server picked last, or -1 if the next search starts at the head of
 *     the list
 */
public record RoundRobin<K>(List<Server<K>> servers, int last) implements Scheduler<K> {

  public RoundRobin {
    servers = List.copyOf(servers);
  }

  /** Returns a scheduler without servers. */
  public static <K> RoundRobin<K> empty() {
    return new RoundRobin<>(List.of(), -1);
  }

  @Override
  public Pick<K> pick() {
    int n = servers.size();
    for (int step = 1; step <= n; step++) {
      int i = (last + step) % n;
      if (servers.get(i).weight() > 0) {
        return new Pick<>(servers.get(i).key(), new RoundRobin<>(servers, i));
      }
    }
    return new Pick<>(null, this);
  }

  /**
   * Adds a server. If it is inserted at or before the last pick, the cursor shifts so that it still
   * points to the same server.
   */
  @Override
  public RoundRobin<K> add(K key, int weight, int index) {
    return new RoundRobin<>(
        ServerList.add(servers, key, weight, index), index <= last ? last + 1 : last);
  }

  /** Removes a server. If it was the last pick, the cursor moves to the server before it. */
  @Override
  public RoundRobin<K> remove(K key) {
    int i = ServerList.indexOf(servers, key);
    return new RoundRobin<>(ServerList.remove(servers, key), i <= last ? last - 1 : last);
  }

  @Override
  public RoundRobin<K> withWeight(K key, int weight) {
    return new RoundRobin<>(ServerList.withWeight(servers, key, weight), last);
  }
}
