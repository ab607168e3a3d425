package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.Kubernetes.Method;
import dev.sluice.discovery.kubernetes.EndpointSlice.Endpoint;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Produces the Kubernetes part of the output of {@code sluice why}: why a Service has no address,
 * and why a node or pod gets no clients. It only reads a {@link KubernetesPlan}, and returns one
 * sentence for each finding. {@code KubernetesReports} calls it.
 */
public record KubernetesExplainer(KubernetesPlan plan) {
  private static final int MAX_NAMES = 5;
  private static final int MAX_LINES = 50;

  /**
   * Explains why a Service is pending, and which nodes or pods get none of its clients.
   *
   * @param id the Service's {@code namespace/name}
   * @param waiting the explanation to give if an allocated address has not been written to the
   *     status yet
   */
  public List<String> ofService(String id, String waiting) {
    LoadBalancerService service = plan.cluster().services().get(id);
    ServiceAddressAllocation allocation =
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
      if (KubernetesBackend.endpoints(allocation.service(), family, plan.cluster()).isEmpty()) {
        lines.add(id + " has no pods for " + Addresses.text(address) + "; check its selector");
        continue;
      }
      Map<String, List<String>> byNote = new LinkedHashMap<>();
      plan.backends(allocation, family).stream()
          .filter(backend -> !backend.note().isEmpty())
          .forEach(b -> byNote.computeIfAbsent(b.note(), _ -> new ArrayList<>()).add(b.name()));
      byNote.forEach((note, names) ->
          lines.add(kind(allocation) + Wording.abbreviate(names, MAX_NAMES) + ": " + note));
    }
    return lines.stream().distinct().toList();
  }

  private String ignored(LoadBalancerService service) {
    return service.loadBalancerClass().isEmpty()
        ? service.id()
            + " is not served: it has no loadBalancerClass, and the kubernetes block lacks also_without_class"
        : "%s is not served: its loadBalancerClass is %s, and this director's is '%s'"
            .formatted(
                service.id(),
                KubernetesServiceProblem.quote(service.loadBalancerClass()),
                plan.scope().settings().loadBalancerClass());
  }

  /**
   * Explains why a node or pod gets no clients of some Services.
   *
   * @param name a node's name, a pod's {@code namespace/pod}, or the address of either
   */
  public List<String> ofServer(String name) {
    InetAddress typed = KubernetesServiceOptions.address(name);
    Set<String> nodes =
        plan.cluster().nodes().values().stream()
            .filter(node ->
                node.name().equals(name) || (typed != null && node.addresses().contains(typed)))
            .map(KubernetesNode::name)
            .collect(Collectors.toSet());
    Map<String, Set<String>> services = new LinkedHashMap<>();
    for (ServiceAddressAllocation allocation : plan.allocations()) {
      LoadBalancerService service = allocation.service();
      for (InetAddress address : allocation.served()) {
        int family = Addresses.width(address);
        Map<String, Endpoint> pods = new LinkedHashMap<>();
        KubernetesBackend.endpoints(service, family, plan.cluster()).stream()
            .map(KubernetesBackend.Pod::endpoint)
            .filter(pod ->
                pod.address().equals(typed) || KubernetesBackend.name(service, pod).equals(name))
            .forEach(pod -> pods.put(KubernetesBackend.name(service, pod), pod));
        if (!pods.isEmpty() || !nodes.isEmpty()) {
          for (String note : notes(allocation, family, nodes, pods)) {
            services.computeIfAbsent(note, _ -> new LinkedHashSet<>()).add(service.id());
          }
        }
      }
    }
    return services.entrySet().stream()
        .limit(MAX_LINES)
        .map(e -> "in " + Wording.abbreviate(e.getValue(), MAX_NAMES) + ", " + e.getKey())
        .toList();
  }

  private List<String> notes(
      ServiceAddressAllocation allocation,
      int family,
      Set<String> nodes,
      Map<String, Endpoint> pods) {
    List<String> notes = new ArrayList<>();
    Set<String> backendNames = new HashSet<>(pods.keySet());
    if (allocation.options().method() != Method.PODS) {
      backendNames = new HashSet<>(nodes);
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
        if (allocation.service().hasLocalTrafficPolicy()) {
          backendNames.add(endpoint.node());
        }
      }
    }
    for (KubernetesBackend backend : plan.backends(allocation, family)) {
      if (backendNames.contains(backend.name()) && !backend.note().isEmpty()) {
        notes.add(kind(allocation) + backend.name() + ": " + backend.note());
      }
    }
    return notes;
  }

  private static String kind(ServiceAddressAllocation allocation) {
    return allocation.options().method() == Method.PODS ? "pod " : "node ";
  }
}
