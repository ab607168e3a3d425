package dev.sluice.lvs.scheduler;

import java.util.List;

/** The servers of a scheduler that remembers nothing between two choices. */
public record StatelessOrder<K>(List<Server<K>> servers) implements ServerOrder<K> {

  public StatelessOrder {
    servers = List.copyOf(servers);
  }

  @Override
  public StatelessOrder<K> add(K key, int weight, int index) {
    return new StatelessOrder<>(ServerList.add(servers, key, weight, index));
  }

  @Override
  public StatelessOrder<K> remove(K key) {
    return new StatelessOrder<>(ServerList.remove(servers, key));
  }

  @Override
  public StatelessOrder<K> edit(K key, int weight) {
    return new StatelessOrder<>(ServerList.edit(servers, key, weight));
  }
}
