package dev.sluice.lvs.scheduler;

import java.util.List;

/**
 * The server list of a scheduler that has no cursor to preserve when its servers change, which is
 * every scheduler except {@code rr} and {@code wrr}. This immutable value only tracks order and
 * weights. The data plane makes the picks, for example from connection counts or a hash.
 */
public record StatelessServerOrder<K>(List<Server<K>> servers) implements SchedulerServerOrder<K> {

  public StatelessServerOrder {
    servers = List.copyOf(servers);
  }

  @Override
  public StatelessServerOrder<K> add(K key, int weight, int index) {
    return new StatelessServerOrder<>(ServerList.add(servers, key, weight, index));
  }

  @Override
  public StatelessServerOrder<K> remove(K key) {
    return new StatelessServerOrder<>(ServerList.remove(servers, key));
  }

  @Override
  public StatelessServerOrder<K> withWeight(K key, int weight) {
    return new StatelessServerOrder<>(ServerList.withWeight(servers, key, weight));
  }
}
