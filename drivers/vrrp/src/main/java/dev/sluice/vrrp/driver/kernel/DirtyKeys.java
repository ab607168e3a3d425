package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.driver.kernel.ObjectKeeper.Why;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keys whose objects in the kernel may differ from what is wanted, in order, each with its cause.
 */
final class DirtyKeys {
  /** Addresses in one batch: some 2 ms of the kernel's work. */
  private static final int KEYS_PER_TURN = 100;

  private final Map<KernelObject.Key, Why> keys = new LinkedHashMap<>();

  /** Adds a key; one that is there keeps its cause. */
  void add(KernelObject.Key key, Why why) {
    keys.putIfAbsent(key, why);
  }

  /** Adds a key, or gives it another cause. */
  void replace(KernelObject.Key key, Why why) {
    keys.put(key, why);
  }

  void remove(KernelObject.Key key) {
    keys.remove(key);
  }

  boolean any() {
    return !keys.isEmpty();
  }

  /**
   * Takes the keys of the next batch: all, but of many addresses no more than adverts may wait for.
   * Where there are routes and rules, they go and come with their addresses.
   *
   * @param withPaths whether the kernel holds routes or rules of ours
   */
  Map<KernelObject.Key, Why> batch(boolean withPaths) {
    Map<KernelObject.Key, Why> batch = new LinkedHashMap<>();
    if (keys.size() <= KEYS_PER_TURN || withPaths || pathsAreDirty()) {
      batch.putAll(keys);
      keys.clear();
      return batch;
    }
    var all = keys.entrySet().iterator();
    while (batch.size() < KEYS_PER_TURN && all.hasNext()) {
      var next = all.next();
      batch.put(next.getKey(), next.getValue());
      all.remove();
    }
    return batch;
  }

  private boolean pathsAreDirty() {
    return keys.keySet().stream().anyMatch(SubnetRoute::isOther);
  }
}
