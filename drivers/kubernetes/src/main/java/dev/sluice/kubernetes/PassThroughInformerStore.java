package dev.sluice.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.fabric8.kubernetes.client.informers.cache.ItemStore;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An informer store that forwards each object to a receiver immediately, on the informer's thread,
 * and keeps only the object's key. {@link Fabric8Api} uses it instead of fabric8's default store,
 * which would keep the entire cluster in memory. The informer's event handlers are no alternative:
 * they run later, so the caller would not know when a list has been delivered completely.
 */
final class PassThroughInformerStore<T extends HasMetadata> implements ItemStore<T> {
  private final Set<String> keys = ConcurrentHashMap.newKeySet();
  private final Supplier<T> blank;
  private final Receiver<T> receiver;

  /** Receives the objects that the informer delivers. */
  interface Receiver<T> {
    /** Receives an added or changed object, or null if the object was deleted. */
    void set(String key, @Nullable T object);
  }

  PassThroughInformerStore(Supplier<T> blank, Receiver<T> receiver) {
    this.blank = blank;
    this.receiver = receiver;
  }

  @Override
  public String getKey(T object) {
    return Cache.metaNamespaceKeyFunc(object);
  }

  @Override
  public @Nullable T put(String key, T object) {
    keys.add(key);
    receiver.set(key, object);
    return null;
  }

  @Override
  public @Nullable T remove(String key) {
    T before = get(key);
    keys.remove(key);
    receiver.set(key, null);
    return before;
  }

  /**
   * Returns a stub that has only the key's namespace and name. After a new list, the informer uses
   * such stubs to remove deleted objects.
   */
  @Override
  public @Nullable T get(String key) {
    if (!keys.contains(key)) {
      return null;
    }
    int slash = key.indexOf('/');
    var meta = new ObjectMeta();
    meta.setNamespace(slash < 0 ? null : key.substring(0, slash));
    meta.setName(key.substring(slash + 1));
    T object = blank.get();
    object.setMetadata(meta);
    return object;
  }

  @Override
  public Stream<String> keySet() {
    return keys.stream();
  }

  @Override
  public Stream<T> values() {
    return keys.stream().flatMap(key -> Stream.ofNullable(get(key)));
  }

  @Override
  public int size() {
    return keys.size();
  }

  @Override
  public boolean isFullState() {
    return false;
  }
}
