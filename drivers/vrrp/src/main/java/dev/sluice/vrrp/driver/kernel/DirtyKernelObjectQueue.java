package dev.sluice.vrrp.driver.kernel;

import dev.sluice.vrrp.driver.kernel.KernelObjectManager.DirtyReason;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The work queue of {@link KernelObjectManager}: the keys of the addresses, routes and rules whose
 * state in the kernel may differ from the desired state. Keys stay in insertion order, occur only
 * once, and carry the reason why they were added. Used only on the VRRP thread.
 */
final class DirtyKernelObjectQueue {
  /** The kernel needs about 2 ms for this many addresses, during which no advert can be sent. */
  private static final int MAX_KEYS_PER_BATCH = 100;

  private final Map<KernelObject.Key, DirtyReason> keys = new LinkedHashMap<>();

  /** Adds a key. A key that is already queued keeps its reason. */
  void add(KernelObject.Key key, DirtyReason reason) {
    keys.putIfAbsent(key, reason);
  }

  /** Adds a key, or replaces the reason of a key that is already queued. */
  void replace(KernelObject.Key key, DirtyReason reason) {
    keys.put(key, reason);
  }

  void remove(KernelObject.Key key) {
    keys.remove(key);
  }

  boolean hasPending() {
    return !keys.isEmpty();
  }

  /**
   * Removes and returns the keys of the next batch. A batch is limited to {@link
   * #MAX_KEYS_PER_BATCH} keys, so that adverts are not delayed. If configured routes or rules are
   * involved, the batch takes all keys, because routes and rules must be added and removed together
   * with their addresses.
   *
   * @param managesRoutesOrRules whether the daemon currently manages any configured routes or rules
   */
  Map<KernelObject.Key, DirtyReason> takeBatch(boolean managesRoutesOrRules) {
    Map<KernelObject.Key, DirtyReason> batch = new LinkedHashMap<>();
    if (keys.size() <= MAX_KEYS_PER_BATCH || managesRoutesOrRules || hasDirtyRoutesOrRules()) {
      batch.putAll(keys);
      keys.clear();
      return batch;
    }
    var iterator = keys.entrySet().iterator();
    while (batch.size() < MAX_KEYS_PER_BATCH && iterator.hasNext()) {
      var next = iterator.next();
      batch.put(next.getKey(), next.getValue());
      iterator.remove();
    }
    return batch;
  }

  private boolean hasDirtyRoutesOrRules() {
    return keys.keySet().stream().anyMatch(SubnetRoute::isConfiguredRouteOrRule);
  }
}
