package dev.sluice.discovery.kubernetes;

import dev.sluice.discovery.kubernetes.EndpointSlice.Endpoint;
import dev.sluice.discovery.kubernetes.EndpointSlice.State;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node or pod as a server of one Service and address family. Pure: what only keeps its
 * connections follows from the cluster's present state, so that all directors agree.
 *
 * @param address null: it is no server at all
 * @param weight 0: it gets no new clients
 * @param leaving a node that gets clients only while no other one can
 * @param notReady the same, by its condition Ready
 * @param ports of a pod, by the name of the Service's port
 * @param note why it gets no clients, or only as the last resort; empty: it is a regular server
 */
record Backend(
    String name,
    @Nullable InetAddress address,
    int weight,
    Map<String, Integer> ports,
    String note,
    boolean leaving,
    boolean notReady) {
  private static final String KEEPS = "; it keeps its connections";

  /** The nodes of a cluster. */
  static List<Backend> nodes(
      ClusterService service, int family, Cluster cluster, Predicate<InetAddress> usable) {
    Map<String, List<State>> pods = new HashMap<>();
    if (service.isLocal()) {
      endpoints(service, family, cluster)
          .forEach(pod ->
              pods.computeIfAbsent(pod.endpoint.node(), _ -> new ArrayList<>())
                  .add(pod.endpoint.state()));
    }
    return cluster.nodes().values().stream()
        .map(node ->
            node(
                node,
                service.isLocal() ? pods.getOrDefault(node.name(), List.of()) : null,
                family,
                usable))
        .toList();
  }

  /** One node, with the states of its pods; null: the Service's policy is {@code Cluster}. */
  private static Backend node(
      ClusterNode node, @Nullable List<State> pods, int family, Predicate<InetAddress> usable) {
    if (pods != null && pods.isEmpty()) {
      return unused(
          node, null, "it has no pod of the Service, whose externalTrafficPolicy is Local");
    }
    InetAddress address =
        node.addresses().stream()
            .filter(a -> Addresses.width(a) == family && usable.test(a))
            .findFirst()
            .orElse(null);
    if (address == null) {
      return unused(
          node, null, "it has no usable " + (family == 32 ? "IPv4" : "IPv6") + " address");
    }
    int ready = pods == null ? 1 : Collections.frequency(pods, State.READY);
    int weight = pods == null || ready > 0 ? ready : Collections.frequency(pods, State.TERMINATING);
    if (node.isExcludedByLabel()) {
      return unused(node, address, node.exclusion() + KEEPS);
    }
    if (weight == 0) {
      return unused(node, address, "its pods are not ready" + KEEPS);
    }
    String leaves = node.exclusion();
    if (ready == 0) {
      leaves = "its pods are terminating";
    } else if (leaves.isEmpty() && pods == null && node.cordoned()) {
      // With policy Local the pods of a cordoned node would stand idle; they leave by themselves.
      leaves = "it is cordoned";
    }
    String note =
        !leaves.isEmpty()
            ? leaves + KEEPS + ", and gets clients only if no other node can"
            : node.ready() ? "" : "it is not Ready, and gets clients only if no other node can";
    return new Backend(
        node.name(), address, weight, Map.of(), note, !leaves.isEmpty(), !node.ready());
  }

  private static Backend unused(ClusterNode node, @Nullable InetAddress address, String why) {
    return new Backend(
        node.name(), address, 0, Map.of(), why, /* leaving= */ false, /* notReady= */ false);
  }

  /** The pods of a Service. */
  static List<Backend> pods(ClusterService service, int family, Cluster cluster, Scope scope) {
    List<Candidate> all = new ArrayList<>();
    for (Pod pod : endpoints(service, family, cluster)) {
      InetAddress address = pod.endpoint.address();
      String name = name(service, pod.endpoint);
      boolean allowed =
          scope.allowsServer(address)
              && scope.settings().poolOf(address) == null
              && scope.settings().podNetworks().stream().anyMatch(net -> net.contains(address));
      all.add(
          !allowed
              ? Candidate.absent(
                  name,
                  "its address " + Addresses.text(address) + " is not a pod's in any pod_network")
              : switch (pod.endpoint.state()) {
                case READY -> new Candidate(name, address, 1, 0, pod.ports, "");
                case TERMINATING ->
                    new Candidate(name, address, 0, 1, pod.ports, "it is terminating");
                case NOT_READY -> new Candidate(name, address, 0, 0, pod.ports, "it is not ready");
              });
    }
    return settle(all);
  }

  /** {@code namespace/pod}; the address of an endpoint without a valid name. */
  static String name(ClusterService service, Endpoint endpoint) {
    String name = service.namespace() + "/" + endpoint.pod();
    return !endpoint.pod().isEmpty() && ObjectNames.isName(name)
        ? name
        : Addresses.text(endpoint.address());
  }

  record Pod(Endpoint endpoint, Map<String, Integer> ports) {}

  /** In the order of addresses. One that is in two slices for a while has the better state. */
  static Collection<Pod> endpoints(ClusterService service, int family, Cluster cluster) {
    Map<InetAddress, Pod> all =
        new TreeMap<>(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned));
    for (EndpointSlice slice : cluster.slicesOf(service)) {
      for (Endpoint endpoint : slice.endpoints()) {
        if (Addresses.width(endpoint.address()) == family) {
          all.merge(endpoint.address(), new Pod(endpoint, slice.ports()), Backend::merge);
        }
      }
    }
    return all.values();
  }

  private static Pod merge(Pod one, Pod other) {
    Map<String, Integer> ports = new HashMap<>(other.ports);
    ports.putAll(one.ports);
    return new Pod(
        other.endpoint.state().compareTo(one.endpoint.state()) < 0 ? other.endpoint : one.endpoint,
        ports);
  }

  /**
   * A pod before the others are known.
   *
   * @param fallback its weight while no other one has any
   */
  private record Candidate(
      String name,
      @Nullable InetAddress address,
      int weight,
      int fallback,
      Map<String, Integer> ports,
      String note) {
    static Candidate absent(String name, String why) {
      return new Candidate(name, null, 0, 0, Map.of(), why);
    }
  }

  private static List<Backend> settle(List<Candidate> all) {
    boolean none = all.stream().allMatch(c -> c.weight == 0);
    List<Backend> backends = new ArrayList<>(all.size());
    for (Candidate c : all) {
      int weight = none ? c.fallback : c.weight;
      String note =
          c.address == null || c.note.isEmpty()
              ? c.note
              : c.note + (weight == 0 ? KEEPS : ", and gets clients because no other server can");
      backends.add(
          new Backend(
              c.name,
              c.address,
              weight,
              c.ports,
              note,
              /* leaving= */ false,
              /* notReady= */ false));
    }
    return backends;
  }
}
