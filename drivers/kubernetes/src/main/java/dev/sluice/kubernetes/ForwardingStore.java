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
 * An informer's store that passes each object on and keeps only its key. The usual one would hold
 * the whole cluster, and its handlers run later, so that the end of a list would not be known.
 */
final class ForwardingStore<T extends HasMetadata> implements ItemStore<T> {
  private final Set<String> keys = ConcurrentHashMap.newKeySet();
  private final Supplier<T> blank;
  private final Receiver<T> receiver;

  /** Gets the objects. */
  interface Receiver<T> {
    /** Takes one; null: it is gone. */
    void set(String key, @Nullable T object);
  }

  ForwardingStore(Supplier<T> blank, Receiver<T> receiver) {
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
   * An object with nothing but this key: after a new list the informer removes by it what is gone.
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
