package dev.sluice.discovery.kubernetes;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The objects of a cluster as its API server reports them. For any thread. */
public final class ClusterMirror {
  private final Runnable changed;
  private final Map<String, ClusterService> services = new HashMap<>();
  private final Map<String, ClusterNode> nodes = new TreeMap<>();
  private final Map<String, EndpointSlice> slices = new HashMap<>();

  /** The slices of each Service, of any type: it may become a LoadBalancer. */
  private final Map<String, Map<String, EndpointSlice>> slicesByService = new HashMap<>();

  private Cluster last = Cluster.EMPTY;
  private boolean servicesChanged;
  private boolean nodesChanged;
  private final Set<String> slicesChanged = new HashSet<>();

  /**
   * Creates an empty one.
   *
   * @param changed runs when the next {@link #snapshot} will differ
   */
  public ClusterMirror(Runnable changed) {
    this.changed = changed;
  }

  /** Sets a Service; null: it is gone, or no LoadBalancer. */
  public synchronized void setService(String id, @Nullable ClusterService service) {
    if (!Objects.equals(set(services, id, service), service)) {
      servicesChanged = true;
      slicesChanged.add(id);
      changed.run();
    }
  }

  /** Sets a node; null: it is gone. */
  public synchronized void setNode(String name, @Nullable ClusterNode node) {
    if (!Objects.equals(set(nodes, name, node), node)) {
      nodesChanged = true;
      changed.run();
    }
  }

  /** Sets an EndpointSlice; null: it is gone, or of no Service. */
  public synchronized void setSlice(String id, @Nullable EndpointSlice slice) {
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

  private void index(String service, String id, @Nullable EndpointSlice slice) {
    Map<String, EndpointSlice> its = slicesByService.computeIfAbsent(service, _ -> new TreeMap<>());
    EndpointSlice _ = set(its, id, slice);
    if (its.isEmpty()) {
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

  /** The cluster now. Parts that have not changed are the objects of the last snapshot. */
  public synchronized Cluster snapshot() {
    if (!nodesChanged && slicesChanged.isEmpty()) {
      return last;
    }
    Map<String, List<EndpointSlice>> next = new HashMap<>(last.slices());
    for (String service : slicesChanged) {
      Map<String, EndpointSlice> its =
          services.containsKey(service) ? slicesByService.get(service) : null;
      List<EndpointSlice> _ = set(next, service, its == null ? null : List.copyOf(its.values()));
    }
    last =
        new Cluster(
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
