package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A local cache of a Kubernetes cluster's Services, nodes and EndpointSlices. The watches of a
 * {@link ClusterApi} update it, and {@link KubernetesWatcher} takes immutable snapshots of it. It
 * is thread-safe.
 */
public final class KubernetesObjectCache {
  /**
   * The heap for an object or an endpoint, which is held twice while a new connection lists all.
   */
  private static final int ENTRY_BYTES = 1_500;

  private final Runnable changed;
  private final HeapLimit heap;
  private long entries;
  private final Map<String, LoadBalancerService> services = new HashMap<>();
  private final Map<String, KubernetesNode> nodes = new TreeMap<>();
  private final Map<String, EndpointSlice> slices = new HashMap<>();

  /**
   * The slices by Service. Services of all types are included, because a Service may become a
   * LoadBalancer later.
   */
  private final Map<String, Map<String, EndpointSlice>> slicesByService = new HashMap<>();

  private KubernetesSnapshot last = KubernetesSnapshot.EMPTY;
  private boolean servicesChanged;
  private boolean nodesChanged;
  private final Set<String> slicesChanged = new HashSet<>();

  /**
   * Creates an empty cache.
   *
   * @param changed runs when the next {@link #snapshot} will differ
   */
  public KubernetesObjectCache(HeapLimit heap, Runnable changed) {
    this.heap = heap;
    this.changed = changed;
  }

  /** Stores a Service. Null means that it was deleted, or is not of type LoadBalancer. */
  public synchronized void setService(String id, @Nullable LoadBalancerService service) {
    count(services.get(id), service, s -> s.ports().size());
    if (!Objects.equals(set(services, id, service), service)) {
      servicesChanged = true;
      slicesChanged.add(id);
      changed.run();
    }
  }

  /** Stores a node. Null means that it was deleted. */
  public synchronized void setNode(String name, @Nullable KubernetesNode node) {
    count(nodes.get(name), node, n -> n.addresses().size());
    if (!Objects.equals(set(nodes, name, node), node)) {
      nodesChanged = true;
      changed.run();
    }
  }

  /** Stores an EndpointSlice. Null means that it was deleted, or belongs to no Service. */
  public synchronized void setSlice(String id, @Nullable EndpointSlice slice) {
    count(slices.get(id), slice, s -> s.endpoints().size());
    EndpointSlice before = set(slices, id, slice);
    if (Objects.equals(before, slice)) {
      return;
    }
    if (before != null) {
      index(before.service(), id, null);
    }
    if (slice != null) {
      index(slice.service(), id, slice);
    }
  }

  /** Counts a change. From the first that does not fit, all throw, which ends a list early. */
  private <T> void count(@Nullable T before, @Nullable T next, ToIntFunction<T> parts) {
    if (!isFull()) {
      entries += next == null ? 0 : 1 + parts.applyAsInt(next);
      entries -= before == null ? 0 : 1 + parts.applyAsInt(before);
    }
    if (isFull()) {
      throw new IllegalStateException("the cluster is too large");
    }
  }

  private boolean isFull() {
    return entries > heap.bytes() / ENTRY_BYTES;
  }

  /** Throws if the cache has stopped following the cluster, because the cluster is too large. */
  synchronized void requireComplete() throws IOException {
    if (isFull()) {
      throw new IOException(
          "the cluster has more nodes, Services, ports and endpoints than the %d that fit into %s; add memory"
              .formatted(heap.bytes() / ENTRY_BYTES, heap.describe()));
    }
  }

  private void index(String service, String id, @Nullable EndpointSlice slice) {
    Map<String, EndpointSlice> serviceSlices =
        slicesByService.computeIfAbsent(service, _ -> new TreeMap<>());
    EndpointSlice _ = set(serviceSlices, id, slice);
    if (serviceSlices.isEmpty()) {
      slicesByService.remove(service);
    }
    if (services.containsKey(service)) {
      slicesChanged.add(service);
      changed.run();
    }
  }

  private static <T> @Nullable T set(Map<String, T> map, String key, @Nullable T value) {
    return value == null ? map.remove(key) : map.put(key, value);
  }

  /** Returns the current state. Unchanged parts are shared with the previous snapshot. */
  public synchronized KubernetesSnapshot snapshot() {
    if (!nodesChanged && slicesChanged.isEmpty()) {
      return last;
    }
    Map<String, List<EndpointSlice>> next = new HashMap<>(last.slices());
    for (String service : slicesChanged) {
      Map<String, EndpointSlice> serviceSlices =
          services.containsKey(service) ? slicesByService.get(service) : null;
      List<EndpointSlice> _ =
          set(next, service, serviceSlices == null ? null : List.copyOf(serviceSlices.values()));
    }
    last =
        new KubernetesSnapshot(
            servicesChanged
                ? Collections.unmodifiableMap(new HashMap<>(services))
                : last.services(),
            nodesChanged ? Collections.unmodifiableMap(new LinkedHashMap<>(nodes)) : last.nodes(),
            Collections.unmodifiableMap(next));
    servicesChanged = false;
    nodesChanged = false;
    slicesChanged.clear();
    return last;
  }
}
