package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.Kubernetes.Method;
import dev.sluice.discovery.kubernetes.EndpointSlice.Endpoint;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** What the cluster adds to {@code sluice why}, a sentence each. Pure. */
public record Explanations(ClusterPlan plan) {
  private static final int MOST_NAMES = 5;
  private static final int MOST_LINES = 50;

  /**
   * Why a Service is pending, and which nodes or pods get none of its clients.
   *
   * @param id {@code namespace/name}
   * @param waiting why an address that is due is not in the status yet
   */
  public List<String> ofService(String id, String waiting) {
    ClusterService service = plan.cluster().services().get(id);
    Allocation allocation =
        plan.allocations().stream()
            .filter(a -> a.service().id().equals(id))
            .findFirst()
            .orElse(null);
    if (allocation == null) {
      return service == null ? List.of() : List.of(ignored(service));
    }
    List<String> lines = new ArrayList<>();
    boolean pending = allocation.served().isEmpty();
    allocation
        .problems()
        .forEach(p -> lines.add(id + (pending ? " is pending: " : ": ") + p.text()));
    if (pending && !allocation.isRecorded() && !allocation.status().isEmpty()) {
      lines.add(id + " is pending: " + waiting);
    }
    for (InetAddress address : allocation.served()) {
      int family = Addresses.width(address);
      if (Backend.endpoints(allocation.service(), family, plan.cluster()).isEmpty()) {
        lines.add(id + " has no pods for " + Addresses.text(address) + "; check its selector");
        continue;
      }
      Map<String, List<String>> byNote = new LinkedHashMap<>();
      plan.backends(allocation, family).stream()
          .filter(backend -> !backend.note().isEmpty())
          .forEach(b -> byNote.computeIfAbsent(b.note(), _ -> new ArrayList<>()).add(b.name()));
      byNote.forEach((note, names) -> lines.add(kind(allocation) + some(names) + ": " + note));
    }
    return lines.stream().distinct().toList();
  }

  private String ignored(ClusterService service) {
    return service.loadBalancerClass().isEmpty()
        ? service.id()
            + " is not served: it has no loadBalancerClass, and the kubernetes block lacks also_without_class"
        : "%s is not served: its loadBalancerClass is %s, and this director's is '%s'"
            .formatted(
                service.id(),
                Problem.quote(service.loadBalancerClass()),
                plan.scope().settings().loadBalancerClass());
  }

  /**
   * Why a node or pod gets no clients of some Services.
   *
   * @param name a node's, {@code namespace/pod}, or an address
   */
  public List<String> ofServer(String name) {
    InetAddress typed = ServiceOptions.address(name);
    Set<String> nodes =
        plan.cluster().nodes().values().stream()
            .filter(node ->
                node.name().equals(name) || (typed != null && node.addresses().contains(typed)))
            .map(ClusterNode::name)
            .collect(Collectors.toSet());
    Map<String, Set<String>> services = new LinkedHashMap<>();
    for (Allocation allocation : plan.allocations()) {
      ClusterService service = allocation.service();
      for (InetAddress address : allocation.served()) {
        int family = Addresses.width(address);
        Map<String, Endpoint> pods = new LinkedHashMap<>();
        Backend.endpoints(service, family, plan.cluster()).stream()
            .map(Backend.Pod::endpoint)
            .filter(pod -> pod.address().equals(typed) || Backend.name(service, pod).equals(name))
            .forEach(pod -> pods.put(Backend.name(service, pod), pod));
        if (!pods.isEmpty() || !nodes.isEmpty()) {
          for (String note : notes(allocation, family, nodes, pods)) {
            services.computeIfAbsent(note, _ -> new LinkedHashSet<>()).add(service.id());
          }
        }
      }
    }
    return services.entrySet().stream()
        .limit(MOST_LINES)
        .map(e -> "in " + some(e.getValue()) + ", " + e.getKey())
        .toList();
  }

  private List<String> notes(
      Allocation allocation, int family, Set<String> nodes, Map<String, Endpoint> pods) {
    List<String> notes = new ArrayList<>();
    Set<String> meant = new HashSet<>(pods.keySet());
    if (allocation.options().method() != Method.PODS) {
      meant = new HashSet<>(nodes);
      for (var pod : pods.entrySet()) {
        Endpoint endpoint = pod.getValue();
        notes.add(
            "pod "
                + pod.getKey()
                + ": "
                + switch (endpoint.state()) {
                  case READY -> "it is ready, and gets its clients from the nodes";
                  case TERMINATING -> "it is terminating; it keeps its connections";
                  case NOT_READY -> "it is not ready";
                });
        if (allocation.service().isLocal()) {
          meant.add(endpoint.node());
        }
      }
    }
    for (Backend backend : plan.backends(allocation, family)) {
      if (meant.contains(backend.name()) && !backend.note().isEmpty()) {
        notes.add(kind(allocation) + backend.name() + ": " + backend.note());
      }
    }
    return notes;
  }

  private static String kind(Allocation allocation) {
    return allocation.options().method() == Method.PODS ? "pod " : "node ";
  }

  private static String some(Collection<String> names) {
    return some(names, MOST_NAMES);
  }

  static String some(Collection<String> names, int most) {
    int more = names.size() - most;
    return names.stream().limit(most).collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }
}
